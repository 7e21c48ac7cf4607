import { namedTypeOf } from '../../../models/field-types.ts';
import type { Field, Model, RecordShape, ScalarName } from '../../../models/model.ts';
import { rootFields, typeNameOf, typesOf, upperFirst } from '../../../models/names.ts';
import { findFieldErrors } from '../../../models/validation/field-checker.ts';

const maxModels = 8;
const maxSelectedFields = 6;
const maxTextLength = 200;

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
 * numbers come from the schema file. A USER must leave out the `@createdBy` fields that other roles must give.
 */
export function examplesOf(models: readonly Model[], isUser: boolean): readonly string[] {
  return models.slice(0, maxModels).map((model) => {
    const { names, shape } = model;
    const [fields, types] = [rootFields(model), typesOf(model)];
    const plural = upperFirst(names.many);
    const leaves = shape.fields.filter(({ type }) => namedTypeOf(type).kind !== 'object');
    const selection = ['id', ...leaves.slice(0, maxSelectedFields).map(({ name }) => name)];
    const record = `{ ${selection.join(' ')} }`;
    const input = requiredMembers(shape, shape.fields, isUser).map((line) => `    ${line}\n`);
    return `query ${plural} {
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
`;
  });
}

function requiredMembers(shape: RecordShape, fields: readonly Field[], isUser: boolean): string[] {
  const isGiven = ({ setTo }: Field) => !setTo || (setTo === 'createdBy' && !isUser);
  const needsValue = ({ defaultValue, merge, check }: Field) =>
    defaultValue === undefined || (merge === 'set' && Boolean(check?.minItems));
  return fields
    .filter((field) => field.isRequired && needsValue(field) && isGiven(field))
    .map((field) => `${field.name}: ${literalOf(shape, field)}`);
}

/** Picks the first candidate that passes the field's `@check`. None may fit a pattern, and the error then explains it. */
function literalOf(shape: RecordShape, field: Field): string {
  const { name, type } = field;
  // More elements could make an example of any size.
  if (type.kind === 'list')
    return field.check?.minItems && type.item.kind !== 'object'
      ? `[${literalOf(shape, { ...field, type: type.item })}]`
      : '[]';
  if (type.kind === 'enum') return shape.enums[type.name]?.[0] ?? 'null';
  if (type.kind === 'object')
    return `{ ${requiredMembers(shape, shape.objects[type.name] ?? [], false).join(', ')} }`;
  const values = [...candidates[type.name], valueAtLimit(field)];
  const alone = { ...shape, fields: [field] };
  const fits = (value: unknown) => findFieldErrors(alone, { [name]: value }).length === 0;
  return JSON.stringify(values.find(fits) ?? values[0]);
}

function valueAtLimit({ check, bounds }: Field): unknown {
  const { min, max } = check?.exact ?? check ?? bounds ?? {};
  return min ?? max ?? 'x'.repeat(Math.min(check?.minLength ?? 1, maxTextLength));
}
