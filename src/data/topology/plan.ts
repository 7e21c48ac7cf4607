import { createHash } from 'node:crypto';
import {
  seatOf,
  sortedMembers,
  type Copies,
  type Member,
} from '../../replication/placement/membership.ts';
import { plural } from '../../base/runtime/plural.ts';
import { describeMissingReplicas } from './gateway-registry.ts';
import {
  checkJoiningRegions,
  checkRegionSizes,
  regionsOf,
  type PlannedMembers,
} from './plan-regions.ts';
import type { Candidate, ClusterState, PlanRejection, TopologyRequest } from './plan-request.ts';
import type { TopologyRecord } from './record.ts';

/**
 * Derives a plan id from the request and the epoch, so that every gateway computes the same id. It also covers the lost
 * replicas, so that a later plan cannot add a loss under an id that an operator has reviewed.
 */
export function planIdOf(
  epoch: number,
  request: TopologyRequest | { readonly copies: Copies },
  lost: readonly string[] = [],
): string {
  if ('copies' in request) return shortHash([epoch, request.copies]);
  const { add, remove, replace, acceptLoss } = request;
  const pairs = replace.map((pair) => [pair.old, pair.new]).toSorted();
  return shortHash([
    epoch,
    add.toSorted(),
    remove.toSorted(),
    pairs,
    acceptLoss,
    ...lost.toSorted(),
  ]);
}

export function shortHash(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8);
}

export function changeInProgressMessage(change: TopologyRecord['change']): string {
  const message = `Another topology change is in progress (plan ${change?.plan ?? ''})`;
  return change?.isPaused
    ? `${message} and is paused. Resume or cancel it first`
    : `${message}. Wait for it to finish or cancel it`;
}

type Location = Pick<Member, 'region' | 'zone'>;

/** Returns the members after the change. The request must have passed `validateRequest`. */
export function membersAfter(
  members: readonly Member[],
  { add, remove, replace }: TopologyRequest,
  locationOf: (id: string) => Location | undefined,
): readonly Member[] {
  const next = members.flatMap((member) => {
    if (remove.includes(member.id)) return [];
    const replacement = replace.find((pair) => pair.old === member.id);
    return replacement
      ? [createMember(replacement.new, seatOf(member), locationOf(replacement.new))]
      : [member];
  });
  for (const id of add) next.push(createMember(id, freeSeat(id, next), locationOf(id)));
  return sortedMembers(next);
}

function createMember(id: string, seat: string, { region, zone }: Location = {}): Member {
  return {
    id,
    ...(region === undefined ? {} : { region }),
    ...(zone === undefined ? {} : { zone }),
    ...(seat === id ? {} : { seat }),
  };
}

/** Returns the outcome of a request whose names are valid. */
export function plannedMembers(
  request: TopologyRequest,
  { record, candidates }: Pick<ClusterState, 'record' | 'candidates'>,
): PlannedMembers {
  const locationOf = (id: string) => candidates.find((candidate) => candidate.id === id);
  const members = membersAfter(record.members, request, locationOf);
  return { members, lost: lostReplicas(request, candidates) };
}

/** Returns the replica's own id as its seat, with a suffix if an earlier replacement still occupies that seat. */
export function freeSeat(id: string, members: readonly Member[]): string {
  const taken = new Set(members.map(seatOf));
  let seat = id;
  for (let suffix = 2; taken.has(seat); suffix += 1) seat = `${id}/${suffix}`;
  return seat;
}

export function joiningReplicas({ add, replace }: TopologyRequest): readonly string[] {
  return [...add, ...replace.map((pair) => pair.new)];
}

function leavingReplicas({ remove, replace }: TopologyRequest): readonly string[] {
  return [...remove, ...replace.map((pair) => pair.old)];
}

/** Returns the departing replicas that the change will not wait for. */
export function lostReplicas(
  request: TopologyRequest,
  candidates: readonly Candidate[],
): readonly string[] {
  if (!request.acceptLoss) return [];
  const isUp = (id: string): boolean =>
    candidates.some((candidate) => candidate.id === id && candidate.state === 'UP');
  return leavingReplicas(request).filter((id) => !isUp(id));
}

export function validateRequest(
  request: TopologyRequest,
  clusterState: ClusterState,
): readonly PlanRejection[] {
  const { change } = clusterState.record;
  if (change) {
    return [{ code: 'CONTENDED', message: changeInProgressMessage(change) }];
  }
  const nameErrors = checkNames(request, clusterState);
  if (nameErrors.length > 0) return nameErrors.map(badInput);
  const regionErrors = checkJoiningRegions(request, clusterState);
  if (regionErrors.length > 0) return regionErrors.map(badInput);
  return [
    ...checkRegionSizes(clusterState, plannedMembers(request, clusterState)).map(badInput),
    ...checkReplicationFactors(request, clusterState).map(badInput),
    ...checkLeftoverKeys(request, clusterState).map(badInput),
    ...checkReplicaStates(request, clusterState).map(unavailable),
    ...checkGatewayConfigs(request, clusterState).map(unavailable),
  ];
}

const badInput = (message: string): PlanRejection => ({ code: 'BAD_USER_INPUT', message });
const unavailable = (message: string): PlanRejection => ({ code: 'QUORUM_UNAVAILABLE', message });

function checkNames(request: TopologyRequest, { record, candidates }: ClusterState): string[] {
  const joining = joiningReplicas(request);
  const leaving = leavingReplicas(request);
  const all = [...joining, ...leaving];
  if (all.length === 0) return ['Specify at least one replica to add, remove or replace'];
  const duplicates = all.filter((id, index) => all.indexOf(id) !== index);
  if (duplicates.length > 0) return [`Replica "${duplicates[0]}" is listed more than once`];
  const isMember = (id: string): boolean => record.members.some((member) => member.id === id);
  const isKnown = (id: string): boolean => candidates.some((candidate) => candidate.id === id);
  return [
    ...joining.filter(isMember).map((id) => `Replica "${id}" is already a cluster member`),
    ...joining
      .filter((id) => !isMember(id) && !isKnown(id))
      .map(
        (id) =>
          `Unknown replica "${id}". Add it under "replicas" in the configuration of every gateway first. A gateway rereads its configuration file within a few seconds`,
      ),
    ...leaving
      .filter((id) => !isMember(id))
      .map((id) => `Replica "${id}" is not a cluster member, so it cannot be removed or replaced`),
  ];
}

const maxListedKeyspaces = 3;

/** Reports keyspaces whose replication factor would exceed the number of members. */
function checkReplicationFactors(
  request: TopologyRequest,
  { record, keyspaces }: ClusterState,
): string[] {
  const count = record.members.length + request.add.length - request.remove.length;
  if (count < 1) return ['Cannot remove every replica'];
  const tooMany = keyspaces.filter(
    (keyspace) =>
      !keyspace.allowsFewerReplicas &&
      !regionsOf(record, keyspace) &&
      keyspace.replicationFactor > count,
  );
  if (tooMany.length === 0) return [];
  const listed = tooMany.slice(0, maxListedKeyspaces).map((keyspace) => {
    return `"${keyspace.tenant}/${keyspace.name}" has replication factor ${keyspace.replicationFactor}`;
  });
  const more =
    tooMany.length > maxListedKeyspaces ? `, and ${tooMany.length - maxListedKeyspaces} more` : '';
  return [
    `Only ${plural(count, 'replica')} would remain, but keyspace ${listed.join(', keyspace ')}${more}. Add replicas in the same plan or lower "replicationFactor" first`,
  ];
}

/** Old rows in a joining database could resurrect deleted keys. */
function checkLeftoverKeys(request: TopologyRequest, { candidates }: ClusterState): string[] {
  const joining = joiningReplicas(request);
  return candidates
    .filter(({ id, leftoverKeys }) => joining.includes(id) && leftoverKeys > 0)
    .map(
      ({ id, leftoverKeys }) =>
        `The database of replica "${id}" already holds ${plural(leftoverKeys, 'key')}, which may be stale. Use an empty database`,
    );
}

/** A gateway without a replica's URL would have to reject requests for its keys. */
function checkGatewayConfigs(
  request: TopologyRequest,
  { gateways }: ClusterState,
): readonly string[] {
  return describeMissingReplicas(gateways, joiningReplicas(request));
}

/** All members must be UP, because any of them may hold the only copy of a write. */
function checkReplicaStates(
  request: TopologyRequest,
  { record, candidates }: ClusterState,
): string[] {
  const joining = joiningReplicas(request);
  const lost = lostReplicas(request, candidates);
  const leaving = leavingReplicas(request);
  return [...record.members.map(({ id }) => id), ...joining]
    .filter((id) => !lost.includes(id))
    .flatMap((id) => {
      const candidate = candidates.find((other) => other.id === id);
      if (!candidate)
        return [
          `Replica "${id}" is a cluster member but is missing from this gateway's configuration`,
        ];
      if (candidate.state === 'UP') return [];
      const reason = candidate.reason === undefined ? '' : ` (${candidate.reason})`;
      const role = joining.includes(id) ? 'joining' : leaving.includes(id) ? 'leaving' : 'staying';
      const nextStep = advice[candidate.state === 'REPAIRING' ? 'repairing' : role];
      return [`Replica "${id}" is ${candidate.state}${reason}. ${nextStep}`];
    });
}

const advice = {
  repairing: 'Wait for the repair to finish, then try again',
  joining: 'Its URL must point to an empty, reachable database',
  staying: 'Bring it back first',
  leaving:
    'Bring it back first or, if it is permanently lost, plan again with --accept-loss ("acceptLoss" in GraphQL)',
} as const;
