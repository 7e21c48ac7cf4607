import type { Deps } from '../../../../replication/coordinator/deps.ts';
import type { Topology } from '../../../../replication/placement/membership.ts';
import type { IndexPart, PollResult } from '../../../../replication/replica/change-poller.ts';
import type { ChangePosition } from '../../../../replication/replica/change-source.ts';
import { overlaps, type KeyBounds } from '../../../../replication/placement/key-bounds.ts';
import type { Cluster } from '../../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../../metadata/keyspaces/keyspace.ts';

export interface WatchDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
}

/** The log rows of all tenants that one poll examines. */
const maxLogRows = 200_000;

/** The positions that the replicas' change logs had before a query first read from them. */
export class WitnessLogs {
  readonly deps: WatchDeps;
  /** A page from the cache must have been confirmed after this time, or it could be older than a position. */
  readyMs = -Infinity;
  readonly #keyspace: Keyspace;
  readonly #topology: Topology;
  readonly #positions = new Map<string, ChangePosition>();
  readonly #starting = new Map<string, Promise<void>>();
  readonly #sinceMs: number | undefined;

  /** Positions that other polls returned before `sinceMs` are used too. Every page must reflect that time. */
  constructor(deps: WatchDeps, keyspace: Keyspace, sinceMs: number | undefined) {
    this.deps = deps;
    this.#keyspace = keyspace;
    this.#topology = deps.cluster.topology;
    this.#sinceMs = sinceMs;
  }

  hasPosition(id: string): boolean {
    if (this.#positions.has(id)) return true;
    if (this.#sinceMs === undefined) return false;
    const position = this.deps.cluster.replica(id)?.positions.before(this.#sinceMs);
    if (position) this.#positions.set(id, position);
    return position !== undefined;
  }

  /** Asks a replica for its position, once. Never rejects. */
  start(id: string, deadlineMs: number): Promise<void> {
    const starting =
      this.#starting.get(id) ??
      this.#poll(id, deadlineMs).then((result) => {
        if (result) this.#positions.set(id, result.position);
        this.readyMs = this.deps.coordinator.clock.monotonicMs();
      });
    this.#starting.set(id, starting);
    return starting;
  }

  /** Returns the keys in the part that have changed since the position, or undefined if they are unknown. */
  async changedKeys(id: string, part: IndexPart, deadlineMs: number) {
    return (await this.#poll(id, deadlineMs, part))?.changes?.map(({ key }) => key);
  }

  /** A replica logs neither the arrival of a range nor its removal. */
  haveKeysMoved(ranges: readonly KeyBounds[]): boolean {
    const { history, topology } = this.deps.cluster;
    if (topology === this.#topology) return false;
    const moved = history.movedSince(this.#topology, this.#keyspace);
    return moved.some((one) => ranges.some((range) => overlaps(one, range)));
  }

  async #poll(
    id: string,
    deadlineMs: number,
    listedIn?: IndexPart,
  ): Promise<PollResult | undefined> {
    const { cluster } = this.deps;
    const { tenant, storageName } = this.#keyspace;
    const request = {
      tenant,
      keyspaces: [{ storageName, needsCells: false }],
      after: this.#positions.get(id),
      epoch: cluster.topology.epoch,
      limit: maxLogRows,
      bytes: 0,
      listedIn,
    };
    return cluster
      .replica(id)
      ?.pollChanges(request, { deadlineMs })
      .catch(() => undefined);
  }
}
