import { badInput } from '../../../base/errors.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import {
  emptyCell,
  intentOf,
  type Cell,
  type Sibling,
} from '../../../replication/causality/cell.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { ChangeSource } from '../../../replication/replica/change-source.ts';
import { charsOf } from '../../../replication/replica/guard/traffic.ts';
import { readMeterOf } from '../../../replication/replica/read-meter.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import type { ReplacedCell } from '../../../replication/replica/undo-log.ts';
import { committedView } from '../../../replication/transactions/committed-view.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { convergenceOf } from '../../metadata/policies.ts';
import { toEntryInTurn, versionsToRestore } from '../../service/entry.ts';
import { Holders } from '../keyspaces/holders.ts';
import { maxListedKeys, parseSelector } from '../selector.ts';
import type { PastEntry, PastKey } from './undo-contract.ts';
import type { UndoDeps } from './undo-deps.ts';

const maxConcurrentReads = 100;

/** Returns the version that was written last. A placeholder is no write. */
export function newestVersion({ siblings }: Cell): Sibling | undefined {
  return siblings.reduce<Sibling | undefined>(
    (newest, one) =>
      !one.isPlaceholder && one.writtenAtUs > (newest?.writtenAtUs ?? -1) ? one : newest,
    undefined,
  );
}

/**
 * Returns what a read of a majority would have returned before the writes. A replica's part in that read is the cell
 * that its row replaced, or its current cell if the writes have not reached it. Throws BAD_USER_INPUT or LIMIT_EXCEEDED.
 */
export async function readPastEntries(
  deps: UndoDeps,
  keyspace: Keyspace,
  keys: readonly PastKey[],
): Promise<readonly PastEntry[]> {
  const { tenant, name, storageName } = keyspace;
  checkKeys(keys);
  const holders = new Holders(
    deps,
    keyspace,
    parseSelector({ tenant, storageName }, { keyspace: name }),
  );
  const logs = new Map(
    await Promise.all(
      deps
        .sources()
        .map(async (source) => [source.id, await readRows(source, keyspace, keys)] as const),
    ),
  );
  const entries: PastEntry[] = [];
  await forEachLimited(keys.entries(), maxConcurrentReads, async ([index, past]) => {
    const { key, rows } = past;
    const replaced = rows.map(({ replica, row }) => logs.get(replica)?.get(row));
    const primaries = holders.of(key);
    const others = primaries.filter((id) => rows.every(({ replica }) => replica !== id));
    const cells = others.length > 0 ? await deps.cellsOf?.(keyspace, key) : undefined;
    const current = others.flatMap((id) => cells?.get(id) ?? []);
    const states = await earlierStates(deps, keyspace, past, { replaced, current });
    const cell =
      states.length >= majority(Math.min(primaries.length, keyspace.replicationFactor))
        ? await withCommit(deps, states.reduce(convergenceOf(keyspace).join, emptyCell), past)
        : undefined;
    const entry = cell && (await toEntryInTurn(deps.clock, { keyspace, key }, { cell, nowMs: 0 }));
    entries[index] = { key, versions: entry ? versionsToRestore(entry) : null };
  });
  const refusal = readMeterOf(tenant)?.refusal;
  if (refusal) throw refusal;
  return entries;
}

/**
 * Applies the intent of an earlier transaction that has committed. A replica can miss the end of a transaction, so that
 * the next write replaces a cell that still has the intent. Returns undefined if the outcome is unknown.
 */
async function withCommit(deps: UndoDeps, cell: Cell, past: PastKey): Promise<Cell | undefined> {
  const intent = intentOf(cell);
  if (!intent?.write || !isEarlier(intent.write.version, past)) return cell;
  const wasWritten = past.rows.length > 0;
  // The last value is the one before any deletion, and a key that still exists needs none.
  if (typeof past.timeUs !== 'number' && (!wasWritten || intent.write.version.value === null))
    return cell;
  const hasCommitted = await deps.hasCommitted?.(intent);
  if (hasCommitted) return committedView(cell);
  // The attempt can still commit, unless a later write has ended it.
  return hasCommitted === false && wasWritten ? cell : undefined;
}

function isEarlier(
  version: Pick<Sibling, 'writtenAtUs'> | undefined,
  { timeUs, laterIntentsUs }: PastKey,
): boolean {
  if (!version) return true;
  const { writtenAtUs } = version;
  return writtenAtUs <= (timeUs ?? Infinity) && !laterIntentsUs?.includes(writtenAtUs);
}

function checkKeys(keys: readonly PastKey[]): void {
  if (keys.length > maxListedKeys) {
    const message = `Argument "keys" can have at most ${maxListedKeys} keys; got ${keys.length}.`;
    throw badInput(message, 'keys', { limit: maxListedKeys, value: keys.length });
  }
  for (const { key, rows } of keys) {
    checkKey(key, 'keys');
    const replicas = new Set(rows.map(({ replica }) => replica));
    if (replicas.size < rows.length || rows.some(({ row }) => !Number.isSafeInteger(row)))
      throw badInput(
        'Each key takes at most one row of each replica, as "writesSince" lists it.',
        'keys',
      );
  }
}

/** Returns the states that certainly precede the writes, or none if those could miss one that a majority had. */
async function earlierStates(
  { clock }: UndoDeps,
  keyspace: Keyspace,
  past: PastKey,
  found: { replaced: readonly (ReplacedCell | undefined)[]; current: readonly Cell[] },
): Promise<readonly Cell[]> {
  const { key, timeUs } = past;
  if (found.replaced.some((row) => row?.key !== key)) return [];
  // A move copies cells without logging them, so even the first row of a replica can replace a newer version.
  const precedes = (cell: Cell): boolean => isEarlier(newestVersion(cell), past);
  const states = found.replaced.flatMap((row) => row?.cell ?? []).filter(precedes);
  if (states.length === 0 && found.replaced.length > 0) return [];
  for (const cell of found.current.filter(precedes)) {
    const { live } = await toEntryInTurn(clock, { keyspace, key }, { cell, nowMs: 0 });
    if (typeof timeUs === 'number' || live.length > 0 || !newestVersion(cell)) states.push(cell);
  }
  return states;
}

/** Returns the rows of one log by number, as far as they can be read. */
async function readRows(
  source: ChangeSource,
  keyspace: Keyspace,
  keys: readonly PastKey[],
): Promise<ReadonlyMap<number, ReplacedCell>> {
  const found = new Map<number, ReplacedCell>();
  let seqs = keys.flatMap(({ rows }) =>
    rows.flatMap(({ replica, row }) => (replica === source.id ? row : [])),
  );
  if (seqs.length === 0) return found;
  const meter = readMeterOf(keyspace.tenant);
  try {
    const session = await source.open({ onLost: () => undefined });
    try {
      while (seqs.length > 0 && !meter?.refusal) {
        const rows = await session.replaced(keyspace, seqs);
        const last = rows.at(-1)?.seq ?? Infinity;
        const chars = rows.reduce((sum, { cell = emptyCell }) => sum + charsOf(cell), 0);
        meter?.take(`${source.id} ${last}`, 2 * chars);
        for (const row of rows) found.set(row.seq, row);
        seqs = seqs.filter((seq) => seq > last);
      }
    } finally {
      session.close();
    }
  } catch (error) {
    if (!(error instanceof ReplicaError)) throw error;
  }
  return found;
}
