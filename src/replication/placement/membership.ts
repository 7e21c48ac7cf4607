import { compareKeys } from './key-order.ts';
import type { KeyRange } from './key-range.ts';
import type { CopyCounts } from './regions.ts';

export interface Member {
  readonly id: string;
  /** Affects the placement of system keyspaces and of keyspaces that have regions. */
  readonly region?: string | undefined;
  /** The failure domain, such as a rack or availability zone. A member without one counts as its own zone. */
  readonly zone?: string | undefined;
  /**
   * The name that determines its ring positions; defaults to `id`. A replacement inherits the seat, so no other data
   * moves.
   */
  readonly seat?: string | undefined;
}

/**
 * The stages of a data move.
 *
 * - FILL: requests use the old replicas while data is copied to the new ones.
 * - JOINT: requests need a quorum of both the old and the new replicas.
 * - NEW: requests use the new replicas while the old copies are removed.
 */
export const moveStages = ['FILL', 'JOINT', 'NEW'] as const;
export type MoveStage = (typeof moveStages)[number];

/** Copy counts that have changed since their keyspace was created, by `tenant/storageName`. */
export type Copies = Readonly<Record<string, CopyCounts>>;

/**
 * Ranges that have changed since their keyspace was created, in key order. Keyed like `Copies`. An entry also overrides
 * the keyspace's partitioner: an empty list means CONSISTENT_HASH, and any other means RANGE.
 */
export type Ranges = Readonly<Record<string, readonly KeyRange[]>>;

/** The target of a data move: new members, replication factors or ranges. */
export interface Move {
  readonly members: readonly Member[];
  readonly copies?: Copies | undefined;
  readonly ranges?: Ranges | undefined;
  readonly stage: MoveStage;
  /** The departing members that are permanently lost. Absent if there are none. */
  readonly lost?: readonly string[] | undefined;
}

/** An immutable snapshot of the cluster's membership. Gateways at the same epoch place every key identically. */
export interface Topology {
  /** Incremented whenever the placement changes. */
  readonly epoch: number;
  /** The number of partitions of a hashed keyspace. It determines every key's placement, so it can never change. */
  readonly partitions: number;
  /** The replicas that hold the data; during a move, the old set. */
  readonly members: readonly Member[];
  readonly copies?: Copies | undefined;
  readonly ranges?: Ranges | undefined;
  readonly move?: Move | undefined;
}

/** Gives each of 12 replicas about 20 partitions, and is small enough to compare in one anti-entropy round. */
export const DEFAULT_PARTITIONS = 256;

/**
 * Creates a topology with its members sorted by ID, so that the configured order does not matter.
 *
 * Throws RangeError if there are no members, if two share an ID or a seat, or if `partitions` is not a positive
 * integer.
 */
export function createTopology(options: {
  epoch: number;
  members: readonly Member[];
  partitions?: number | undefined;
  copies?: Copies | undefined;
  ranges?: Ranges | undefined;
  move?: Move | undefined;
}): Topology {
  const { epoch, partitions = DEFAULT_PARTITIONS, copies, ranges, move } = options;
  const members = validateMembers(options.members);
  if (!Number.isInteger(partitions) || partitions < 1) {
    throw new RangeError(`The number of partitions must be a positive integer; got ${partitions}.`);
  }
  const changed = { ...(copies ? { copies } : {}), ...(ranges ? { ranges } : {}) };
  const topology = { epoch, partitions, members, ...changed };
  if (!move) return topology;
  return { ...topology, move: { ...move, members: validateMembers(move.members) } };
}

/** Returns the members from both before and after a move, sorted by ID. */
export function allMembers({ members, move }: Topology): readonly Member[] {
  if (!move) return members;
  const others = move.members.filter(({ id }) => members.every((member) => member.id !== id));
  return sortedMembers([...members, ...others]);
}

function validateMembers(unsorted: readonly Member[]): readonly Member[] {
  const members = sortedMembers(unsorted);
  if (members.length === 0) throw new RangeError('A cluster needs at least one replica.');
  const duplicate = members.find(({ id }, index) => members[index + 1]?.id === id);
  if (duplicate) throw new RangeError(`Duplicate replica ID "${duplicate.id}".`);
  const seats = members.map(seatOf);
  const shared = seats.find((seat, index) => seats.indexOf(seat) !== index);
  if (shared !== undefined) throw new RangeError(`Two replicas share the ring seat "${shared}".`);
  return members;
}

export function seatOf({ id, seat = id }: Member): string {
  return seat;
}

export function sortedMembers(members: readonly Member[]): readonly Member[] {
  return members.toSorted((a, b) => compareKeys(a.id, b.id));
}
