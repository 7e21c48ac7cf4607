import type { Rule } from '../rules/rule.ts';
import type { Model, ModelSettings } from './model.ts';

export interface KeyspaceIndex {
  readonly name: string;
  /** JSON Pointers. */
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Those of `fields` that have `@caseInsensitive`. Absent if there are none. */
  readonly caseInsensitiveFields?: readonly string[];
}

/** The keyspace that stores a model's records. It has the model's name. */
export interface ModelKeyspace {
  /** The settings that the schema names or implies. The others have their defaults. */
  readonly settings: ModelSettings;
  readonly rules: readonly Rule[];
  readonly indexes: readonly KeyspaceIndex[];
}

export function keyspaceFor({ settings, rules, indexes, shape }: Model): ModelKeyspace {
  const lists = new Set(
    shape.fields.filter(({ type }) => type.kind === 'list').map(({ name }) => name),
  );
  const folded = new Set(
    shape.fields.filter((field) => field.isCaseInsensitive).map(({ name }) => name),
  );
  // A GraphQL name has no character that a JSON Pointer would escape.
  const pointerTo = (field: string): string => (lists.has(field) ? `/${field}/*` : `/${field}`);
  return {
    settings,
    rules,
    indexes: indexes.map(({ name, fields, isUnique }) => {
      const caseInsensitiveFields = fields.filter((field) => folded.has(field)).map(pointerTo);
      return {
        name,
        fields: fields.map(pointerTo),
        unique: isUnique,
        ...(caseInsensitiveFields.length > 0 && { caseInsensitiveFields }),
      };
    }),
  };
}
