import {
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  type DocumentNode,
  type GraphQLError,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import type { ServedApi } from '../models/endpoints/served-api.ts';
import { writeNamesOf } from '../models/writes/write-names.ts';
import { isShared } from '../models/extend-sharing.ts';

// Heap bytes on 64-bit V8, rounded up. `npm run bench -- models` compares the estimate with the heap.
const bytesPerMember = 240;
const bytesPerRoleMember = 230;
const bytesPerCharacter = 2;
const bytesPerToken = 300;
const bytesPerError = 3_000;

/** Counts the types that `schema` shares with no other, and the record from which it was built. */
export function estimateSchemaBytes(
  schema: GraphQLSchema,
  base: GraphQLSchema,
  { sdl, compiled }: PushedSchema,
): number {
  const own = Object.values(schema.getTypeMap()).filter((type) => !isShared(base, type));
  const characters = sdl.length + compiled.typeDefs.length;
  return countMembers(own) * bytesPerMember + characters * bytesPerCharacter;
}

/** For the members that the built-in API has gained along with upserts and batches. */
const spareMembers = 12;

/** Counts the part of a schema that its upserts and batches take. */
export function estimateWriteBytes(schema: GraphQLSchema, { compiled, base }: ServedApi): number {
  const names = [...writeNamesOf(compiled, base).values()].flatMap((one) =>
    Object.values({ ...one }),
  );
  const mutations = schema.getMutationType()?.getFields() ?? {};
  let count = countMembers(
    [...names, '_RecordError', '_RecordErrorField'].flatMap((name) => schema.getType(name) ?? []),
  );
  for (const { args } of names.flatMap((name) => mutations[name] ?? [])) count += 1 + args.length;
  return (count + spareMembers) * bytesPerMember;
}

export function estimateRoleBytes(roleSchema: GraphQLSchema): number {
  return countMembers(Object.values(roleSchema.getTypeMap())) * bytesPerRoleMember;
}

/** Counts a document's validation result, its metrics and its compiled plan. */
export function estimateDocumentBytes(
  { tokenCount = 0 }: DocumentNode,
  errors: readonly GraphQLError[],
): number {
  return tokenCount * bytesPerToken + errors.length * bytesPerError;
}

/** Counts types, fields, arguments and enum values. */
function countMembers(types: readonly GraphQLNamedType[]): number {
  let count = types.length;
  for (const type of types) {
    if (isEnumType(type)) count += type.getValues().length;
    else if (isInputObjectType(type)) count += Object.keys(type.getFields()).length;
    else if (isObjectType(type) || isInterfaceType(type))
      for (const { args } of Object.values(type.getFields())) count += 1 + args.length;
  }
  return count;
}
