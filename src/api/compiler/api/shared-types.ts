import { exactScalars, exactScalarsIn } from '../../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../data/models/field-types.ts';
import { indexArguments } from '../../../data/models/index-arguments.ts';
import type { Field, Model } from '../../../data/models/model.ts';
import { rangeName, typeNameOf } from '../../../data/models/names.ts';
import { mergeInputName } from './record-types.ts';
import { generated, member, printDefinition, printMember, printType, type Member } from './sdl.ts';

export const federationFields: readonly Member[] = [
  {
    ...member('_entities', '[_Entity]!', 'Reads records for an Apollo Federation router.'),
    args: [member('representations', '[_Any!]!', 'The `__typename` and `id` of each record.')],
  },
  member('_service', '_Service!', 'Describes this API as an Apollo Federation subgraph.'),
];

/** Prints the definitions that belong to no single model. */
export function printSharedTypes(models: readonly Model[]): readonly string[] {
  const ranges = models
    .flatMap((model) => model.indexes.flatMap((index) => indexArguments(model, index)))
    .flatMap(({ type, isRange }) => (isRange ? type.name : []));
  const key = member(
    'idempotencyKey',
    'String',
    'Makes retries safe: the transaction applies once.',
  );
  return [
    ...exactScalarsIn(models.map(({ shape }) => shape)).map((name) =>
      printDefinition(`scalar ${name}`, `A string that holds ${exactScalars[name].expected}.`),
    ),
    ...[...new Set(ranges)].map(printRange),
    ...new Set(models.flatMap(({ shape }) => shape.fields.flatMap(printMergeInput))),
    printDefinition(
      `directive @transaction(${printMember(key)}) on MUTATION`,
      'Applies all writes of this mutation, or none of them.',
    ),
    printDefinition('scalar _Any', 'A reference to a record: its `__typename` and `id`.'),
    printDefinition(
      `union _Entity = ${models.map(typeNameOf).join(' | ')}`,
      'A record of any model.',
    ),
    printType('type _Service', 'An Apollo Federation subgraph.', [
      member('sdl', 'String!', 'The schema of the subgraph.'),
    ]),
  ];
}

function printRange(scalar: string): string {
  const prefix = member('prefix', scalar, 'Matches values with this prefix. Use it alone.');
  return printType(
    `input ${generated(rangeName(scalar))}`,
    `A range of ${scalar} values in an index.`,
    [
      member('eq', scalar, 'Matches exactly this value. Use it alone.'),
      member('from', scalar, 'The start of the range, inclusive.'),
      member('to', scalar, 'The end of the range, exclusive.'),
      ...(scalar === 'String' ? [prefix] : []),
    ],
  );
}

function printMergeInput(field: Field): readonly string[] {
  const input = mergeInputName(field);
  if (input === undefined) return [];
  const { name } = namedTypeOf(field.type);
  const members =
    field.merge === 'counter'
      ? [member('increment', `${name}!`, 'The amount to add. It may be negative.')]
      : [
          member('add', `[${name}!]`, 'The elements to add.'),
          member('remove', `[${name}!]`, 'The elements to remove.'),
        ];
  const description = `A change to a ${field.merge ?? 'field'}. Concurrent changes are merged.`;
  return [printType(`input ${input}`, description, members)];
}
