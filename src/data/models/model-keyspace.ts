import type { Rule } from '../rules/rule.ts';
import { isDecimalType } from './exact-scalars.ts';
import type { Field, Model, ModelSettings, RecordShape } from './model.ts';

export interface KeyspaceIndex {
  readonly name: string;
  /** JSON Pointers. */
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Those of `fields` that have `@caseInsensitive`. Absent if there are none. */
  readonly caseInsensitiveFields?: readonly string[];
  /** Those of `fields` that are a `Decimal` or a `BigInt`. Absent if there are none. */
  readonly decimalFields?: readonly string[];
  /** The defaults of those of `fields` that records can lack. Absent if there are none. */
  readonly defaults?: readonly KeyspaceDefault[];
}

interface KeyspaceDefault {
  readonly field: string;
  /** JSON text. */
  readonly value: string;
  readonly replacesNull: boolean;
}

/** The keyspace that stores a model's records. It has the model's name. */
export interface ModelKeyspace {
  /** The settings that the schema names or implies. The others have their defaults. */
  readonly settings: ModelSettings;
  readonly rules: readonly Rule[];
  readonly indexes: readonly KeyspaceIndex[];
}

export function keyspaceFor({ settings, rules, indexes, shape }: Model): ModelKeyspace {
  return {
    settings,
    rules,
    indexes: indexes.map(({ name, fields: names, isUnique }) => {
      const fields = names.flatMap((one) => shape.fields.filter((field) => field.name === one));
      const caseInsensitiveFields = fields.filter((one) => one.isCaseInsensitive).map(pointerTo);
      const decimalFields = fields.filter(({ type }) => isDecimalType(type)).map(pointerTo);
      const defaults = fields.flatMap((field) => indexedDefault(shape, field) ?? []);
      return {
        name,
        fields: fields.map(pointerTo),
        unique: isUnique,
        ...(caseInsensitiveFields.length > 0 && { caseInsensitiveFields }),
        ...(decimalFields.length > 0 && { decimalFields }),
        ...(defaults.length > 0 && { defaults }),
      };
    }),
  };
}

/** A GraphQL name has no character that a JSON Pointer would escape. */
function pointerTo({ name, type }: Field): string {
  return type.kind === 'list' ? `/${name}/*` : `/${name}`;
}

/** Returns undefined if all records store the field, or if its default is indexed like a missing member anyway. */
function indexedDefault(shape: RecordShape, field: Field): KeyspaceDefault | undefined {
  const { name, isRequired, defaultValue: value = 'null' } = field;
  if (!shape.impliesDefaults || shape.queriedDefaults?.includes(name)) return undefined;
  if (value === 'null' || value === '[]') return undefined;
  return { field: pointerTo(field), value, replacesNull: isRequired };
}
