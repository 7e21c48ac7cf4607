import type { Copies, Member } from '../../replication/placement/membership.ts';
import { regionSizes, type RegionCopies } from '../../replication/placement/regions.ts';
import { plural } from '../../base/runtime/plural.ts';
import type { Candidate, ClusterState, SizedKeyspace, TopologyRequest } from './plan-request.ts';
import { startChange, type TopologyRecord } from './record.ts';

/** The members after a change, and the departing members that it will not wait for. */
export interface PlannedMembers {
  readonly members: readonly Member[];
  readonly lost: readonly string[];
}

type RegionState = Pick<ClusterState, 'record' | 'keyspaces'>;

interface RegionalKeyspace {
  readonly id: string;
  readonly label: string;
  readonly regions: readonly RegionCopies[];
}

const maxListedKeyspaces = 3;

/** Reports joining replicas whose region does not fit the cluster, or the replica that they replace. */
export function checkJoiningRegions(
  { add, replace }: TopologyRequest,
  { record, candidates }: ClusterState,
): readonly string[] {
  const regionOf = (id: string, among: readonly (Member | Candidate)[]) =>
    among.find((replica) => replica.id === id)?.region;
  const hasRegions = regionSizes(record.members).size > 0;
  const unfit = [...add, ...replace.map((pair) => pair.new)]
    .filter((id) => hasRegions !== (regionOf(id, candidates) !== undefined))
    .map((id) =>
      hasRegions
        ? `Replica "${id}" has no region, but the members do. Set its "region" in the configuration`
        : `Replica "${id}" has a region, but the members have none yet. Restart the gateways with a "region" on every replica, wait for "quorate topology watch" to finish, and plan again`,
    );
  if (unfit.length > 0) return unfit;
  return replace.flatMap((pair) => {
    const [from, to] = [regionOf(pair.old, record.members), regionOf(pair.new, candidates)];
    if (from === to) return [];
    return `Replica "${pair.new}" is in region "${to ?? ''}", so it cannot replace "${pair.old}" in region "${from ?? ''}". Add the one and remove the other instead`;
  });
}

/** Reports the regions that would have fewer replicas than some keyspace has copies there. */
export function checkRegionSizes(state: RegionState, planned: PlannedMembers): readonly string[] {
  const sizes = regionSizes(planned.members);
  const abandoned = abandonedRegions(state, planned);
  const keyspaces = regionalKeyspaces(state);
  const stranded = keyspaces.filter(({ regions }) =>
    regions.every(({ region }) => abandoned.includes(region)),
  );
  const problems = [...regionSizes(state.record.members).keys()].flatMap((region) => {
    const size = sizes.get(region) ?? 0;
    const tooMany = keyspaces.flatMap(({ label, regions }) => {
      const copies = regions.find((entry) => entry.region === region)?.copies ?? 0;
      return copies > size ? `${label} has ${plural(copies, 'copy', 'copies')} there` : [];
    });
    if (tooMany.length === 0 || abandoned.includes(region)) return [];
    const remedy =
      size === 0
        ? 'Remove the region from "regions" of each keyspace first or, if it is permanently lost, plan again with --accept-loss'
        : 'Add or replace replicas of the region in the same plan, or lower its copies in "regions" first';
    return `Region "${region}" would have ${plural(size, 'replica')}, but keyspace ${listOf(tooMany)}. ${remedy}`;
  });
  if (stranded.length === 0) return problems;
  const labels = listOf(stranded.map(({ label }) => `${label} has no copies elsewhere`));
  return [
    ...problems,
    `The plan gives up a lost region, but keyspace ${labels}. Drop each such keyspace first, and restore it from a backup afterwards`,
  ];
}

/**
 * Returns the regions that leave entirely and have lost members. Keyspaces cannot leave such a region beforehand,
 * because that move would wait for the lost members, so the plan itself takes the region out of them.
 */
export function abandonedRegions(
  { record }: RegionState,
  { members, lost }: PlannedMembers,
): readonly string[] {
  const remaining = regionSizes(members);
  const withLosses = regionSizes(record.members.filter(({ id }) => lost.includes(id)));
  return [...withLosses.keys()].filter((region) => !remaining.has(region));
}

/** Returns the record's `copies` for both sides of the change. They differ only if a region is abandoned. */
export function plannedCopies(
  state: RegionState,
  planned: PlannedMembers,
): { readonly before: Copies | undefined; readonly after: Copies | undefined } {
  const { copies } = state.record;
  const abandoned = abandonedRegions(state, planned);
  const remains = ({ region }: RegionCopies): boolean => !abandoned.includes(region);
  const affected = regionalKeyspaces(state).filter(({ regions }) => !regions.every(remains));
  if (affected.length === 0) return { before: copies, after: copies };
  const copiesWith = (keep: typeof remains): Copies => ({
    ...copies,
    ...Object.fromEntries(affected.map(({ id, regions }) => [id, regions.filter(keep)])),
  });
  return { before: copiesWith(() => true), after: copiesWith(remains) };
}

/**
 * Returns the change in FILL, restarted so that keyspaces created since the commit read the directory also leave the
 * abandoned regions. Returns undefined if there are none. A keyspace with no copies elsewhere is left out, and blocks
 * the change until it is dropped.
 */
export function includeLateKeyspaces(state: RegionState): TopologyRecord | undefined {
  const { record } = state;
  const { change } = record;
  if (change?.stage !== 'FILL') return undefined;
  const abandoned = abandonedRegions(state, change);
  const keyspaces = state.keyspaces.filter((keyspace) => {
    if (change.copies?.[idOf(keyspace)] !== undefined) return false;
    const leaves = keyspace.regions?.map(({ region }) => abandoned.includes(region)) ?? [];
    return leaves.includes(true) && leaves.includes(false);
  });
  if (keyspaces.length === 0) return undefined;
  const { before, after } = plannedCopies({ record, keyspaces }, change);
  const copies = { ...after, ...change.copies };
  const { plan, members: to, lost } = change;
  return startChange({ ...record, copies: before }, { plan, to, lost, copies });
}

/** Returns the keyspace's regions, or undefined if it has a plain replication factor. */
export function regionsOf(
  { copies }: RegionState['record'],
  keyspace: SizedKeyspace,
): readonly RegionCopies[] | undefined {
  const counts = copies?.[idOf(keyspace)] ?? keyspace.regions;
  return typeof counts === 'number' ? undefined : counts;
}

function regionalKeyspaces({ record, keyspaces }: RegionState): readonly RegionalKeyspace[] {
  return keyspaces.flatMap((keyspace) => {
    const regions = regionsOf(record, keyspace);
    const label = `"${keyspace.tenant}/${keyspace.name}"`;
    return regions ? { id: idOf(keyspace), label, regions } : [];
  });
}

function idOf({ tenant, storageName }: SizedKeyspace): string {
  return `${tenant}/${storageName}`;
}

function listOf(keyspaces: readonly string[]): string {
  const more = keyspaces.length - maxListedKeyspaces;
  const listed = keyspaces.slice(0, maxListedKeyspaces).join(', keyspace ');
  return more > 0 ? `${listed}, and ${more} more` : listed;
}
