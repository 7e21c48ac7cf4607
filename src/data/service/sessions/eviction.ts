import type { Cell, UnlistedQuorum } from '../../../replication/causality/cell.ts';
import { merge } from '../../../replication/causality/version-vector.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { agreeOnDocument } from '../../../replication/coordinator/find/agreement.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import { readCovering } from '../../../replication/coordinator/read/read-covering.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { mayNeedAgreement } from '../indexes/index-lookup.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { SessionQuorums } from './session-quorums.ts';
import { floorsToEvict, type TokenSpace } from './session-size.ts';
import { evictFloors, floorName, recordDots, type Floor, type Session } from './session.ts';

export interface EvictionDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly quorums: SessionQuorums;
}

export interface EvictionRequest {
  readonly tenant: string;
  readonly plan: Plan;
}

/** A keyspace that takes longer to look up is not cached, and may need another region. */
const localLookupMs = 10;

/** Replicates the floors to a quorum, wherever their versions are, and removes them. Rejects like `readCovering`. */
export async function evict(
  deps: EvictionDeps,
  session: Session,
  { floors, ...request }: EvictionRequest & { readonly floors: readonly Floor[] },
): Promise<Session> {
  const quorums = await Promise.all(floors.map((floor) => bringToQuorum(deps, floor, request)));
  return [...new Set(quorums)].reduce<Session>(
    (after, quorum) => evictFloors(after, floors, quorum),
    session,
  );
}

/** Returns the quorum that now holds the floor's versions. */
export async function bringToQuorum(
  deps: EvictionDeps,
  floor: Floor,
  { tenant, plan }: EvictionRequest,
): Promise<UnlistedQuorum> {
  const { directory, cluster, quorums } = deps;
  const keyspace = await directory.findByStorageName(tenant, floor.storageName, plan.deadlineMs);
  if (!keyspace) return cluster.region ?? true; // The keyspace was dropped.
  const quorum = isLocalQuorumDown(cluster, keyspace, floor) ? true : quorums.nearest(keyspace);
  const own = quorums.raise(keyspace, basePlan(plan, cluster), quorum);
  await replicate(deps, floor, { keyspace, plan: own });
  return quorum;
}

/** The request's regional conditions are for its own keyspace, and may be impossible in that of a floor. */
function basePlan(plan: Plan, { region }: Cluster): Plan {
  const { startMs, deadlineMs } = plan;
  return region === undefined ? plan : { startMs, deadlineMs, need: 1, writeBack: false };
}

function isLocalQuorumDown(cluster: Cluster, keyspace: Keyspace, { key }: Floor): boolean {
  const isUp = (id: string): boolean => cluster.replica(id)?.state !== 'DOWN';
  const groups = cluster.placeKey(keyspace, key).regions?.local ?? [];
  return groups.some(({ replicas, need }) => replicas.filter(isUp).length < need);
}

/**
 * Makes room for `reserve` without waiting for another region. A floor whose versions have not reached this region
 * stays listed and becomes the newest, so the result may still be too large. Uses at most half of the remaining time.
 */
export async function evictLocally(
  deps: EvictionDeps,
  before: Session,
  { tenant, plan, reserve }: EvictionRequest & { readonly reserve: TokenSpace },
): Promise<Session> {
  const { cluster, coordinator } = deps;
  const deadlineMs = (coordinator.clock.monotonicMs() + plan.deadlineMs) / 2;
  const request = { tenant, plan: { ...basePlan(plan, cluster), deadlineMs } };
  const tried = new Set<string>();
  let session = before;
  while (coordinator.clock.monotonicMs() < deadlineMs) {
    const floors = floorsToEvict(session, reserve).filter((floor) => !tried.has(floorName(floor)));
    if (floors.length === 0) break;
    for (const floor of floors) tried.add(floorName(floor));
    const isHeld = await Promise.all(floors.map((floor) => tryLocalQuorum(deps, floor, request)));
    const held = floors.filter((_, index) => isHeld[index]);
    if (held.length > 0) session = evictFloors(session, held, cluster.region);
    for (const floor of floors.filter((_, index) => !isHeld[index]))
      session = recordDots(session, floor, {});
  }
  return session;
}

async function tryLocalQuorum(
  deps: EvictionDeps,
  floor: Floor,
  { tenant, plan }: EvictionRequest,
): Promise<boolean> {
  const { directory, coordinator, quorums } = deps;
  try {
    const lookupDeadlineMs = coordinator.clock.monotonicMs() + localLookupMs;
    const keyspace = await directory.findByStorageName(tenant, floor.storageName, lookupDeadlineMs);
    if (!keyspace) return true;
    if (!quorums.hasLocalCopies(keyspace)) return false;
    const local = quorums.raise(keyspace, plan, quorums.nearest(keyspace));
    await replicate(deps, floor, { keyspace, plan: local, isLocalOnly: true });
    return true;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}

async function replicate(
  { coordinator, cluster }: EvictionDeps,
  floor: Floor,
  { keyspace, ...options }: { keyspace: Keyspace; plan: Plan; isLocalOnly?: boolean },
): Promise<void> {
  const key = cluster.placeKey(keyspace, floor.key);
  const seen = merge(floor.written, floor.read);
  const covers = (cell: Cell): boolean => key.convergence.reflects(cell, seen);
  const { cell } = await readCovering(coordinator, key, { ...options, covers });
  // Once the key is unlisted, `find` relies on the replicas' indexes for it.
  if (mayNeedAgreement(keyspace, key))
    await agreeOnDocument(coordinator, key, { plan: options.plan, cell });
}
