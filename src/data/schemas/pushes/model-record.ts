import { withCascadeStarts } from '../../metadata/keyspaces/link.ts';
import {
  checkPushCanAdd,
  withDecodings,
  withIndex,
  withNames,
  withoutIndex,
} from '../../metadata/indexes/catalog-changes.ts';
import {
  keyspaceOf,
  settingsWithDefaults,
  type KeyspaceRecord,
} from '../../metadata/keyspaces/keyspace-record.ts';
import { checkLevelKept } from '../../metadata/indexes/required-level.ts';
import type { KeyspaceTarget } from './model-state.ts';
import { keyspaceReplaced } from './push-errors.ts';
import { pushOvertaken } from './push-lease.ts';

/** Returns a keyspace's directory record after a push. Its settings, rules, shape and indexes change in one step. */
export function recordAfterPush(
  before: KeyspaceRecord | undefined,
  target: KeyspaceTarget,
  { fence, nowMs, canDecode }: Readonly<{ fence: number; nowMs: number; canDecode: boolean }>,
): KeyspaceRecord {
  if ((before?.pushFence ?? 0) > fence) throw pushOvertaken();
  const live = before?.dropped === false ? before : undefined;
  checkSameKeyspace(live, target);
  const base = live ?? emptyRecordAfter(before);
  // A change of the copies may have finished since the push read the keyspace.
  const { replicationFactor, regions } = live?.settings ?? target.settings;
  const placed = { ...target.settings, replicationFactor, regions };
  const settings = withCascadeStarts(placed, live?.settings, nowMs, target.deferredCascades);
  let catalog = catalogAfterPush(live, target, nowMs);
  if (catalog && canDecode) catalog = withDecodings(catalog, settings, nowMs) ?? catalog;
  checkLevelKept(target.name, settings, catalog?.indexes);
  const version = base.version + 1;
  return { ...base, version, settings, catalog, pushFence: fence } as KeyspaceRecord;
}

/** Adds a fencing token to a record. A keyspace that has never existed gets the record of a dropped one. */
export function fencedRecord(before: KeyspaceRecord | undefined, fence: number): KeyspaceRecord {
  if ((before?.pushFence ?? 0) > fence) throw pushOvertaken();
  const settings = settingsWithDefaults({}, 1);
  const absent = { generation: 0, version: 0, dropped: true, settings, left: [] };
  return { ...(before ?? absent), pushFence: fence } as KeyspaceRecord;
}

function emptyRecordAfter(dropped: KeyspaceRecord | undefined) {
  const { generation = 0, left = [] } = dropped ?? {};
  return { generation: generation + 1, version: 0, dropped: false, left };
}

function catalogAfterPush(
  live: KeyspaceRecord | undefined,
  { name, droppedIndexes, addedIndexes, keptIndexes = [] }: KeyspaceTarget,
  nowMs: number,
): KeyspaceRecord['catalog'] {
  const before = live?.catalog;
  const rules = live?.restoring ? undefined : live?.settings.rules;
  if (!before && addedIndexes.length === 0) return undefined;
  let catalog = before ?? { version: 0, indexes: [] };
  const keptNames = new Map(keptIndexes.map((index) => [index.id, index.name]));
  for (const index of droppedIndexes.filter(({ id }) => !keptNames.has(id)))
    catalog = withoutIndex(catalog, index.name, nowMs) ?? catalog;
  catalog = withNames(catalog, keptNames, nowMs);
  for (const index of addedIndexes) {
    checkPushCanAdd(name, catalog.indexes, index);
    catalog = withIndex(catalog, index, nowMs, rules);
  }
  return catalog;
}

function checkSameKeyspace(
  live: KeyspaceRecord | undefined,
  { name, existing }: KeyspaceTarget,
): void {
  if ((live && keyspaceOf('', name, live).storageName) === existing?.storageName) return;
  throw keyspaceReplaced(name);
}
