import { visibleVersions } from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { checkEnoughReplicas } from '../../coordinator/errors.ts';
import { planForKey, type PlacedKey, type Plan } from '../../coordinator/plan.ts';
import { read } from '../../coordinator/read/read.ts';
import { satisfiesGroups } from '../../coordinator/region-quorum.ts';
import { StoreError } from '../../errors.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { AppliedWrite, PreparedWrite } from './prepared-write.ts';
import { localMajority } from './write-quorums.ts';

/**
 * A consensus round waits for any majority, which may not overlap with a region's. These steps keep the promises of
 * LOCAL_QUORUM and EACH_QUORUM for a write that is raised to consensus. They run outside the round, because a round is
 * shared with requests that must not wait for a region. `plan` has a global majority and the requested scope.
 */

/** Brings the ordinary writes that the level must see to a global majority, where the round finds them. */
export async function gatherRegionalWrites(deps: Deps, key: PlacedKey, plan: Plan): Promise<void> {
  if (plan.scope === 'local') {
    const { cell } = await read(deps, key, { ...localMajority(plan), writeBack: false });
    if (visibleVersions(cell).every(({ dot }) => dot.actor === PI)) return;
  }
  await read(deps, key, plan);
}

/** Reports whether every write that the keyspace accepts reaches a majority in each region. */
export function hasRegionalMinimum({ minimumWriteLevel }: Keyspace): boolean {
  return minimumWriteLevel === 'EACH_QUORUM' || minimumWriteLevel === 'ALL';
}

/**
 * Runs a LINEARIZABLE write. If the keyspace's minimum level reaches a majority in each region, so must the write:
 * LOCAL_QUORUM readers rely on it. Throws QUORUM_UNAVAILABLE before writing if a region is known to lack its majority.
 */
export function withRegionalMinimum<Written extends AppliedWrite & { applied: boolean }>(
  deps: Deps,
  prepared: PreparedWrite,
  write: () => Promise<Written>,
): Promise<Written> {
  const { key, keyspace } = prepared;
  if (!key.regions || !hasRegionalMinimum(keyspace)) return write();
  const plan: Plan = { ...prepared.plan, scope: 'each' };
  const writeEverywhere = async (): Promise<Written> => {
    checkEnoughReplicas(key, planForKey(key, plan), { verb: 'write', keyspace: key.keyspace });
    const written = await write();
    if (written.applied) await confirmInRegions(deps, { ...prepared, plan }, written);
    return written;
  };
  return writeEverywhere();
}

/** Brings a chosen write to the regional majorities. Throws WRITE_UNCERTAIN if it cannot. */
export async function confirmInRegions(
  deps: Deps,
  { key, plan, change }: PreparedWrite,
  { receipt, isRepeated }: AppliedWrite,
): Promise<void> {
  const hasAccepted = (id: string): boolean =>
    receipt.replicas.some(({ replica, status }) => replica === id && status === 'OK');
  const isCurrent = !isRepeated && receipt.epoch === key.epoch;
  if (isCurrent && satisfiesGroups(planForKey(key, plan).groups, hasAccepted)) return;
  try {
    await read(deps, key, plan);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const { required = receipt.required, received = 0, perReplica = [], region } = error.details;
    throw new StoreError(
      'WRITE_UNCERTAIN',
      `The write to keyspace "${key.keyspace}" is stored on a majority, but did not reach the regional majorities of its level in time.`,
      { required, acknowledged: received, perReplica, region, writeId: change.writeId },
    );
  }
}
