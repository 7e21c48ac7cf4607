/** Decides whether the logs that a scan has read include every write that a majority acknowledged. It does no I/O. */
import type { Topology } from '../../../replication/placement/membership.ts';
import { majority } from '../../../replication/placement/quorum.ts';

/** `isInitial` is set if the record is as a new cluster first stores it. */
export interface LoggedTopology extends Topology {
  readonly isInitial: boolean;
}

/** The facts that a scan has learned about the period. It is plain JSON, because a cursor carries it. */
export interface Findings {
  /** When the replica of each log that was read to its end was last admitted, in ms since 1970. */
  readonly admittedAtMs: Readonly<Record<string, number>>;
  /** The replicas whose logs do not reach back to the start. */
  readonly trimmed: readonly string[];
  /** The first topology that was stored in the period, and the members of all such topologies. */
  readonly first?: { readonly epoch: number; readonly members: readonly string[] };
  readonly members: readonly string[];
  /** Set if the cluster was created in the period. */
  readonly createdAtMs?: number;
  /** Set if the keyspace's number of copies has changed. */
  readonly hadOtherCopies?: true;
}

export const noFindings: Findings = { admittedAtMs: {}, trimmed: [], members: [] };

export interface Coverage {
  /** The replicas whose logs are missing, or lack a part of the period. */
  readonly unread: readonly string[];
  /** Set if too many are missing. */
  readonly problem?: string;
}

/** The first members need not all be admitted before the first topology is stored. */
const startupMs = 60_000;

/** Adds a topology record that was stored in the period, at `atMs`. */
export function withTopology(
  findings: Findings,
  record: LoggedTopology,
  { atMs, hasOtherCopies }: { readonly atMs: number; readonly hasOtherCopies: boolean },
): Findings {
  const { epoch, isInitial } = record;
  const members = servingMembers(record);
  return {
    ...findings,
    members: [...new Set([...findings.members, ...members])],
    ...(epoch < (findings.first?.epoch ?? Infinity) && {
      first: { epoch, members: record.members.map(({ id }) => id) },
    }),
    ...(isInitial && { createdAtMs: atMs }),
    ...(hasOtherCopies && { hadOtherCopies: true }),
  };
}

/**
 * `groups` are the sets of replicas that hold the keys now. If the topology has changed, any members may have shared a
 * key, so all missing logs together must be a minority of its copies.
 */
export function coverageOf(
  findings: Findings,
  period: {
    readonly sinceMs: number;
    readonly topology: Topology;
    readonly groups: readonly (readonly string[])[];
    readonly copies: number;
  },
): Coverage {
  const { topology, groups, copies } = period;
  const current = servingMembers(topology);
  const sinceMs = Math.max(period.sinceMs, (findings.createdAtMs ?? -Infinity) + startupMs);
  const reasonOf = (id: string): string | undefined => {
    const admittedAtMs = findings.admittedAtMs[id];
    if (findings.trimmed.includes(id)) return 'does not reach back that far';
    if (admittedAtMs === undefined)
      return current.includes(id) ? 'cannot be read' : 'left the cluster with its replica';
    const wasMember = (findings.first?.members ?? current).includes(id);
    return wasMember && admittedAtMs > sinceMs ? 'was wiped or restored since' : undefined;
  };
  const mayHaveMoved =
    topology.move !== undefined || (findings.first !== undefined && topology.epoch > 1);
  const holders = mayHaveMoved ? [...current, ...findings.members] : groups.flat();
  const unread = [...new Set(holders)].filter((id) => reasonOf(id) !== undefined).sort();
  const spare = findings.hadOtherCopies ? 0 : copies - majority(copies);
  const isEnough = (mayHaveMoved ? [unread] : groups).every(
    (group) => group.filter((id) => unread.includes(id)).length <= spare,
  );
  if (isEnough) return { unread };
  const reasons = unread.map((id) => `The log of ${id} ${reasonOf(id)}.`);
  return { unread, problem: `Too few change logs cover that time. ${reasons.join(' ')}` };
}

/** Until a move reaches NEW, every quorum includes a majority of the old members. */
function servingMembers({ members, move }: Topology): readonly string[] {
  return (move?.stage === 'NEW' ? move.members : members).map(({ id }) => id);
}
