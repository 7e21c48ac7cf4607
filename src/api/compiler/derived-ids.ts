/** Reads `@generated` on a model's ID. */
import { Kind, print } from 'graphql';
import type { RecordShape } from '../../data/models/model.ts';
import type { ObjectDeclaration, StoredField } from './declarations.ts';
import { findDirective, itemsOf } from './directives.ts';
import { suggest, type Problems } from './problems.ts';

type Refusal = readonly [reason: string, hint: string];

/** Each value of these has one stored form, and so one hash. */
const scalars = ['ID', 'String', 'Int', 'Boolean', 'Date'];

export function readGenerated(
  { name: model, fields, stored }: ObjectDeclaration,
  problems: Problems,
): Pick<RecordShape, 'isGenerated' | 'derivedFrom'> {
  const directive = findDirective(fields.get('id')?.directives ?? [], 'generated');
  if (!directive) return {};
  const from = directive.args.get('from')?.node;
  if (!from || from.kind === Kind.NULL) return { isGenerated: true };
  const items = itemsOf(from).filter((node) => node.kind === Kind.STRING);
  const derivedFrom = items.map(({ value }) => value);
  if (items.length === 0)
    problems.add(from, '"from" must name at least one field.', 'Add a field, or remove "from".');
  const checkName = (name: string, at: number): Refusal | undefined => {
    const field = stored.get(name);
    if (!field) return ['it has no such stored field', suggest(name, stored.keys())];
    return derivedFrom.indexOf(name) < at
      ? ['it is listed twice', 'Remove one.']
      : checkField(field);
  };
  for (const [at, node] of items.entries()) {
    const refusal = checkName(node.value, at);
    const subject = `${model} cannot derive its ID from ${JSON.stringify(node.value)}`;
    if (refusal) problems.add(node, `${subject}, because ${refusal[0]}.`, refusal[1]);
  }
  for (const [name, { field, node }] of stored) {
    if (!field.isImmutable || field.setTo === 'createdAt' || derivedFrom.includes(name)) continue;
    const message = `The ID of ${model} must be derived from "${name}" too, because concurrent upserts must agree on every field that cannot change.`;
    const hint = `Add "${name}" to @generated(from:), or remove @${field.setTo ?? 'immutable'}.`;
    problems.add(node.name, message, hint);
  }
  return { isGenerated: true, derivedFrom };
}

function checkField({ field, node }: StoredField): Refusal | undefined {
  const { name, type, isRequired, isImmutable, isCaseInsensitive } = field;
  if (type.kind !== 'enum' && !(type.kind === 'scalar' && scalars.includes(type.name)))
    return [`its type is ${print(node.type)}`, `Use ${scalars.join('!, ')}! or an enum.`];
  if (!isRequired) return ['it can be null', `Write "${name}: ${print(node.type)}!".`];
  if (isCaseInsensitive)
    return [
      'it is @caseInsensitive, and each spelling would have another ID',
      'Remove @caseInsensitive, and store one spelling.',
    ];
  return isImmutable ? undefined : ['it can change', `Add @immutable to "${name}".`];
}
