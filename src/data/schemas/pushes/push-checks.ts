import { StoreError } from '../../../base/errors.ts';
import type { CompiledSchema } from '../../models/model.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { checkPushCanAdd } from '../../metadata/indexes/catalog-changes.ts';
import { storedListCheckOf } from '../../service/indexes/overflow-check.ts';
import { usersCanWriteList } from '../../metadata/indexes/user-lists.ts';
import { checkSettings } from '../../metadata/keyspaces/keyspace-record.ts';
import { checkLeaderRegion, checkRegions } from '../../metadata/keyspaces/keyspace-regions.ts';
import { findUnreachable, type PropagationDeps } from '../../metadata/keyspaces/propagation.ts';
import { checkLevelKept } from '../../metadata/indexes/required-level.ts';
import { releasesFields } from '../../metadata/keyspaces/fixed-fields.ts';
import { hasChanges, isSameJson, type KeyspaceTarget } from './model-state.ts';
import { addsMovableReference, becomesParent } from './new-cascades.ts';
import { findDerivedIdChange, findPartitionChange } from './id-changes.ts';
import type { PushChange, SchemaReview } from './push-api.ts';
import { keepReplacedIndexes } from './replaced-indexes.ts';
import {
  findDuplicates,
  findMisfits,
  type ScanDeps,
  type ModelProblem,
} from '../../service/records/stored-data.ts';
import { shapeToStore } from './stored-shape.ts';

/** A push's view of the tenant before it changes anything. */
export interface PushScope {
  readonly previous: CompiledSchema | undefined;
  readonly review: SchemaReview;
  readonly targets: readonly KeyspaceTarget[];
}

/** Returns what the directory would refuse. */
export function findSettingsProblems(target: KeyspaceTarget, topology: Topology): ModelProblem[] {
  const problem =
    findPartitionChange(target) ?? findDerivedIdChange(target) ?? findRegionChange(target);
  if (problem) return [problem];
  const { name, existing, settings, droppedIndexes } = target;
  const fixed = (['conflicts', 'replicationFactor'] as const).flatMap((setting) => {
    if (!existing || existing[setting] === settings[setting]) return [];
    const current = `${setting}: ${existing[setting]}`;
    const message = `Keyspace "${name}" has ${current}, and a push cannot change that to ${settings[setting]}.`;
    const otherWay =
      setting === 'replicationFactor'
        ? `run "quorate keyspace update ${name} --replication-factor ${settings[setting]}" first`
        : 'give the model a new name and copy the data with "quorate export" and "quorate import"';
    return [{ model: name, message, hint: `Write @model(${current}), or ${otherWay}.` }];
  });
  if (fixed.length > 0 || !hasChanges(target)) return fixed;
  try {
    if (!existing) checkRegions(name, settings, topology);
    if (settings.leaderRegion !== existing?.leaderRegion)
      checkLeaderRegion(name, settings, topology);
    checkSettings(name, settings, topology.members.length);
    const indexes = (existing?.indexes ?? []).filter((index) => !droppedIndexes.includes(index));
    const { keptIndexes = [], addedIndexes } = keepReplacedIndexes(target);
    indexes.push(...keptIndexes);
    checkLevelKept(name, settings, indexes);
    for (const index of addedIndexes) {
      checkPushCanAdd(name, indexes, index);
      indexes.push({ ...index, id: '', isReady: false });
    }
    return [];
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return [{ model: name, message: error.message, hint: 'Change the model or its keyspace.' }];
  }
}

/** Changing the regions moves data, which a push does not do. */
function findRegionChange({ name, existing, settings }: KeyspaceTarget): ModelProblem | undefined {
  if (!existing || isSameJson(existing.regions, settings.regions)) return undefined;
  const wanted = settings.regions?.map(({ region, copies }) => `${region}=${copies}`).join();
  const option = wanted ? `--regions ${wanted}` : '--no-regions --replication-factor N';
  return {
    model: name,
    message: `Keyspace "${name}" has other regions than its model, and a push cannot change them.`,
    hint: `Remove "regions" from @model, or run "quorate keyspace update ${name} ${option}" first.`,
  };
}

/** Refuses to let a fixed field change, or to add `onDelete` to existing models, while a gateway may be cut off. */
export async function findReleaseProblems(
  deps: PropagationDeps,
  targets: readonly KeyspaceTarget[],
): Promise<readonly ModelProblem[]> {
  const risks = targets.flatMap((target) => {
    const { name, existing, settings } = target;
    if (releasesFields(existing, settings))
      return {
        name,
        risk: "rely on the model's @generated ID and its @immutable and @createdBy fields",
      };
    if (addsMovableReference(target))
      return { name, risk: 'move records without regard to the new onDelete' };
    return becomesParent(target, targets)
      ? { name, risk: 'create a deleted record again with its old children' }
      : [];
  });
  const replica = risks.length > 0 ? await findUnreachable(deps) : undefined;
  if (replica === undefined) return [];
  return risks.map(({ name, risk }) => ({
    model: name,
    message: `This change to model "${name}" needs every replica, and "${replica}" does not respond. A gateway that is cut off would still ${risk}.`,
    hint: 'Push again when every replica is UP, or make the other changes first.',
  }));
}

export async function findDataProblems(
  deps: ScanDeps,
  { previous, review, targets }: PushScope,
): Promise<readonly ModelProblem[]> {
  const problems: (ModelProblem | undefined)[] = [];
  for (const { name, model, existing, addedIndexes } of targets) {
    if (!model || !existing) continue;
    // The shapes differ if the keyspace predates the model, or if a push was interrupted.
    const published = previous?.models.find((candidate) => candidate.name === name);
    const checked = published && shapeToStore(published.shape, existing);
    const isUnchecked = !isSameJson(
      checked && { ...checked, isParent: existing.model?.isParent },
      existing.model ?? {},
    );
    const check = review.recordCheckFor(model, isUnchecked);
    if (check) problems.push(await findMisfits(deps, existing, check));
    for (const index of addedIndexes) {
      if (index.unique) problems.push(await findDuplicates(deps, existing, index));
      if (usersCanWriteList(index, existing.rules))
        problems.push(await findMisfits(deps, existing, storedListCheckOf(index)));
    }
  }
  return problems.filter((problem) => problem !== undefined);
}

export function describeChanges(scope: PushScope): readonly PushChange[] {
  const { review, targets } = scope;
  return [
    ...targets.flatMap((target) => describeTarget(target, scope)),
    ...review.breakingChanges.map((description) => ({ description, breaking: true })),
  ];
}

function describeTarget(target: KeyspaceTarget, { review }: PushScope): readonly PushChange[] {
  const { name, model, existing, settings, droppedIndexes } = target;
  const safe = (description: string): PushChange => ({ description, breaking: false });
  if (model && existing && !existing.model) {
    const description = `Use the existing keyspace "${name}" for model ${name}. The model's settings and rules replace its own, and writes that do not fit are refused.`;
    return [{ description, breaking: true }];
  }
  const replaced = droppedIndexes.flatMap(({ name: index, failure }) => {
    if (failure)
      return [safe(`Drop index ${name}.${index}, whose build failed, or build it again.`)];
    if (existing?.modelIndexes?.includes(index)) return [];
    const description = `Replace index ${name}.${index}, which was created outside the schema.`;
    return [{ description, breaking: true }];
  });
  const lacksHome = !existing && !settings.hasHome && model?.settings['partitioner'] === undefined;
  const hashed = `Hash ${name} over all replicas, because a gateway of an earlier version is connected. After the upgrade, push it with @model(partitioner: RANGE) to give it a home.`;
  const changes = [
    ...review.stepsFor(name).map(safe),
    ...replaced,
    ...(lacksHome ? [safe(hashed)] : []),
  ];
  if (changes.length > 0 || !hasChanges(target)) return changes;
  return [safe(`Update keyspace "${name}", which differs from the schema.`)];
}
