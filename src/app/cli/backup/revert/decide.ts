/** Decides what a revert does with one key. It does no I/O. */
import { textOf } from '../../../../base/errors.ts';
import { memberTexts } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { withQueriedDefaults } from '../../../../data/models/queried-defaults.ts';
import { findValueProblem } from '../../transfer/import/model-rows.ts';
import { isStored, type Version } from '../../transfer/import/versions.ts';
import { withoutOptionAdvice, type Row } from '../../transfer/row.ts';
import { withoutStrayMembers } from '../../transfer/typed/stray-members.ts';
import type { Candidate } from './saved-keys.ts';
import type { Target } from './targets.ts';

/**
 * A write, named as the report counts it. `relinked` sets only the fields that SET_NULL has cleared. `unchanged` and
 * `kept` write a child's current value again, so that a cascade that is still running cannot delete it.
 */
export type Action = 'restored' | 'replaced' | 'deleted' | 'relinked' | 'unchanged' | 'kept';

export interface Decision {
  readonly action: Action | 'expired' | 'conflicts';
  /** The versions that the key should have. */
  readonly versions: readonly Version[];
}

export interface Policy {
  readonly onlyDeleted: boolean;
  readonly keepsNew: boolean;
  readonly nowMs: number;
}

export function isNoop(action: string): action is 'unchanged' | 'kept' | 'expired' {
  return action === 'unchanged' || action === 'kept' || action === 'expired';
}

export function decide(
  candidate: Candidate,
  stored: readonly Version[],
  { target, onlyDeleted, keepsNew, nowMs }: Policy & { readonly target: Target },
): Decision {
  const { isInScope } = candidate;
  const unexpired = candidate.versions.filter(({ expiresAtMs }) => expiresAtMs > nowMs);
  const fit = (versions: readonly Version[], convert: typeof withQueriedDefaults) =>
    versions.map((one) => (target.shape ? { ...one, json: convert(target.shape, one.json) } : one));
  const pruned = fit(unexpired, withoutStrayMembers);
  const versions = fit(pruned, withQueriedDefaults);
  const current = fit(fit(stored, withoutStrayMembers), withQueriedDefaults);
  if (stored.length === 0) return decideMissing(candidate, versions);
  const replaces = isInScope && !onlyDeleted && (versions.length > 0 || !keepsNew);
  const relinked = replaces ? undefined : relink(candidate, current);
  if (relinked) return { action: 'relinked', versions: relinked };
  if ([pruned, versions].some((wanted) => isStored(wanted, stored, target)))
    return { action: 'unchanged', versions: current };
  if (!replaces) return { action: 'kept', versions: current };
  return { action: versions.length > 0 ? 'replaced' : 'deleted', versions };
}

function decideMissing(candidate: Candidate, versions: readonly Version[]): Decision {
  const { isInScope, isDescendant, wasLive } = candidate;
  if (versions.length === 0)
    return { action: candidate.versions.length > 0 ? 'expired' : 'unchanged', versions };
  if (!isInScope && !isDescendant) return { action: 'kept', versions: [] };
  // The key was deleted after its value was read, and may have been written in between.
  if (wasLive) return { action: 'conflicts', versions: [] };
  return { action: 'restored', versions: relink(candidate, versions) ?? versions };
}

/** Returns the record with its cleared links, or undefined if it lacks none. */
function relink(
  { links }: Candidate,
  [only, ...others]: readonly Version[],
): readonly Version[] | undefined {
  if (links.length === 0 || !only || others.length > 0) return undefined;
  const members = memberTexts(only.json);
  const cleared = links.filter(([field]) => (members.get(field) ?? 'null') === 'null');
  if (cleared.length === 0) return undefined;
  const ids = cleared.map(([field, id]) => [field, JSON.stringify(id)] as const);
  return [{ ...only, json: objectText(new Map([...members, ...ids])) }];
}

/** Adapts a key to the import's functions. A backup has no line numbers that a user could look up. */
export function toRow(key: string, versions: readonly Version[]): Row {
  return { line: 0, key, versions: versions.map(({ json }) => json), expiresAt: undefined };
}

/** Returns why the keyspace would refuse the versions, so that a dry run can report it. */
export function findProblem(
  target: Target,
  {
    key,
    versions,
    stored,
  }: { key: string; versions: readonly Version[]; stored: readonly Version[] },
): string | undefined {
  const { maxValueBytes, merges } = target;
  const singleVersionReason = merges ? 'the keyspace now merges them' : target.singleVersionReason;
  if (versions.length > 1 && singleVersionReason !== undefined)
    return `It had ${versions.length} conflicting versions, and ${singleVersionReason}. Write one of them yourself; --values shows them.`;
  const row = toRow(key, versions);
  for (const { json } of versions) {
    const bytes = Buffer.byteLength(json);
    if (bytes > maxValueBytes)
      return `Value is too large: ${bytes} bytes (limit ${maxValueBytes}).`;
    const error = findValueProblem(target, { row, json, stored });
    if (!error) continue;
    const problem = textOf(withoutOptionAdvice(error.markedProblem));
    return findValueProblem(target, { row, json, stored: [] })
      ? problem
      : `${problem} Another record has taken its ID. Delete that one, and revert again.`;
  }
  return undefined;
}
