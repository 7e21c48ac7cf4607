import { ballotOf } from '../../../../replication/causality/cell.ts';
import { allMembers, type Topology } from '../../../../replication/placement/membership.ts';
import type { RepairKeyspace } from '../../../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { GuardedReplica } from '../../../../replication/replica/guard/guarded-replica.ts';
import type { LogRow } from '../../../../replication/replica/log-scanner.ts';
import { StoreError } from '../../../../base/errors.ts';
import { Cluster } from '../../../../data/metadata/cluster/cluster.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { keyspaceId } from '../../../../data/topology/range-edits.ts';
import { decodeRecord } from '../../../../data/topology/record-codec.ts';
import { topologyOf } from '../../../../data/topology/record.ts';
import type { Base } from './base.ts';

/** The topology of one epoch. */
export interface Era {
  readonly topology: Topology;
  /** When it began, in ms since 1970. It is -Infinity for the base's epoch. */
  readonly sinceMs: number;
}

/** A row in which a replica logged the topology record. */
export interface LoggedEpoch {
  readonly epoch: number;
  /** Whether that epoch `removes` the replica. */
  readonly isRemoval: boolean;
  readonly seq: number;
}

/** The topologies from a base on. Every member stores the topology record, so the change logs have all its versions. */
export class TopologyHistory {
  readonly #base: Base;
  readonly #live: Topology;
  readonly #eras = new Map<number, Era & { readonly ballot: number }>();
  readonly #logged = new Map<string, LoggedEpoch[]>();

  constructor(base: Base, live: Topology) {
    this.#base = base;
    this.#live = live;
  }

  /** Takes the rows of each replica in order. */
  add(replica: string, { cell, seq, atMs }: LogRow): void {
    const record = decodeRecord(cell);
    if (!record) return;
    const topology = topologyOf(record);
    const { epoch } = topology;
    const logged = this.#logged.get(replica) ?? [];
    logged.push({ epoch, isRemoval: removes(topology, replica), seq });
    this.#logged.set(replica, logged);
    const known = this.#eras.get(epoch);
    const ballot = ballotOf(cell);
    // Several records can be proposed for an epoch. No later ballot differs from the one that was chosen.
    const best = known && known.ballot >= ballot ? known : { topology, ballot };
    this.#eras.set(epoch, { ...best, sinceMs: Math.min(atMs, known?.sinceMs ?? Infinity) });
  }

  loggedBy(replica: string): readonly LoggedEpoch[] {
    return this.#logged.get(replica) ?? [];
  }

  /** Returns the eras from the base's up to `epoch`, or undefined if one of them is unknown. */
  upTo(epoch: number): readonly Era[] | undefined {
    const first = this.#base.topology ?? this.#topologyOfOlderBase();
    if (!first) return undefined;
    const eras: Era[] = [{ topology: first, sinceMs: -Infinity }];
    for (let next = first.epoch + 1; next <= epoch; next += 1) {
      const era = this.#eras.get(next);
      if (!era) return undefined;
      eras.push(era);
    }
    return eras;
  }

  /** Such a base was never taken during a move, so the next epoch still has its keys on the same replicas. */
  #topologyOfOlderBase(): Topology | undefined {
    const { epoch } = this.#base.position;
    if (this.#live.epoch === epoch) return this.#live;
    const era = this.#eras.get(epoch) ?? this.#eras.get(epoch + 1);
    return era && { ...era.topology, epoch, move: undefined };
  }
}

/** Reports whether the topology is the NEW stage of a change that takes the replica out of the cluster. */
export function removes({ members, move }: Topology, replica: string): boolean {
  const isIt = ({ id }: { readonly id: string }): boolean => id === replica;
  return move?.stage === 'NEW' && members.some(isIt) && !move.members.some(isIt);
}

/** Returns a cluster that can only place keys. It needs no connections, which former members may lack. */
export function placing(topology: Topology): Cluster {
  return new Cluster(topology, allMembers(topology) as readonly unknown[] as GuardedReplica[]);
}

/** Placements are cached by the identity of their topology. */
const decidingSides = new WeakMap<Topology, Topology>();

/** Returns the side of a move on which every quorum of its epoch has a majority. */
export function decidingSide(topology: Topology): Topology {
  const { epoch, partitions, move } = topology;
  if (!move) return topology;
  const { members, copies, ranges } = move.stage === 'NEW' ? move : topology;
  const side = decidingSides.get(topology) ?? { epoch, partitions, members, copies, ranges };
  decidingSides.set(topology, side);
  return side;
}

/**
 * Places a keyspace in a topology of `eras`, given its record at their end. Returns undefined if it does not fit on the
 * members, and so was created later.
 */
export function viewIn(
  topology: Topology,
  keyspace: Keyspace,
  eras: readonly Era[],
): RepairKeyspace | undefined {
  // A change of copies overwrites them in the keyspace's record, and first saves them in the topology.
  const id = keyspaceId(keyspace);
  const first = eras.find((era) => era.topology.copies?.[id])?.topology.copies?.[id];
  const withFirst = <Side extends Pick<Topology, 'copies'>>(side: Side): Side =>
    first ? { ...side, copies: { [id]: side.copies?.[id] ?? first } } : side;
  const move = topology.move && withFirst(topology.move);
  try {
    return placing(first ? { ...withFirst(topology), move } : topology).repairView(keyspace);
  } catch (error) {
    if (error instanceof RangeError || error instanceof StoreError) return undefined;
    throw error;
  }
}

/** A row seems later than it was by the time that its statement took, which is less than this. */
const maxReadMs = 60_000;

/**
 * Returns a function that says whether a row's replica was on the deciding side of its key when it logged the row, or
 * in the next epoch. The new replicas of a canceled move never are.
 */
export function decidersIn(
  eras: readonly Era[],
  keyspace: Keyspace,
): (replica: string, row: LogRow) => boolean {
  const views = new Map<Topology, RepairKeyspace | undefined>();
  const indexAt = (atMs: number): number => eras.findLastIndex(({ sinceMs }) => sinceMs <= atMs);
  return (replica, { key, atMs }) =>
    eras.slice(indexAt(atMs - maxReadMs), indexAt(atMs) + 2).some((era) => {
      // In the last epoch, some gateways may already have been in NEW.
      const isOpen = era === eras.at(-1) && era.topology.move?.stage === 'JOINT';
      const side = isOpen ? era.topology : decidingSide(era.topology);
      if (!views.has(side)) views.set(side, viewIn(side, keyspace, eras));
      const view = views.get(side);
      return view?.primariesOf(view.partitionOf(key)).some(({ id }) => id === replica) ?? true;
    });
}

export interface KeyHistory {
  /** The key's last primaries, and since when each has been one without interruption. */
  readonly tenures: ReadonlyMap<string, number>;
  /** All replicas that have been its primaries. */
  readonly holders: ReadonlySet<string>;
}

/** Returns a function that says where a key has been during `eras`. */
export function historyIn(eras: readonly Era[], keyspace: Keyspace): (key: string) => KeyHistory {
  const id = keyspaceId(keyspace);
  const layouts = eras.map(({ topology }) => {
    const { move } = topology;
    const sides = move?.stage === 'NEW' ? [move] : [topology, ...(move ? [move] : [])];
    return JSON.stringify(
      sides.map((side) => [side.members, side.copies?.[id], side.ranges?.[id]]),
    );
  });
  const changes = eras
    .filter((_, index) => layouts[index] !== layouts[index - 1])
    .map(({ topology, sinceMs }) => ({ view: viewIn(topology, keyspace, eras), sinceMs }));
  return (key) => {
    let tenures = new Map<string, number>();
    const holders = new Set<string>();
    for (const { view, sinceMs } of changes) {
      const ids = view?.primariesOf(view.partitionOf(key)).map((replica) => replica.id) ?? [];
      const before = tenures;
      tenures = new Map(ids.map((replica) => [replica, before.get(replica) ?? sinceMs]));
      for (const replica of ids) holders.add(replica);
    }
    return { tenures, holders };
  };
}
