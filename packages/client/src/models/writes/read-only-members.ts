/** Lets an application save an edited copy of what a query returned, although inputs lack some of its members. */
import { Kind, type ValueNode } from 'graphql';
import type { PendingEdits } from '../data/edits.ts';
import { selectedFields, type Request } from '../documents/selections.ts';
import {
  membersOf,
  namedTypeOf,
  type Catalog,
  type Field,
  type Model,
  type Relation,
  type Values,
} from '../schema/catalog.ts';

interface Known {
  readonly catalog: Catalog;
  readonly edits: PendingEdits;
}

/**
 * Returns the variables without `__typename`, and without the members of an update that only repeat what it cannot set.
 * A member that differs from the known record stays, so that the gateway refuses the update instead of ignoring it.
 */
export function withoutReadOnlyMembers(known: Known, request: Request): Values {
  const variables = { ...withoutTypenames(known.catalog, request) };
  // Several updates may share one variable.
  const needed = new Map<string, string[]>();
  for (const { name, node, args } of selectedFields({ query: request.query, variables })) {
    const root = known.catalog.root('mutation', name);
    const input = node.arguments?.find((argument) => argument.name.value === 'input')?.value;
    if (root?.kind !== 'update' || input?.kind !== Kind.VARIABLE) continue;
    const names = changedMembers(known, root.model, String(args['id']), membersOf(args['input']));
    needed.set(input.name.value, [...(needed.get(input.name.value) ?? []), ...names]);
  }
  for (const [variable, names] of needed) {
    const members = Object.entries(membersOf(variables[variable]));
    const kept = members.filter(([name]) => names.includes(name));
    if (kept.length < members.length) variables[variable] = Object.fromEntries(kept);
  }
  return variables;
}

function changedMembers({ edits }: Known, model: Model, id: string, input: Values): string[] {
  return Object.keys(input).filter((name) => {
    if (name === 'id') return String(input[name]) !== id;
    if (name === '_meta') return false;
    const relation = model.relations.find((other) => other.name === name);
    if (relation) return isReassigned(edits, relation, input, edits.peek(model.name, id));
    const field = model.shape.fields.find((other) => other.name === name);
    // The update itself replaces this time, and the copy may be older than the known record.
    if (field?.setTo === 'updatedAt') return false;
    // A counter or a set takes a change, such as `{ increment: 1 }`, and not its value.
    const isReadOnly = field?.isImmutable ?? (field?.merge && input[name] !== null);
    return !field || !isReadOnly || !edits.hasShown(model, id, field, input[name]);
  });
}

/** Returns whether a relation shows other records than its ID field names, both in the input and in the known record. */
function isReassigned(
  edits: PendingEdits,
  relation: Relation,
  input: Values,
  known: Values | null | undefined,
): boolean {
  if (relation.kind === 'hasMany') return false;
  const related: unknown[] = [input[relation.name]].flat();
  const shows = (id: unknown, at: number): boolean =>
    related[at]
      ? (membersOf(related[at])['id'] ?? id) === id
      : !edits.peek(relation.model, String(id));
  return [input, known].every((record) => {
    if (record?.[relation.field] === undefined) return true;
    const ids: unknown[] = [record[relation.field]].flat();
    return ids.length !== related.length || !ids.every(shows);
  });
}

/** Returns the variables without `__typename` in records and embedded objects. A JSON field keeps its own. */
export function withoutTypenames(catalog: Catalog, request: Request): Values {
  const variables = { ...request.variables };
  const walk = (model: Model, fields: readonly Field[] | undefined, node?: ValueNode): void => {
    if (!fields) return;
    if (node?.kind === Kind.LIST) for (const item of node.values) walk(model, fields, item);
    if (node?.kind === Kind.OBJECT)
      for (const { name, value } of node.fields)
        walk(model, embeddedFields(model, fields, name.value), value);
    if (node?.kind === Kind.VARIABLE && node.name.value in variables)
      variables[node.name.value] = strip(model, fields, variables[node.name.value]);
  };
  for (const { name, node } of selectedFields(request)) {
    const model = catalog.root('mutation', name)?.model;
    const input = node.arguments?.find((argument) => argument.name.value === 'input');
    if (model) walk(model, model.shape.fields, input?.value);
  }
  return variables;
}

function strip(model: Model, fields: readonly Field[] | undefined, value: unknown): unknown {
  if (!fields || typeof value !== 'object' || value === null || 'toJSON' in value) return value;
  if (Array.isArray(value)) return value.map((item) => strip(model, fields, item));
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => name !== '__typename')
      .map(([name, member]) => [name, strip(model, embeddedFields(model, fields, name), member)]),
  );
}

function embeddedFields(model: Model, fields: readonly Field[], name: string) {
  const field = fields.find((other) => other.name === name);
  const type = field && namedTypeOf(field.type);
  return type?.kind === 'object' ? model.shape.objects[type.name] : undefined;
}
