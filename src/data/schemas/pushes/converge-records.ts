import { intentOf, registerOf, type Cell } from '../../../replication/causality/cell.ts';
import {
  markChosen,
  unmarkedVersion,
} from '../../../replication/coordinator/consensus/chosen-marker.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import { noOperation } from '../../../replication/paxos/proposer.ts';
import type { StoredCell } from '../../../replication/replica/replica.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { systemPlan } from '../../metadata/system/system-keyspace.ts';
import type { Intents } from '../../service/transactions/intents.ts';
import { scanMembers } from '../../service/unique/member-scan.ts';

export interface ConvergeDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly intents: Pick<Intents, 'consensus'>;
}

const pageRows = 200;
/** A key can take two consensus rounds, so this also bounds the load on the replicas. */
const maxConcurrentKeys = 16;

/**
 * Brings the page of keys that follows `after` to all their replicas. `upTo` is its last key, or undefined at the end
 * of the keyspace. Rejects like `scanMembers`, or if a replica fails.
 */
export async function convergePage(
  deps: ConvergeDeps,
  keyspace: Keyspace,
  after: string,
): Promise<{ readonly upTo: string | undefined; readonly count: number }> {
  const { keys, upTo } = await scanMembers(deps, { keyspace, after, limit: pageRows });
  await forEachLimited(keys, maxConcurrentKeys, async ([name, copies]) => {
    const key = deps.cluster.placeKey(keyspace, name);
    const cell = await converge(deps, key, copies);
    // Otherwise a region that is cut off could not build on this version.
    const chosen = key.regions && unmarkedVersion(cell);
    if (!chosen) return;
    await markChosen(deps.coordinator, key, {
      chosen,
      plan: systemPlan(deps.coordinator.clock, key),
    });
    await readEverywhere(deps, key);
  });
  return { upTo, count: keys.size };
}

/** Returns a state that every primary has reached, and that no earlier write can change any more. */
async function converge(
  deps: ConvergeDeps,
  key: PlacedKey,
  copies: ReadonlyMap<string, StoredCell>,
): Promise<Cell> {
  const [first, ...others] = key.targets.map(({ replica }) => copies.get(replica.id));
  if (first && !intentOf(first.cell) && others.every((copy) => copy?.digest === first.digest))
    return first.cell;
  if ([...copies.values()].some(({ cell }) => registerOf(cell))) {
    // The round ends a transaction's lock, and adopts or permanently excludes a proposal that a minority accepted.
    const request = { plan: systemPlan(deps.coordinator.clock, key), operation: noOperation };
    await deps.intents.consensus.run(key, { ...request, alwaysAccepts: true });
  }
  return readEverywhere(deps, key);
}

async function readEverywhere({ coordinator }: ConvergeDeps, key: PlacedKey): Promise<Cell> {
  const plan = { ...systemPlan(coordinator.clock, key), need: key.replicationFactor };
  return (await read(coordinator, key, plan)).cell;
}
