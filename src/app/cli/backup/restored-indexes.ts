import { addIndexIfAbsent } from '../../assembly/configured-indexes.ts';
import type { AssembledStore } from '../../assembly/store.ts';
import type { IndexInput } from '../../../data/metadata/indexes/catalog-changes.ts';
import { findIndex } from '../../../data/service/indexes/index-lookup.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { describeFields, formatFailure } from '../indexes/format.ts';
import { printable } from '../output/printable.ts';
import type { RestoreReport } from './restore-report.ts';
import { keyspaceLabel } from './verify.ts';

const pollIntervalMs = 500;
/** A large backfill can take hours, so the wait is limited by progress instead of total time. */
const maxStallMs = 60_000;

/**
 * Returns false, and reports why, if clients are using a unique index of the keyspace. Restored cells take no claims, so
 * they could duplicate a value, or let a client do so.
 */
export function allowsRestore(keyspace: Keyspace, report: RestoreReport): boolean {
  const enforced = keyspace.indexes?.find(({ unique, failure }) => unique && !failure);
  if (!enforced || keyspace.isBeingRestored) return true;
  report.hasUniqueConflict = true;
  report.notes.push(
    `${keyspaceLabel(keyspace)} was not restored, because merging could break its unique index "${enforced.name}". Use --replace, or drop the index first. If an earlier run completed this keyspace, nothing is missing.`,
  );
  return false;
}

interface IndexRestore {
  readonly assembled: AssembledStore;
  readonly report: RestoreReport;
}

/** Adds the indexes that can precede the data, and returns the changed keyspace. */
export function startIndexes(
  keyspace: Keyspace,
  indexes: readonly IndexInput[],
  restore: IndexRestore,
): Promise<Keyspace> {
  return restoreIndexes(
    keyspace,
    indexes.filter((index) => !followsData(keyspace, index)),
    restore,
  );
}

/** Clients must not see a unique index as ready while keys are still arriving. */
function followsData({ isBeingRestored }: Keyspace, { unique }: IndexInput): boolean {
  return unique === true && !isBeingRestored;
}

/**
 * Adds the backup's indexes that the keyspace lacks, and returns the changed keyspace. An index that cannot be added is
 * reported, because the data matters more.
 */
async function restoreIndexes(
  existing: Keyspace,
  indexes: readonly IndexInput[],
  { assembled, report }: IndexRestore,
): Promise<Keyspace> {
  const label = keyspaceLabel(existing);
  const created: string[] = [];
  let keyspace = existing;
  for (const index of indexes) {
    const { name, unique = false } = index;
    const result = await addIndexIfAbsent(assembled, keyspace, index, { isRestored: true });
    ({ keyspace } = result);
    if (result.status === 'added') created.push(name);
    if (result.status === 'refused')
      report.notes.push(
        `Index "${name}" of ${label} was not restored: ${printable(result.reason)}`,
      );
    const kept = result.status === 'exists' ? findIndex(keyspace, name) : undefined;
    if (kept && describeFields(kept) !== describeFields(index))
      report.notes.push(
        `Index "${name}" of ${label} kept its fields ${describeFields(kept)} (backup: ${describeFields(index)}).`,
      );
    if (kept && (kept.unique ?? false) !== unique)
      report.notes.push(
        `Index "${name}" of ${label} kept unique: ${String(!unique)} (backup: ${String(unique)}).`,
      );
  }
  if (created.length > 0) {
    report.notes.push(`Created indexes of ${label}: ${created.join(', ')}.`);
    report.hasChangedRecords = true;
  }
  // A closed keyspace is normally empty, so the build is one page, and each cell is then indexed as it is written.
  if (keyspace.isBeingRestored) await buildIndexes(keyspace, assembled);
  return keyspace;
}

/** Builds the indexes of a keyspace whose data has been restored, and reports the unique ones that it violates. */
export async function finishIndexes(
  restored: Keyspace,
  indexes: readonly IndexInput[],
  { assembled, report }: IndexRestore,
): Promise<void> {
  const late = indexes.filter((index) => followsData(restored, index));
  const keyspace =
    late.length > 0 ? await restoreIndexes(restored, late, { assembled, report }) : restored;
  await buildIndexes(keyspace, assembled);
  // A backup holds no claims, and restored cells bypass the writer that takes them.
  for (const index of await assembled.indexes.rebuildUnique(keyspace)) {
    if (!index.failure) continue;
    report.hasUniqueConflict = true;
    report.notes.push(formatFailure(keyspace.name, index));
  }
}

/**
 * Resolves when the keyspace's indexes are ready, except for the unique ones. It builds them here, because no gateway
 * may be running.
 */
async function buildIndexes(keyspace: Keyspace, assembled: AssembledStore): Promise<void> {
  const { directory, indexes, indexBuilder, deps } = assembled;
  const { tenant, name } = keyspace;
  if (!keyspace.indexes?.length) return;
  let last = { progress: -1, atMs: 0 };
  for (let attempt = 0; ; attempt++) {
    const latest = await directory.reload(tenant, name);
    const building = latest?.indexes?.find(({ isReady, unique }) => !isReady && !unique);
    if (!latest || !building) return;
    const ref = { keyspace: name, index: building.name };
    const progress = await indexes.indexProgress({ tenant }, ref);
    const nowMs = deps.clock.monotonicMs();
    if (progress !== last.progress) last = { progress, atMs: nowMs };
    if (nowMs - last.atMs > maxStallMs)
      throw new Error(
        `The build of index "${building.name}" of ${keyspaceLabel(keyspace)} made no progress for ${maxStallMs / 1_000} seconds. Check the replicas with "quorate status", and run the restore again.`,
      );
    if (attempt > 0) await deps.clock.sleep(pollIntervalMs);
    await indexBuilder.build(latest);
  }
}
