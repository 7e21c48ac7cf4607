import type { AttemptLinker } from '../../../replication/causality/attempt-linker.ts';
import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import { checkUsable, keyPrefixOf, requireIndex } from '../../service/indexes/index-lookup.ts';
import { toEntry } from '../../service/entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { canExpireInPart } from '../../metadata/indexes/catalog-changes.ts';
import { levels } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import type { Caller } from '../../service/store.ts';
import type { BookmarkScheduler } from './bookmarks.ts';
import type { ChangeEvent, ChangesArguments } from '../change-event.ts';
import { encodeFeedCursor, type FeedCursor } from '../resume/feed-cursor.ts';
import { feedLevelOf, readLevelOf, type FeedLevel } from './feed-level.ts';
import {
  cannotStayRaisedError,
  confirmingGroups,
  lostQuorumError,
  servingLevel,
  staysLocal,
} from './regional-scope.ts';
import type { FeedMemory } from '../feed-memory.ts';
import type { FeedDeps, FeedSettings } from '../feed-options.ts';
import { verifyFeedCursor } from '../keyspaces/generations.ts';
import type { Hub } from '../hub/hub.ts';
import { Holders } from '../keyspaces/holders.ts';
import type { Generation } from '../keyspaces/keyspace-follower.ts';
import { LiveQuery } from '../query/live-query.ts';
import { conversionStages, droppedIndexError, isConvertedSince } from '../query/query-index.ts';
import { createLookup, detectingErasure, type SharedReads } from './lookup.ts';
import type { MoveHistory } from '../keyspaces/moves.ts';
import { readMatches, readSnapshot } from './snapshot.ts';
import { MergeHistory } from '../dedup/merge-history.ts';
import { clockSlackUs, newestTimeUs } from '../dedup/newest.ts';
import type { UnjoinedKeys } from '../dedup/unjoined-keys.ts';
import { SeenKeys } from '../dedup/seen-keys.ts';
import {
  cursorBinding,
  parseConditions,
  parseSelections,
  parseSelector,
  type Selector,
} from '../selector.ts';
import { transactionOf } from '../transaction-of.ts';
import { Subscription } from './subscription.ts';
import type { CommonOptions, Replacement, SubscriptionOptions } from './contract.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';
import { canMintTwice, reachesEnough } from './stall-watch.ts';
import type { Cell } from '../../../replication/causality/cell.ts';

export interface SharedFeedState {
  readonly deps: FeedDeps;
  readonly settings: FeedSettings;
  readonly memory: FeedMemory;
  readonly reads: SharedReads;
  readonly linker: AttemptLinker;
  readonly unjoined: UnjoinedKeys;
  readonly hub: Hub;
  /** Tails only this region's replicas, so that no event waits for a read of a distant log. */
  readonly localHub: Hub;
  readonly bookmarks: BookmarkScheduler;
  readonly moves: MoveHistory;
  readonly epoch: () => number;
}

interface SubscriptionRequest {
  readonly caller: Caller;
  readonly keyspace: Keyspace;
  readonly args: ChangesArguments;
  /** Set if it takes over from an open subscription. */
  readonly replacement?: Replacement;
}

/** Creates a subscription to one generation of a keyspace, without starting it. Throws if the arguments are invalid. */
export function createSubscription(
  shared: SharedFeedState,
  request: SubscriptionRequest,
): Generation {
  const { deps, bookmarks, moves, epoch } = shared;
  const { store, clock, log } = deps;
  const { caller, keyspace, args } = request;
  const { name, storageName } = keyspace;
  const requested = feedLevelOf(keyspace, args);
  const selector = selectorOf(request);
  const resumed = resumedCursor(deps, request, selector);
  const after = typeof resumed === 'string' ? replayCursor(clock.nowMs(), epoch()) : resumed;
  const holders = new Holders(deps, keyspace, selector);
  const level = servingLevel(deps, holders, { requested, after });
  const isLocal = staysLocal(deps, keyspace, level);
  if (isLocal) holders.stayLocal();
  const hub = isLocal ? shared.localHub : shared.hub;
  const subscribedAtMs = after?.subscribedAtMs ?? clock.nowMs();
  const latest = (): Keyspace => generation.keyspace;
  const hasMovedSince = (since: number): boolean =>
    moves.mayHaveMovedSince(since, { keyspace: latest(), selector });
  const hasMoved =
    after !== undefined && moves.mayHaveMovedSince(after.epoch, { keyspace, selector });
  const common: CommonOptions = {
    hub,
    holders,
    memory: shared.memory,
    bookmarks,
    clock,
    log,
    after,
    subscribedAtMs,
    epoch,
    hasMovedSince,
    readsFormerLogs: level === 'ONE' && keepFormerHolders(deps, holders, { after, hasMoved }),
    replacement: typeof resumed === 'string' ? resumed : undefined,
    foreignGap: after?.points.keys().some((id) => deps.isRemote?.(id)) ? 'region' : undefined,
    reachesEnough: () => reachesEnough(holders, { level, keyspace }, (id) => hub.isLive(id)),
    isDropped: async () => (await store.keyspace(caller, name))?.storageName !== storageName,
  };
  const toEvent = createEventFactory({ deps, caller, keyspace: latest, selector });
  const parts = { ...request, common, level, isLocal, selector, latest, toEvent };
  const index = selector.selections?.[0]?.index;
  const generation: Generation = {
    keyspace,
    subscription: assemble(shared, parts),
    check: (found) =>
      (index && droppedIndexError(index, { known: keyspace, latest: found })) ??
      (level === requested ? undefined : cannotStayRaisedError(deps, found, holders)) ??
      (level === 'LOCAL_QUORUM' ? lostQuorumError(deps, found, isLocal) : undefined),
    isOutdated: (found) =>
      index !== undefined && isConvertedSince(index, { known: keyspace, latest: found }),
    relocate(step) {
      const { added, dropped } = holders.update(latest(), level === 'ONE');
      // Copies are not logged, so a state that waits for more reports would wait forever. At ONE, nothing is lost if the
      // subscription gains its replicas in time.
      const mayLose = step !== undefined && (level !== 'ONE' || step.mayMissJoint);
      const needsGap =
        dropped.length > 0 || (mayLose && step.affects({ keyspace: latest(), selector }));
      if (needsGap || added.length + holders.former.length > 0)
        generation.subscription.onMove({ added, dropped, needsGap });
    },
  };
  return generation;
}

/**
 * Adds the replicas that may have logged a change since the cursor. After a move, that can be any. Returns false if the
 * cursor lists one that has left the configuration.
 */
function keepFormerHolders(
  { sources }: FeedDeps,
  holders: Holders,
  { after, hasMoved }: { after: FeedCursor | undefined; hasMoved: boolean },
): boolean {
  const known = sources().map(({ id }) => id);
  holders.keep(hasMoved ? known : known.filter((id) => after?.points.has(id)));
  return after?.points.keys().every((id) => holders.replicas.includes(id)) ?? true;
}

function createSeen(
  { deps, settings, memory, linker }: SharedFeedState,
  { keyspace, level, latest, args, selector, isLocal, common: { after, subscribedAtMs } }: Parts,
): SeenKeys {
  // Another region's writes can arrive at any age, after a partition. Any repair can change what `find` returns.
  const isRegional = isLocal || (level === 'ONE' && keyspace.regions !== undefined);
  const acceptsAnyAge = isRegional || selector.selections !== undefined;
  const { join, isLww, merges } = policies[keyspace.conflicts];
  const holders = (key: string) => deps.replicasOf(latest(), key);
  // A resumed subscription has no history either, so it knows earlier writes only if they are reported again.
  const sinceUs = 1000 * deps.clock.nowMs() + clockSlackUs;
  return new SeenKeys({
    join,
    // Two quorums share a replica, which logs the record of both attempts itself.
    link: level === 'ONE' && !isLww ? (cell) => linker.link(cell, { merges }) : undefined,
    history: args.reportsSkipped
      ? new MergeHistory({ join, isLww, holders, sinceUs, memory })
      : undefined,
    // The replication factor can change, and the topology may show that before the directory does.
    need:
      level === 'ONE'
        ? undefined
        : (count) => levels[level].readNeed(Math.min(latest().replicationFactor, count)),
    holders,
    groups: confirmingGroups(deps, latest, level),
    isMoving: (key) => deps.isMoving?.(latest(), key) === true,
    memory,
    maxKeys: settings.maxKeys,
    maxChars: settings.maxChars,
    // Allow for writes in flight and for clock skew.
    oldBeforeUs: acceptsAnyAge ? 0 : (subscribedAtMs - settings.skewMs) * 1000,
    unsentUs: after ? (after.unsentUs ?? 0) : Infinity,
    nowMs: () => deps.clock.nowMs(),
  });
}

type ToEvent = SubscriptionOptions<ChangeEvent>['toEvent'];

interface Parts extends SubscriptionRequest {
  readonly common: CommonOptions;
  readonly level: FeedLevel;
  readonly isLocal: boolean;
  readonly selector: Selector;
  readonly latest: () => Keyspace;
  readonly toEvent: ToEvent;
}

function assemble(shared: SharedFeedState, parts: Parts): Subscription<ChangeEvent> {
  const { deps, settings: limits } = shared;
  const { caller, keyspace, args, common, selector, toEvent } = parts;
  const { store, clock } = deps;
  const { selections } = selector;
  const reading = { store, caller, keyspace, args, selector, level: readLevelOf(parts.level) };
  const [seen, lookup] = [createSeen(shared, parts), lookupOf(shared, parts)];
  const snapshot = args.snapshot ? () => readSnapshot(reading) : undefined;
  const { reportsSkipped } = args;
  const base = { ...common, ...observersOf(shared, parts), mayHideKeys: caller.role === 'USER' };
  const options = { ...base, selector, toEvent, limits, reportsSkipped, seen, lookup, snapshot };
  if (!selections) return new Subscription(options);
  const { queries, catchUpLimiter } = common.hub;
  const { merges, mintsDots } = policies[keyspace.conflicts];
  const fromQuorum = createLookup({ ...shared.reads, trustsQuorum: true }, reading);
  const { listsExpiring, isConverting } = requireIndex(keyspace, args.index ?? '');
  const readExpiring = (first: number) =>
    readMatches(reading, first, listsExpiring && !isConverting);
  const query = {
    ...{
      clock,
      selections,
      limits,
      seen,
      keyspace: parts.latest,
      readLimiter: queries.readLimiter,
    },
    reportsSkipped: reportsSkipped === true,
    hasOldCursor: common.after !== undefined && common.after.unsentUs === undefined,
    readsUpToUs: common.after && mintsDots ? (clock.nowMs() + limits.warmUpWindowMs) * 1000 : 0,
    read: (key: string, doubted?: Cell) => (doubted ? lookup(key, doubted) : fromQuorum(key)),
    scan: canExpireInPart(keyspace) ? { limiter: catchUpLimiter, read: readExpiring } : undefined,
  };
  return new Subscription(options, (subscriber, owner) => {
    const route = queries.open(subscriber, { ...selector, selections, merges });
    return new LiveQuery({ ...query, route }, owner);
  });
}

function observersOf(
  { deps: { clock }, unjoined }: SharedFeedState,
  { args: { onLogged }, keyspace, level, latest }: Parts,
): Pick<SubscriptionOptions<ChangeEvent>, 'onLogged' | 'unjoined'> {
  const notify = (key: string, cell: Cell, hasEvent: boolean): void => {
    const convert = async () =>
      withPauses(clock, () => toEntry(latest(), key, { cell, nowMs: clock.nowMs() }));
    onLogged?.({ key, cell, toEntry: hasEvent ? undefined : convert });
  };
  return {
    onLogged: onLogged && notify,
    unjoined: level === 'ONE' && canMintTwice(keyspace) ? unjoined.open(latest) : undefined,
  };
}

function lookupOf({ deps, settings, reads }: SharedFeedState, parts: Parts) {
  const { caller, keyspace, common, selector, level, isLocal } = parts;
  const lookupDeps = {
    ...reads,
    staysLocal: isLocal,
    // A live query has no warm-up, and so would often send a gap while a replica is down.
    trustsQuorum: isLocal || (selector.selections !== undefined && level !== 'ONE'),
    // Clearing started with the transition into the current epoch.
    isClearing: () => deps.isClearing?.() === true && common.hasMovedSince(common.epoch() - 1),
    purgedUpToUs: () => (deps.clock.nowMs() - settings.purgeAfterMs) * 1000 + clockSlackUs,
  };
  const lookup = createLookup(lookupDeps, { caller, keyspace, level: readLevelOf(level) });
  return detectingErasure(lookup, lookupDeps, keyspace);
}

function selectorOf({ caller, keyspace, args }: SubscriptionRequest): Selector {
  const names = { tenant: caller.tenant, storageName: keyspace.storageName };
  const selector = parseSelector(names, args);
  if (typeof args.index !== 'string') return selector;
  const index = checkUsable(requireIndex(keyspace, args.index));
  const selections = parseSelections(index, args);
  // As in `find`, a condition on the partition field implies a key prefix.
  const keyPrefix = keyPrefixOf(keyspace, index, parseConditions(args));
  return { ...parseSelector(names, { ...args, keyPrefix }), selections };
}

/** Returns the epoch of the cursor that the subscription resumes from, or 0. Throws if the cursor is invalid. */
export function resumedEpoch(deps: FeedDeps, request: SubscriptionRequest): number {
  if (typeof request.args.after !== 'string') return 0;
  const resumed = resumedCursor(deps, request, selectorOf(request));
  return typeof resumed === 'object' ? resumed.epoch : 0;
}

function resumedCursor(
  { signer }: FeedDeps,
  request: SubscriptionRequest,
  selector: Selector,
): FeedCursor | Replacement | undefined {
  const {
    keyspace,
    args: { after, index },
    replacement,
  } = request;
  if (replacement) return replacement;
  if (typeof after !== 'string') return undefined;
  const stages = () =>
    conversionStages(keyspace, index ?? '').map((stage) =>
      selectorOf({ ...request, keyspace: stage }),
    );
  return verifyFeedCursor(signer, after, { keyspace, selector, stages });
}

/**
 * A cursor without log positions. The subscription then starts with a gap and reads the last `skewMs` of each log, so
 * it also delivers the keys that were written to the new keyspace before the gateway noticed it.
 */
function replayCursor(nowMs: number, epoch: number): FeedCursor {
  return { createdAtMs: nowMs, subscribedAtMs: nowMs, epoch, horizonUs: 0, points: new Map() };
}

const gapRequestOf = ({ requestGap }: { requestGap?: () => void }) => requestGap && { requestGap };

function createEventFactory(options: {
  deps: FeedDeps;
  caller: Caller;
  keyspace: () => Keyspace;
  selector: Selector;
}): ToEvent {
  const { deps, caller, keyspace, selector } = options;
  const toEvent = (...[message, seenMs]: Parameters<ToEvent>): ChangeEvent => {
    const cursor = deps.signer.sign(
      'bookmark',
      cursorBinding(selector),
      encodeFeedCursor(message.cursor),
    );
    switch (message.kind) {
      case 'bookmark':
        return {
          __typename: 'FeedBookmark',
          cursor,
          ...(message.isStalled && { isStalled: true }),
        };
      case 'gap':
        return { __typename: 'FeedGap', cursor, reason: message.reason };
      case 'left': {
        const { key, skipped: cell, transaction, isUncertain } = message;
        const skipped =
          cell && toEntry(keyspace(), key, { cell, nowMs: newestTimeUs(cell) / 1000 });
        return {
          __typename: 'EntryLeft',
          cursor,
          key,
          seenMs,
          ...gapRequestOf(message),
          ...(skipped && { skipped }),
          ...(isUncertain && { isUncertain }),
          ...(transaction === undefined ? {} : { transaction }),
        };
      }
      case 'changed': {
        const expiredAtMs = message.expired ? (deletedAtMs(message.cell) ?? 0) : 0;
        const nowMs = message.atMs ?? Math.max(deps.clock.nowMs(), expiredAtMs);
        const entry = toEntry(keyspace(), message.key, { cell: message.cell, nowMs });
        return {
          __typename: 'EntryChanged',
          cursor,
          entry,
          seenMs,
          confirmedBy: message.confirmedBy,
          ...gapRequestOf(message),
          ...transactionOf(message.cell, nowMs),
          // Signed lazily, because most operations do not select it.
          get session() {
            return deps.sessionAfter(caller, entry);
          },
        };
      }
    }
  };
  return (message, seenMs) => {
    deps.metrics.feedEvents.inc({ kind: message.kind });
    return withPauses(deps.clock, () => toEvent(message, seenMs));
  };
}
