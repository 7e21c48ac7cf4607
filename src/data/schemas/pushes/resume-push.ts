import { noModels } from '../../models/empty-schema.ts';
import type { CompiledSchema } from '../../models/model.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import {
  applyPlan,
  dropKeptIndexes,
  endPush,
  fenceEarlierPush,
  isPreparing,
  type ApplyDeps,
  type PushPlan,
} from './apply-push.ts';
import { hasChanges, isSameJson, targetsFor } from './model-state.ts';
import type { PushEnding, SchemaReview } from './push-api.ts';
import { findDataProblems, findReleaseProblems, findSettingsProblems } from './push-checks.ts';
import type { PushLease } from './push-lease.ts';
import { buildingUnique } from './replaced-indexes.ts';
import { unpackSchema, type PushedSchema } from './schema-records.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

export interface ResumeDeps extends ApplyDeps {
  readonly review: (previous: CompiledSchema | undefined, next: CompiledSchema) => SchemaReview;
  /** Reports the end of a push whose own request can no longer do so. */
  readonly onEnded: (push: UnfinishedPush, ending: PushEnding) => Promise<void>;
}

/** A tenant whose earlier push has been fenced. */
interface Situation {
  readonly lease: PushLease;
  readonly push: UnfinishedPush;
  readonly target: PushedSchema;
  readonly published: PushedSchema;
  readonly keyspaces: readonly Keyspace[];
}

const finished: PushEnding = { outcome: 'OK', note: 'Finished after an interruption.' };
const noSchema: PushedSchema = { version: 0, sdl: '', compiled: noModels };

/** Fences the tenant's unfinished push, and takes it over. Returns undefined if there is none, or it was replaced. */
export async function takeOver(deps: ResumeDeps, lease: PushLease): Promise<Situation | undefined> {
  const { schemas, directory } = deps;
  const push = await schemas.unfinished.read(lease);
  await fenceEarlierPush(deps, lease, push);
  if (!push) return undefined;
  const published = (await schemas.reload(lease.tenant)) ?? noSchema;
  const keyspaces = await directory.list(lease.tenant);
  const situation = { lease, push, target: unpackSchema(push), published, keyspaces };
  if (wasReplaced(deps, situation)) {
    await reportReplaced(deps, situation);
    await schemas.unfinished.remove(lease);
    return undefined;
  }
  await schemas.unfinished.update(lease, { isInterrupted: true });
  // The replicas may lack the catalogs that a dead gateway wrote, and would otherwise wait for the next sweep.
  for (const keyspace of keyspaces) if (keyspace.model) deps.indexBuilder.wake(keyspace);
  return situation;
}

export async function reportReplaced(deps: ResumeDeps, situation: Situation): Promise<void> {
  const { push, target, published } = situation;
  if (push.progress.isWaiting) return;
  const replaced = { outcome: 'CONTENDED', note: 'A later push replaced it.' } as const;
  await deps.onEnded(push, isSameJson(published, target) ? finished : replaced);
}

/**
 * Finishes the tenant's unfinished push, or undoes it if it no longer passes its checks. Returns false if neither is
 * possible.
 */
export async function resumePush(deps: ResumeDeps, lease: PushLease): Promise<boolean> {
  const situation = await takeOver(deps, lease);
  if (!situation) return true;
  const { push, target } = situation;
  if (push.progress.isWaiting) {
    const hasKeptIndexes = await dropKeptIndexes(deps, lease, target);
    await endPush(deps, lease, hasKeptIndexes || (await isPreparing(deps, lease)));
    return true;
  }
  const { plan, obstacle } = await choosePlan(deps, situation);
  if (!plan) {
    await deps.schemas.unfinished.update(lease, { obstacle });
    return false;
  }
  const isUndone = plan.schema !== target;
  const isWaiting = await applyPlan(deps, lease, plan);
  await deps.onEnded(
    push,
    isUndone
      ? { outcome: 'CONFLICT', note: `Undone after an interruption. ${obstacle}` }
      : finished,
  );
  if (isUndone && isWaiting)
    await deps.schemas.unfinished.store(lease, plan.schema, { ...push.progress, isWaiting });
  else await endPush(deps, lease, isWaiting);
  return true;
}

/** Returns true if another schema has been published in place of a push's target, or after it. */
export function isSuperseded(target: PushedSchema, published: PushedSchema): boolean {
  return published.version >= target.version && !isSameJson(published, target);
}

/** Restores and older gateways ignore stored targets, and a frozen gateway can store one after its lease has ended. */
function wasReplaced({ directory }: ResumeDeps, situation: Situation): boolean {
  const { lease, push, target, published, keyspaces } = situation;
  if (published.version >= target.version) return isSuperseded(target, published);
  // A push of the published file keeps the version. It has held the lease since, and left nothing to do.
  return (
    lease.previousFence !== push.fence &&
    !targetsFor(published.compiled.models, keyspaces, directory).some(hasChanges)
  );
}

/**
 * Prefers the target to the published schema, and a schema that the stored records fit to one that they do not.
 * `obstacle` is the reason if the plan is not the target's.
 */
async function choosePlan(deps: ResumeDeps, situation: Situation) {
  const { target, published } = situation;
  const planFor = (schema: PushedSchema): PushPlan => ({
    schema,
    isNewVersion: schema.version > published.version,
    author: situation.push.progress.actor,
    targets: targetsFor(schema.compiled.models, situation.keyspaces, deps.directory),
  });
  const [forward, back] = [planFor(target), planFor(published)];
  const closed = forward.targets.find(({ existing }) => existing?.isBeingRestored);
  if (closed) return { obstacle: `Keyspace "${closed.name}" is being restored.` };
  const canUndo =
    forward.isNewVersion && !hasAdopted(situation) && !(await findObstacle(deps, situation, back));
  const obstacle = await findObstacle(deps, situation, forward);
  if (obstacle !== undefined) return { plan: canUndo ? back : undefined, obstacle };
  const misfit = canUndo ? await findMisfit(deps, situation, forward) : undefined;
  if (misfit === undefined || (await findMisfit(deps, situation, back)) !== undefined)
    return { plan: forward, obstacle: '' };
  return { plan: back, obstacle: `Records of ${misfit} no longer fit.` };
}

/** Returns true if an existing keyspace has become a model. Its own settings and rules cannot be brought back. */
function hasAdopted({ push, published, keyspaces }: Situation): boolean {
  return keyspaces.some(
    ({ name, storageName, model }) =>
      model &&
      push.progress.storageNames.includes(storageName) &&
      published.compiled.models.every((other) => other.name !== name),
  );
}

/** Returns why the directory would refuse a plan, or why it would change a keyspace that nobody has agreed to. */
async function findObstacle(deps: ResumeDeps, { push }: Situation, { targets }: PushPlan) {
  const unknown = targets.find(
    ({ existing }) =>
      existing && !existing.model && !push.progress.storageNames.includes(existing.storageName),
  );
  if (unknown) return `Keyspace "${unknown.name}" was created during the push.`;
  const [problem] = targets.flatMap((target) =>
    findSettingsProblems(target, deps.cluster.topology),
  );
  return (problem ?? (await findReleaseProblems(deps, targets))[0])?.message;
}

/** Checks the records again, because writes have continued. Returns the first model that they do not fit. */
async function findMisfit(deps: ResumeDeps, { lease, published }: Situation, plan: PushPlan) {
  const previous = published.version === 0 ? undefined : published.compiled;
  const targets = plan.targets
    .map((target) => ({
      ...target,
      addedIndexes: [...target.addedIndexes, ...buildingUnique(target)],
    }))
    .filter(hasChanges);
  const scope = { previous, review: deps.review(previous, plan.schema.compiled), targets };
  const [problem] = await findDataProblems({ ...deps, onPage: () => lease.renew() }, scope);
  return problem?.model;
}
