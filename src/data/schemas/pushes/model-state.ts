import { isDeepStrictEqual } from 'node:util';
import { toIndexInput } from '../../../replication/indexing/definition.ts';
import { keyspaceFor } from '../../models/model-keyspace.ts';
import type { Model } from '../../models/model.ts';
import { partitionSplitKeys } from '../../models/partition.ts';
import { hasUnstartedCascade, withCascadeStarts } from '../../metadata/keyspaces/link.ts';
import { preparedCascadesAfter } from '../../metadata/keyspaces/prepared-cascades.ts';
import type { IndexInput } from '../../metadata/indexes/catalog-changes.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { applyChanges, settingsWithDefaults } from '../../metadata/keyspaces/keyspace-record.ts';
import {
  toSettings,
  type Keyspace,
  type KeyspaceSettings,
} from '../../metadata/keyspaces/keyspace.ts';
import { fixedFieldsAfter } from '../../metadata/keyspaces/fixed-fields.ts';
import { markEmbeddedDefaults, shapeToStore } from './stored-shape.ts';

/** A keyspace as it is, and as a push wants it. */
export interface KeyspaceTarget {
  readonly name: string;
  /** Undefined if the schema no longer has the model. */
  readonly model: Model | undefined;
  readonly existing: Keyspace | undefined;
  readonly settings: KeyspaceSettings;
  readonly droppedIndexes: readonly Index[];
  readonly addedIndexes: readonly IndexInput[];
  /** The dropped indexes that stay, possibly under another name. See `keepReplacedIndexes`. */
  readonly keptIndexes?: readonly Index[];
  /** Set if some of them take the place of others. */
  readonly hasSuccessors?: true;
  /** The references whose cascades do not start yet. See `startCascades`. */
  readonly deferredCascades?: readonly string[];
}

/** What the keyspace of a new model gets if the model does not say. */
export type NewModelDefaults = Pick<Directory, 'defaultFactor' | 'defaultRegions' | 'givesHomes'>;

/** Returns a target for each model, and for each of a tenant's keyspaces that stores another model. */
export function targetsFor(
  models: readonly Model[],
  keyspaces: readonly Keyspace[],
  defaults: NewModelDefaults,
): readonly KeyspaceTarget[] {
  const byName = new Map(keyspaces.map((keyspace) => [keyspace.name, keyspace]));
  const released = keyspaces.filter(
    ({ name, model }) => model && !models.some((candidate) => candidate.name === name),
  );
  return [
    ...markEmbeddedDefaults(models, keyspaces).map((model) =>
      targetFor(
        keepParentMark(model, models, byName.get(model.name)),
        byName.get(model.name),
        defaults,
      ),
    ),
    ...released.map(releaseTarget),
  ];
}

/** A schema that a release below level 12 compiled lacks the mark that the cascade follower has added. */
function keepParentMark(model: Model, models: readonly Model[], existing: Keyspace | undefined) {
  const isKept =
    existing?.model?.isParent &&
    models.some(({ shape }) => shape.cascades?.some(({ parent }) => parent === model.name));
  return isKept ? { ...model, shape: { ...model.shape, isParent: true as const } } : model;
}

/** Settings that the file does not name get their defaults, except for those that say where keys are stored. */
export function targetFor(
  model: Model,
  existing: Keyspace | undefined,
  { defaultFactor, defaultRegions, givesHomes }: NewModelDefaults,
): KeyspaceTarget {
  const shape = shapeToStore(model.shape, existing);
  const { settings: declared, rules, indexes } = keyspaceFor({ ...model, shape });
  const placement = existing
    ? {
        replicationFactor: existing.replicationFactor,
        regions: existing.regions,
        leaderRegion: declared.replication === 'LEADER' ? existing.leaderRegion : undefined,
      }
    : { regions: declared.replicationFactor === undefined ? defaultRegions : undefined };
  const splits = shape.partitionBy === undefined ? {} : { splitKeys: partitionSplitKeys };
  const partitioning = partitioningOf(declared, existing, givesHomes);
  const modelIndexes = indexes.map(({ name }) => name);
  const modeled = settingsWithDefaults(
    { ...splits, ...placement, ...declared, ...partitioning, rules, model: shape, modelIndexes },
    existing?.replicationFactor ?? defaultFactor,
  );
  const fixedFields = fixedFieldsAfter(existing, modeled);
  const preparedCascades = preparedCascadesAfter(existing, modeled);
  const prepared = {
    ...(fixedFields && { fixedFields }),
    ...(preparedCascades && { preparedCascades }),
  };
  const settings = withCascadeStarts({ ...modeled, ...prepared }, existing);
  const stored = existing?.indexes ?? [];
  // Indexes that were created outside the schema stay, unless the model takes their name.
  const owned = new Set([...(existing?.modelIndexes ?? []), ...modelIndexes]);
  return {
    name: model.name,
    model,
    existing,
    settings,
    droppedIndexes: stored.filter(
      (index) => owned.has(index.name) && !indexes.some((wanted) => serves(index, wanted)),
    ),
    addedIndexes: indexes.filter((wanted) => !stored.some((index) => serves(index, wanted))),
  };
}

/** A keyspace keeps these settings for life. If its partitioner changes, only the topology records that. */
function partitioningOf(
  declared: Partial<KeyspaceSettings>,
  existing: Keyspace | undefined,
  givesHomes: boolean,
): Partial<KeyspaceSettings> {
  if (existing) {
    const { partitioner, splitKeys, hasHome } = existing;
    return { partitioner, splitKeys, hasHome };
  }
  const { partitioner = 'RANGE' } = declared;
  return givesHomes && partitioner === 'RANGE' ? { partitioner, hasHome: true } : {};
}

/**
 * The keyspace of a removed model keeps its data and indexes. It loses its rules, which closes it to users, and its word
 * indexes, which only a model can query and limit.
 */
function releaseTarget(existing: Keyspace): KeyspaceTarget {
  const {
    model: _model,
    modelIndexes: _modelIndexes,
    fixedFields: _fixedFields,
    cascadesSinceMs: _cascadesSinceMs,
    preparedCascades: _preparedCascades,
    ...others
  } = toSettings(existing);
  const settings = applyChanges(others, { rules: [] });
  const { name, indexes = [] } = existing;
  const droppedIndexes = indexes.filter(({ wordFields }) => wordFields);
  return { name, model: undefined, existing, settings, droppedIndexes, addedIndexes: [] };
}

export function hasChanges(target: KeyspaceTarget): boolean {
  const { existing, settings, droppedIndexes, addedIndexes } = target;
  if (!existing || droppedIndexes.length + addedIndexes.length > 0) return true;
  return hasUnstartedCascade(settings) || !isSameJson(toSettings(existing), settings);
}

/** Compares two values as they would be stored, without their undefined members. */
export function isSameJson(a: unknown, b: unknown): boolean {
  const stored = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));
  return isDeepStrictEqual(stored(a), stored(b));
}

export function serves(index: Index, wanted: IndexInput): boolean {
  return !index.failure && isDeepStrictEqual(toIndexInput(index), toIndexInput(wanted));
}
