import { allMembers } from '../../../../replication/placement/membership.ts';
import type { LogScanner, LogWindow } from '../../../../replication/replica/log-scanner.ts';
import type { Cluster } from '../../../../data/metadata/cluster/cluster.ts';
import { coversMajorities } from '../../../../data/cuts/cut.ts';
import type { ClusterPosition, Mark } from '../../../../data/cuts/mark-log.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { isTopologyKeyspace } from '../../../../data/topology/topology-manager.ts';
import { displayName, type Base } from './base.ts';
import { gapReasons, readWindow } from './log-window.ts';
import {
  decidingSide,
  removes,
  TopologyHistory,
  viewIn,
  type Era,
  type LoggedEpoch,
} from './topology-history.ts';

export function formatTime(atMs: number): string {
  return new Date(atMs).toISOString();
}

export interface ReachOptions {
  readonly base: Base;
  /** Oldest first. */
  readonly marks: readonly Mark[];
  readonly cluster: Cluster;
  readonly sources: readonly LogScanner[];
}

/** The part of one replica's log that lies between the base and a mark. */
export interface Leg extends Required<Pick<LogWindow, 'from' | 'to'>> {
  readonly source: LogScanner;
  /** It has all that the replica stored in the epochs between these two, which are excluded. */
  readonly afterEpoch: number;
  readonly beforeEpoch: number;
}

/** How to get from the base to a mark. */
export interface Route {
  readonly mark: Mark;
  /** From the base's epoch to the mark's, which is also `last`. */
  readonly eras: readonly Era[];
  readonly last: Era;
  readonly legs: readonly Leg[];
}

/** Longer than a cut's topology lags behind the stored one, and shorter than a tombstone is kept. */
const marginMs = 5 * 60_000;

/** Decides which marks a base and the change logs lead to. */
export class Reach {
  readonly #options: ReachOptions;
  readonly #history: TopologyHistory;
  /** Why a replica's log cannot be replayed, by ID. */
  readonly #failures = new Map<string, string>();
  /** Whether the system keyspaces can do without some replicas in an epoch. Most marks ask the same. */
  readonly #canSpare = new Map<string, boolean>();

  private constructor(options: ReachOptions) {
    this.#options = options;
    this.#history = new TopologyHistory(options.base, options.cluster.topology);
  }

  /** Checks whether each replica's log still goes back to the base, and reads the topologies since then. */
  static async check(options: ReachOptions): Promise<Reach> {
    const reach = new Reach(options);
    await Promise.all(options.sources.map((source) => reach.#checkLog(source)));
    return reach;
  }

  async #checkLog(source: LogScanner): Promise<void> {
    const { base, marks, cluster } = this.#options;
    const { id } = source;
    const { replicas, epoch, atMs } = base.position;
    const from = replicas[id];
    const failure = from && (await readWindow(source, { from, keyspaces: [] }));
    if (failure !== undefined) {
      this.exclude(id, failure);
      return;
    }
    const lacksTopology = !base.topology && cluster.topology.epoch !== epoch;
    if (!lacksTopology && marks.every((mark) => mark.epoch <= epoch)) return;
    const keyspaces = cluster.systemKeyspaces.filter(isTopologyKeyspace);
    const window = { from: atMs - marginMs, keyspaces };
    const gap = await readWindow(source, window, (row) => this.#history.add(id, row));
    // The log of a replica with a position can be trimmed only before the base.
    if (gap !== undefined && !(from && gap === gapReasons.trimmed)) this.exclude(id, gap);
  }

  exclude(replica: string, reason: string): void {
    this.#failures.set(replica, reason);
  }

  /** Returns a sentence that explains why the mark cannot be reached, or undefined if it can. */
  obstacleTo(mark: Mark): string | undefined {
    const route = this.#plan(mark);
    return typeof route === 'string' ? route : undefined;
  }

  /** Returns the route to the latest mark up to `atMs`. Throws if there is none, rather than lead to an older state. */
  routeTo(atMs: number): Route {
    const { marks, cluster } = this.#options;
    const base = this.#options.base.position;
    const refuse = (reason: string): Error =>
      new Error(`Cannot reach ${formatTime(atMs)}. ${reason} ${this.describe()}`);
    if (!cluster.replicas.some(({ id, incarnation }) => isIn(base, id, incarnation)))
      throw refuse(
        'The base is from another cluster, or all its replicas were replaced. If their databases still exist, add them to the configuration.',
      );
    if (atMs < base.atMs) throw refuse(`The base was taken later, at ${formatTime(base.atMs)}.`);
    const mark = marks.findLast((candidate) => candidate.atMs <= atMs);
    if (!mark || mark.atMs < base.atMs)
      throw refuse(
        `No mark was taken between the base (${formatTime(base.atMs)}) and that time. Marks come from the setting markEverySeconds and from "quorate marks take".`,
      );
    const route = this.#plan(mark);
    if (typeof route !== 'string') return route;
    throw refuse(`The last mark before it is from ${formatTime(mark.atMs)}. ${route}`);
  }

  /** Throws unless the route's logs have every write to the keyspace that a majority acknowledged. */
  checkKeyspace(route: Route, keyspace: Keyspace): void {
    const obstacle = this.#findShortfall(route, [keyspace], new Map());
    if (obstacle === undefined) return;
    throw new Error(
      `Cannot back up ${displayName(keyspace)} at that time. ${obstacle} You can also select other keyspaces.`,
    );
  }

  /** Returns a sentence with the range of the marks that can be reached. */
  describe(): string {
    const reachable = this.#options.marks.filter((mark) => this.obstacleTo(mark) === undefined);
    const [first, last] = [reachable[0], reachable.at(-1)];
    if (!first || !last) return 'This base reaches no mark.';
    return first === last
      ? `This base reaches one mark, at ${formatTime(first.atMs)}.`
      : `This base reaches ${reachable.length} marks, from ${formatTime(first.atMs)} to ${formatTime(last.atMs)}.`;
  }

  /** Returns the route, or the obstacle. The system keyspaces hold the directory and the records of transactions. */
  #plan(mark: Mark): Route | string {
    const { base, sources, cluster } = this.#options;
    if (mark.atMs < base.position.atMs) return 'It is older than the base.';
    const eras = this.#history.upTo(mark.epoch);
    const last = eras?.at(-1);
    if (!eras || !last) {
      const failures = [...this.#failures].map(([id, reason]) => `${id} (${reason})`).sort();
      return `The change logs that can be read lack a topology between the base (epoch ${base.position.epoch}) and the mark (epoch ${mark.epoch}). ${explain(failures)}`;
    }
    const legs = sources
      .map(({ id }) => this.#legOf(id, { mark, eras, last }))
      .filter((leg) => typeof leg !== 'string');
    const route = { mark, eras, last, legs };
    return this.#findShortfall(route, cluster.systemKeyspaces, this.#canSpare) ?? route;
  }

  /** Returns a replica's leg, or why it has none. */
  #legOf(id: string, { mark, eras, last }: Omit<Route, 'legs'>): Leg | string {
    const base = this.#options.base.position;
    const source = this.#options.sources.find((one) => one.id === id);
    const failure = this.#failures.get(id);
    if (!source || failure !== undefined) return failure ?? 'it is not in the configuration';
    const [from, to] = [base.replicas[id], mark.replicas[id]];
    const isIt = (member: { readonly id: string }): boolean => member.id === id;
    if (!from && decidingSide((eras[0] ?? last).topology).members.some(isIt))
      return 'it is not in the base';
    const removals = eras.map((era) => era.topology).filter((topology) => removes(topology, id));
    // The cluster has abandoned what only this replica had, even if it is running again.
    if (removals.some(({ move }) => move?.lost?.includes(id))) return 'it was declared lost';
    const logged = this.#history.loggedBy(id);
    const start = from
      ? { source, from, afterEpoch: -Infinity }
      : { source, from: base.atMs - marginMs, afterEpoch: lastUnloggedEpoch(id, logged, eras) };
    if (to && (!from || from.incarnation === to.incarnation))
      return { ...start, to, beforeEpoch: Infinity };
    if (allMembers(last.topology).some(isIt)) return 'it did not take part in the mark';
    // A removed replica may have joined again after the mark, so its log counts only up to its removal.
    const end = logged.findLast((row) => row.isRemoval && row.epoch === removals.at(-1)?.epoch);
    if (!end) return 'its log does not show its removal';
    return { ...start, to: end.seq, beforeEpoch: end.epoch };
  }

  /** Explains the first epoch in which the legs miss a majority of a partition. `cache` belongs to `keyspaces`. */
  #findShortfall(
    route: Route,
    keyspaces: readonly Keyspace[],
    cache: Map<string, boolean>,
  ): string | undefined {
    const { eras, last, legs } = route;
    const needs = eras.map(({ topology }) => ({
      topology: decidingSide(topology),
      read: legs.filter(
        (leg) => leg.afterEpoch < topology.epoch && topology.epoch < leg.beforeEpoch,
      ),
    }));
    // Some gateways may already have been in NEW.
    if (last.topology.move?.stage === 'JOINT')
      needs.push({ topology: last.topology, read: [...legs] });
    for (const { topology, read } of needs) {
      const replicas = new Set(read.map(({ source }) => source));
      const ids = allMembers(topology).map(({ id }) => id);
      const missing = ids.filter((id) => read.every(({ source }) => source.id !== id));
      if (missing.length === 0) continue;
      const name = JSON.stringify([topology.epoch, topology.move?.stage, missing]);
      const canSpare =
        cache.get(name) ??
        keyspaces.every((keyspace) => {
          const view = viewIn(topology, keyspace, eras);
          return !view || coversMajorities(view, replicas);
        });
      cache.set(name, canSpare);
      if (canSpare) continue;
      const reasonOf = (leg: Leg | string): string =>
        typeof leg === 'string' ? leg : `its log does not cover epoch ${topology.epoch}`;
      return explain(missing.map((id) => `${id} (${reasonOf(this.#legOf(id, route))})`));
    }
    return undefined;
  }
}

/**
 * A replica that joined after the base may have been wiped or restored since. Repair then gives it back only the keys
 * that it still holds, so its log counts from its first epoch, and from the last move that it does not show.
 */
function lastUnloggedEpoch(
  id: string,
  logged: readonly LoggedEpoch[],
  eras: readonly Era[],
): number {
  const epochs = new Set(logged.map(({ epoch }) => epoch));
  const missed = eras.findLast(
    ({ topology: { epoch, members, move } }) =>
      move?.stage === 'JOINT' && !epochs.has(epoch) && members.some((member) => member.id === id),
  );
  return Math.max(logged[0]?.epoch ?? Infinity, missed?.topology.epoch ?? 0);
}

function explain(failures: readonly string[]): string {
  if (failures.length === 0) return 'Use a later base.';
  return `Too many replicas cannot be replayed: ${failures.join(', ')}. Start those that still exist and list them in the configuration, even if they have left the cluster, or use a later base.`;
}

function isIn({ replicas }: ClusterPosition, id: string, incarnation: string | undefined): boolean {
  return incarnation !== undefined && replicas[id]?.incarnation === incarnation;
}
