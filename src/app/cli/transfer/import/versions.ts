import { canonicalText, textOfTree, parseTree, type JsonTree } from '../../../../base/json/tree.ts';
import { checkWriteOptions } from '../../../../data/service/request/validation.ts';
import { FileError } from '../decode.ts';
import { oneLine } from '../json/one-line.ts';
import type { Row } from '../row.ts';
import type { StoredState, StoredVersion } from '../stored-keys.ts';
import type { Destination } from './destination.ts';
import { leavesUnchanged } from './model-rows.ts';

/** A value and its expiry. `expiresAtMs` is Infinity for a value that does not expire. */
export interface Version {
  readonly json: string;
  readonly expiresAtMs: number;
}

/** A TTL is rounded up to seconds, so the stored expiry is slightly later than the file's. */
const expiryToleranceMs = 2_000;

const conflictAdvice = 'resolve the conflict and export again, or give the line one "value"';

/** Returns the unexpired versions of a row. Throws if the keyspace cannot store the row. */
export function liveVersions(
  row: Row,
  destination: Destination,
  nowMs: number,
): readonly Version[] {
  const { line, versions, expiresAt, siblingExpiries } = row;
  const all = versions.map((json, index) => toVersion(json, siblingExpiries?.[index] ?? expiresAt));
  const live = distinct(all.filter(({ expiresAtMs }) => expiresAtMs > nowMs));
  // The gateway checks these limits too, but only after the rows above have been written.
  for (const { json, expiresAtMs } of live) {
    const bytes = Buffer.byteLength(json);
    if (bytes > destination.maxValueBytes)
      throw new FileError(
        line,
        `the value must be at most ${destination.maxValueBytes} bytes, the keyspace's maxValueBytes; got ${bytes}`,
      );
    if (expiresAtMs !== Infinity) checkExpiry(expiresAtMs, nowMs, line);
  }
  if (live.length < 2) return live;
  const reject = (reason: string): never => {
    throw new FileError(
      line,
      `the key has ${live.length} siblings, and ${reason}: ${conflictAdvice}`,
    );
  };
  if (destination.singleVersionReason !== undefined) reject(destination.singleVersionReason);
  if (!destination.merges) return live;
  const onClash = (): never => reject('merging them would keep only one value of a member');
  const merged = live.map(({ json }) => parseTree(json)).reduce((a, b) => union(a, b, onClash));
  return [{ json: textOfTree(merged), expiresAtMs: latestExpiry(live) }];
}

/** Returns the distinct values that a key holds. */
export function storedVersions(state: StoredState): readonly Version[] {
  return toVersions(state.inConflict ? state.siblings : [state]);
}

export function toVersions(stored: readonly StoredVersion[]): readonly Version[] {
  return distinct(
    stored.flatMap(({ value, expiresAt }) => (value ? [toVersion(value.text, expiresAt)] : [])),
  );
}

/** Returns the latest expiry among the versions, or -Infinity if there are none. */
export function latestExpiry(versions: readonly Version[]): number {
  return Math.max(...versions.map(({ expiresAtMs }) => expiresAtMs));
}

/** Returns true if writing `wanted` would not change the key. */
export function isStored(
  wanted: readonly Version[],
  stored: readonly Version[],
  { merges, hasDefaultTtl, shape }: Pick<Destination, 'merges' | 'hasDefaultTtl' | 'shape'>,
): boolean {
  // A MERGE keyspace sorts members, and an export puts each value on one line.
  const normalize = merges ? canonicalText : oneLine;
  const isSame = (json: string, other: string): boolean =>
    shape ? leavesUnchanged(shape, json, other) : normalize(json) === normalize(other);
  return (
    wanted.length === stored.length &&
    wanted.every(({ json, expiresAtMs }) => {
      const storedMs = stored.findLast((version) => isSame(json, version.json))?.expiresAtMs;
      if (storedMs === undefined) return false;
      if (expiresAtMs === Infinity) return storedMs === Infinity || hasDefaultTtl;
      return Math.abs(storedMs - expiresAtMs) <= expiryToleranceMs;
    })
  );
}

/** Returns the TTL with which a write at `nowMs` gives the version its expiry. */
export function ttlOf({ expiresAtMs }: Version, nowMs: number): number | undefined {
  return expiresAtMs === Infinity
    ? undefined
    : Math.max(1, Math.ceil((expiresAtMs - nowMs) / 1_000));
}

function checkExpiry(expiresAtMs: number, nowMs: number, line: number): void {
  try {
    checkWriteOptions({ ttlSeconds: Math.ceil((expiresAtMs - nowMs) / 1_000) });
  } catch {
    throw new FileError(
      line,
      `the expiry must be at most 10 years from now; got ${new Date(expiresAtMs).toISOString()}. For a key that never expires, write null`,
    );
  }
}

function toVersion(json: string, expiresAt: string | null | undefined): Version {
  return { json, expiresAtMs: expiresAt ? Date.parse(expiresAt) : Infinity };
}

/** Deduplicates equal values, keeping the latest expiry. */
export function distinct(versions: readonly Version[]): readonly Version[] {
  if (versions.length < 2) return versions;
  const expiries = new Map<string, number>();
  for (const { json, expiresAtMs } of versions)
    expiries.set(json, Math.max(expiresAtMs, expiries.get(json) ?? 0));
  return [...expiries].map(([json, expiresAtMs]) => ({ json, expiresAtMs }));
}

function union(a: JsonTree, b: JsonTree, onClash: () => never): JsonTree {
  if (typeof a === 'string' || typeof b === 'string') return a === b ? a : onClash();
  const members = new Map(a);
  for (const [name, member] of b) {
    const other = members.get(name);
    members.set(name, other === undefined ? member : union(other, member, onClash));
  }
  return members;
}
