import { StoreError } from '../../../base/errors.ts';
import { checkOpen } from '../../metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { fenceOlderGateways, hasOlderGateway } from '../../metadata/keyspaces/older-gateways.ts';
import { fenceForModels } from '../../metadata/keyspaces/settings-fence.ts';
import type { Caller } from '../../service/store.ts';
import { applyPlan, endPush } from './apply-push.ts';
import { needsPreparation } from '../../metadata/keyspaces/fixed-fields.ts';
import { lookupsOf } from './interim-rules.ts';
import { isSameJson, targetsFor, type KeyspaceTarget } from './model-state.ts';
import {
  describeNewPartitioner,
  findNewPartitioners,
  partitionerProblems,
} from './new-partitioners.ts';
import type { PushAuthor, PushRequest, PushResult } from './push-api.ts';
import type { ModelProblem } from '../../service/records/stored-data.ts';
import {
  describeChanges,
  findDataProblems,
  findReleaseProblems,
  findSettingsProblems,
} from './push-checks.ts';
import { forceRequired, pushInterrupted, schemaRefused, versionConflict } from './push-errors.ts';
import type { PushLease } from './push-lease.ts';
import { reportReplaced, takeOver, type ResumeDeps } from './resume-push.ts';
import { planWrites } from './write-plan.ts';
import { indexedFields } from '../../service/records/rounded-numbers.ts';

export interface Growth {
  readonly keyspaces: number;
  /** Negative if more indexes are dropped than created. */
  readonly indexes: number;
}

export interface PushDeps extends ResumeDeps {
  /** Throws LIMIT_EXCEEDED unless the tenant's quotas allow adding this much to its keyspaces. */
  readonly checkQuotas: (caller: Caller, growth: Growth) => Promise<void>;
}

/**
 * Checks a schema against the tenant's keyspaces and data, stores it as the target, changes the keyspaces, and then
 * publishes it. Once the target is stored, a `PushFinisher` resumes the push after any failure.
 *
 * A push that passes its checks replaces an unfinished one. If it is refused, the unfinished one continues.
 */
export async function pushSchema(
  deps: PushDeps,
  caller: PushAuthor,
  request: PushRequest,
): Promise<PushResult> {
  authorizeModels(request, request);
  const lease = request.dryRun ? undefined : await deps.schemas.lease(caller.tenant);
  try {
    const earlier = lease && (await takeOver(deps, lease));
    authorizeModels(request, earlier?.target);
    const { version, keyspaces, targets, moves, changes, isNewVersion } = await check(
      deps,
      caller,
      request,
      lease,
    );
    const plans = planWrites(
      request.compiled.models,
      new Map([
        ...keyspaces.map((keyspace) => [keyspace.name, keyspace] as const),
        ...targets.map(({ name, settings }) => [name, settings] as const),
      ]),
    );
    const found = targets.flatMap(({ existing }) => existing ?? []);
    const hasWork = changes.length > 0 || found.some(needsPreparation);
    if (!lease || (!hasWork && !earlier))
      return { version, applied: false, changes, building: buildingIndexes(found), ...plans };
    const { sdl, compiled } = request;
    if (moves.length > 0)
      await fenceOlderGateways(deps.coordinator, deps.cluster, 'change a partitioner', 'homes');
    await fenceForModels(deps.coordinator, deps.cluster, [
      { compiled },
      ...targets.map(({ settings, addedIndexes }) => ({ ...settings, indexes: addedIndexes })),
    ]);
    await fenceForIndexes(deps, targets);
    await fenceOlderGateways(deps.coordinator, deps.cluster, 'push a schema', 'models');
    const schema = { version: isNewVersion ? version + 1 : version, sdl, compiled };
    const storageNames = found.map(({ storageName }) => storageName);
    try {
      const progress = {
        actor: caller.credential,
        role: caller.role,
        storageNames,
        preparation: earlier?.push.progress.preparation,
      };
      await deps.schemas.unfinished.store(lease, schema, progress);
      if (earlier) await reportReplaced(deps, earlier);
      const plan = { schema, isNewVersion, author: caller.credential, targets };
      await endPush(deps, lease, await applyPlan(deps, lease, plan));
      const building = buildingIndexes(await deps.directory.list(caller.tenant));
      return { version: schema.version, applied: changes.length > 0, changes, building, ...plans };
    } catch (error) {
      throw error instanceof StoreError ? pushInterrupted(error) : error;
    }
  } finally {
    await lease?.release();
  }
}

/**
 * A new index needs `decodings` for stored records and for the exact total of a counter; all other numbers are rounded
 * when they are written. During a roll-out, it gets them with the existing indexes instead.
 */
async function fenceForIndexes(
  { coordinator, cluster }: PushDeps,
  targets: readonly KeyspaceTarget[],
): Promise<void> {
  const needsDecodings = ({ existing, addedIndexes, settings }: KeyspaceTarget): boolean =>
    existing
      ? addedIndexes.length > 0
      : indexedFields(settings.model, addedIndexes, ['Float']).some(
          ({ merge }) => merge === 'counter',
        );
  if (targets.some(needsDecodings) && !(await hasOlderGateway(coordinator, cluster, 'decodings')))
    await fenceOlderGateways(coordinator, cluster, 'add an index to a model', 'decodings');
}

/** Throws if the push must be refused. Writes nothing but the lease. */
async function check(deps: PushDeps, caller: Caller, request: PushRequest, lease?: PushLease) {
  const { sdl, compiled, force } = request;
  const current = await readCurrent(deps, caller, request);
  const refuse = (problems: readonly ModelProblem[]): void => {
    if (problems.length === 0) return;
    throw schemaRefused(
      problems.map((problem) => ({ ...problem, ...request.locate(problem.model) })),
    );
  };
  const keyspaces = await deps.directory.list(caller.tenant);
  const targets = await findTargets(deps, keyspaces, request);
  refuse(targets.flatMap((target) => findSettingsProblems(target, deps.cluster.topology)));
  const moves = await findNewPartitioners(deps.partitioners, targets);
  refuse(partitionerProblems(moves));
  refuse(await findReleaseProblems(deps, targets));
  // A rule could otherwise reveal the contents of a keyspace that the caller cannot read.
  for (const name of targets.flatMap(({ settings }) => lookupsOf(settings)))
    request.authorize(name);
  await deps.checkQuotas(caller, growthOf(targets));
  const scope = { previous: current?.compiled, review: request.review(current?.compiled), targets };
  const changes = [...describeChanges(scope), ...moves.map(describeNewPartitioner)];
  const isNewVersion = current?.sdl !== sdl || !isSameJson(current.compiled, compiled);
  if (isNewVersion && changes.length === 0)
    changes.push({ description: 'Store the file. No keyspace changes.', breaking: false });
  // This goes first, because `force` would not help.
  refuse(await findDataProblems({ ...deps, onPage: async () => lease?.renew() }, scope));
  if (lease && !force && changes.some(({ breaking }) => breaking)) throw forceRequired(changes);
  return { version: current?.version ?? 0, keyspaces, targets, moves, changes, isNewVersion };
}

function authorizeModels(
  request: PushRequest,
  schema?: Pick<PushRequest, 'compiled'> | null,
): void {
  for (const { name } of schema?.compiled.models ?? []) request.authorize(name);
}

async function readCurrent({ schemas }: PushDeps, { tenant }: Caller, request: PushRequest) {
  const current = await schemas.reload(tenant);
  authorizeModels(request, current);
  const version = current?.version ?? 0;
  const { expectedVersion = version } = request;
  if (expectedVersion !== version) throw versionConflict(version, expectedVersion);
  return current;
}

async function findTargets(
  { directory }: PushDeps,
  keyspaces: readonly Keyspace[],
  request: PushRequest,
): Promise<readonly KeyspaceTarget[]> {
  const { models } = request.compiled;
  const { defaultFactor, defaultRegions } = directory;
  const hasNewModel = models.some((model) => keyspaces.every(({ name }) => name !== model.name));
  const givesHomes = hasNewModel && (await directory.canGiveHomes());
  const targets = targetsFor(models, keyspaces, { defaultFactor, defaultRegions, givesHomes });
  for (const { name, existing } of targets) {
    request.authorize(name);
    if (existing) checkOpen(existing);
  }
  return targets;
}

function growthOf(targets: readonly KeyspaceTarget[]): Growth {
  return {
    keyspaces: targets.filter(({ existing }) => !existing).length,
    indexes: targets.reduce(
      (sum, { addedIndexes, droppedIndexes }) => sum + addedIndexes.length - droppedIndexes.length,
      0,
    ),
  };
}

function buildingIndexes(keyspaces: readonly Keyspace[]): PushResult['building'] {
  return keyspaces.flatMap(({ name: keyspace, indexes = [], modelIndexes = [] }) =>
    indexes
      .filter(({ name, isReady }) => !isReady && modelIndexes.includes(name))
      .map(({ name }) => ({ keyspace, name })),
  );
}
