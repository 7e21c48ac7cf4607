import {
  toIndexInput,
  wordIndexName,
  type FieldDefault,
  type IndexInput,
} from '../../replication/indexing/definition.ts';
import type { Rule } from '../rules/rule.ts';
import { isDecimalType } from './exact-scalars.ts';
import type { Field, Model, ModelSettings, RecordShape } from './model.ts';
import { conversionOf } from './stored-forms.ts';

export type KeyspaceIndex = IndexInput & { readonly unique: boolean };

/** The keyspace that stores a model's records. It has the model's name. */
export interface ModelKeyspace {
  /** The settings that the schema names or implies. The others have their defaults. */
  readonly settings: ModelSettings;
  readonly rules: readonly Rule[];
  /** The model's own indexes, in their order, and then a word index for each `@searchable` field. */
  readonly indexes: readonly KeyspaceIndex[];
}

export function keyspaceFor({ settings, rules, indexes, shape }: Model): ModelKeyspace {
  const declared = indexes.map(({ name, fields: names, isUnique }) => {
    const fields = names.flatMap((one) => shape.fields.filter((field) => field.name === one));
    const index = toIndexInput({
      name,
      fields: fields.map(pointerTo),
      caseInsensitiveFields: fields.filter((one) => one.isCaseInsensitive).map(pointerTo),
      accentInsensitiveFields: fields.filter((one) => one.ignoresAccents).map(pointerTo),
      decimalFields: fields.filter(({ type }) => isDecimalType(type)).map(pointerTo),
      defaults: fields.filter((field) => canBeMissing(shape, field)).flatMap(defaultOf),
      conversions: fields.flatMap(conversionsOf),
    });
    return { ...index, unique: isUnique };
  });
  const searchable = shape.fields.filter(({ isSearchable }) => isSearchable);
  return { settings, rules, indexes: [...declared, ...searchable.map(wordIndexOf)] };
}

/** It always carries the field's default, so that writes need not store it. */
function wordIndexOf(field: Field): KeyspaceIndex {
  const [name, fields] = [wordIndexName(field.name), [pointerTo(field)]];
  const options = { defaults: defaultOf(field), conversions: conversionsOf(field) };
  const index = toIndexInput({ name, fields, wordFields: fields, ...options });
  return { ...index, unique: false };
}

/** A GraphQL name has no character that a JSON Pointer would escape. */
export function pointerTo({ name, type }: Field): string {
  return type.kind === 'list' ? `/${name}/*` : `/${name}`;
}

/** A decimal field lists a number and its digits under one term anyway. */
function conversionsOf(field: Field): NonNullable<IndexInput['conversions']> {
  const to = conversionOf(field.type);
  return to && !isDecimalType(field.type) ? [{ field: pointerTo(field), to }] : [];
}

function canBeMissing({ impliesDefaults, queriedDefaults }: RecordShape, { name }: Field): boolean {
  return impliesDefaults === true && !queriedDefaults?.includes(name);
}

/** Returns none if the default is indexed like a missing member anyway. */
function defaultOf(field: Field): readonly FieldDefault[] {
  const { isRequired, defaultValue: value = 'null' } = field;
  if (value === 'null' || value === '[]') return [];
  return [{ field: pointerTo(field), value, replacesNull: isRequired }];
}
