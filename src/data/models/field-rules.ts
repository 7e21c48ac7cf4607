/** Reads the rules that `@allow` gives single fields. See "Rules for one field" in docs/internals/access-rules.md. */
import { memoize } from '../../base/runtime/memoize.ts';
import type { Operation } from '../rules/rule.ts';
import type { FieldRule, RecordShape } from './model.ts';

/** Returns a field's rules for an operation. If it has any, one of them must hold. */
export function rulesOfField(
  shape: RecordShape | undefined,
  name: string,
  operation: Operation,
): readonly FieldRule[] {
  const rules = shape?.fieldRules ?? [];
  return rules.filter(({ field, allow }) => field === name && allow.includes(operation));
}

/** A set of them must fit in the bits of a small integer. */
export const maxPrivateFields = 30;

const none: readonly string[] = [];

const withReadRules = memoize((rules: readonly FieldRule[]): readonly string[] => [
  ...new Set(rules.flatMap(({ field, allow }) => (allow.includes('READ') ? field : []))),
]);

/** Returns the stored names of the private fields: those with a rule for READ. */
export function privateFieldsOf(shape: RecordShape | undefined): readonly string[] {
  return shape?.fieldRules ? withReadRules(shape.fieldRules) : none;
}

/** Returns the shape without its private fields. */
export const publicShapeOf = memoize((shape: RecordShape): RecordShape => {
  const names = privateFieldsOf(shape);
  if (names.length === 0) return shape;
  return { ...shape, fields: shape.fields.filter(({ name }) => !names.includes(name)) };
});
