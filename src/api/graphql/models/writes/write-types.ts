/** The fields and types of upserts and batches, which `typedApi` adds to the stored API. */
import { Kind, type InputObjectTypeDefinitionNode, type TypeDefinitionNode } from 'graphql';
import { aliasDeprecation, apiShapeOf } from '../../../../data/models/aliases.ts';
import type { Model } from '../../../../data/models/model.ts';
import { generatedName, typeNameOf, typesOf } from '../../../../data/models/names.ts';
import { writeArguments } from '../../../compiler/api/arguments.ts';
import { isChangeable, mergeInputName } from '../../../compiler/api/record-types.ts';
import { aroundRecord, session } from '../../../compiler/api/result-types.ts';
import { expectedId, id, ttl } from '../../../compiler/api/root-fields.ts';
import { generated, member, resolveNames, type Member } from '../../../compiler/api/sdl.ts';
import { inputNode, objectNode, typeNode } from '../queries/syntax-nodes.ts';
import type { WriteNames } from './write-names.ts';

/** Replaces the marked name in a member's type. */
export function withTypeName(model: Model, marked: Member): Member {
  return { ...marked, type: resolveNames(marked.type ?? '', (one) => generatedName(model, one)) };
}

const atMost = member(
  'atMost',
  'Int',
  'With more records than this, nothing is written. The default and the maximum are 1,000.',
);

/** `filter` is the name of the model's filter type. */
export function writeFields(model: Model, names: WriteNames, filter: string): readonly Member[] {
  const { payload, createInput, updateInput } = typesOf(model);
  const field = (name: string, description: string, args: readonly Member[]): Member => ({
    ...member(name, `${name === names.upsert ? payload : names.batchPayload}!`, description),
    deprecation: aliasDeprecation(model),
    args: [...args, ...writeArguments.map((argument) => withTypeName(model, argument))],
  });
  const selection = [
    member('ids', '[ID!]', 'The IDs of the records. Give either this or `where`.'),
    member('where', filter, 'Selects the readable records that match. `{}` matches all of them.'),
  ];
  const fields = [
    field(names.upsert, 'Creates a record, or changes it if it exists.', [
      model.shape.derivedFrom ? expectedId : id,
      member('input', `${names.upsertInput}!`, 'The fields to write.'),
      ttl,
    ]),
    field(names.createMany, 'Creates records. Each fails alone, except in a `@transaction`.', [
      member('inputs', `[${createInput}!]!`, 'The new records.'),
      member('expectedIds', '[ID]', 'The ID that the client computed for each input, or null.'),
      atMost,
      ttl,
    ]),
    field(names.updateMany, 'Changes records. Each fails alone, except in a `@transaction`.', [
      ...selection,
      member('input', `${updateInput}!`, 'The fields to change in each record.'),
      atMost,
    ]),
    field(names.deleteMany, 'Deletes records. Each fails alone, except in a `@transaction`.', [
      ...selection,
      atMost,
    ]),
  ];
  const canUpdate = model.shape.fields.some(isChangeable);
  return fields.filter(({ name }) => canUpdate || name !== names.updateMany);
}

/** Derives the input of an upsert from that of a creation, which has the descriptions from the schema file. */
export function upsertInput(
  model: Model,
  names: WriteNames,
  creation: InputObjectTypeDefinitionNode,
): InputObjectTypeDefinitionNode {
  const stored = new Map(apiShapeOf(model).fields.map((field) => [field.name, field]));
  const fields = (creation.fields ?? []).flatMap((node) => {
    const field = stored.get(node.name.value);
    if (!field) return [];
    const change = mergeInputName(field);
    if (change === undefined) return node;
    const name = resolveNames(change, (one) => generatedName(model, one));
    return { ...node, type: typeNode(node.type.kind === Kind.NON_NULL_TYPE ? `${name}!` : name) };
  });
  const description =
    'The fields to write. A field that is left out keeps its value, and null clears an optional field.';
  return { ...inputNode(names.upsertInput, description, []), fields };
}

/** `error` is the name of the first of `errorTypes`. */
export function batchTypes(model: Model, names: WriteNames, error: string): TypeDefinitionNode[] {
  const record = member(
    model.names.one,
    typeNameOf(model),
    'The record after the write. Null if it is deleted or hidden, or with an error.',
  );
  const payload = [
    member('count', 'Int!', 'The number of records that are known to be written.'),
    member('errorCount', 'Int!', 'The number of results that have an error.'),
    member('results', `[${names.result}!]!`, 'One result for each input, ID or match, in order.'),
    member('receipt', generated('Receipt'), 'The weakest of the writes. Null if `count` is 0.'),
    session,
  ].map((field) => withTypeName(model, field));
  const result = aroundRecord(model, record, [
    member('index', 'Int!', 'The position in `results`, and in `inputs` or `ids`, from 0.'),
    member('id', 'ID', 'The ID of the record. Null if a creation failed before it had one.'),
    record,
    member('revision', 'String', 'The revision after the write. Null with an error.'),
    member('writeId', 'ID', 'Identifies a write that succeeded, or whose outcome is unknown.'),
    member('error', error, 'Null if the write succeeded.'),
  ]);
  return [
    objectNode(names.batchPayload, 'The result of a write to many records.', payload),
    objectNode(names.result, 'The result for one record of a batch.', result),
  ];
}

export function errorTypes(error: string, field: string): TypeDefinitionNode[] {
  return [
    objectNode(error, 'The error of one record of a batch.', [
      member('code', 'String!', 'The error code, such as `NOT_FOUND`.'),
      member('message', 'String!', 'A human-readable description of the error.'),
      member('outcome', 'String!', '`NONE`, or `UNKNOWN` if the write may have been applied.'),
      member('retryable', 'Boolean!', 'Whether the same write may succeed later.'),
      member('retryAfterMs', 'Float', 'How long to wait before a retry, if that is known.'),
      member('field', 'String', 'The field or argument that caused the error, if any.'),
      member('fields', `[${field}!]`, 'The values that fail a check, a bound or a unique index.'),
    ]),
    objectNode(field, 'A value that a record cannot have.', [
      member('path', 'String!', 'The path of the value, such as `title` or `stops[1].zip`.'),
      member('message', 'String!', 'The problem with the value.'),
    ]),
  ];
}
