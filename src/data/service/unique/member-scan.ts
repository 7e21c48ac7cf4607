import { ordinaryPart } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { keyAfter } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { untilDelivered } from '../../../replication/repair/hints/hint-settings.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { ScanPage, StoredCell } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { isMoving } from '../../metadata/cluster/placements.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

export interface MemberScanDeps {
  readonly coordinator: Pick<Deps, 'clock'>;
  readonly cluster: Cluster;
}

export interface MemberScan {
  readonly keyspace: Keyspace;
  /** If set, every member must have built this index. */
  readonly indexId?: string;
  /** The last key done, or '' at the start. */
  readonly after: string;
  readonly limit: number;
}

export interface MemberPage {
  /** The copies of each key, by replica ID. In key order. */
  readonly keys: ReadonlyMap<string, ReadonlyMap<string, StoredCell>>;
  /** The last key that the page covers. Undefined at the end of the keyspace. */
  readonly upTo: string | undefined;
}

const pageBytes = 1_048_576;
const callTimeoutMs = 10_000;
const maxConcurrentHints = 16;

/**
 * Reads a page of keys from every member. A quorum is not enough to establish a new constraint: an earlier write that
 * reached one replica can still take effect. Rejects if any member fails, or if such a write may be elsewhere.
 */
export async function scanMembers(deps: MemberScanDeps, scan: MemberScan): Promise<MemberPage> {
  const { cluster } = deps;
  const { epoch } = cluster.topology;
  if (isMoving(cluster.topology, scan.keyspace))
    throw new Error('A topology change is in progress.');
  const [missing] = cluster.unconfigured;
  if (missing) throw new Error(`Replica "${missing}" is not in this gateway's configuration.`);
  await checkHintsDelivered(deps);
  const page = await readPage(deps, scan, epoch);
  if (cluster.members.length <= scan.keyspace.replicationFactor) return page;
  // A fallback may hand a sloppy write to a primary between their scans, so the primaries are read again afterward.
  await checkHandedOver(deps, scan.keyspace, page);
  return limitTo(await readPage(deps, scan, epoch), page.upTo);
}

async function readPage(
  { coordinator, cluster }: MemberScanDeps,
  { keyspace: { tenant, storageName }, indexId, after, limit }: MemberScan,
  epoch: number,
): Promise<MemberPage> {
  const stored = { tenant, storageName };
  const from = after === '' ? undefined : keyAfter(after);
  const request = { ...stored, from, limit, bytes: pageBytes, reverse: false, epoch };
  const scanMember = async (replica: GuardedReplica): Promise<ScanPage & { id: string }> => {
    const options = deadlineIn(coordinator.clock, callTimeoutMs);
    // A finished backfill proves that the writes from before the catalog have ended.
    if (
      indexId !== undefined &&
      !(await replica.readIndexes(stored, options)).ready.includes(indexId)
    )
      throw new Error(`a unique index needs every replica, and "${replica.id}" has not built it`);
    return { ...(await replica.scan(request, options)), id: replica.id };
  };
  const pages = await Promise.all(cluster.members.map(scanMember));
  const keys = new Map<string, Map<string, StoredCell>>();
  for (const { id, cells } of pages)
    for (const { key, stored: copy } of cells)
      keys.set(key, (keys.get(key) ?? new Map<string, StoredCell>()).set(id, copy));
  const sorted = [...keys].sort(([a], [b]) => compareKeys(a, b));
  const ends = pages.flatMap(({ cells, exhausted }) =>
    exhausted ? [] : [cells.at(-1)?.key ?? after],
  );
  return limitTo({ keys: new Map(sorted), upTo: undefined }, ends.sort(compareKeys)[0]);
}

function limitTo(page: MemberPage, upTo: string | undefined): MemberPage {
  if (upTo === undefined || (page.upTo !== undefined && compareKeys(page.upTo, upTo) <= 0))
    return page;
  return { keys: new Map([...page.keys].filter(([key]) => compareKeys(key, upTo) <= 0)), upTo };
}

/**
 * Throws if a fallback holds a sloppy write. Its gateway may have died before it stored the hint, so this stores one
 * instead of waiting for anti-entropy. The hint's delivery empties the row.
 */
async function checkHandedOver(
  { coordinator, cluster }: MemberScanDeps,
  keyspace: Keyspace,
  { keys }: MemberPage,
): Promise<void> {
  const rows = [...keys].flatMap(([key, copies]) => {
    const placed = cluster.placeKey(keyspace, key);
    return cluster.members.flatMap((holder) => {
      const cell = copies.get(holder.id)?.cell;
      if (!cell || placed.targets.some(({ replica }) => replica.id === holder.id)) return [];
      return ordinaryPart(cell).siblings.length > 0 ? [{ placed, holder, cell }] : [];
    });
  });
  if (rows.length === 0) return;
  await forEachLimited(rows, maxConcurrentHints, async ({ placed, holder, cell }) => {
    const { ref, epoch, convergence, targets } = placed;
    const target = targets[0]?.replica.id;
    const options = deadlineIn(coordinator.clock, callTimeoutMs);
    if (target === undefined || (await holder.hasHintFor(ref, options))) return;
    const stamp = convergence.stampOf(cell);
    await holder.putHint({ target, ref, cell, stamp, epoch, ttlMs: untilDelivered }, options);
  });
  throw new Error('Earlier sloppy writes have not been delivered yet.');
}

/** Throws if a hint is older than a member's admission. It may be the only copy of a write that the member has lost. */
async function checkHintsDelivered({ coordinator, cluster }: MemberScanDeps): Promise<void> {
  const options = deadlineIn(coordinator.clock, callTimeoutMs);
  const { members } = cluster;
  // The admissions are read first, so that the time between the two reads cannot make a hint look younger.
  const identities = await Promise.all(
    members.map(({ identityStore }) => identityStore.readIdentity(options)),
  );
  const admittedMs = Math.min(...identities.map(({ statusAgeMs }) => statusAgeMs));
  const counts = await Promise.all(members.map((member) => member.countHints(options)));
  if (counts.flat().some(({ oldestMs }) => oldestMs > admittedMs))
    throw new Error('The hints from before a repair have not been delivered yet.');
}
