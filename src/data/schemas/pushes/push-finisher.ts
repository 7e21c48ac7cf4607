import type { PushCondition } from '../../metadata/cluster/cluster-health.ts';
import type { Job, JobKind, JobOutcome, JobStatus } from '../../service/jobs/job.ts';
import { isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { needsPreparation } from '../../metadata/keyspaces/fixed-fields.ts';
import { findUnbuiltSuccessor } from './build-successors.ts';
import { targetsFor, type KeyspaceTarget } from './model-state.ts';
import { isLeased, isRenewed } from './push-lease.ts';
import { RecordPreparer, type PreparerDeps } from './record-preparer.ts';
import { dropReplacedIndexes, hasFailedSuccessor } from './replaced-indexes.ts';
import { resumePush, type ResumeDeps } from './resume-push.ts';
import { unpackSchema } from './schema-records.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

type PushJob = UnfinishedPush & Job;

/** Resumes the pushes that no gateway is working on. The gateway on duty looks for them, and a lease guards each. */
export class PushFinisher implements JobKind<PushJob> {
  readonly name = 'SCHEMA_PUSH';
  readonly everyMs = 2_000;
  readonly maxRunning = 8;
  readonly #deps: ResumeDeps;
  readonly #preparer: RecordPreparer;
  /** A gateway that goes off duty finishes its pushes, because another would repeat their waits. */
  #hasJobs = false;

  constructor(deps: ResumeDeps & PreparerDeps) {
    this.#deps = deps;
    this.#preparer = new RecordPreparer(deps);
  }

  isInUse(): boolean {
    return this.#mayHavePushes && (this.#hasJobs || this.#deps.coordinator.duty.isOnDuty);
  }

  get #mayHavePushes(): boolean {
    const { cluster } = this.#deps;
    return cluster.topology.epoch > 0 && isFenced(cluster, 'models');
  }

  /** A tenant has at most one unfinished push. */
  async list(): Promise<readonly PushJob[]> {
    const pushes = await this.#deps.schemas.unfinished.list();
    this.#hasJobs = pushes.length > 0;
    return pushes.map((push) => ({ ...push, id: 'push' }));
  }

  async advance(push: PushJob): Promise<JobOutcome> {
    const { schemas, coordinator } = this.#deps;
    const head = await schemas.readHead(push.tenant);
    if (isLeased(head, coordinator.clock.nowMs()) || (await this.#continueWaiting(push)))
      return 'IDLE';
    const lease = await schemas.leaseIfFree(push.tenant);
    // The tenant was dropped by an older gateway, or while its push was frozen.
    if (lease === 'NO_SCHEMA') await schemas.unfinished.remove(push);
    if (typeof lease === 'string') return 'IDLE';
    try {
      return (await resumePush(this.#deps, lease)) ? 'IDLE' : 'BLOCKED';
    } finally {
      await lease.release();
    }
  }

  /** Reports a push until it is published, and then each part of its background work. */
  async report(tenant: string): Promise<readonly JobStatus[]> {
    const [push] = await this.#deps.schemas.unfinished.list(tenant);
    if (!push) return [];
    const { isWaiting, obstacle, preparation } = push.progress;
    const { targets, unprepared } = await this.#readKeyspaces(push);
    const names = (isWaiting ? unprepared : targets).map(({ name }) => name);
    const description = `Push schema version ${push.version}`;
    if (!isWaiting) return [{ id: 'push', keyspaces: names, description, obstacle }];
    const preparing = {
      id: 'push/prepare',
      keyspaces: names,
      description: `Prepare the records of ${names.join(', ')}`,
      processed: preparation?.scanned ?? 0,
      obstacle: preparation?.obstacle,
    };
    const dropping = targets.filter(dropReplacedIndexes).map(describeDrop);
    return names.length > 0 ? [...dropping, preparing] : dropping;
  }

  /** Describes the unfinished pushes for the health verdict. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  async conditions(): Promise<readonly PushCondition[]> {
    const { schemas, coordinator } = this.#deps;
    const conditions = (this.#mayHavePushes ? await schemas.unfinished.list() : []).map(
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

  /** Advances the work that needs no lease. Returns false if the next step needs it. */
  async #continueWaiting(push: UnfinishedPush): Promise<boolean> {
    const { indexBuilder } = this.#deps;
    const { targets, unprepared } = await this.#readKeyspaces(push);
    if (!push.progress.isWaiting) {
      for (const target of targets) if (await findUnbuiltSuccessor(this.#deps, target)) return true;
      return false;
    }
    const waiting = targets.filter((target) => dropReplacedIndexes(target) === 'WAIT');
    for (const { existing } of waiting) if (existing) indexBuilder.wake(existing);
    // A preparation can be blocked for long, and must not delay dropping an index.
    if (waiting.length === 0 && targets.some(dropReplacedIndexes)) return false;
    await this.#preparer.advance(
      push,
      unprepared.filter(({ isBeingRestored }) => !isBeingRestored),
    );
    return waiting.length + unprepared.length > 0;
  }

  async #readKeyspaces(push: UnfinishedPush) {
    const { directory } = this.#deps;
    const keyspaces = await directory.list(push.tenant);
    return {
      targets: targetsFor(unpackSchema(push).compiled.models, keyspaces, directory),
      unprepared: keyspaces.filter(needsPreparation),
    };
  }
}

function describeDrop(target: KeyspaceTarget): JobStatus {
  const { name } = target;
  return {
    id: `push/drop/${name}`,
    keyspaces: [name],
    description: `Drop the replaced indexes of ${name} once its new unique ones are built`,
    obstacle: hasFailedSuccessor(target)
      ? `A new unique index has failed. Fix the records that "quorate index list ${name}" shows, and push the schema again.`
      : undefined,
  };
}
