import { maxPrivateFields } from '../../data/models/field-rules.ts';

export const schemaLimits = {
  bytes: 262_144,
  /** The compiled schema as JSON. Indexes, relations and shared embedded types make it much larger than the file. */
  compiledBytes: 4_194_304,
  /** Brackets of any kind. The parser is recursive, so this is checked before it runs. */
  nesting: 32,
  models: 100,
  /** Per type. */
  fields: 200,
  /** Levels of embedded types below a model. */
  depth: 8,
  /** The fields and enum values of a model and all its embedded types. They are stored with its keyspace. */
  shapeMembers: 1_000,
  /** Per default value, as JSON. */
  defaultBytes: 1_024,
  /** In the whole schema. */
  rules: 1_000,
  /** On the fields of one model. Each is evaluated for every record of a page. */
  fieldRules: maxPrivateFields,
  /** The number of `@condition`s. */
  conditions: 100,
  /** The number of `@check` patterns in one schema. */
  patterns: 100,
  /** The `message` of a `@check`, in characters. */
  messageLength: 200,
  /** The limit on the names of keyspaces and indexes. */
  nameLength: 63,
  problems: 100,
} as const;
