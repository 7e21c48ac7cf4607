import { StoreError } from '../../errors.ts';
import { FailureLog } from '../../runtime/failure-log.ts';
import { repeat, type Loop } from '../../runtime/loop.ts';
import type { PushCondition } from '../health/cluster-health.ts';
import { isFenced } from '../keyspaces/older-gateways.ts';
import { needsPreparation } from './fixed-fields.ts';
import { targetsFor } from './model-state.ts';
import { isLeased, isRenewed } from './push-lease.ts';
import { RecordPreparer, type PreparerDeps } from './record-preparer.ts';
import { dropReplacedIndexes } from './replaced-indexes.ts';
import { resumePush, type ResumeDeps } from './resume-push.ts';
import { unpackSchema } from './schema-records.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

const everyMs = 2_000;
/** The pause after an attempt that could neither finish nor undo its push. */
const blockedMs = 30_000;
const maxConcurrentPushes = 8;

/** Resumes the pushes that no gateway is working on. Every gateway runs one, and the push lease picks among them. */
export class PushFinisher {
  readonly #deps: ResumeDeps;
  readonly #failures: FailureLog;
  readonly #preparer: RecordPreparer;
  readonly #running = new Set<string>();
  /** The earliest time of each tenant's next attempt. */
  #dueMs = new Map<string, number>();

  constructor(deps: ResumeDeps & PreparerDeps) {
    this.#deps = deps;
    this.#preparer = new RecordPreparer(deps);
    this.#failures = new FailureLog(deps.coordinator);
  }

  start(): Loop {
    const { clock, log } = this.#deps.coordinator;
    return repeat({ clock, log, name: 'unfinished pushes', everyMs }, () => this.#tick());
  }

  /** Describes the unfinished pushes for the health verdict. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  async conditions(): Promise<readonly PushCondition[]> {
    const { schemas, coordinator } = this.#deps;
    const conditions = (await this.#list()).map(
      async ({ tenant, version, progress }): Promise<PushCondition[]> => {
        if (progress.isWaiting) {
          const obstacle = progress.preparation?.obstacle;
          return [{ tenant, version, isInterrupted: false, isPublished: true, obstacle }];
        }
        const { isInterrupted = false, obstacle } = progress;
        const isRunning = isRenewed(await schemas.readHead(tenant), coordinator.clock.nowMs());
        // A push that has ended since the listing has no lease either.
        if (!isRunning && (await schemas.unfinished.list(tenant)).length === 0) return [];
        return [{ tenant, version, isInterrupted: isInterrupted || !isRunning, obstacle }];
      },
    );
    return (await Promise.all(conditions)).flat();
  }

  /** Makes no call in a cluster that has never had a push. */
  async #list(): Promise<readonly UnfinishedPush[]> {
    const { cluster, schemas } = this.#deps;
    const mayHavePushes = cluster.topology.epoch > 0 && isFenced(cluster, 'models');
    return mayHavePushes ? schemas.unfinished.list() : [];
  }

  async #tick(): Promise<void> {
    // Without a quorum no push can continue, and the gateway already reports the outage.
    const pushes = await this.#list().catch((error: unknown) => {
      if (error instanceof StoreError) return [];
      throw error;
    });
    const dueMs = new Map(pushes.map(({ tenant }) => [tenant, this.#dueMs.get(tenant) ?? 0]));
    this.#dueMs = dueMs;
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    const dueOf = ({ tenant }: UnfinishedPush): number => dueMs.get(tenant) ?? 0;
    // The least recently tried come first, so pushes that cannot continue do not starve the others.
    const due = pushes
      .filter((push) => dueOf(push) <= nowMs && !this.#running.has(push.tenant))
      .sort((a, b) => dueOf(a) - dueOf(b));
    for (const push of due.slice(0, maxConcurrentPushes - this.#running.size)) void this.#run(push);
  }

  async #run(push: UnfinishedPush): Promise<void> {
    const { tenant } = push;
    let pauseMs = 0;
    this.#running.add(tenant);
    try {
      if (!(await this.#attempt(push))) pauseMs = blockedMs;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#failures.failed({ tenant, reason }, 'cannot finish a schema push; retrying');
    }
    this.#running.delete(tenant);
    this.#dueMs.set(tenant, this.#deps.coordinator.clock.monotonicMs() + pauseMs);
  }

  /** Returns false if the push is blocked. */
  async #attempt(push: UnfinishedPush): Promise<boolean> {
    const { schemas, coordinator } = this.#deps;
    const head = await schemas.readHead(push.tenant);
    if (isLeased(head, coordinator.clock.nowMs()) || (await this.#continueWaiting(push)))
      return true;
    const lease = await schemas.leaseIfFree(push.tenant);
    // The tenant was dropped by an older gateway, or while its push was frozen.
    if (lease === 'NO_SCHEMA') await schemas.unfinished.remove(push);
    if (typeof lease === 'string') return true;
    try {
      return await resumePush(this.#deps, lease);
    } finally {
      await lease.release();
    }
  }

  /** Advances the background work of a published schema. Returns false if the next step needs the lease. */
  async #continueWaiting(push: UnfinishedPush): Promise<boolean> {
    if (!push.progress.isWaiting) return false;
    const { directory, indexBuilder } = this.#deps;
    const { models } = unpackSchema(push).compiled;
    const keyspaces = await directory.list(push.tenant);
    const targets = targetsFor(models, keyspaces, directory);
    const waiting = targets.filter((target) => dropReplacedIndexes(target) === 'WAIT');
    for (const { existing } of waiting) if (existing) indexBuilder.wake(existing);
    // A preparation can be blocked for long, and must not delay dropping an index.
    if (waiting.length === 0 && targets.some(dropReplacedIndexes)) return false;
    const unprepared = keyspaces.filter(needsPreparation);
    await this.#preparer.advance(
      push,
      unprepared.filter(({ isBeingRestored }) => !isBeingRestored),
    );
    return waiting.length + unprepared.length > 0;
  }
}
