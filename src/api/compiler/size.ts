import {
  Kind,
  type DocumentNode,
  type FieldDefinitionNode,
  type ObjectTypeDefinitionNode,
} from 'graphql';
import type { CompiledSchema } from '../../data/models/model.ts';
import { schemaLimits } from './limits.ts';
import type { Problems } from './problems.ts';

/** Checks the limits that bound the compiler's work. Returns false if the schema exceeds one. */
export function checkSize({ definitions }: DocumentNode, problems: Problems): boolean {
  const objects = definitions.filter((node) => node.kind === Kind.OBJECT_TYPE_DEFINITION);
  const uses = (name: string) => (node: ObjectTypeDefinitionNode | FieldDefinitionNode) =>
    node.directives?.filter((directive) => directive.name.value === name) ?? [];
  const patterns = objects
    .flatMap(({ fields = [] }) => fields.flatMap(uses('check')))
    .filter((check) => check.arguments?.some(({ name }) => name.value === 'pattern'));
  const counts = [
    ['models', objects.flatMap(uses('model')), 'Combine or remove models.'],
    [
      'rules',
      objects.flatMap((one) => [one, ...(one.fields ?? [])]).flatMap(uses('allow')),
      'Combine conditions with ||.',
    ],
    ['patterns', patterns, 'Share an embedded type, or check only lengths.'],
  ] as const;
  for (const [kind, nodes, hint] of counts) {
    const extra = nodes[schemaLimits[kind]];
    const message = `The schema has too many ${kind}: ${nodes.length} (limit ${schemaLimits[kind]}).`;
    if (extra) problems.add(extra, message, hint);
  }
  for (const { name, fields = [] } of objects) {
    const extra = fields[schemaLimits.fields];
    const message = `${name.value} has too many fields: ${fields.length} (limit ${schemaLimits.fields}).`;
    if (extra) problems.add(extra.name, message, 'Move some fields to an embedded type.');
  }
  return problems.count === 0;
}

/** Checks the limit that bounds a gateway's work to store and build the API. Returns false if it is exceeded. */
export function checkCompiledSize(compiled: CompiledSchema, problems: Problems): boolean {
  const bytes = Buffer.byteLength(JSON.stringify(compiled));
  if (bytes <= schemaLimits.compiledBytes) return true;
  const message = `The generated API is too large: ${bytes} bytes (limit ${schemaLimits.compiledBytes}).`;
  problems.add(0, message, 'Remove some models, fields, indexes or relations.');
  return false;
}
