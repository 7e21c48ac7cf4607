import { StoreError } from '../../../base/errors.ts';
import type { RecordShape } from '../../models/model.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { unlinkedReferences } from '../../metadata/keyspaces/link.ts';
import { keyspaceCacheMs, rulesCacheMs } from '../../metadata/keyspaces/directory.ts';
import { toSettings, type Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { waitUntilLoaded } from '../../metadata/keyspaces/propagation.ts';
import { fenceForModels } from '../../metadata/keyspaces/settings-fence.ts';
import { slowWriteMs } from '../../service/write/prepared-write.ts';
import { needsPreparation, releasesFields } from '../../metadata/keyspaces/fixed-fields.ts';
import { waitForSuccessors, type BuildDeps } from './build-successors.ts';
import { interimTargets } from './interim-rules.ts';
import { fencedRecord, recordAfterPush } from './model-record.ts';
import { hasChanges, isSameJson, targetsFor, type KeyspaceTarget } from './model-state.ts';
import { addsMovableReference, becomesParent } from './new-cascades.ts';
import { findNewPartitioners, type Partitioners } from './new-partitioners.ts';
import { renewAfterMs, type PushLease } from './push-lease.ts';
import { dropReplacedIndexes, keepReplacedIndexes } from './replaced-indexes.ts';
import type { SchemaDirectory } from './schema-directory.ts';
import { unpackSchema, type PushedSchema } from './schema-records.ts';
import { addSuccessors } from './successor-indexes.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

export interface ApplyDeps extends BuildDeps {
  readonly schemas: SchemaDirectory;
  /** Undefined in a store whose topology is fixed. */
  readonly partitioners: Partitioners | undefined;
}

export interface PushPlan {
  readonly schema: PushedSchema;
  readonly isNewVersion: boolean;
  /** The credential that sent the push. */
  readonly author: string | undefined;
  readonly targets: readonly KeyspaceTarget[];
}

/** Long enough for the indexes of small keyspaces to be ready when their queries appear. */
const buildWaitMs = 5_000;
const maxConcurrentFences = 8;

/**
 * Makes sure that an earlier push, which may only be frozen, can write nothing more. Call it before reading the
 * keyspaces that a plan is based on.
 */
export async function fenceEarlierPush(
  { coordinator, directory }: ApplyDeps,
  lease: PushLease,
  earlier: UnfinishedPush | undefined,
): Promise<void> {
  if (!earlier && !lease.isTakeover) return;
  const { tenant, fence } = lease;
  const owned = (await directory.list(tenant)).filter(({ model }) => model);
  const planned = earlier ? unpackSchema(earlier).compiled.models : [];
  const names = new Set([...owned, ...planned].map(({ name }) => name));
  await forEachLimited(names, maxConcurrentFences, async (name) => {
    await lease.renew();
    await directory.changeForPush(tenant, name, (before) => fencedRecord(before, fence));
  });
  // The earlier push may have just written interim rules, which every gateway must have before any final ones.
  await coordinator.clock.sleep(rulesCacheMs);
}

/**
 * Brings the keyspaces to their targets, and publishes the schema. Any prefix of these steps is a safe start for a
 * plan toward any schema. Returns true if background work remains; see `dropKeptIndexes` and `isPreparing`.
 */
export async function applyPlan(
  deps: ApplyDeps,
  lease: PushLease,
  { schema, isNewVersion, author, targets: planned }: PushPlan,
): Promise<boolean> {
  // A plan that undoes a push, or finishes one of an older gateway, can need a level that the push did not.
  const additions = planned.flatMap((target) => addSuccessors(target) ?? []);
  const settings = [...additions, ...planned].map((target) => target.settings);
  await fenceForModels(deps.coordinator, deps.cluster, settings);
  const targets = await buildSuccessors(deps, lease, planned, additions);
  const interim = interimTargets(await unfixReleasedFields(deps, lease, targets));
  for (const target of interim) await write(deps, lease, target);
  if (interim.length > 0) await deps.coordinator.clock.sleep(rulesCacheMs);
  const outdated = targets.flatMap((target) =>
    addsMovableReference(target) || becomesParent(target, targets) ? (target.existing ?? []) : [],
  );
  const changes = targets.filter(hasChanges).map(keepReplacedIndexes);
  const steps = outdated.length > 0 ? changes.map((step) => deferCascades(step, targets)) : changes;
  await waitForBuilds(deps, lease, await writeAll(deps, lease, steps));
  await startCascades(deps, lease, steps, outdated);
  if (steps.some(showsUsersNewFields)) await deps.coordinator.clock.sleep(rulesCacheMs);
  await requestPartitioners(deps, lease, targets);
  if (isNewVersion) await deps.schemas.publish(lease, schema, author);
  // Other gateways query the replaced indexes until they have the new keyspaces and the new schema.
  if (steps.some(({ hasSuccessors }) => hasSuccessors))
    await deps.coordinator.clock.sleep(keyspaceCacheMs);
  const isWaiting =
    steps.some(({ keptIndexes }) => keptIndexes) && (await dropKeptIndexes(deps, lease, schema));
  return isWaiting || targets.some(({ settings }) => needsPreparation(settings));
}

/** Returns the targets with their keyspaces as they are afterward. The published schema stays in use until then. */
async function buildSuccessors(
  deps: ApplyDeps,
  lease: PushLease,
  targets: readonly KeyspaceTarget[],
  additions: readonly KeyspaceTarget[],
): Promise<readonly KeyspaceTarget[]> {
  const startMs = deps.coordinator.clock.monotonicMs();
  const steps = await unfixReleasedFields(deps, lease, additions);
  // Another gateway can take a build over, so the replicas are asked for its progress.
  void Promise.allSettled(await writeAll(deps, lease, steps));
  const built: KeyspaceTarget[] = [];
  for (const target of targets)
    built.push(await waitForSuccessors(deps, lease, { target, startMs }));
  return built;
}

async function requestPartitioners(
  { partitioners }: ApplyDeps,
  lease: PushLease,
  targets: readonly KeyspaceTarget[],
): Promise<void> {
  // A keyspace may have gained too many ranges since the push was checked. The next push then reports that.
  const changes = (await findNewPartitioners(partitioners, targets)).filter((one) => !one.obstacle);
  if (changes.length === 0) return;
  await lease.renew();
  await partitioners?.request(changes);
}

function deferCascades(step: KeyspaceTarget, targets: readonly KeyspaceTarget[]): KeyspaceTarget {
  const { settings, existing } = step;
  const toNewParents = (settings.model?.cascades ?? []).flatMap(({ field, parent }) =>
    targets.some((one) => one.name === parent && becomesParent(one, targets)) ? field : [],
  );
  return {
    ...step,
    deferredCascades: [...unlinkedReferences(settings, existing), ...toNewParents],
  };
}

/** Starts the deferred cascades, once no gateway acknowledges a write under the `outdated` settings. */
async function startCascades(
  deps: ApplyDeps,
  lease: PushLease,
  steps: readonly KeyspaceTarget[],
  outdated: readonly Keyspace[],
): Promise<void> {
  const deferred = steps.filter(({ deferredCascades }) => deferredCascades?.length);
  if (deferred.length === 0) return;
  await waitUntilLoaded(deps, outdated, () => lease.renew());
  await deps.coordinator.clock.sleep(slowWriteMs);
  for (const { name, model, settings, existing: before } of deferred) {
    const existing = before ?? (await deps.directory.reload(lease.tenant, name));
    const target = { name, model, settings, existing, droppedIndexes: [], addedIndexes: [] };
    await write(deps, lease, target);
  }
}

/** A gateway with the old model hides a new or formerly private field from users, who would then save the record without its value. */
function showsUsersNewFields({ existing, settings }: KeyspaceTarget): boolean {
  if (!existing?.model || !existing.rules?.length) return false;
  if (!isSameJson(existing.model.fieldRules, settings.model?.fieldRules)) return true;
  const known = new Set(membersOf(existing.model));
  return membersOf(settings.model).some((member) => !known.has(member));
}

function membersOf(shape: RecordShape | undefined): readonly string[] {
  const types = Object.entries({ '': shape?.fields ?? [], ...shape?.objects });
  return types.flatMap(([type, fields]) => fields.map(({ name }) => `${type}.${name}`));
}

/**
 * Stops every gateway from relying on the fixed fields that the targets will let change. Returns the targets with their
 * keyspaces as they are afterward.
 */
async function unfixReleasedFields(
  deps: ApplyDeps,
  lease: PushLease,
  targets: readonly KeyspaceTarget[],
): Promise<readonly KeyspaceTarget[]> {
  const unfixed = new Map<string, Keyspace>();
  for (const target of targets) {
    const {
      name,
      existing,
      settings: { fixedFields },
    } = target;
    if (!existing || !releasesFields(existing, target.settings)) continue;
    const settings = { ...toSettings(existing), fixedFields };
    await write(deps, lease, { ...target, settings, droppedIndexes: [], addedIndexes: [] });
    unfixed.set(name, { ...existing, fixedFields });
  }
  if (unfixed.size > 0) await waitUntilLoaded(deps, [...unfixed.values()], () => lease.renew());
  return targets.map((target) => ({
    ...target,
    existing: unfixed.get(target.name) ?? target.existing,
  }));
}

/** Returns true if one of the tenant's keyspaces has work left for a `RecordPreparer`. */
export async function isPreparing(
  { directory }: ApplyDeps,
  { tenant }: PushLease,
): Promise<boolean> {
  return (await directory.list(tenant)).some(needsPreparation);
}

/** Drops the replaced indexes whose successors have been built. Returns true if others remain. */
export async function dropKeptIndexes(
  deps: ApplyDeps,
  lease: PushLease,
  { compiled }: PushedSchema,
): Promise<boolean> {
  const keyspaces = await deps.directory.list(lease.tenant);
  const steps = targetsFor(compiled.models, keyspaces, deps.directory).map(dropReplacedIndexes);
  const due = steps.filter((step) => typeof step === 'object');
  await waitForBuilds(deps, lease, await writeAll(deps, lease, due));
  return steps.includes('WAIT');
}

/** Records that a plan has been applied. If that fails, a `PushFinisher` finds nothing left to do, and records it. */
export async function endPush(
  { schemas: { unfinished } }: ApplyDeps,
  lease: PushLease,
  isWaiting: boolean,
): Promise<void> {
  try {
    await (isWaiting ? unfinished.update(lease, { isWaiting }) : unfinished.remove(lease));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
  }
}

/** Returns the index builds that the writes have started. */
async function writeAll(deps: ApplyDeps, lease: PushLease, targets: readonly KeyspaceTarget[]) {
  const builds: Promise<void>[] = [];
  for (const target of targets) {
    const keyspace = await write(deps, lease, target);
    const { droppedIndexes, existing } = target;
    if (droppedIndexes.some(({ unique }) => unique)) deps.directory.onUniqueDropped();
    if (!keyspace || keyspace.indexVersion === existing?.indexVersion) continue;
    const build = deps.indexBuilder.build(keyspace);
    // Successors are built already, and the old schema should not meet them for longer than necessary.
    if (!target.hasSuccessors || target.addedIndexes.length > 0) builds.push(build);
  }
  return builds;
}

async function write(
  { coordinator: { clock }, directory, cluster }: ApplyDeps,
  lease: PushLease,
  target: KeyspaceTarget,
): Promise<Keyspace | undefined> {
  await lease.renew();
  const canDecode = isFenced(cluster, 'decodings');
  return directory.changeForPush(lease.tenant, target.name, (before) =>
    recordAfterPush(before, target, { fence: lease.fence, nowMs: clock.nowMs(), canDecode }),
  );
}

async function waitForBuilds(
  { coordinator: { clock } }: ApplyDeps,
  lease: PushLease,
  builds: readonly Promise<void>[],
): Promise<void> {
  const settled = Promise.allSettled(builds);
  for (let waitedMs = 0; waitedMs < buildWaitMs; waitedMs += renewAfterMs) {
    if (await withTimeout(clock, settled, renewAfterMs)) return;
    await lease.renew();
  }
}
