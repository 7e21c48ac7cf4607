import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Field, Model, RecordShape, ScalarName } from '../../../../data/models/model.ts';
import { rootFields, typeNameOf, typesOf, upperFirst } from '../../../../data/models/names.ts';
import { findFieldErrors } from '../../../../data/models/validation/field-checker.ts';
import type { Steps } from '../../../../base/runtime/time-slices.ts';

const maxModels = 8;
const maxSelectedFields = 6;
const maxTextLength = 200;
/** Per input. A model has no more fields than this, but required objects can repeat them exponentially. */
const maxMembers = 1_000;

const texts = [
  'Example',
  'example',
  'ada@example.com',
  'https://example.com',
  'ABC',
  'AB',
  '12345',
];

const candidates: Readonly<Record<ScalarName, readonly unknown[]>> = {
  ID: ['example'],
  String: texts,
  Int: [1],
  Float: [1.5],
  Boolean: [true],
  DateTime: ['2030-01-31T12:00:00Z'],
  JSON: ['example'],
  Date: ['2030-01-31'],
  Decimal: ['9.99'],
  BigInt: ['1'],
};

/**
 * Returns a document for each of the first models, which creates, lists and watches its records. Only GraphQL names and
 * numbers come from the schema file. A USER must leave out the `@createdBy` fields that other roles must give. It can
 * pause after each field, whose pattern may have to be compiled.
 */
export function* examplesOf(models: readonly Model[], isUser: boolean): Steps<readonly string[]> {
  const examples: string[] = [];
  for (const model of models.slice(0, maxModels)) {
    const { names, shape } = model;
    const [fields, types] = [rootFields(model), typesOf(model)];
    const plural = upperFirst(names.many);
    const leaves = shape.fields.filter(({ type }) => namedTypeOf(type).kind !== 'object');
    const selection = ['id', ...leaves.slice(0, maxSelectedFields).map(({ name }) => name)];
    const record = `{ ${selection.join(' ')} }`;
    const members = yield* requiredMembers(
      { shape, membersLeft: maxMembers },
      shape.fields,
      isUser,
    );
    const input = members.map((line) => `    ${line}\n`);
    examples.push(`query ${plural} {
  ${fields.list}(first: 10) {
    nodes ${record}
    pageInfo { hasNextPage endCursor }
  }
}

mutation Create${typeNameOf(model)} {
  ${fields.create}(input: {
${input.join('')}  }) {
    ${names.one} ${record}
  }
}

# Leave it running, and write from another window.
subscription ${plural}Changed {
  ${fields.listChanged} {
    __typename
    ... on ${types.changed} { ${names.one} ${record} }
    ... on ${types.left} { id }
  }
}
`);
  }
  return examples;
}

interface Input {
  readonly shape: RecordShape;
  membersLeft: number;
}

function* requiredMembers(
  input: Input,
  fields: readonly Field[],
  isUser: boolean,
): Steps<string[]> {
  const isGiven = ({ setTo }: Field) => !setTo || (setTo === 'createdBy' && !isUser);
  const needsValue = ({ defaultValue, merge, check }: Field) =>
    defaultValue === undefined || (merge === 'set' && Boolean(check?.minItems));
  const members: string[] = [];
  for (const field of fields.filter((one) => one.isRequired && needsValue(one) && isGiven(one))) {
    if (input.membersLeft-- <= 0) break;
    members.push(`${field.name}: ${yield* literalOf(input, field)}`);
    yield;
  }
  return members;
}

/** Picks the first candidate that passes the field's `@check`. None may fit a pattern, and the error then explains it. */
function* literalOf(input: Input, field: Field): Steps<string> {
  const { shape } = input;
  const { name, type } = field;
  // More elements could make an example of any size.
  if (type.kind === 'list')
    return field.check?.minItems && type.item.kind !== 'object'
      ? `[${yield* literalOf(input, { ...field, type: type.item })}]`
      : '[]';
  if (type.kind === 'enum') return shape.enums[type.name]?.[0] ?? 'null';
  if (type.kind === 'object')
    return `{ ${(yield* requiredMembers(input, shape.objects[type.name] ?? [], false)).join(', ')} }`;
  const values = [...candidates[type.name], valueAtLimit(field)];
  const alone = { ...shape, fields: [field] };
  const fits = (value: unknown) => findFieldErrors(alone, { [name]: value }).length === 0;
  return JSON.stringify(values.find(fits) ?? values[0]);
}

function valueAtLimit({ check, bounds }: Field): unknown {
  const { min, max } = check?.exact ?? check ?? bounds ?? {};
  return min ?? max ?? 'x'.repeat(Math.min(check?.minLength ?? 1, maxTextLength));
}
