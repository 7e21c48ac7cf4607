/** Each increment is checked against its field's type, but concurrent ones can exceed the type's range together. */
import type { Sibling } from '../causality/cell.ts';
import type { Annotations } from '../causality/stored-parts.ts';
import { namesIn } from '../../base/json/pointer.ts';
import { memberTexts } from '../../base/json/source.ts';
import { objectText } from '../../base/json/tree.ts';
import type { MergingDocument } from './document.ts';
import { countedPaths } from './stored-document.ts';
import { resultOf } from '../../base/runtime/pauses.ts';
import { forEachInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** Returns the name of the scalar type at a path of a record. */
export type TypeAt = (at: string) => string | undefined;

const ranges = new Map([
  ['Int', { min: -(2 ** 31), max: 2 ** 31 - 1 }],
  ['Float', { min: -Number.MAX_VALUE, max: Number.MAX_VALUE }],
]);

/** A counter's text has no exponent, so one with fewer digits fits both types. */
const longNumber = /":-?\d{10}/;

/**
 * Returns the merged versions of a record, with each counter that has left its range at the nearest limit. The stored
 * totals stay exact, so that replicas agree on them whatever the order of later increments.
 */
export function withCountersInRange(
  merged: readonly Sibling[],
  stored: readonly Sibling[],
  typeAt: TypeAt,
): readonly Sibling[] {
  if (!stored.some(({ parts }) => parts?.more)) return merged;
  if (!merged.some(({ value }) => longNumber.test(value ?? ''))) return merged;
  const chars = merged.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
  const steps = () => clampCounters(merged, stored, typeAt);
  return resultOf({ chars, inputs: [clampCounters, merged, stored], steps });
}

function* clampCounters(
  merged: readonly Sibling[],
  stored: readonly Sibling[],
  typeAt: TypeAt,
): Steps<readonly Sibling[]> {
  const counters: Record<string, string> = {};
  for (const version of stored) yield* addRangedTypes(counters, countedPaths(version), typeAt);
  const clamped: Sibling[] = [];
  for (const version of merged) {
    let { value } = version;
    for (const [at, type] of Object.entries(counters)) {
      value &&= clampAt(value, namesIn(at), type);
      yield;
    }
    clamped.push(value === version.value ? version : { ...version, value });
  }
  return clamped;
}

function addRangedTypes(
  types: Record<string, string>,
  paths: readonly string[],
  typeAt: TypeAt,
): Steps<void> {
  return forEachInSteps(paths, (at) => {
    const type = types[at] ?? typeAt(at) ?? '';
    if (ranges.has(type)) types[at] = type;
  });
}

function clampAt(json: string, [name, ...rest]: readonly string[], type: string): string {
  if (name === undefined) {
    const range = ranges.get(type);
    const value = Number(json);
    if (range && value > range.max) return String(range.max);
    return range && value < range.min ? String(range.min) : json;
  }
  const members = new Map(json.startsWith('{') ? memberTexts(json) : []);
  const member = members.get(name);
  const clamped = member && clampAt(member, rest, type);
  return clamped && clamped !== member ? objectText(members.set(name, clamped)) : json;
}

export function* counterTypesOf(
  { parts }: MergingDocument,
  typeAt: TypeAt | undefined,
): Steps<Pick<Annotations, 'counterTypes'>> {
  if (!typeAt) return {};
  const counters = parts.filter(({ kind }) => kind === 'total' || kind === 'once');
  const counterTypes: Record<string, string> = {};
  yield* addRangedTypes(
    counterTypes,
    counters.map(({ at }) => at),
    typeAt,
  );
  return Object.keys(counterTypes).length > 0 ? { counterTypes } : {};
}

/** Returns the types that the counters had when these versions were written. */
export function storedTypesIn(versions: readonly Sibling[]): TypeAt {
  return (at) => versions.flatMap(({ parts }) => parts?.counterTypes?.[at] ?? [])[0];
}
