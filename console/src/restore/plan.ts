/** Decides what restoring one version writes, as `quorate restore --revert` does for one key. It does no I/O. */
import { memberTexts } from '../../../src/base/json/source.ts';
import { pathWithCurrentNames } from '../../../src/data/models/current-names.ts';
import { declaredRecord } from '../../../src/data/models/declared-members.ts';
import type { RecordShape } from '../../../src/data/models/model.ts';
import { withQueriedDefaults } from '../../../src/data/models/queried-defaults.ts';
import type { RequestError } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import type { HistoryQuery, StateFragment } from '../api/operations.generated.ts';
import { shellWord } from '../connect/snippets.ts';
import { expiryOfKey } from '../data/expiry.ts';
import { isObject, isSameJson, versionsOf } from '../data/versions.ts';
import { inCurrentForm, typedColumns } from '../grid/columns.ts';

export type PastVersion = HistoryQuery['history']['versions'][number];

/** A version that has a value and was replaced. */
export interface Restorable {
  readonly json: string;
  readonly writtenAt: string;
  readonly expiresAt: string | null;
  readonly replacedAt: string;
  /** Whether the key had another version at the same time. */
  readonly wasConcurrent: boolean;
  /** Set if `json` includes the concurrent writes. */
  readonly isMerged?: true;
}

export function toRestorable(
  past: PastVersion,
  all: readonly PastVersion[],
): Restorable | undefined {
  const { replacedAt, version } = past;
  const { json, writtenAt, expiresAt } = version;
  if (json === null || replacedAt === null) return undefined;
  const overlaps = (other: PastVersion): boolean =>
    other !== past &&
    other.version.writtenAt < replacedAt &&
    (other.replacedAt === null || writtenAt < other.replacedAt);
  return { json, writtenAt, expiresAt, replacedAt, wasConcurrent: all.some(overlaps) };
}

/** Drops the members of removed fields, and adds the defaults that every write must store. */
export function fitToModel(shape: RecordShape | undefined, json: string): string {
  if (!shape || !isObject(json)) return json;
  return withQueriedDefaults(shape, declaredRecord(shape, json));
}

/** A restore is a generic write, so its errors have the stored names of renamed fields. */
export function messageWithCurrentNames(
  shape: RecordShape,
  { message, details }: RequestError,
): string {
  const { field = '', fields = [] } = details as {
    readonly field?: string;
    readonly fields?: readonly { readonly path?: string; readonly message?: string }[];
  };
  if (fields.some(({ path = '' }) => pathWithCurrentNames(shape, path) !== path))
    return fields
      .map(
        ({ path = '', message: problem = '' }) =>
          `Field "${pathWithCurrentNames(shape, path)}": ${problem}`,
      )
      .join(' ');
  // Only the message has the problem of a single field.
  const current = pathWithCurrentNames(shape, field);
  return current === field ? message : `${message} The schema now calls that field "${current}".`;
}

/** Each side is JSON text or an expiry, and undefined if it is missing. */
export interface Change {
  readonly label: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

export interface Plan {
  readonly changes: readonly Change[];
  /** Why there is nothing to write. */
  readonly obstacle?: string;
}

interface Restoration {
  readonly keyspace: Pick<Keyspace, 'defaultTtlSeconds'>;
  readonly shape: RecordShape | undefined;
  readonly version: Pick<Restorable, 'expiresAt'>;
  /** The version's value after `fitToModel`. */
  readonly json: string;
  readonly current: StateFragment;
}

export function planRestore(restoration: Restoration, nowMs: number): Plan {
  const { shape, version, json, current } = restoration;
  if (version.expiresAt !== null && Date.parse(version.expiresAt) <= nowMs)
    return { changes: [], obstacle: 'This version has expired, so it cannot be restored.' };
  const changes = changesOf(shape, versionsOf(current), json);
  const { isKept, change } = compareExpiry(restoration);
  if (current.exists && changes.length === 0 && isKept)
    return { changes, obstacle: `The ${shape ? 'record' : 'key'} already has this value.` };
  return { changes: change ? [...changes, change] : changes };
}

/** A TTL is in whole seconds, so a restored expiry can differ slightly from the old one. */
const expiryToleranceMs = 2_000;

function compareExpiry({ keyspace, version: { expiresAt }, current }: Restoration) {
  const stored = expiryOfKey(current);
  const describe = (at: string | null) => (at === null ? 'never' : new Date(at).toLocaleString());
  const before = current.exists ? describe(stored) : undefined;
  if (expiresAt === null && keyspace.defaultTtlSeconds !== null)
    return { isKept: true, change: { label: 'Expires', before, after: 'after the default TTL' } };
  const isKept =
    stored === null || expiresAt === null
      ? stored === expiresAt
      : Math.abs(Date.parse(stored) - Date.parse(expiresAt)) <= expiryToleranceMs;
  return {
    isKept,
    change: isKept ? undefined : { label: 'Expires', before, after: describe(expiresAt) },
  };
}

/** Lists what differs between a key's versions and `json`: by field if both are objects, and otherwise as a whole. */
function changesOf(
  shape: RecordShape | undefined,
  stored: readonly string[],
  json: string,
): readonly Change[] {
  const [current, second] = stored;
  if (second !== undefined)
    return stored.map((before, at) => ({ label: `Version ${at + 1}`, before, after: json }));
  const byField = isObject(json) && (current === undefined ? !!shape : isObject(current));
  const changes = byField
    ? fieldChanges(shape, current, json)
    : [{ label: 'Value', before: current, after: json }];
  return changes.filter(({ before, after }) => !isSameJson(before, after));
}

function fieldChanges(
  shape: RecordShape | undefined,
  current: string | undefined,
  json: string,
): readonly Change[] {
  const [before, after] = [memberTexts(fitToModel(shape, current ?? '{}')), memberTexts(json)];
  if (!shape)
    return [...new Set([...after.keys(), ...before.keys()])].map((label) => ({
      label,
      before: before.get(label),
      after: after.get(label),
    }));
  return typedColumns(shape).flatMap((column) => {
    const { name, setTo, defaultValue } = column.field;
    const read = (members: ReadonlyMap<string, string>) =>
      inCurrentForm(column, members.get(name) ?? defaultValue ?? 'null');
    const { label } = column;
    if (current === undefined) return { label, before: undefined, after: read(after) };
    // The gateway gives a replaced record a new time.
    return setTo === 'updatedAt' ? [] : { label, before: read(before), after: read(after) };
  });
}

export function lastMomentOf({ replacedAt }: Restorable): string {
  return new Date(Date.parse(replacedAt) - 1).toISOString();
}

/** Returns the command that reverts a key to the last moment of a version, which has the most children. */
export function revertCommand(keyspace: string, key: string, version: Restorable): string {
  const time = lastMomentOf(version);
  // After a space, a value that starts with a hyphen would be taken for an option.
  const keyOption = `--key${key.startsWith('-') ? '=' : ' '}${shellWord(key)}`;
  return `quorate restore --revert --to ${time} --keyspace ${shellWord(keyspace)} ${keyOption}`;
}
