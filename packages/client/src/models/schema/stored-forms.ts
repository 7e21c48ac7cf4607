/** A value keeps its stored form when a push changes its type or renames it. These convert as a gateway does. */
import { membersOf, type Field, type FieldType, type Model, type Values } from './catalog.ts';
import { normalizeDecimal } from './decimal.ts';

const midnight = 'T00:00:00.000Z';
const isNumeric = (name: string): boolean => name === 'Int' || name === 'Float';

/** Returns the form of a coerced value that IDs hash. Enum values also sort by it. */
export function toStoredLeaf(type: FieldType, value: unknown): unknown {
  if (type.kind === 'list' || typeof value !== 'string') return value;
  const { name, storedValues = {}, formerTypes = [] } = type;
  if (Object.hasOwn(storedValues, value)) return storedValues[value];
  if (name === 'Date' && formerTypes.includes('DateTime')) return value + midnight;
  const isNumber = formerTypes.some(isNumeric) && normalizeDecimal(Number(value)) === value;
  return isNumber ? Number(value) : value;
}

/** Converts a stored form, an earlier name, or a value of a former type. */
export function toCurrentLeaf(type: FieldType, value: unknown): unknown {
  if (type.kind === 'list') return value;
  const { name, storedValues, formerTypes } = type;
  if (storedValues) {
    const stored = toStoredLeaf(type, value);
    return Object.keys(storedValues).find((one) => storedValues[one] === stored) ?? value;
  }
  if (!formerTypes) return value;
  if (typeof value === 'number') return isNumeric(name) ? value : normalizeDecimal(value);
  if (typeof value !== 'string') return value;
  if (isNumeric(name)) return normalizeDecimal(Number(value)) === value ? Number(value) : value;
  if (name === 'DateTime') return value.length === 10 ? value + midnight : value;
  return name === 'Date' ? value.replace(midnight, '') : value;
}

/** Converts the members of a record that was read under earlier models, or that a summary has reported. */
export function toCurrentForm(
  model: Model,
  values: Values,
  fields: readonly Field[] = model.shape.fields,
): Values {
  const convert = (type: FieldType, value: unknown): unknown => {
    if (type.kind === 'list')
      return Array.isArray(value) ? value.map((one) => convert(type.item, one)) : value;
    if (type.kind !== 'object' || value !== membersOf(value)) return toCurrentLeaf(type, value);
    return toCurrentForm(model, membersOf(value), model.shape.objects[type.name] ?? []);
  };
  const known = fields.filter(({ name }) => Object.hasOwn(values, name));
  return {
    ...values,
    ...Object.fromEntries(known.map(({ name, type }) => [name, convert(type, values[name])])),
  };
}
