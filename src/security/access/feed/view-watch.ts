import { StoreError } from '../../../base/errors.ts';
import type { Feed } from '../../../data/feed/change-event.ts';
import { keyspacesDecidingReads } from '../../../data/rules/lookup-effects.ts';
import type { Cancel } from '../../../base/runtime/clock.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { AccessDeps } from '../access-deps.ts';
import type { Lookup } from '../lookups/lookup-reader.ts';
import { byId } from '../lookups/lookups.ts';
import { ChangeHints, type StatesOf } from './change-hints.ts';
import type { View } from './view.ts';

export interface Watcher {
  readonly view: View;
  /** Called after every poll. `mayHaveChanged` reports changes to a looked-up keyspace since the previous one. */
  onPolled(mayHaveChanged: (keyspace: string) => boolean): void;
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

  /** `started` resolves once no change of a lookup can pass unnoticed. */
  watch(watcher: Watcher): { readonly stop: Cancel; readonly started: Promise<void> } {
    const { tenant, name } = watcher.view.request.keyspace;
    const id = `${tenant}/${name}`;
    const poll = this.#polls.get(id) ?? new KeyspacePoll(this.#deps, this.#feed, { tenant, name });
    this.#polls.set(id, poll);
    const stop = (): void => {
      if (!poll.watchers.delete(watcher) || poll.watchers.size > 0) return;
      poll.stop();
      this.#polls.delete(id);
    };
    return { stop, started: poll.add(watcher) };
  }
}

class KeyspacePoll {
  readonly watchers = new Set<Watcher>();
  readonly #deps: AccessDeps;
  readonly #feed: Feed;
  readonly #keyspace: { readonly tenant: string; readonly name: string };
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

  async add(watcher: Watcher): Promise<void> {
    this.watchers.add(watcher);
    const keyspaces = [...keyspacesDecidingReads(watcher.view.request.rules)];
    await Promise.all(keyspaces.map((keyspace) => this.#hintsOf(keyspace).started));
    watcher.view.keyspacesWithoutFeed = this.#keyspacesWithoutFeed();
  }

  stop(): void {
    this.#loop.stop();
    for (const hints of this.#hints.values()) hints.close();
  }

  async #poll(): Promise<void> {
    const { directory, lookupReader, coordinator } = this.#deps;
    const { tenant, name } = this.#keyspace;
    const states = new Map([...this.#hints].map(([other, hints]) => [other, hints.takeStates()]));
    // A failed read changes no view. Events are not delivered on old lookups in any case.
    const [keyspace, reads = []] = await Promise.all([
      Promise.resolve(directory.findRecent(tenant, name)).catch(ignoreUnavailable),
      lookupReader.read(tenant, this.#dueLookups()).catch(ignoreUnavailable),
    ]);
    const sinceMs = this.#lastPollMs;
    this.#lastPollMs = coordinator.clock.monotonicMs();
    const latest = byId(reads);
    const mayHaveChanged = (other: string) => this.#hintsOf(other).mayHaveChangedSince(sinceMs);
    const withoutFeed = this.#keyspacesWithoutFeed();
    for (const watcher of this.watchers) {
      watcher.view.keyspacesWithoutFeed = withoutFeed;
      watcher.view.compareStates((lookup) => (states.get(lookup.keyspace) ?? noStates)(lookup.key));
      // The feed itself reports a dropped keyspace.
      if (keyspace) watcher.view.compare(keyspace, latest);
      watcher.onPolled(mayHaveChanged);
    }
    if (this.watchers.size > 0) for (const hints of this.#hints.values()) hints.maintain();
  }

  #keyspacesWithoutFeed(): readonly string[] {
    return [...this.#hints].flatMap(([keyspace, { isLive }]) => (isLive ? [] : keyspace));
  }

  #dueLookups(): readonly Lookup[] {
    const due: Lookup[] = [];
    for (const { view } of this.watchers)
      for (const lookup of view.request.lookups.values())
        if (this.#hintsOf(lookup.keyspace).shouldReread(lookup)) due.push(lookup);
    return due;
  }

  #hintsOf(keyspace: string): ChangeHints {
    let hints = this.#hints.get(keyspace);
    if (hints) return hints;
    const subscribe = () =>
      this.#feed.subscribe({ tenant: this.#keyspace.tenant }, { keyspace, reportsSkipped: true });
    hints = new ChangeHints(this.#deps.coordinator.clock, subscribe);
    this.#hints.set(keyspace, hints);
    return hints;
  }
}

function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error;
}
