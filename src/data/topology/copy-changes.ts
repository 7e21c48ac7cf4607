import { isDeepStrictEqual } from 'node:util';
import { badInput, StoreError } from '../../base/errors.ts';
import { totalCopies, type CopyCounts } from '../../replication/placement/regions.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import {
  checkLeaderRegion,
  checkRegions,
  sortedRegions,
} from '../metadata/keyspaces/keyspace-regions.ts';
import type { Keyspace, KeyspaceSettings } from '../metadata/keyspaces/keyspace.ts';
import { changeInProgressMessage, planIdOf } from './plan.ts';
import { keyspaceId } from './range-edits.ts';
import { startChange, topologyOf, type TopologyRecord } from './record.ts';
import type { TopologyManager } from './topology-manager.ts';

/**
 * The copies that a keyspace should have. An empty `regions` returns to a plain replication factor. `leaderRegion` and
 * `replication` are only validated, because the same request may change them.
 */
export interface CopiesRequest extends Partial<
  Pick<KeyspaceSettings, 'regions' | 'leaderRegion' | 'replication'>
> {
  readonly replicationFactor?: number | undefined;
}

interface CopyChangeDeps {
  readonly directory: Pick<Directory, 'setCopies' | 'setReplicationFactor'>;
  readonly manager: Pick<TopologyManager, 'change'>;
}

type CountedKeyspace = Pick<Keyspace, 'tenant' | 'storageName' | 'replicationFactor' | 'regions'>;

/** Returns the copies that place the keyspace's keys; during a move, the old ones. */
export function copiesOf(
  { copies }: Pick<TopologyRecord, 'copies'>,
  keyspace: CountedKeyspace,
): CopyCounts {
  return copies?.[keyspaceId(keyspace)] ?? keyspace.regions ?? keyspace.replicationFactor;
}

/** Returns the copies that the keyspace is moving to, or undefined if they are not changing. */
export function targetCopiesOf(
  record: TopologyRecord | undefined,
  keyspace: CountedKeyspace,
): CopyCounts | undefined {
  const id = keyspaceId(keyspace);
  const target = (record?.change ?? record)?.copies?.[id];
  // The keyspace may come from a cache that has not seen the end of the move yet.
  const isReached =
    isDeepStrictEqual(target, record?.copies?.[id]) && isRecorded(keyspace, target ?? 0);
  return isReached ? undefined : target;
}

/** Starts the move to the requested copies. Throws BAD_USER_INPUT, or CONTENDED during another change. */
export async function changeCopies(
  { directory, manager }: CopyChangeDeps,
  record: TopologyRecord,
  keyspace: Keyspace,
  request: CopiesRequest,
): Promise<void> {
  const { change } = record;
  const id = keyspaceId(keyspace);
  const before = copiesOf(record, keyspace);
  const copies = requestedCopies(record, keyspace, request);
  const isUnchanged = isDeepStrictEqual(copies, before);
  // A repeated request finds its own move in progress.
  if (change && !isUnchanged && isDeepStrictEqual(change.copies?.[id], copies)) return;
  if (!change && isUnchanged) {
    if (!isRecorded(keyspace, copies)) await directory.setCopies(id, copies);
    return;
  }
  const plan = planIdOf(record.epoch, { copies: { [id]: copies } });
  const updated = await manager.change((latest) => {
    if (latest.change || !isDeepStrictEqual(latest.members, record.members)) return undefined;
    const current = { [id]: before, ...latest.copies };
    const next = { copies: { ...current, [id]: copies }, plan, lost: [] };
    return startChange({ ...latest, copies: current }, next);
  });
  if (updated.change?.plan !== plan)
    throw new StoreError('CONTENDED', `${changeInProgressMessage(updated.change)}.`);
}

/**
 * Brings the directory in line with a change of copies. Call it only once the members are fenced at the
 * record's epoch: a gateway with an older topology would place keys by the directory, on replicas that lack them.
 */
export async function recordCopies(
  directory: CopyChangeDeps['directory'],
  record: TopologyRecord,
): Promise<void> {
  const { change } = record;
  for (const { id, before, after } of changedCopies(record)) {
    // The mover stores the final value of a plain factor when NEW ends.
    const isPlain = typeof before === 'number' && typeof after === 'number';
    if (change?.stage === 'NEW' && isPlain && !change.isCancelled) continue;
    if (change?.stage === 'NEW') await directory.setCopies(id, after);
    // A lower factor keeps joint quorums from needing every replica. Before that, it raises the share of the old
    // replicas that must respond, which lost ones cannot.
    else if (change?.lost.length === 0 && totalCopies(after) < totalCopies(before))
      await directory.setReplicationFactor(id, totalCopies(after));
  }
}

/** Lists the keyspaces whose copies differ between the two sides of the change in progress. */
export function changedCopies({ copies, change }: TopologyRecord) {
  return Object.entries(change?.copies ?? {}).flatMap(([id, after]) => {
    const before = copies?.[id] ?? 0;
    return isDeepStrictEqual(before, after) ? [] : [{ id, before, after }];
  });
}

function isRecorded({ regions, replicationFactor }: CountedKeyspace, copies: CopyCounts): boolean {
  return (
    replicationFactor === totalCopies(copies) &&
    isDeepStrictEqual(regions ?? replicationFactor, copies)
  );
}

function requestedCopies(
  record: TopologyRecord,
  keyspace: Keyspace,
  request: CopiesRequest,
): CopyCounts {
  const { name } = keyspace;
  const current = copiesOf(record.change ?? record, keyspace);
  const { regions, replicationFactor = totalCopies(current) } = request;
  if (regions?.length) {
    const topology = topologyOf(record);
    const { replication = keyspace.replication } = request;
    const kept = replication === 'LEADER' ? keyspace.leaderRegion : undefined;
    const { leaderRegion = kept } = request;
    checkRegions(name, request, topology);
    checkLeaderRegion(name, { regions, replication, leaderRegion }, topology);
    return sortedRegions(regions);
  }
  if (!regions && typeof current !== 'number') {
    if (replicationFactor === totalCopies(current)) return current;
    throw badInput(
      `Keyspace "${name}" has regions, so its replicationFactor is the sum of their copies. Change "regions" instead, or also pass "regions: []" to place the copies without regard to regions.`,
      'replicationFactor',
      { value: replicationFactor },
    );
  }
  const limit = record.members.length;
  if (Number.isInteger(replicationFactor) && replicationFactor >= 1 && replicationFactor <= limit)
    return replicationFactor;
  throw badInput(
    `Setting "replicationFactor" of keyspace "${name}" must be an integer from 1 to ${limit} (the number of replicas); got ${replicationFactor}.`,
    'replicationFactor',
    { limit, value: replicationFactor },
  );
}
