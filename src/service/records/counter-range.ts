/** Each increment is checked against its field's type, but concurrent ones can exceed the type's range together. */
import type { Sibling } from '../../causality/cell.ts';
import { namesIn } from '../../json/pointer.ts';
import { memberTexts } from '../../json/source.ts';
import { objectText } from '../../json/tree.ts';
import { countedPaths } from '../../merging/stored-document.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { FieldType, RecordShape } from '../../models/model.ts';
import { intRange } from '../../models/validation/misfit.ts';

const ranges = new Map([
  ['Int', intRange],
  ['Float', { min: -Number.MAX_VALUE, max: Number.MAX_VALUE }],
]);

/** A counter's text has no exponent, so one with fewer digits fits both types. */
const longNumber = /":-?\d{10}/;

/**
 * Returns the merged versions of a record, with each counter that has left its range at the nearest limit. The stored
 * totals stay exact, so that replicas agree on them whatever the order of later increments.
 */
export function withCountersInRange(
  shape: RecordShape,
  merged: readonly Sibling[],
  stored: readonly Sibling[],
): readonly Sibling[] {
  if (!stored.some(({ parts }) => parts?.more)) return merged;
  if (!merged.some(({ value }) => longNumber.test(value ?? ''))) return merged;
  const counters = [...new Set(stored.flatMap(countedPaths))].map(namesIn);
  return merged.map((version) => {
    const value = counters.reduce(
      (json, names) => json && clampAt(json, names, declaredTypeAt(shape, names)),
      version.value,
    );
    return value === version.value ? version : { ...version, value };
  });
}

function clampAt(
  json: string,
  [name, ...rest]: readonly string[],
  type: FieldType | undefined,
): string {
  if (name === undefined) {
    const range = type?.kind === 'scalar' ? ranges.get(type.name) : undefined;
    const value = Number(json);
    if (range && value > range.max) return String(range.max);
    return range && value < range.min ? String(range.min) : json;
  }
  const members = new Map(json.startsWith('{') ? memberTexts(json) : []);
  const member = members.get(name);
  const clamped = member && clampAt(member, rest, type);
  return clamped && clamped !== member ? objectText(members.set(name, clamped)) : json;
}

/** Reports whether increments have only brought a counter that is out of range closer to it. */
export function nearsRange(before: unknown, after: unknown): boolean {
  if (typeof before !== 'number' || typeof after !== 'number') return false;
  return Math.sign(before) === Math.sign(after) && Math.abs(after) < Math.abs(before);
}
