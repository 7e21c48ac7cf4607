import { StoreError } from '../errors.ts';
import { majority } from '../placement/quorum.ts';
import { localGroups, type RegionGroup, type RegionLayout } from '../placement/regions.ts';

/** Where a request needs a majority: in the gateway's region, or in each region of the keyspace. */
export type RegionScope = 'local' | 'each';

/** A condition of a quorum: `need` of these replicas must respond. */
export interface GroupQuorum extends RegionGroup {
  readonly need: number;
}

/** The regional quorums of one partition, as one gateway sees them. */
export interface RegionQuorums {
  /** The gateway's region. */
  readonly home: string | undefined;
  /** Undefined if the gateway's region has no copy, or is gaining or losing its copies in a move. */
  readonly local: readonly GroupQuorum[] | undefined;
  readonly each: readonly GroupQuorum[];
}

export function regionQuorumsOf(
  layouts: readonly RegionLayout[],
  home: string | undefined,
): RegionQuorums {
  const quorumOf = (group: RegionGroup): GroupQuorum => ({
    ...group,
    need: majority(group.replicas.length),
  });
  return {
    home,
    local: localGroups(layouts, home)?.map(quorumOf),
    each: layouts.flat().map(quorumOf),
  };
}

/** Throws LEVEL_NOT_ALLOWED if the scope is local and the gateway's region cannot form a quorum. */
export function groupsFor(
  keyspace: string,
  quorums: RegionQuorums,
  scope: RegionScope,
): readonly GroupQuorum[] {
  const groups = quorums[scope];
  if (groups) return groups;
  const problem =
    quorums.home === undefined
      ? 'this gateway has no "region" setting'
      : `keyspace "${keyspace}" has no copies in this gateway's region, "${quorums.home}"`;
  throw new StoreError(
    'LEVEL_NOT_ALLOWED',
    `Cannot form a local quorum: ${problem}. Use QUORUM, or a gateway in one of the keyspace's regions.`,
    { keyspace },
  );
}

/** Reports whether the replicas that pass `counts` satisfy every group. */
export function satisfiesGroups(
  groups: readonly GroupQuorum[] | undefined,
  counts: (replica: string) => boolean,
): boolean {
  return groups?.every(({ replicas, need }) => replicas.filter(counts).length >= need) ?? true;
}

/** Returns what the groups still need once `holders` have responded. */
export function remainingGroups(
  groups: readonly GroupQuorum[] | undefined,
  holders: readonly string[],
): readonly GroupQuorum[] | undefined {
  return groups?.map(({ region, replicas, need }) => {
    const others = replicas.filter((id) => !holders.includes(id));
    return { region, replicas: others, need: need - (replicas.length - others.length) };
  });
}
