/** Reads `@model(partitionBy:)`. */
import { print } from 'graphql';
import type { RecordShape } from '../../data/models/model.ts';
import type { ObjectDeclaration, StoredField } from './declarations.ts';
import { findDirective, stringArgument } from './directives.ts';
import { suggest, type Problems } from './problems.ts';
import { isRelation } from './stored-fields.ts';

type Refusal = readonly [reason: string, hint: string];

export function readPartition(
  object: ObjectDeclaration,
  problems: Problems,
): Pick<RecordShape, 'partitionBy'> {
  const argument = stringArgument(object.model, 'partitionBy');
  if (!argument) return {};
  const { value: name, node } = argument;
  const partitioner = object.model?.args.get('partitioner');
  if (partitioner && partitioner.value !== 'RANGE') {
    const message = `partitionBy requires the RANGE partitioner; got ${print(partitioner.node)}.`;
    problems.add(partitioner.node, message, 'Remove "partitioner", or remove "partitionBy".');
  }
  const stored = object.stored.get(name);
  const refusal = stored ? checkField(stored) : checkName(object, name);
  if (refusal) {
    const [reason, hint] = refusal;
    const subject = `${object.name} cannot be partitioned by ${JSON.stringify(name)}`;
    problems.add(node, `${subject}, because ${reason}.`, hint);
  }
  return { partitionBy: name };
}

function checkName({ fields, stored }: ObjectDeclaration, name: string): Refusal | undefined {
  const declared = fields.get(name);
  if (!declared) return ['it has no such field', suggest(name, stored.keys())];
  if (name === 'id')
    return [
      'each record has its own ID',
      'Name a field that many records share. To spread records by ID, write partitioner: CONSISTENT_HASH instead.',
    ];
  // Any other field is invalid, and has been reported.
  if (!isRelation(declared)) return undefined;
  const holder = stringArgument(findDirective(declared.directives, 'belongsTo'), 'field');
  const hint = holder ? `Write partitionBy: "${holder.value}".` : suggest(name, stored.keys());
  return ['that is a relation, which is not stored', hint];
}

/** The prefix is a hash of the stored string, so values that a query treats as equal must be the same string. */
function checkField({ field, node }: StoredField): Refusal | undefined {
  const { name, type, isRequired, isImmutable, isCaseInsensitive } = field;
  const isText = type.kind === 'scalar' && ['ID', 'String'].includes(type.name);
  if (!isText && type.kind !== 'enum')
    return [`its type is ${print(node.type)}`, 'Use a field of type ID!, String! or an enum.'];
  if (!isRequired)
    return ['it can be null', `Write "${name}: ${print(node.type)}!". Every record needs a value.`];
  if (isCaseInsensitive)
    return [
      'it is @caseInsensitive, and each spelling would have its own partition',
      'Remove @caseInsensitive, and store one spelling.',
    ];
  if (isImmutable) return undefined;
  return [
    'it can change, and a record cannot move to another partition',
    `Add @immutable to "${name}", or choose a field that never changes.`,
  ];
}
