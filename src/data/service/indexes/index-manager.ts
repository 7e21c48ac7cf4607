import { badInput, StoreError } from '../../../base/errors.ts';
import { checkIndex } from '../../../replication/indexing/definition.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import { rulesCacheMs, type Directory } from '../../metadata/keyspaces/directory.ts';
import { checkOpen, keyspaceNotFound } from '../../metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { checkNotModelIndex } from '../../metadata/keyspaces/model-guards.ts';
import { fenceOlderGateways, isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { requestTimes } from '../request/request-plan.ts';
import { findMisfits } from '../records/stored-data.ts';
import type { Caller, IndexAdministration } from '../store.ts';
import type { ClaimBuilder } from '../unique/claim-builder.ts';
import type { ClaimCleaner } from '../unique/claim-cleaner.ts';
import { checkLevelForUnique } from '../../metadata/indexes/required-level.ts';
import {
  checkCanAdd,
  withDecodings,
  withIndex,
  withoutIndex,
  withUniqueRebuilt,
  type IndexInput,
} from '../../metadata/indexes/catalog-changes.ts';
import type { IndexRef } from './index-api.ts';
import type { Index } from '../../metadata/indexes/index-record.ts';
import type { IndexBuilder, IndexBuildSettings } from './index-builder.ts';
import { findIndex, requireIndex } from './index-lookup.ts';
import { countSkipped, readBuildStatus, type IndexRequest } from './index-status.ts';
import { listLimits, storedListCheckOf } from './overflow-check.ts';
import { usersCanWriteList } from '../../metadata/indexes/user-lists.ts';
import { verifyPage, type VerifyDeps } from './verify.ts';

export interface IndexManagerDeps extends VerifyDeps {
  readonly directory: Directory;
  readonly builder: IndexBuilder;
  readonly claimBuilder: ClaimBuilder;
  readonly claimCleaner: ClaimCleaner;
  readonly settings: IndexBuildSettings;
}

const rebuildPollMs = 500;
/** A large build can take hours, so `rebuildUnique` is limited by progress instead of total time. */
const maxStallMs = 60_000;

/** Creates, drops and inspects indexes. The directory records them, and `IndexBuilder` does the rest. */
export class IndexManager implements IndexAdministration {
  readonly #deps: IndexManagerDeps;

  constructor(deps: IndexManagerDeps) {
    this.#deps = deps;
  }

  async createIndex({ tenant }: Caller, name: string, input: IndexInput): Promise<Index> {
    checkIndex(input);
    const { directory, builder, coordinator, settings } = this.#deps;
    const existing = await this.#reload(tenant, name);
    await this.#checkStoredLists(existing, input);
    const keyspace = await this.add(existing, input);
    const created = requireIndex(keyspace, input.name);
    const built = builder.build(keyspace).then(() => directory.reload(tenant, name));
    const waitMs = settings.createWaitMs + (created.checksLists ? rulesCacheMs : 0);
    // The index exists now, so a failure to read its state must not fail the request.
    const latest = await withTimeout(coordinator.clock, built, waitMs).catch(() => undefined);
    return latest?.indexes?.find(({ id }) => id === created.id) ?? created;
  }

  /** Throws BAD_USER_INPUT for lists that would fail the build. It reads as many keys as a request has time for. */
  async #checkStoredLists(keyspace: Keyspace, input: IndexInput): Promise<void> {
    if (!usersCanWriteList(input, keyspace.rules)) return;
    checkCanAdd(keyspace.name, keyspace.indexes ?? [], input);
    const { coordinator, timeouts } = this.#deps;
    const { deadlineMs } = requestTimes({ options: {} }, coordinator.clock, timeouts);
    const deps = { ...this.#deps, onPage: () => Promise.resolve(), untilMs: deadlineMs };
    const found = await findMisfits(deps, keyspace, storedListCheckOf(input));
    if (!found) return;
    const keys = `${JSON.stringify(found.ids)}${found.hasMore ? ' and others' : ''}`;
    const message = `Cannot create index "${input.name}": the keys ${keys} have lists that are too long for it (${listLimits}), so every query would read them. ${found.hint}`;
    throw badInput(message, 'fields');
  }

  /**
   * Records an index without starting its build, and returns the changed keyspace. Unlike `createIndex`, it accepts a
   * keyspace that is closed for a restore. An index from a backup accepts the lists that the backup has.
   */
  async add(keyspace: Keyspace, input: IndexInput, { isRestored = false } = {}): Promise<Keyspace> {
    const { directory, coordinator, cluster } = this.#deps;
    checkIndex(input);
    // A request that is refused must not lock older gateways out.
    checkCanAdd(keyspace.name, keyspace.indexes ?? [], input);
    checkLevelForUnique(keyspace.name, keyspace, input);
    if (input.caseInsensitiveFields)
      await fenceOlderGateways(
        coordinator,
        cluster,
        'create an index that ignores case',
        'caseFolding',
      );
    else if (input.unique)
      await fenceOlderGateways(coordinator, cluster, 'create a unique index', 'transactions');
    else await fenceOlderGateways(coordinator, cluster, 'create an index', 'indexes');
    const changed = await directory.changeCatalog(keyspace, (catalog, settings) => {
      checkLevelForUnique(keyspace.name, settings, input);
      checkCanAdd(keyspace.name, catalog.indexes, input);
      const rules = isRestored ? undefined : settings.rules;
      const nowMs = coordinator.clock.nowMs();
      const added = withIndex(catalog, input, nowMs, rules);
      if (!isFenced(cluster, 'decodings')) return added;
      return withDecodings(added, settings, nowMs) ?? added;
    });
    if (!changed) throw keyspaceNotFound(keyspace.name);
    return changed;
  }

  /**
   * Claims all keys again, after a restore has written cells without claims. Returns the keyspace's unique indexes,
   * each ready or failed. Throws QUORUM_UNAVAILABLE if the build stalls; any gateway then resumes it.
   */
  async rebuildUnique(keyspace: Keyspace): Promise<readonly Index[]> {
    const { directory, builder, coordinator, claimBuilder } = this.#deps;
    const { clock } = coordinator;
    const { tenant, name } = keyspace;
    await directory.changeCatalog(keyspace, (catalog) => withUniqueRebuilt(catalog, clock.nowMs()));
    let last = { position: '', atMs: 0 };
    for (let attempt = 0; ; attempt++) {
      const latest = await directory.reload(tenant, name);
      const unique = latest?.indexes?.filter((index) => index.unique) ?? [];
      const index = unique.find(({ isReady, failure }) => !isReady && !failure);
      if (!latest || !index) return unique;
      const progress = await this.indexProgress({ tenant }, { keyspace: name, index: index.name });
      const { scanned } = await claimBuilder.progressOf(latest, index);
      const position = `${index.id} ${progress} ${scanned}`;
      if (position !== last.position) last = { position, atMs: clock.monotonicMs() };
      if (clock.monotonicMs() - last.atMs > maxStallMs) throw stalledError(name, index);
      if (attempt > 0) await clock.sleep(rebuildPollMs);
      await builder.build(latest);
    }
  }

  async dropIndex({ tenant }: Caller, args: IndexRef): Promise<boolean> {
    const { directory, builder, coordinator } = this.#deps;
    const keyspace = await this.#reload(tenant, args.keyspace);
    const changed = await directory.changeCatalog(keyspace, (catalog, settings) => {
      checkNotModelIndex(keyspace.name, settings, args.index);
      return withoutIndex(catalog, args.index, coordinator.clock.nowMs());
    });
    if (changed) void builder.build(changed);
    if (findIndex(keyspace, args.index)?.unique) this.#deps.claimCleaner.wake();
    return changed !== undefined;
  }

  indexProgress: IndexAdministration['indexProgress'] = async (caller, args) => {
    const request = await this.#resolve(caller, args);
    const { keyspace, index } = request;
    if (index.failure) return 1;
    const { progress } = await readBuildStatus(this.#deps, request);
    if (progress < 1 || !index.isReady) this.#deps.builder.wake(keyspace);
    return progress;
  };

  skippedCounts: IndexAdministration['skippedCounts'] = async (caller, args) =>
    countSkipped(this.#deps, await this.#resolve(caller, args));

  verifyIndex: IndexAdministration['verifyIndex'] = async (caller, args) => {
    let request = await this.#resolve(caller, args);
    if (!request.index.unique || request.index.isReady) checkOpen(request.keyspace);
    else {
      // The build may have finished since the record was cached, and only a ready index has claims to check.
      const keyspace = await this.#reload(caller.tenant, args.keyspace);
      request = { ...request, keyspace, index: requireIndex(keyspace, args.index) };
    }
    return verifyPage(this.#deps, request, args);
  };

  async #reload(tenant: string, name: string): Promise<Keyspace> {
    const { directory } = this.#deps;
    const keyspace = await directory.reload(tenant, name);
    return keyspace ? checkOpen(keyspace) : directory.require(tenant, name);
  }

  /** Accepts a closed keyspace, because `keyspaces` lists those too. */
  async #resolve({ tenant }: Caller, args: IndexRef): Promise<IndexRequest> {
    const { directory, coordinator, timeouts } = this.#deps;
    const { deadlineMs } = requestTimes({ options: {} }, coordinator.clock, timeouts);
    const cached =
      (await directory.find(tenant, args.keyspace, deadlineMs)) ??
      (await directory.require(tenant, args.keyspace, deadlineMs));
    // Another gateway may have just created the index.
    const keyspace = findIndex(cached, args.index)
      ? cached
      : ((await directory.reload(tenant, cached.name, deadlineMs)) ?? cached);
    return { keyspace, index: requireIndex(keyspace, args.index), deadlineMs };
  }
}

function stalledError(keyspace: string, { name }: Index): StoreError {
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    `The build of unique index "${name}" of keyspace "${keyspace}" made no progress for ${maxStallMs / 1_000} seconds. It needs every replica; check them with "quorate status".`,
  );
}
