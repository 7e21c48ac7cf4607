import { StoreError } from '../../base/errors.ts';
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
  /** One replica of each layout, in any region. */
  readonly anyOne: readonly GroupQuorum[];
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
    anyOne: layouts.map((layout) => ({
      region: undefined,
      replicas: layout.flatMap(({ replicas }) => replicas),
      need: 1,
    })),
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
  return unmetGroup(groups, counts) === undefined;
}

/** Returns the first group in which too few replicas pass `counts`. */
export function unmetGroup(
  groups: readonly GroupQuorum[] | undefined,
  counts: (replica: string) => boolean,
): GroupQuorum | undefined {
  return groups?.find(({ replicas, need }) => replicas.filter(counts).length < need);
}

/** Returns the sum of the regions' majorities. During a move, a region counts once, with the larger of its two. */
export function regionalNeed(groups: readonly GroupQuorum[]): number {
  const needs = new Map<string, number>();
  for (const { region, need } of groups)
    if (region !== undefined) needs.set(region, Math.max(need, needs.get(region) ?? 0));
  return [...needs.values()].reduce((sum, need) => sum + need, 0);
}

/** Returns the words that name a region in a message, with a leading space, or nothing. */
export function inRegion(region: string | undefined): string {
  return region === undefined ? '' : ` in region "${region}"`;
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

/**
 * Returns a string that is equal for partitions with the same quorums. During a move, the same replicas can differ in
 * which of them are old and which are new.
 */
export function layoutIdOf({ anyOne }: RegionQuorums): string {
  return anyOne.map(({ replicas }) => replicas.toSorted().join('\0')).join('\0\0');
}
