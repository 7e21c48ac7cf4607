import type { PlacedKey } from '../../../../replication/coordinator/plan.ts';
import { refName, type CellRef } from '../../../../replication/replica/cell-ref.ts';
import type { GuardedReplica } from '../../../../replication/replica/guard/guarded-replica.ts';
import { intentPages, mayHaveIntents } from '../../../../replication/replica/intent-source.ts';
import { jobLease, type Lease } from '../../../../replication/replica/lease.ts';
import { ReplicaError } from '../../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../../base/runtime/deadline.ts';
import { heapShareBytes } from '../../../../base/runtime/heap.ts';
import { forEachLimited, Limiter } from '../../../../base/runtime/limiter.ts';
import { repeat, type Loop } from '../../../../base/runtime/loop.ts';
import type { Cluster } from '../../../metadata/cluster/cluster.ts';
import type { Directory } from '../../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../../metadata/keyspaces/keyspace.ts';
import type { Intents } from '../intents.ts';
import { isDue, sweepKey } from './sweep-key.ts';

export interface SweeperDeps {
  readonly intents: Intents;
  readonly cluster: Cluster;
  readonly directory: Pick<Directory, 'findByStorageName'>;
}

/** The state that the replicas share during one pass. */
interface Pass {
  /** Each keyspace is looked up once. The result is undefined if it was dropped. */
  readonly keyspaces: Map<string, Promise<Keyspace | undefined>>;
  /** The `refName` of each key that has been taken up. Most intents are listed by several replicas. */
  readonly swept: Set<string>;
  /** Returns true if this gateway has the lease. The first call of a pass tries to take it. */
  readonly takeLease: () => Promise<boolean>;
  firstFailure?: { readonly error: unknown };
}

const listTimeoutMs = 2_000;
const leaseMs = 3_000;
const maxKeysPerReplica = 16;
/** No request pays for the sweeper's rounds, and one on two large values takes about this much heap. */
const bytesPerKey = 4_194_304;

/**
 * Finishes the intents that dead gateways left, so that feeds and indexes do not wait for the next writer.
 *
 * The gateway on duty lists the intents. There may be several, and only the one with the lease works on them. The
 * lease is held only while there is work, so an idle cluster writes nothing. Each pass visits every intent, so a stuck
 * one cannot starve the others.
 */
export class IntentSweeper {
  readonly #deps: SweeperDeps;
  readonly #lease: Lease;
  readonly #rounds = new Limiter({
    maxRunning: Math.floor(heapShareBytes() / bytesPerKey),
    maxQueued: Infinity,
  });
  #loop: Loop | undefined;
  #isStopped = false;
  #foundMs = -Infinity;

  constructor(deps: SweeperDeps) {
    const { clock, gatewayId: owner } = deps.intents.coordinator;
    this.#deps = deps;
    this.#lease = jobLease('intent-sweep', { clock, owner, leaseMs, replicas: () => this.#voters });
  }

  start(everyMs: number): void {
    const { clock, log, duty } = this.#deps.intents.coordinator;
    let sweptMs = -Infinity;
    this.#loop = repeat({ clock, log, name: 'intent sweep', everyMs }, async () => {
      // After a pass that found no intent, one is skipped.
      const mayWait = this.#foundMs < sweptMs && clock.monotonicMs() < sweptMs + 1.5 * everyMs;
      if (!duty.isOnDuty || mayWait) return;
      sweptMs = clock.monotonicMs();
      await this.sweep();
    });
  }

  /** Starts no more work. An interrupted key is left to another gateway. */
  stop(): void {
    this.#isStopped = true;
    this.#loop?.stop();
  }

  /** Runs one pass over all replicas. If a key fails, the pass continues and then rejects with the first error. */
  async sweep(): Promise<void> {
    if (!mayHaveIntents(this.#deps.cluster.members)) return;
    const done = Promise.withResolvers<undefined>();
    let isHeld: Promise<boolean> | undefined;
    const takeLease = () => (isHeld ??= this.#holdLeaseUntil(done.promise));
    const pass: Pass = { keyspaces: new Map(), swept: new Set(), takeLease };
    await Promise.all(this.#voters.map((replica) => this.#sweepReplica(replica, pass)));
    done.resolve(undefined);
    if (await isHeld) await this.#lease.release();
    if (pass.firstFailure && !this.#isStopped) throw pass.firstFailure.error;
  }

  async #holdLeaseUntil(done: Promise<unknown>): Promise<boolean> {
    if (!(await this.#lease.tryAcquire())) return false;
    void this.#lease.renewWhile(() => done);
    return true;
  }

  get #voters(): readonly GuardedReplica[] {
    return this.#deps.cluster.members.filter(({ votes }) => votes);
  }

  async #sweepReplica(replica: GuardedReplica, pass: Pass): Promise<void> {
    const { clock } = this.#deps.intents.coordinator;
    try {
      for await (const page of intentPages(replica, () => deadlineIn(clock, listTimeoutMs))) {
        this.#foundMs = clock.monotonicMs();
        const due = page.filter((listed) => isDue(listed, clock.nowMs()));
        await forEachLimited(due, maxKeysPerReplica, ({ ref }) =>
          this.#sweepCell(replica, ref, pass).catch((error: unknown) => {
            pass.firstFailure ??= { error };
          }),
        );
        if (this.#isStopped) return;
      }
    } catch (error) {
      // The other replicas list every intent that was chosen, and the failure detector reports this one.
      if (!(error instanceof ReplicaError)) pass.firstFailure ??= { error };
    }
  }

  async #sweepCell(replica: GuardedReplica, ref: CellRef, pass: Pass): Promise<void> {
    const key = await this.#place(ref, pass);
    // The row of a dropped keyspace is about to be deleted, and that of a former primary to be handed over.
    if (!key?.targets.some((target) => target.replica === replica)) return;
    if (this.#isStopped || pass.swept.has(refName(ref))) return;
    pass.swept.add(refName(ref));
    if (await pass.takeLease())
      await this.#rounds.run(() => sweepKey(this.#deps.intents, key, replica));
  }

  async #place(ref: CellRef, { keyspaces }: Pass): Promise<PlacedKey | undefined> {
    const { cluster, directory } = this.#deps;
    const name = refName({ ...ref, key: '' });
    const lookup = keyspaces.get(name) ?? directory.findByStorageName(ref.tenant, ref.storageName);
    keyspaces.set(name, lookup);
    const keyspace = await lookup;
    return keyspace && cluster.placeKey(keyspace, ref.key);
  }
}
