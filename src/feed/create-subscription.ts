import { goneAt } from '../causality/gone.ts';
import { entryOf } from '../consistency/entry.ts';
import type { Keyspace } from '../consistency/keyspaces/keyspace.ts';
import { levels } from '../consistency/levels.ts';
import { policies } from '../consistency/policies.ts';
import type { Caller } from '../consistency/store.ts';
import type { Bookmarks } from './bookmarks.ts';
import type { ChangeEvent, ChangesArguments } from './change-event.ts';
import { encodeFeedCursor, type FeedCursor } from './feed-cursor.ts';
import { feedLevelOf } from './feed-level.ts';
import type { FeedDependencies, FeedSettings } from './feed-options.ts';
import { openFeedCursor } from './generations.ts';
import type { Hub } from './hub.ts';
import type { Generation } from './keyspace-follower.ts';
import { lookupOf } from './lookup.ts';
import type { MoveHistory } from './moves.ts';
import { presentEntries } from './present-entries.ts';
import { SeenKeys } from './seen-keys.ts';
import { bindingOf, selectorOf, type Selector } from './selector.ts';
import { Subscription } from './subscription.ts';
import type { Told } from './told.ts';

/** The parts that all subscriptions of a gateway share. */
export interface FeedParts {
  readonly deps: FeedDependencies;
  readonly settings: FeedSettings;
  readonly hub: Hub;
  readonly bookmarks: Bookmarks;
  readonly moves: MoveHistory;
  readonly epoch: () => number;
}

interface SubscriptionRequest {
  readonly caller: Caller;
  readonly keyspace: Keyspace;
  readonly args: ChangesArguments;
  /** The subscriber has followed an earlier keyspace of this name until now. */
  readonly isSuccessor?: boolean;
}

/** Creates a subscription to one generation of a keyspace, without starting it. Throws if the arguments are invalid. */
export function createSubscription(parts: FeedParts, request: SubscriptionRequest): Generation {
  const { deps, settings, hub, bookmarks, moves, epoch } = parts;
  const { caller, keyspace, args } = request;
  const { name, storageName } = keyspace;
  const level = feedLevelOf(keyspace, args);
  const readLevel = level === 'ALL' ? 'ALL' : 'QUORUM';
  const selector = selectorOf({ tenant: caller.tenant, storageName }, args);
  const resumed = resumedCursor(deps, request, selector);
  const after = resumed === 'replaced' ? replayCursor(deps.clock.nowMs(), epoch()) : resumed;
  const bornMs = after?.bornMs ?? deps.clock.nowMs();
  const latest = (): Keyspace => generation.keyspace;
  const hasMovedSince = (since: number): boolean =>
    moves.mayHaveMovedSince(since, { keyspace: latest(), selector });
  // The step into the present epoch began the clearing.
  const isClearing = (): boolean => deps.isClearing?.() === true && hasMovedSince(epoch() - 1);
  const seen = new SeenKeys({
    join: policies[keyspace.conflicts].join,
    // The replication factor can change, and the topology may show that before the directory does.
    need:
      level === 'ONE'
        ? undefined
        : (holders) => levels[level].readNeed(Math.min(latest().replicationFactor, holders)),
    holders: (key) => deps.replicasOf(latest(), key),
    keysMax: settings.keysMax,
    charsMax: settings.charsMax,
    // Some time for what was under way, and for clocks that differ.
    bornUs: (bornMs - settings.skewMs) * 1000,
    nowMs: () => deps.clock.nowMs(),
  });
  const { store, clock, log } = deps;
  const subscription = new Subscription<ChangeEvent>({
    ...{ hub, bookmarks, clock, log, selector, seen, after, bornMs, epoch, hasMovedSince },
    isReplacement: resumed === 'replaced',
    limits: settings,
    make: eventMaker({ deps, caller, keyspace: latest, selector }),
    lookup: lookupOf({ store, isClearing }, { caller, keyspace, level: readLevel }),
    snapshot: args.snapshot
      ? () => presentEntries({ store, caller, what: args, level: readLevel, storageName })
      : undefined,
    isDropped: async () => (await store.keyspace(caller, name))?.storageName !== storageName,
  });
  const generation = { subscription, keyspace };
  return generation;
}

function resumedCursor(
  { sealer }: FeedDependencies,
  { keyspace, args: { after }, isSuccessor }: SubscriptionRequest,
  selector: Selector,
): FeedCursor | 'replaced' | undefined {
  if (isSuccessor) return 'replaced';
  if (typeof after !== 'string') return undefined;
  return openFeedCursor(sealer, after, { keyspace, selector });
}

/**
 * A cursor without log positions. The subscription then starts with a gap and reads the last `skewMs` of each log, so it
 * also delivers the keys that were written to the new keyspace before the gateway noticed it.
 */
function replayCursor(nowMs: number, epoch: number): FeedCursor {
  return { madeAtMs: nowMs, bornMs: nowMs, epoch, learntUs: 0, places: new Map() };
}

/** Clothes what a subscription tells as an event of the API, with its cursor sealed. */
function eventMaker(parts: {
  deps: FeedDependencies;
  caller: Caller;
  keyspace: () => Keyspace;
  selector: Selector;
}): (told: Told) => ChangeEvent {
  const { deps, caller, keyspace, selector } = parts;
  return (told) => {
    deps.metrics.feedEvents.inc({ kind: told.kind });
    const cursor = deps.sealer.seal('bookmark', bindingOf(selector), encodeFeedCursor(told.cursor));
    switch (told.kind) {
      case 'bookmark':
        return { __typename: 'FeedBookmark', cursor };
      case 'gap':
        return { __typename: 'FeedGap', cursor, reason: told.reason };
      case 'changed': {
        const endedMs = told.expired ? (goneAt(told.cell) ?? 0) : 0;
        const nowMs = Math.max(deps.clock.nowMs(), endedMs);
        const entry = entryOf(keyspace(), told.key, { cell: told.cell, nowMs });
        return {
          __typename: 'EntryChanged',
          cursor,
          entry,
          confirmedBy: told.confirmedBy,
          // Signed only when the operation selects it: most do not.
          get session() {
            return deps.sessionAfter(caller, entry);
          },
        };
      }
    }
  };
}
