import { z } from 'zod';
import { invalidSetting } from './invalid-setting.ts';
import { isTombstone, visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { compareDots } from '../../../replication/causality/dot.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { skipReasons } from '../../../replication/indexing/encoding.ts';
import type { RecordShape } from '../../models/model.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { partitioners } from '../../../replication/placement/partitioner.ts';
import { totalCopies } from '../../../replication/placement/regions.ts';
import { checkDefaultBound, stalenessLimitMs } from './default-bound.ts';
import { checkKey } from './key-checks.ts';
import {
  keyspaceDefaults,
  type Keyspace,
  type KeyspaceChanges,
  type KeyspaceSettings,
} from './keyspace.ts';
import { normalizeRegions } from './keyspace-regions.ts';
import { levels, type LevelName } from '../levels.ts';
import { policies } from '../policies.ts';
import { resolutions, type ResolveRule } from '../resolution.ts';
import { compileRules } from '../../rules/compile.ts';
import { operations, type Rule } from '../../rules/rule.ts';
import { conversionNames } from '../../../base/json/conversions.ts';

const levelName = z.enum(Object.keys(levels) as [LevelName, ...LevelName[]]);

const ruleSchema = z.object({
  keys: z.string(),
  allow: z.array(z.enum(operations)),
  when: z.string().optional(),
});

const settingsSchema = z.object({
  partitioner: z.enum(Object.keys(partitioners) as [keyof typeof partitioners]),
  splitKeys: z.array(z.string()),
  hasHome: z.literal(true).optional(),
  replicationFactor: z.int(),
  regions: z
    .array(z.object({ region: z.string(), copies: z.int() }))
    .readonly()
    .optional(),
  leaderRegion: z.string().optional(),
  replication: z.enum(['LEADERLESS', 'LEADER']).default('LEADERLESS'),
  strictContext: z.boolean().default(false),
  conflicts: z.enum(Object.keys(policies) as [keyof typeof policies]),
  resolve: z.enum(Object.keys(resolutions) as [ResolveRule, ...ResolveRule[]]).default('NONE'),
  defaultReadLevel: levelName,
  defaultWriteLevel: levelName,
  minimumReadLevel: levelName,
  minimumWriteLevel: levelName,
  maxValueBytes: z.int(),
  maxSiblings: z.int(),
  defaultTtlSeconds: z.int().optional(),
  defaultMaxStalenessMs: z.int().optional(),
  rules: z.array(ruleSchema).optional(),
  model: z.custom<RecordShape>((value) => typeof value === 'object' && value !== null).optional(),
  modelIndexes: z.array(z.string()).readonly().optional(),
  fixedFields: z.array(z.string()).readonly().optional(),
  cascadesSinceMs: z.record(z.string(), z.number()).readonly().optional(),
  preparedCascades: z.array(z.string()).readonly().optional(),
});

const violationSchema = z.object({
  key: z.string(),
  existingKey: z.string().optional(),
  reason: z.enum(skipReasons).optional(),
});

const defaultSchema = z.object({
  field: z.string(),
  value: z.string().refine(isJson, 'Must be JSON text.'),
  replacesNull: z.boolean(),
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The `FieldOptions` of an index. Only a model can set them. */
export const fieldOptionsSchema = z.object({
  caseInsensitiveFields: z.array(z.string()).readonly().optional(),
  accentInsensitiveFields: z.array(z.string()).readonly().optional(),
  wordFields: z.array(z.string()).readonly().optional(),
  decimalFields: z.array(z.string()).readonly().optional(),
  defaults: z.array(defaultSchema).readonly().optional(),
  conversions: z
    .array(z.object({ field: z.string(), to: z.enum(conversionNames) }))
    .readonly()
    .optional(),
});

const indexSchema = z.object({
  id: z.string(),
  name: z.string(),
  fields: z.array(z.string()).readonly(),
  unique: z.boolean().optional(),
  ...fieldOptionsSchema.shape,
  decodings: z
    .array(z.enum(['scalar', 'time']))
    .readonly()
    .optional(),
  listsExpiring: z.literal(true).optional(),
  isReady: z.boolean(),
  rebuiltAt: z.int().optional(),
  isConverting: z.literal(true).optional(),
  checksLists: z.literal(true).optional(),
  failure: z
    .object({ violations: z.array(violationSchema).readonly(), hasMore: z.boolean() })
    .optional(),
});

const generationSchema = z.object({
  generation: z.int(),
  droppedAtMs: z.number(),
  /** If set, the entry covers all generations from `from` to `generation`. */
  from: z.int().optional(),
});

/** A dropped generation, or a run of them, that may still have rows on some replica. */
export type DroppedGeneration = z.output<typeof generationSchema>;

const recordSchema = z.object({
  /** How many times a keyspace with this name has been created. */
  generation: z.int(),
  /** The version of this generation's settings and status. */
  version: z.int(),
  dropped: z.boolean(),
  /** Set while a restore is filling the keyspace. */
  restoring: z.literal(true).optional(),
  settings: settingsSchema,
  rulesChangedAtMs: z.number().optional(),
  /** Absent until the first index is created, so that the record stays as older gateways write it. */
  catalog: z.object({ version: z.int(), indexes: z.array(indexSchema).readonly() }).optional(),
  /** The fencing token of the last schema push that wrote this record. */
  pushFence: z.int().optional(),
  /** Dropped generations whose rows have not been fully swept. */
  left: z.array(generationSchema).default([]),
});

/** The directory record for one keyspace name. It is never deleted, so that generation numbers are never reused. */
export type KeyspaceRecord = z.output<typeof recordSchema>;

/** Beyond this limit the oldest entries are merged, which keeps the record small without losing a generation. */
const maxDroppedGenerations = 100;

export function addDroppedGeneration(
  left: readonly DroppedGeneration[],
  dropped: DroppedGeneration,
): readonly DroppedGeneration[] {
  const [oldest, next, ...rest] = [...left, dropped];
  if (!next || left.length < maxDroppedGenerations) return [...left, dropped];
  return [{ ...next, from: oldest.from ?? oldest.generation }, ...rest];
}

/**
 * Returns the current record. Consensus leaves a single version, but a directory written by an earlier release may
 * contain siblings. Every gateway then picks the same one: by highest generation, then highest version, then lowest
 * dot.
 */
export function decodeKeyspaceRecord(cell: Cell): KeyspaceRecord | undefined {
  const [first] = visibleVersions(cell)
    .filter((sibling) => !isTombstone(sibling, 0))
    .map(({ dot, value }) => ({ dot, record: recordSchema.parse(JSON.parse(value ?? 'null')) }))
    .sort(
      (a, b) =>
        b.record.generation - a.record.generation ||
        b.record.version - a.record.version ||
        compareDots(a.dot, b.dot),
    );
  return first?.record;
}

export function keyspaceOf(
  tenant: string,
  name: string,
  { generation, version, settings, restoring, catalog, rulesChangedAtMs }: KeyspaceRecord,
): Keyspace {
  return {
    tenant,
    name,
    storageName: generation === 1 ? name : `${name}@${generation}`,
    ...settings,
    version,
    ...(catalog && { indexes: catalog.indexes, indexVersion: catalog.version }),
    ...(restoring && { isBeingRestored: true }),
    ...(rulesChangedAtMs !== undefined && { rulesChangedAtMs }),
  };
}

type Ruled = Pick<KeyspaceSettings, 'rules' | 'model'> | undefined;

/** Compares the rules of two keyspaces, and those of their fields. */
export function hasSameRules(a: Ruled, b: Ruled): boolean {
  const textOf = (one: Ruled): string =>
    JSON.stringify([one?.rules, one?.model?.fieldRules], ['field', 'keys', 'allow', 'when']);
  return textOf(a) === textOf(b);
}

/** Returns `after`, with the time if it replaces the rules of a live keyspace. */
export function withRulesTime(
  before: KeyspaceRecord | undefined,
  after: KeyspaceRecord,
  nowMs: number,
): KeyspaceRecord {
  const isSame = hasSameRules(before?.settings, after.settings);
  return !before || before.dropped || isSame ? after : { ...after, rulesChangedAtMs: nowMs };
}

const namePattern = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;

/** Throws BAD_USER_INPUT if the name or settings are invalid. `replicas` is the number of cluster members. */
export function checkSettings(name: string, settings: KeyspaceSettings, replicas: number): void {
  const invalid = (field: string, rule: string, value: unknown, limit?: unknown) =>
    invalidSetting(name, field, `${field} ${rule}; got ${JSON.stringify(value)}.`, {
      value,
      limit,
    });
  if (!namePattern.test(name)) {
    throw badInput(
      `Invalid keyspace name ${JSON.stringify(name.slice(0, 64))}. Use 1 to 63 letters, digits, ".", "_" or "-", starting with a letter or digit.`,
      'name',
      { value: name.slice(0, 64) },
    );
  }
  const bounds = {
    replicationFactor: [1, replicas],
    maxValueBytes: [1, 1_048_576],
    maxSiblings: [1, 1_000],
    defaultTtlSeconds: [1, 315_360_000],
    defaultMaxStalenessMs: [0, stalenessLimitMs],
  } as const;
  for (const [field, [min, max]] of Object.entries(bounds)) {
    const value = settings[field as keyof typeof bounds];
    if (value === undefined) continue;
    if (!Number.isInteger(value) || value < min || value > max)
      throw invalid(field, `must be an integer from ${min} to ${max}`, value, max);
  }
  if (settings.resolve !== 'NONE' && settings.conflicts !== 'SIBLINGS')
    throw invalid('resolve', 'must be NONE unless conflicts is SIBLINGS', settings.resolve);
  if (settings.strictContext && !policies[settings.conflicts].consensus)
    throw invalid(
      'conflicts',
      'must be SIBLINGS or MERGE when strictContext is set',
      settings.conflicts,
    );
  if (settings.replication === 'LEADER') {
    const { conflicts, minimumWriteLevel } = settings;
    if (!policies[conflicts].consensus)
      throw invalid('conflicts', 'must be SIBLINGS or MERGE when replication is LEADER', conflicts);
    if (minimumWriteLevel !== 'LINEARIZABLE')
      throw invalid(
        'minimumWriteLevel',
        'must be LINEARIZABLE when replication is LEADER',
        minimumWriteLevel,
      );
  }
  checkSplitKeys(name, settings);
  checkLevels(name, settings);
  checkDefaultBound(name, settings);
  compileRules(settings.rules ?? [], policies[settings.conflicts]);
}

function checkSplitKeys(name: string, { partitioner, splitKeys }: KeyspaceSettings): void {
  if (splitKeys.length > 0 && partitioner !== 'RANGE') {
    throw invalidSetting(
      name,
      'splitKeys',
      `splitKeys requires the RANGE partitioner; got ${partitioner}.`,
    );
  }
  if (splitKeys.length > 1_000)
    throw badInput(`Too many splitKeys: ${splitKeys.length} (limit 1000).`, 'splitKeys', {
      limit: 1_000,
      value: splitKeys.length,
    });
  splitKeys.forEach((key) => checkKey(key, 'splitKeys'));
  if (new Set(splitKeys).size < splitKeys.length)
    throw invalidSetting(name, 'splitKeys', 'splitKeys contains a duplicate.');
}

function checkLevels(name: string, settings: KeyspaceSettings): void {
  const pairs = [
    ['read', settings.minimumReadLevel, settings.defaultReadLevel],
    ['write', settings.minimumWriteLevel, settings.defaultWriteLevel],
  ] as const;
  for (const [side, minimum, defaultLevel] of pairs) {
    for (const level of [minimum, defaultLevel]) {
      if (levels[level].route === 'quorum' || policies[settings.conflicts].consensus) continue;
      throw invalidSetting(
        name,
        `minimum${side === 'read' ? 'Read' : 'Write'}Level`,
        `${level} ${side}s require conflicts to be SIBLINGS or MERGE; got ${settings.conflicts}.`,
      );
    }
  }
}

/** Throws CONFLICT unless the keyspace has the expected rules. */
export function checkExpectedRules(
  name: string,
  { rules = [] }: KeyspaceSettings,
  expected: readonly Rule[],
): void {
  const encode = (list: readonly Rule[]): string =>
    JSON.stringify(list.map(({ keys, allow, when }) => [keys, allow, when]));
  if (encode(rules) === encode(expected)) return;
  const message = `The rules of keyspace "${name}" have changed since they were read. Read them again and retry.`;
  throw new StoreError('CONFLICT', message, { keyspace: name });
}

/** Returns the settings with every change that is not undefined. A default TTL of 0 removes it. */
export function applyChanges(
  settings: KeyspaceSettings,
  changes: KeyspaceChanges,
): KeyspaceSettings {
  const defined = Object.entries(changes).filter(([, value]) => value !== undefined);
  const kept = changes.replication === 'LEADERLESS' ? { ...settings, leaderRegion: '' } : settings;
  const changed = { ...kept, ...Object.fromEntries(defined) };
  if (changed.defaultTtlSeconds === 0) delete changed.defaultTtlSeconds;
  return normalize(changed);
}

/** An empty list of rules and a bound of 0 are not stored, so that the record stays as older gateways write it. */
function normalize({ rules, ...settings }: KeyspaceSettings): KeyspaceSettings {
  if (settings.defaultMaxStalenessMs === 0) delete settings.defaultMaxStalenessMs;
  return { ...raiseDefaultLevels(normalizeRegions(settings)), ...(rules?.length ? { rules } : {}) };
}

/** Raises default levels to the minimum levels. Otherwise every request without a level would be rejected. */
function raiseDefaultLevels(settings: KeyspaceSettings): KeyspaceSettings {
  const atLeast = (level: LevelName, minimum: LevelName): LevelName =>
    levels[level].strength < levels[minimum].strength ? minimum : level;
  return {
    ...settings,
    defaultReadLevel: atLeast(settings.defaultReadLevel, settings.minimumReadLevel),
    defaultWriteLevel: atLeast(settings.defaultWriteLevel, settings.minimumWriteLevel),
  };
}

/** Fills in defaults and sorts the split keys in byte order. */
export function settingsWithDefaults(
  overrides: Partial<KeyspaceSettings>,
  replicationFactor: number,
): KeyspaceSettings {
  const candidates: Record<string, unknown> = { ...overrides };
  const defined = Object.fromEntries(
    Object.entries(candidates).filter(([, value]) => (value ?? null) !== null),
  );
  const settings = {
    ...keyspaceDefaults,
    replicationFactor: overrides.regions?.length
      ? totalCopies(overrides.regions)
      : replicationFactor,
    ...defined,
    ...(overrides.replication === 'LEADER' && { minimumWriteLevel: 'LINEARIZABLE' }),
  } as KeyspaceSettings;
  return normalize({ ...settings, splitKeys: settings.splitKeys.toSorted(compareKeys) });
}
