import type { Rule } from '../rules/rule.ts';
import { namedTypeOf } from './field-types.ts';
import type { Field, Model, ModelSettings } from './model.ts';

export interface KeyspaceIndex {
  readonly name: string;
  /** JSON Pointers. */
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** Those of `fields` that have `@caseInsensitive`. Absent if there are none. */
  readonly caseInsensitiveFields?: readonly string[];
  /** Those of `fields` that are a `Decimal` or a `BigInt`. Absent if there are none. */
  readonly decimalFields?: readonly string[];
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
      const decimalFields = fields.filter(isDecimal).map(pointerTo);
      return {
        name,
        fields: fields.map(pointerTo),
        unique: isUnique,
        ...(caseInsensitiveFields.length > 0 && { caseInsensitiveFields }),
        ...(decimalFields.length > 0 && { decimalFields }),
      };
    }),
  };
}

/** A GraphQL name has no character that a JSON Pointer would escape. */
function pointerTo({ name, type }: Field): string {
  return type.kind === 'list' ? `/${name}/*` : `/${name}`;
}

function isDecimal({ type }: Field): boolean {
  const { kind, name } = namedTypeOf(type);
  return kind === 'scalar' && ['Decimal', 'BigInt'].includes(name);
}
