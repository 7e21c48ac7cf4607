import type { Deps } from '../../replication/coordinator/deps.ts';
import { barrierLimits, type Barrier } from '../../replication/replica/barrier.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import { ReplicaError } from '../../replication/replica/replica.ts';
import { backoffMs } from '../../base/runtime/backoff.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import { Cluster } from '../metadata/cluster/cluster.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { coversMajorities, Cut, topologyOfCut, type CutPart } from './cut.ts';

export interface CutDeps extends Pick<Deps, 'clock' | 'random'> {
  readonly cluster: Cluster;
}

export interface CutOptions {
  /** The keyspaces that the cut must cover. `Cut.covers` checks any other. */
  readonly keyspaces: readonly Keyspace[];
  /** Each attempt pauses writes once, at most. */
  readonly attempts: number;
}

/** `reason` is a clause that explains the last attempt. */
export type CutResult =
  | { readonly status: 'taken'; readonly cut: Cut }
  | { readonly status: 'failed'; readonly reason: string };

const connectMs = 3_000;
/** Leaves time to release the other barriers before they expire. */
const holdTimeoutMs = barrierLimits.holdMs - 150;
const releaseTimeoutMs = 1_000;
const retryDelay = { initialMs: 300, maxMs: 2_000 };

/**
 * Takes snapshots of the available members at one instant (docs/internals/backups.md). No barrier is released until all
 * are held or have failed, so the replicas that confirm their release were all unchanged at that point.
 */
export async function takeCut(deps: CutDeps, options: CutOptions): Promise<CutResult> {
  for (let attempt = 1; ; attempt += 1) {
    const isLast = attempt >= options.attempts;
    // A replica that was slow once gets a second chance, because it may have the only copy of a weaker write.
    const result = await new CutAttempt(deps, options).run({ needsAll: attempt === 1 && !isLast });
    if (result.status === 'taken' || isLast) return result;
    await deps.clock.sleep(backoffMs(retryDelay, attempt - 1, deps.random));
    await deps.cluster.refresh();
  }
}

interface Opened {
  readonly replica: GuardedReplica;
  readonly barrier: Barrier;
}

class CutAttempt {
  readonly #deps: CutDeps;
  readonly #options: CutOptions;
  /** Fixed before the barriers, so that its epoch had started at the cut. */
  readonly #cluster: Cluster;
  readonly #members: readonly GuardedReplica[];
  /** The reason for each member that is left out, by ID. */
  readonly #failures = new Map<string, string>();
  readonly #barriers: Barrier[] = [];

  constructor(deps: CutDeps, options: CutOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#cluster = new Cluster(topologyOfCut(deps.cluster.topology), deps.cluster.replicas);
    this.#members = deps.cluster.members;
  }

  async run({ needsAll }: { readonly needsAll: boolean }): Promise<CutResult> {
    let result: CutResult | undefined;
    try {
      return (result = await this.#take(needsAll));
    } finally {
      if (result?.status !== 'taken') for (const barrier of this.#barriers) barrier.close();
    }
  }

  async #take(needsAll: boolean): Promise<CutResult> {
    const { clock } = this.#deps;
    const voters = this.#members.filter(({ votes }) => votes);
    for (const { id, votes, reason } of this.#members) if (!votes) this.#failures.set(id, reason);
    const opened = this.#isEnough(voters) ? await this.#open(voters) : [];
    if (!this.#isEnough(opened.map(({ replica }) => replica))) return this.#failed();
    const startMs = clock.monotonicMs();
    const held = await this.#each(opened, async ({ replica, barrier }) => {
      return { replica, barrier, position: await barrier.hold(deadlineIn(clock, holdTimeoutMs)) };
    });
    const atMs = clock.nowMs();
    const parts = await this.#each(
      held,
      async ({ replica, barrier, position }): Promise<CutPart> => {
        const snapshot = await barrier.release(deadlineIn(clock, releaseTimeoutMs));
        if (!position.isAdmitted || position.incarnation !== replica.incarnation)
          throw new ReplicaError('REFUSED', 'the replica is being repaired', false);
        return { barrier, position, snapshot };
      },
    );
    const pausedMs = clock.monotonicMs() - startMs;
    // Behind a later fence, a write may be on none of the replicas that this epoch names.
    if (parts.some(({ position }) => position.fence > this.#cluster.topology.epoch))
      return { status: 'failed', reason: 'the topology changed while the snapshots were taken' };
    const isEnough = this.#isEnough(parts.map(({ snapshot }) => snapshot));
    if (!isEnough || (needsAll && parts.length < opened.length)) return this.#failed();
    return { status: 'taken', cut: new Cut(parts, this.#cluster, { atMs, pausedMs }) };
  }

  #open(replicas: readonly GuardedReplica[]): Promise<readonly Opened[]> {
    const options = deadlineIn(this.#deps.clock, connectMs);
    const members = replicas.map((replica) => ({ replica }));
    return this.#each(members, async ({ replica }) => {
      const barrier = await replica.openBarrier(options);
      this.#barriers.push(barrier);
      return { replica, barrier };
    });
  }

  /** Runs a step on all replicas concurrently, and leaves out those that fail. */
  async #each<Item extends Pick<Opened, 'replica'> & Partial<Opened>, Result>(
    items: readonly Item[],
    step: (item: Item) => Promise<Result>,
  ): Promise<readonly Result[]> {
    const results = items.map(async (item) => {
      try {
        return [await step(item)];
      } catch (error) {
        if (!(error instanceof ReplicaError)) throw error;
        item.barrier?.close();
        this.#failures.set(item.replica.id, error.message);
        return [];
      }
    });
    return (await Promise.all(results)).flat(1);
  }

  #isEnough(replicas: readonly { readonly id: string }[]): boolean {
    return this.#options.keyspaces.every((keyspace) =>
      coversMajorities(this.#cluster.repairView(keyspace), new Set(replicas)),
    );
  }

  #failed(): CutResult {
    const failures = [...this.#failures].map(([id, reason]) => `${id} (${reason})`).sort();
    return { status: 'failed', reason: `writes could not be paused on ${failures.join(', ')}` };
  }
}
