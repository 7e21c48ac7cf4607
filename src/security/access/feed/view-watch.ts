import { StoreError } from '../../../base/errors.ts';
import type { Feed } from '../../../data/feed/change-event.ts';
import type { Cancel } from '../../../base/runtime/clock.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { AccessDeps } from '../access-deps.ts';
import type { Lookup } from '../lookups/lookup-reader.ts';
import { byId } from '../lookups/lookups.ts';
import { ChangeHints, type StatesOf } from './change-hints.ts';
import { wholeFeedOf, type LookupFeed } from './lookup-feeds.ts';
import type { View } from './view.ts';

export interface Watcher {
  view: View;
  /** Called after every poll. `mayHaveChanged` reports changes to a looked-up keyspace since the previous one. */
  onPolled(view: View, mayHaveChanged: (keyspace: string) => boolean): void;
}

export interface Watch {
  readonly stop: Cancel;
  replace(view: View): void;
  /** Returns true while too few replicas respond to report the changes of the view's lookups. */
  isStalled(): boolean;
  /** Follows the feeds of the watcher's current view. Resolves once no change of a lookup can pass unnoticed. */
  follow(): Promise<void>;
}

const pollMs = 400;
const noStates: StatesOf = () => [];

/** Notices when the rules or lookups of quiet subscriptions change. The subscriptions to one keyspace share a poll. */
export class ViewWatch {
  readonly #deps: AccessDeps;
  readonly #feed: Feed;
  readonly #polls = new Map<string, KeyspacePoll>();

  constructor(deps: AccessDeps, feed: Feed) {
    this.#deps = deps;
    this.#feed = feed;
  }

  watch(watcher: Watcher): Watch {
    const { tenant, name } = watcher.view.request.keyspace;
    const id = `${tenant}/${name}`;
    const poll = this.#polls.get(id) ?? new KeyspacePoll(this.#deps, this.#feed, { tenant, name });
    this.#polls.set(id, poll);
    const stop = (): void => {
      if (!poll.watchers.delete(watcher) || poll.watchers.size > 0) return;
      poll.stop();
      this.#polls.delete(id);
    };
    poll.watchers.add(watcher);
    const replace = (view: View): void => {
      view.isFeedDown = watcher.view.isFeedDown;
      watcher.view = view;
    };
    return {
      stop,
      replace,
      follow: () => poll.follow(watcher),
      isStalled: () => poll.isStalled(watcher),
    };
  }
}

class KeyspacePoll {
  readonly watchers = new Set<Watcher>();
  readonly #deps: AccessDeps;
  readonly #feed: Feed;
  readonly #keyspace: { readonly tenant: string; readonly name: string };
  /** By the ID of their feed. */
  readonly #hints = new Map<string, ChangeHints>();
  readonly #loop: Loop;
  #lastPollMs: number;

  constructor(deps: AccessDeps, feed: Feed, keyspace: { tenant: string; name: string }) {
    const { clock, log } = deps.coordinator;
    this.#deps = deps;
    this.#feed = feed;
    this.#keyspace = keyspace;
    this.#lastPollMs = clock.monotonicMs();
    this.#loop = repeat({ clock, log, name: 'access', everyMs: pollMs }, () => this.#poll());
  }

  async follow(watcher: Watcher): Promise<void> {
    const { view } = watcher;
    const { feeds, request } = view;
    if (!this.watchers.has(watcher)) return;
    view.isFeedDown = this.#isFeedDown;
    await Promise.all(feeds.byId.values().map((feed) => this.#hintsOf(feed).started));
    // The client could still read a state from before the feed's start, or from before the view's first poll.
    const hintsOf = (lookup: Lookup) => this.#hints.get(feeds.of(lookup).id);
    view.compareStates((lookup) => hintsOf(lookup)?.statesMissedBy(lookup) ?? []);
    const earlier = [...request.lookups.values()].filter((one) => hintsOf(one)?.isAheadOf(one));
    if (earlier.length === 0) return;
    const { tenant } = this.#keyspace;
    const reads = await this.#deps.lookupReader.read(tenant, earlier).catch(ignoreUnavailable);
    view.compare(request.keyspace, byId(reads ?? []));
  }

  isStalled({ view }: Watcher): boolean {
    return view.feeds.byId.keys().some((id) => this.#hints.get(id)?.isStalled);
  }

  stop(): void {
    this.#loop.stop();
    for (const hints of this.#hints.values()) hints.close();
  }

  async #poll(): Promise<void> {
    const { directory, lookupReader, coordinator } = this.#deps;
    const { tenant, name } = this.#keyspace;
    const states = new Map([...this.#hints].map(([id, hints]) => [id, hints.takeStates()]));
    // A failed read changes no view. Events are not delivered on old lookups in any case.
    const [keyspace, reads = []] = await Promise.all([
      Promise.resolve(directory.findRecent(tenant, name)).catch(ignoreUnavailable),
      lookupReader.read(tenant, this.#dueLookups()).catch(ignoreUnavailable),
    ]);
    const sinceMs = this.#lastPollMs;
    this.#lastPollMs = coordinator.clock.monotonicMs();
    const latest = byId(reads);
    const mayHaveChanged = (other: string) =>
      this.#hintsOf(wholeFeedOf(other)).mayHaveChangedSince(sinceMs);
    for (const watcher of this.watchers) {
      const { view } = watcher;
      view.compareStates((lookup) =>
        (states.get(view.feeds.of(lookup).id) ?? noStates)(lookup.key),
      );
      // The feed itself reports a dropped keyspace.
      if (keyspace) view.compare(keyspace, latest);
      watcher.onPolled(view, mayHaveChanged);
    }
    this.#closeUnusedFeeds();
    if (this.watchers.size > 0) for (const hints of this.#hints.values()) hints.maintain();
  }

  readonly #isFeedDown = ({ id }: LookupFeed): boolean => this.#hints.get(id)?.isLive === false;

  #closeUnusedFeeds(): void {
    const unused = new Map(this.#hints);
    for (const { view } of this.watchers) {
      if (unused.size === 0) return;
      const { feeds, request } = view;
      for (const id of feeds.byId.keys()) unused.delete(id);
      for (const lookup of request.lookups.values()) unused.delete(feeds.of(lookup).id);
    }
    for (const [id, hints] of unused) {
      hints.close();
      this.#hints.delete(id);
    }
  }

  #dueLookups(): readonly Lookup[] {
    const due: Lookup[] = [];
    for (const { view } of this.watchers)
      for (const lookup of view.request.lookups.values())
        if (this.#hintsOf(view.feeds.of(lookup)).shouldReread(lookup)) due.push(lookup);
    return due;
  }

  #hintsOf({ id, keyspace, key }: LookupFeed): ChangeHints {
    let hints = this.#hints.get(id);
    if (hints) return hints;
    const { tenant } = this.#keyspace;
    hints = new ChangeHints(this.#deps.coordinator.clock, (onLogged) =>
      this.#feed.subscribe({ tenant }, { keyspace, key, reportsSkipped: true, onLogged }),
    );
    this.#hints.set(id, hints);
    return hints;
  }
}

function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error;
}
