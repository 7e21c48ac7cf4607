import { findIndex } from '../service/indexes/index-lookup.ts';
import { checkOpen, keyspaceNotFound } from '../metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import type { Caller } from '../service/store.ts';
import { StoreError } from '../../base/errors.ts';
import { Limiter, QueueFullError } from '../../base/runtime/limiter.ts';
import { BookmarkScheduler } from './subscription/bookmarks.ts';
import type { ChangesArguments, Feed } from './change-event.ts';
import { createSubscription, resumedEpoch } from './subscription/create-subscription.ts';
import { feedLevelOf, readLevelOf } from './subscription/feed-level.ts';
import { sharingReads } from './subscription/lookup.ts';
import { AttemptLinker } from '../../replication/causality/attempt-linker.ts';
import { UnjoinedKeys } from './dedup/unjoined-keys.ts';
import { FeedMemory } from './feed-memory.ts';
import { feedDefaults, type FeedDeps, type FeedSettings } from './feed-options.ts';
import { Hub } from './hub/hub.ts';
import { readKeyHistory, tooManySearchesError } from './history/key-history.ts';
import { readPastEntries } from './history/past-entries.ts';
import { readWritesSince } from './history/writes-since.ts';
import { KeyspaceFollower, type Generation } from './keyspaces/keyspace-follower.ts';
import { MoveHistory } from './keyspaces/moves.ts';
import { SharedPolls } from './shared-polls.ts';

export type { ChangeEvent, ChangesArguments, Feed } from './change-event.ts';
export type { FeedSettings } from './feed-options.ts';

/** History searches have their own limiter, so that they never delay subscriptions. */
const searchLimits = { maxRunning: 4, maxQueued: 100 };

export interface RunningFeed extends Feed {
  /** The hub over all regions. It is exposed for tests. */
  readonly hub: Hub;
  readonly memory: FeedMemory;
  /** Call it after replicas were added or removed. */
  sourcesChanged(): void;
}

export function createFeed(deps: FeedDeps): RunningFeed {
  const { clock, store, metrics, epoch = () => 0 } = deps;
  const settings = { ...feedDefaults, ...deps.settings };
  const { hub, localHub } = createHubs(deps, settings);
  const bookmarks = new BookmarkScheduler(clock, settings.bookmarkMs);
  const moves = new MoveHistory(epoch, deps.moveLog);
  const memory = new FeedMemory(settings.memoryBytes);
  const unjoined = new UnjoinedKeys(deps, hub);
  const dedup = { linker: new AttemptLinker(), unjoined, reads: sharingReads(deps) };
  const shared = { deps, settings, memory, ...dedup, hub, localHub, bookmarks, moves, epoch };
  const keyspaces = new SharedPolls<Keyspace | undefined>(clock, settings.keyspacePollMs);
  const schemas = new SharedPolls<number | undefined>(clock, settings.keyspacePollMs);
  // A poll can outlive its first subscription, so its reader must not hold that subscription's scope.
  const keyspaceReader = (caller: Caller, name: string) => () => store.keyspace(caller, name);
  const versionReader = (tenant: string) => async (last?: number) =>
    deps.pollSchemaVersion?.(tenant, last);
  const followers = new Set<KeyspaceFollower>();
  deps.onAdopted?.((before, after) => {
    const step = moves.record(before, after);
    // A split leaves every key on its replicas.
    if (!step && !after.move && after.epoch > before.epoch) return;
    for (const follower of followers) follower.relocate(step);
  });
  return {
    hub,
    memory,
    sourcesChanged: () => [hub, localHub].forEach((each) => each.sourcesChanged()),
    async subscribe(caller, args) {
      const keyspace = await requireIndexedKeyspace(deps, caller, args);
      const request = { caller, keyspace, args };
      // The cursor may come from a gateway that is ahead. Only its topology shows whether the keys have moved.
      if (resumedEpoch(deps, request) > epoch()) await deps.refreshTopology?.();
      const first = createSubscription(shared, request);
      const follower = new KeyspaceFollower({
        clock,
        limits: settings,
        first,
        schemaVersion: args.schemaVersion,
        successor: (next, replacement) =>
          createSubscription(shared, { caller, keyspace: next, args, replacement }),
        onClose() {
          for (const stop of watches) stop();
          followers.delete(follower);
          metrics.subscriptions.dec();
        },
      });
      const { tenant } = caller;
      const watches = [
        keyspaces.watch(
          `${tenant}/${keyspace.name}`,
          keyspaceReader(caller, keyspace.name),
          (now) => follower.update(now),
        ),
      ];
      if (args.schemaVersion !== undefined)
        watches.push(
          schemas.watch(tenant, versionReader(tenant), (now) => follower.noteSchemaVersion(now)),
        );
      followers.add(follower);
      metrics.subscriptions.inc();
      await start(first, settings.readyMs).catch((error: unknown) =>
        follower.throw(error as Error),
      );
      return follower;
    },
    ...createSearches(deps),
    async close() {
      await Promise.all([...followers].map((follower) => follower.return()));
      unjoined.close();
      hub.close();
      localHub.close();
    },
  };
}

function createSearches(deps: FeedDeps): Pick<Feed, 'history' | 'writesSince' | 'pastEntries'> {
  const searchLimiter = new Limiter(searchLimits);
  const limited = <T>({ tenant }: Caller, search: () => Promise<T>): Promise<T> =>
    searchLimiter.run(search, tenant).catch((error: unknown) => {
      throw error instanceof QueueFullError ? tooManySearchesError() : error;
    });
  return {
    async history(caller, args) {
      const keyspace = await requireKeyspace(deps, caller, args.keyspace);
      const replicas = deps.replicasOf(keyspace, args.key);
      return readKeyHistory({ sources: deps.sources(), searchLimiter, replicas }, keyspace, args);
    },
    async writesSince(caller, name, args) {
      const keyspace = await requireKeyspace(deps, caller, name);
      return limited(caller, () => readWritesSince(deps, keyspace, args));
    },
    async pastEntries(caller, name, keys) {
      const keyspace = await requireKeyspace(deps, caller, name);
      return limited(caller, () => readPastEntries(deps, keyspace, keys));
    },
  };
}

function createHubs(deps: FeedDeps, { pollMs, lingerMs, maxQueuedCatchUps }: FeedSettings) {
  const options = { ...deps, pollMs, lingerMs, maxQueuedCatchUps };
  const sources = () => deps.sources().filter(({ id }) => !deps.isRemote?.(id));
  return { hub: new Hub(options), localHub: new Hub({ ...options, sources }) };
}

async function start({ subscription }: Generation, readyMs: number): Promise<void> {
  if ((await subscription.start(readyMs)) || subscription.queue.closed) return;
  throw new StoreError('QUORUM_UNAVAILABLE', 'Cannot subscribe: no replica is reachable.', {
    required: 1,
    alive: 0,
  });
}

/** Another gateway may have just created or built the index. `find` reloads the directory before it rejects an index. */
async function requireIndexedKeyspace(
  deps: Pick<FeedDeps, 'store'>,
  caller: Caller,
  args: ChangesArguments,
): Promise<Keyspace> {
  const { index } = args;
  const cached = await requireKeyspace(deps, caller, args.keyspace);
  if (typeof index !== 'string') return cached;
  const known = findIndex(cached, index);
  if (known?.isReady && !known.failure) return cached;
  const level = readLevelOf(feedLevelOf(cached, args));
  const probe = { keyspace: cached.name, index, keyPrefix: args.keyPrefix ?? undefined, first: 1 };
  await deps.store.find(caller, probe, { level }, { bypassesCache: true });
  return requireKeyspace(deps, caller, args.keyspace);
}

async function requireKeyspace(
  { store }: Pick<FeedDeps, 'store'>,
  caller: Caller,
  name: string,
): Promise<Keyspace> {
  const keyspace = await store.keyspace(caller, name);
  if (keyspace) return checkOpen(keyspace);
  throw keyspaceNotFound(name);
}
