import { isDeepStrictEqual } from 'node:util';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import type { CopyCounts, RegionCopies } from '../../../replication/placement/regions.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { CatalogRecord } from '../indexes/catalog-changes.ts';
import { checkLevelKept } from '../indexes/required-level.ts';
import { checkOpen, directoryTimeout } from './keyspace-errors.ts';
import { DroppedKeyspaces } from './dropped-keyspaces.ts';
import {
  checkExpectedRules,
  checkSettings,
  decodeKeyspaceRecord,
  keyspaceOf,
  applyChanges,
  settingsWithDefaults,
  addDroppedGeneration,
  withRulesTime,
  type KeyspaceRecord,
} from './keyspace-record.ts';
import {
  checkLeaderRegion,
  checkRegions,
  defaultRegions,
  regionsAfterMove,
  withCopies,
} from './keyspace-regions.ts';
import { checkExpectedVersion, publicVersion } from './keyspace-version.ts';
import type { Keyspace, KeyspaceChanges, KeyspaceSettings } from './keyspace.ts';
import { checkModelSettingsKept, checkNotModel } from './model-guards.ts';
import { hasOlderGateway, isFenced } from './older-gateways.ts';
import { RequiredVersions } from './required-versions.ts';
import { fenceForSettings } from './settings-fence.ts';
import type { CachePolicy } from '../system/record-cache.ts';
import { SystemRecords, type PlanOverrides } from '../system/system-records.ts';

/** With this policy, a change reaches every busy gateway in about two seconds. */
const cachePolicy: CachePolicy = {
  freshMs: 2_000,
  staleWhileRevalidateMs: 2_000,
  // An idle gateway waits briefly for the reload, because the keyspace may have been dropped long ago.
  reloadWaitMs: 100,
  maxAgeMs: Infinity,
  // Absence is not cached, because another gateway may have just created the keyspace.
  negativeTtlMs: 0,
  maxEntries: 100_000,
};

/**
 * A push relies on gateways enforcing a model's new directives after `keyspaceCacheMs`. An idle one must therefore not
 * use its old record just because the reload is slow, or because one failed long ago.
 */
const modelPolicy: CachePolicy = { ...cachePolicy, reloadWaitMs: 1_000, failureTtlMs: 10_000 };

/**
 * Access rules are used for at most a second, unless the directory is unreachable. They then last as long as
 * credentials do.
 */
const rulesPolicy: CachePolicy = {
  ...cachePolicy,
  freshMs: 400,
  staleWhileRevalidateMs: 600,
  reloadWaitMs: 5_000,
  // An older failure says nothing about now, and the rules may have changed since.
  failureTtlMs: 600,
  maxAgeMs: 300_000,
};

/** How long a gateway may use a cached keyspace record without waiting for a new read. */
export const keyspaceCacheMs = cachePolicy.freshMs + cachePolicy.staleWhileRevalidateMs;

const cachedPolicy: CachePolicy = { ...cachePolicy, freshMs: keyspaceCacheMs };

/** How long a gateway that can reach the directory may use a keyspace's previous rules. */
export const rulesCacheMs = rulesPolicy.freshMs + rulesPolicy.staleWhileRevalidateMs;

/**
 * The directory of keyspaces, stored on the replicas as `SystemRecords`. Each gateway caches it, and keeps using the
 * cached records while no quorum is reachable.
 */
export class Directory {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  readonly defaultFactor: number;
  readonly #records: SystemRecords<KeyspaceRecord>;
  /** One `Keyspace` object per record, because placements are memoized by object identity. */
  readonly #keyspaces = new WeakMap<KeyspaceRecord, Keyspace>();
  readonly requiredVersions: RequiredVersions;
  readonly dropped: DroppedKeyspaces;
  /** Called after this gateway has dropped a keyspace with a unique index. */
  onUniqueDropped = (): void => undefined;
  #hasSeenCatalog = false;

  constructor(deps: Deps, cluster: Cluster, replicationFactor: number) {
    this.#deps = deps;
    this.#cluster = cluster;
    this.defaultFactor = replicationFactor;
    this.#records = new SystemRecords(deps, cluster, {
      name: 'keyspaces',
      decode: decodeKeyspaceRecord,
      isVisible: ({ dropped }) => !dropped,
      isTransient: ({ restoring }) => restoring === true,
      cache: cachePolicy,
    });
    this.requiredVersions = new RequiredVersions(deps, cluster);
    this.dropped = new DroppedKeyspaces({ ...deps, cluster, records: this.#records });
  }

  /** The regions of a new keyspace that specifies neither `regions` nor `replicationFactor`. */
  get defaultRegions(): readonly RegionCopies[] {
    return defaultRegions(this.#cluster.topology, this.defaultFactor);
  }

  /** True if gateways that know no homes are locked out. */
  get givesHomes(): boolean {
    return isFenced(this.#cluster, 'homes');
  }

  /** Returns false during a roll-out, when a home would lock out a gateway that is still running. */
  async canGiveHomes(): Promise<boolean> {
    return !(await hasOlderGateway(this.#deps, this.#cluster, 'homes'));
  }

  /** Undefined unless this gateway loads all keyspaces ahead of use. */
  get mirror() {
    return this.#records.mirror;
  }

  readonly openMirror = (maxCutOffMs: number) => this.#records.openMirror(maxCutOffMs);

  /** Returns a value that changes whenever a keyspace does, without listing them. Throws QUORUM_UNAVAILABLE. */
  readonly fingerprint = () => this.#records.fingerprint();

  /** True once this gateway has looked up a keyspace that has, or has had, an index. */
  get hasSeenCatalog(): boolean {
    return this.#hasSeenCatalog;
  }

  /**
   * Returns a keyspace that is open to clients. Waits until `deadlineMs` if it is not cached.
   *
   * Throws KEYSPACE_NOT_FOUND, KEYSPACE_RESTORING, QUORUM_UNAVAILABLE or READ_TIMEOUT.
   */
  async require(tenant: string, name: string, deadlineMs?: number): Promise<Keyspace> {
    const keyspace = await this.find(tenant, name, deadlineMs);
    if (keyspace) return checkOpen(keyspace);
    const truncatedName = name.slice(0, 64);
    throw new StoreError(
      'KEYSPACE_NOT_FOUND',
      `Keyspace "${truncatedName}" does not exist. Check the name, or create the keyspace first.`,
      { keyspace: truncatedName },
    );
  }

  /** Synchronous fast path of `require`. Returns undefined unless the cached record is fresh and open. */
  getFresh(tenant: string, name: string): Keyspace | undefined {
    const record = this.#records.getFresh(keyOf(tenant, name));
    return record && !record.restoring ? this.#keyspaceOf(tenant, name, record) : undefined;
  }

  async find(tenant: string, name: string, deadlineMs?: number): Promise<Keyspace | undefined> {
    const key = keyOf(tenant, name);
    const record = await (this.#records.peek(key)?.settings.model
      ? this.#records.findRecent(key, modelPolicy, deadlineMs)
      : this.#records.find(key, deadlineMs));
    return record && this.#keyspaceOf(tenant, name, record);
  }

  /** Like `find`, with a record that is recent enough to take access rules from. Synchronous if it is cached. */
  findRecent(tenant: string, name: string): Keyspace | Promise<Keyspace | undefined> {
    const key = keyOf(tenant, name);
    const fresh = this.#records.getFresh(key, rulesPolicy);
    if (fresh) return this.#keyspaceOf(tenant, name, fresh);
    const loading = this.#records.findRecent(key, rulesPolicy);
    return loading.then((record) => record && this.#keyspaceOf(tenant, name, record));
  }

  /**
   * Reads the record again, for a caller that misses something which another gateway may have just added. Throws
   * READ_TIMEOUT at `deadlineMs`.
   */
  async reload(tenant: string, name: string, deadlineMs?: number): Promise<Keyspace | undefined> {
    // Wrapped, because a keyspace that does not exist is also undefined.
    const loading = this.#records.reload(keyOf(tenant, name)).then((record) => ({ record }));
    const loaded = await (deadlineMs === undefined
      ? loading
      : withDeadline(this.#deps.clock, loading, deadlineMs));
    if (!loaded) throw directoryTimeout(name);
    return loaded.record && this.#keyspaceOf(tenant, name, loaded.record);
  }

  /**
   * Returns the keyspace with this storage name, or undefined if it was dropped, even if its name has been reused.
   * Throws QUORUM_UNAVAILABLE or READ_TIMEOUT if the directory cannot be read.
   */
  async findByStorageName(
    tenant: string,
    storageName: string,
    deadlineMs?: number,
  ): Promise<Keyspace | undefined> {
    const system = this.#cluster.systemKeyspaces.filter((keyspace) => keyspace.tenant === tenant);
    const systemMatch = system.find((keyspace) => keyspace.storageName === storageName);
    if (systemMatch) return systemMatch;
    // A newer gateway may store system records that this one does not know.
    if (system.length > 0) throw new Error(`unknown system keyspace "${storageName}"`);
    const found = await this.find(tenant, storageName.split('@')[0] ?? '', deadlineMs);
    return found?.storageName === storageName ? found : undefined;
  }

  async list(tenant: string, planOverrides?: PlanOverrides): Promise<readonly Keyspace[]> {
    const rows = await this.#records.list(keyOf(tenant, ''), planOverrides);
    return rows
      .filter(({ record }) => !record.dropped)
      .map(({ key, record }) => keyspaceOf(tenant, key.slice(tenant.length + 1), record));
  }

  /**
   * Returns the keyspaces of all tenants and the system keyspaces. `planOverrides` allows reading from a single replica
   * after the quorum has been lost.
   */
  async all(planOverrides?: PlanOverrides): Promise<readonly Keyspace[]> {
    const rows = await this.#records.list('', planOverrides);
    const tenantKeyspaces = rows.flatMap(({ key, record }) => {
      const slash = key.indexOf('/');
      const [tenant, name] = [key.slice(0, slash), key.slice(slash + 1)];
      return record.dropped ? [] : [this.#keyspaceOf(tenant, name, record)];
    });
    return [...this.#cluster.systemKeyspaces, ...tenantKeyspaces];
  }

  /**
   * Throws BAD_USER_INPUT if the name is taken or the settings are invalid. With `isRestored`, the keyspace stays
   * closed to clients until `open` is called.
   */
  async create(
    tenant: string,
    name: string,
    overrides: Partial<KeyspaceSettings>,
    { isRestored = false } = {},
  ): Promise<Keyspace> {
    const { topology } = this.#cluster;
    const { regions = overrides.replicationFactor === undefined ? this.defaultRegions : [] } =
      overrides;
    const hasHome = (overrides.partitioner === 'RANGE' && (await this.canGiveHomes())) || undefined;
    const settings = settingsWithDefaults({ ...overrides, regions, hasHome }, this.defaultFactor);
    checkRegions(name, settings, topology);
    checkSettings(name, settings, topology.members.length);
    checkLeaderRegion(name, settings, topology);
    const nameTaken = () => badInput(`Keyspace "${name}" already exists.`, 'name', { value: name });
    await fenceForSettings(this.#deps, this.#cluster, settings, async () => {
      if (await this.reload(tenant, name)) throw nameTaken();
    });
    const record = await this.#records.change(keyOf(tenant, name), (before) => {
      if (before && !before.dropped) return undefined;
      // A replica may have rejected the first attempt because a region is being removed.
      checkRegions(name, settings, this.#cluster.topology);
      const generation = (before?.generation ?? 0) + 1;
      const left = before?.left ?? [];
      const restoringFlag = isRestored && { restoring: true };
      return {
        generation,
        version: 1,
        dropped: false,
        settings,
        left,
        ...restoringFlag,
      } as KeyspaceRecord;
    });
    if (record) return this.#keyspaceOf(tenant, name, record);
    throw nameTaken();
  }

  /** Opens a restored keyspace to clients. */
  async open(tenant: string, name: string): Promise<void> {
    await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before?.restoring || before.dropped) return undefined;
      return { ...before, version: before.version + 1, restoring: undefined };
    });
  }

  async update(
    tenant: string,
    name: string,
    { expectedRules, expectedVersion, ...changes }: KeyspaceChanges,
  ): Promise<Keyspace> {
    const applyTo = (current: Keyspace, before: KeyspaceSettings = current) => {
      if (expectedVersion !== undefined) checkExpectedVersion(current, expectedVersion);
      if (expectedRules) checkExpectedRules(name, before, expectedRules);
      const settings = applyChanges(before, changes);
      checkModelSettingsKept(name, before, settings);
      checkSettings(name, settings, this.#cluster.topology.members.length);
      checkLevelKept(name, settings, current.indexes);
      return settings;
    };
    if (changes.leaderRegion) await this.#checkLeaderRegion(tenant, name, changes);
    await fenceForSettings(this.#deps, this.#cluster, changes, async () => {
      applyTo(await this.#requireLatest(tenant, name));
    });
    const record = await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || before.dropped) return undefined;
      const settings = applyTo(keyspaceOf(tenant, name, before), before.settings);
      const after = { ...before, version: before.version + 1, settings } as KeyspaceRecord;
      return withRulesTime(before, after, this.#deps.clock.nowMs());
    });
    return record ? this.#keyspaceOf(tenant, name, record) : this.require(tenant, name);
  }

  /**
   * Atomically changes a keyspace's indexes, even while it is closed for a restore. Returns undefined, and changes
   * nothing, if `modify` returns undefined or the keyspace has been dropped since.
   */
  async changeCatalog(
    { tenant, name, storageName }: Keyspace,
    modify: (catalog: CatalogRecord, settings: KeyspaceSettings) => CatalogRecord | undefined,
  ): Promise<Keyspace | undefined> {
    const record = await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || before.dropped) return undefined;
      if (keyspaceOf(tenant, name, before).storageName !== storageName) return undefined;
      const catalog = modify(before.catalog ?? { version: 0, indexes: [] }, before.settings);
      return catalog && { ...before, version: before.version + 1, catalog };
    });
    return record && this.#keyspaceOf(tenant, name, record);
  }

  /** Atomically replaces a record for a schema push, which has validated it. */
  async changeForPush(
    tenant: string,
    name: string,
    modify: (before: KeyspaceRecord | undefined) => KeyspaceRecord,
  ): Promise<Keyspace | undefined> {
    const record = await this.#records.change(keyOf(tenant, name), (before) =>
      withRulesTime(before, modify(before), this.#deps.clock.nowMs()),
    );
    return record && this.#keyspaceOf(tenant, name, record);
  }

  /** Stores the result of a preparation, unless the keyspace has changed since it was read. Returns whether it did. */
  async markPrepared(
    keyspace: Keyspace,
    prepared: Pick<Keyspace, 'fixedFields' | 'preparedCascades'>,
  ): Promise<boolean> {
    const { tenant, name } = keyspace;
    const record = await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || publicVersion(keyspaceOf(tenant, name, before)) !== publicVersion(keyspace))
        return undefined;
      return {
        ...before,
        version: before.version + 1,
        settings: { ...before.settings, ...prepared },
      };
    });
    return record !== undefined;
  }

  markParent({ tenant, storageName }: Keyspace): Promise<void> {
    return this.#changeSettings(`${tenant}/${storageName}`, (settings) =>
      settings.model ? { ...settings, model: { ...settings.model, isParent: true } } : settings,
    );
  }

  /** Removes `fixedFields`. It always changes the version, so that a preparation in progress restarts. */
  async unfixFields({ tenant, name }: Keyspace): Promise<void> {
    await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || before.dropped) return undefined;
      const settings = { ...before.settings, fixedFields: undefined };
      return { ...before, version: before.version + 1, settings };
    });
  }

  /**
   * Brings a keyspace's record to all its replicas, and forbids writes under an earlier one. Throws QUORUM_UNAVAILABLE or
   * READ_TIMEOUT.
   */
  async replicate(tenant: string, name: string): Promise<void> {
    const record = await this.#records.replicate(keyOf(tenant, name));
    if (record) await this.requiredVersions.store(keyspaceOf(tenant, name, record));
  }

  /** Throws QUORUM_UNAVAILABLE if the record is older than caches allow, and `replicate` has replaced it. */
  async checkWritable(keyspace: Keyspace, deadlineMs: number): Promise<void> {
    if (!this.isRecent(keyspace)) await this.requiredVersions.check(keyspace, deadlineMs);
  }

  /** Returns false if the record is older than caches allow, as on a gateway that is cut off. */
  isRecent({ tenant, name, version }: Keyspace): boolean {
    const cached = this.#records.getFresh(keyOf(tenant, name), cachedPolicy);
    return cached !== undefined && cached.version === version;
  }

  /** Like `reload`, but does nothing if the record is not cached. */
  async refresh(tenant: string, name: string): Promise<void> {
    if (this.#records.isKnown(keyOf(tenant, name))) await this.reload(tenant, name);
  }

  /** Records new copies after the topology has applied them. `id` is `tenant/storageName`. */
  setCopies(id: string, copies: CopyCounts): Promise<void> {
    return this.#changeSettings(id, (settings) => withCopies(settings, copies));
  }

  /** Changes only the factor that requests count their quorums against. */
  setReplicationFactor(id: string, replicationFactor: number): Promise<void> {
    return this.#changeSettings(id, (settings) => ({ ...settings, replicationFactor }));
  }

  /** Does nothing if the keyspace has been dropped since. */
  async #changeSettings(
    id: string,
    modify: (settings: KeyspaceSettings) => KeyspaceSettings,
  ): Promise<void> {
    const slash = id.indexOf('/');
    const [tenant, storageName] = [id.slice(0, slash), id.slice(slash + 1)];
    const [name = ''] = storageName.split('@');
    await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || before.dropped) return undefined;
      if (keyspaceOf(tenant, name, before).storageName !== storageName) return undefined;
      const settings = modify(before.settings);
      if (isDeepStrictEqual(settings, before.settings)) return undefined;
      return { ...before, version: before.version + 1, settings } as KeyspaceRecord;
    });
  }

  /**
   * Returns false if the keyspace does not exist. Its rows become unreachable immediately and are deleted in the
   * background (see `DroppedKeyspaces`).
   */
  async drop(tenant: string, name: string, { evenIfModel = false } = {}): Promise<boolean> {
    const record = await this.#records.change(keyOf(tenant, name), (before) => {
      if (!before || before.dropped) return undefined;
      if (!evenIfModel) checkNotModel(name, before.settings);
      const { generation, version } = before;
      const left = addDroppedGeneration(before.left, {
        generation,
        droppedAtMs: this.#deps.clock.nowMs(),
      });
      return { ...before, version: version + 1, dropped: true, left: [...left] };
    });
    if (!record) return false;
    const { storageName } = keyspaceOf(tenant, name, record);
    this.dropped.removeSoon(tenant, storageName);
    if (record.catalog?.indexes.some(({ unique }) => unique)) this.onUniqueDropped();
    return true;
  }

  /** Finishes the row deletions that `drop` has scheduled, without waiting for their time. */
  async idle(): Promise<void> {
    await this.dropped.finishRemovals();
  }

  async #checkLeaderRegion(tenant: string, name: string, changes: KeyspaceChanges): Promise<void> {
    const { topology } = this.#cluster;
    const current = await this.#requireLatest(tenant, name);
    const settings = applyChanges(current, changes);
    checkSettings(name, settings, topology.members.length);
    const regions = regionsAfterMove(current, topology);
    checkLeaderRegion(name, { ...settings, regions }, topology);
  }

  async #requireLatest(tenant: string, name: string): Promise<Keyspace> {
    return (await this.reload(tenant, name)) ?? this.require(tenant, name);
  }

  #keyspaceOf(tenant: string, name: string, record: KeyspaceRecord): Keyspace {
    const cached = this.#keyspaces.get(record);
    if (cached) return cached;
    const keyspace = keyspaceOf(tenant, name, record);
    this.#keyspaces.set(record, keyspace);
    if (record.catalog) this.#hasSeenCatalog = true;
    return keyspace;
  }
}

function keyOf(tenant: string, name: string): string {
  return `${tenant}/${name}`;
}
