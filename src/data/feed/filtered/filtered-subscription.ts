import { hash } from 'node:crypto';
import { StoreError } from '../../../base/errors.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import type { Entry } from '../../service/store.ts';
import type { ChangeEvent } from '../change-event.ts';
import { eventSize } from '../subscription/contract.ts';
import { EventQueue } from '../subscription/event-queue.ts';
import type { Events, LiveFilter, Source } from './contract.ts';
import { HeldKeys, type HeldKeyLimits } from './held-keys.ts';

export interface FilteredLimits extends HeldKeyLimits {
  /** The minimum time from any gap to one that a related record causes. */
  readonly gapIntervalMs: number;
}

export interface FilteredOptions {
  readonly clock: Clock;
  /** Returns the filter under the tenant's current schema. It is called for every event of the source. */
  readonly currentFilter: () => LiveFilter | Promise<LiveFilter>;
  readonly after?: string | undefined;
  readonly snapshot?: boolean | undefined;
  readonly limits?: Partial<FilteredLimits> | undefined;
  /** If true, a match that stays a match with the same link causes no event. */
  readonly isRelated?: boolean;
}

const defaultLimits: FilteredLimits = {
  maxKeys: 10_000,
  maxSeedKeys: 5_000,
  maxSpareDepartures: 100,
  gapIntervalMs: 2_000,
};

export const filterGapReasons = {
  related: 'A related record has changed, which may change the result of the filter.',
  resumed: 'The result of the filter may have changed while you were disconnected.',
  replaced: 'A schema push has changed how the filter is followed.',
  untracked: 'A record may have entered or left the filter.',
} as const;

/** The source has the real queue. This one holds a few events, and has capacity for a gap after them. */
const queueLimits = { maxLength: 8, maxSize: Infinity };

type EntryChanged = Extract<ChangeEvent, { __typename: 'EntryChanged' }>;

/** Subscribes to the entries that enter, change within and leave a filter. See docs/internals/change-feed.md. */
export async function subscribeFiltered(options: FilteredOptions): Promise<Events> {
  const subscription = new FilteredSubscription(options);
  await subscription.start().catch(async (error: unknown) => {
    await subscription.queue.return();
    throw error;
  });
  return subscription.queue;
}

/** A filter with its open source. It is replaced when the filter changes or its index is dropped. */
interface Run {
  readonly filter: LiveFilter;
  readonly events: Events;
  readonly held: HeldKeys;
  /** Ends every cursor, and identifies the filter and its source. */
  readonly suffix: string;
  readonly isResumed: boolean;
  /** The source's cursor of the last event that was handled. */
  cursor: string;
}

class FilteredSubscription {
  readonly queue = new EventQueue<ChangeEvent>(queueLimits, () => this.#close());
  readonly #options: FilteredOptions;
  readonly #limits: FilteredLimits;
  /** The current run's source, and the subscriptions to its related filters. */
  readonly #streams = new Set<Events>();
  #run!: Run;
  #isInSnapshot: boolean;
  /** True while the subscriber has nothing but the events of its first snapshot. */
  #hasOnlySnapshot: boolean;
  #lastGapMs = -Infinity;
  #cancelGap: Cancel | undefined;
  #hasFailed = false;
  /** Events and gaps are handled one at a time, in order. */
  #work: Promise<void> = Promise.resolve();

  constructor(options: FilteredOptions) {
    this.#options = options;
    this.#limits = { ...defaultLimits, ...options.limits };
    this.#isInSnapshot = options.snapshot === true;
    this.#hasOnlySnapshot = this.#isInSnapshot && options.after === undefined;
  }

  /** Holds the opening bookmark until the keys are seeded, so that they include every key that the client reads later. */
  start(): Promise<void> {
    const started = this.#start();
    this.#work = started.catch(() => undefined);
    return started;
  }

  async #start(): Promise<void> {
    const { after, currentFilter } = this.#options;
    const run = await this.#open(await currentFilter(), after);
    // A resumed subscriber holds keys that no seed can find.
    if (!run.isResumed) await run.held.seed();
    const needsGap = after !== undefined && !run.isResumed;
    // Reuse the old cursor, so that a client that disconnects before the gap gets the gap again.
    this.#push({ __typename: 'FeedBookmark', cursor: needsGap ? after : this.#cursor() });
    if (needsGap) this.#pushGap(filterGapReasons.resumed);
    void this.#pump();
  }

  async #open(filter: LiveFilter, after: string | undefined): Promise<Run> {
    const { clock, limits } = this.#options;
    this.#closeStreams();
    for (const related of filter.related) {
      const options = { clock, limits, currentFilter: () => related, isRelated: true };
      void this.#watch(this.#own(await subscribeFiltered(options)));
    }
    const opened = await openSource(filter, { after, snapshot: this.#isInSnapshot });
    const first = await this.#own(opened.events).next();
    const cursor = first.done === true ? '' : first.value.cursor;
    this.#run = { ...opened, filter, cursor, held: new HeldKeys(filter, this.#limits) };
    return this.#run;
  }

  /** Every event of a related filter, except a bookmark, may change the result. */
  async #watch(events: Events): Promise<void> {
    try {
      for await (const { __typename } of events)
        if (__typename !== 'FeedBookmark') this.#requestGap(filterGapReasons.related);
      if (this.#streams.has(events)) await this.queue.return();
    } catch (error) {
      if (this.#streams.has(events)) this.#fail(error);
    }
  }

  async #pump(): Promise<void> {
    while (!this.queue.closed && !this.#hasFailed) {
      await this.queue.waitForCapacity();
      const task = await this.#run.events.next().then(
        (step) => () => (step.done === true ? void this.queue.return() : this.#handle(step.value)),
        (error: unknown) => () => this.#recover(error),
      );
      await this.#enqueue(task);
    }
  }

  /** The subscriber did not choose the source's index, so it need not notice that the index was dropped. */
  async #recover(error: unknown): Promise<void> {
    if (!(error instanceof StoreError) || error.details['field'] !== 'index') throw error;
    await this.#replace(await this.#currentFilter());
  }

  async #replace(filter: LiveFilter): Promise<void> {
    await this.#open(filter, undefined);
    await this.#sendGap(filterGapReasons.replaced);
  }

  async #currentFilter(): Promise<LiveFilter> {
    try {
      return await this.#options.currentFilter();
    } catch (error) {
      // The operation is validated for each event, which gives the usual error if a push has removed a field.
      this.#push({ __typename: 'FeedBookmark', cursor: this.#cursor() });
      throw error;
    }
  }

  async #handle(event: ChangeEvent): Promise<void> {
    const run = this.#run;
    const filter = await this.#currentFilter();
    if (filter.id !== run.filter.id) return this.#replace(filter);
    run.cursor = event.cursor;
    switch (event.__typename) {
      case 'FeedGap':
        return this.#sendGap(event.reason);
      case 'FeedBookmark':
        this.#isInSnapshot = this.#hasOnlySnapshot = false;
        this.#forward(event);
        break;
      case 'EntryLeft':
        if (event.skipped) await this.#handleSkipped(event.skipped);
        else if (this.#remove(event.key, { isGone: true })) this.#forward(event);
        break;
      case 'EntryChanged':
        await this.#handleChange(event);
    }
    if (run.held.needsSeed) this.#requestGap(filterGapReasons.untracked);
  }

  async #handleChange(event: EntryChanged): Promise<void> {
    const { filter, held } = this.#run;
    const { entry, transaction } = event;
    if (entry.live.length === 0) {
      if (this.#remove(entry.key, { isGone: true })) this.#forward(event);
      return;
    }
    const isMatch = await filter.matches(entry);
    if (isMatch === undefined) this.#requestGap(filterGapReasons.untracked);
    else if (isMatch) {
      if (this.#options.isRelated && held.hasSame(entry)) return;
      held.add(entry);
      this.#forward(event);
    } else if (this.#remove(entry.key, { isGone: false })) this.#pushLeft(entry.key, transaction);
  }

  /** The subscriber's own read may have returned a state that the feed skipped. Its successor was handled before. */
  async #handleSkipped(entry: Entry): Promise<void> {
    const { filter, held } = this.#run;
    const isHeld = held.has(entry.key);
    const isCovered = this.#options.isRelated ? held.hasSame(entry) : isHeld;
    if (isCovered || entry.live.length === 0 || (await filter.matches(entry)) === false) return;
    // An unknown key may match now. The gap cannot wait, because the next cursor would pass this report.
    if (isHeld === undefined) await this.#sendGap(filterGapReasons.untracked);
    else this.#pushLeft(entry.key, undefined);
  }

  /** Returns true if the subscriber must hear that the key does not match. */
  #remove(key: string, departure: { isGone: boolean }): boolean {
    const { held } = this.#run;
    if (this.#hasOnlySnapshot && held.has(key) === undefined) return false;
    return held.remove(key, departure);
  }

  /** Sends a gap as soon as the previous one is old enough. */
  #requestGap(reason: string): void {
    if (this.#cancelGap || this.queue.closed) return;
    const { clock } = this.#options;
    const delayMs = this.#lastGapMs + this.#limits.gapIntervalMs - clock.monotonicMs();
    const send = async (): Promise<void> => {
      await this.queue.waitForCapacity();
      if (this.#cancelGap === cancel) await this.#sendGap(reason);
    };
    const cancel = clock.after(Math.max(0, delayMs), () => void this.#enqueue(send));
    this.#cancelGap = cancel;
  }

  /** Covers the requests so far. One that arrives during the seed may be missing from it, and needs another gap. */
  async #sendGap(reason: string): Promise<void> {
    this.#cancelRequestedGap();
    this.#lastGapMs = this.#options.clock.monotonicMs();
    await this.#run.held.seed();
    this.#pushGap(reason);
  }

  #cancelRequestedGap(): void {
    this.#cancelGap?.();
    this.#cancelGap = undefined;
  }

  #pushGap(reason: string): void {
    this.#hasOnlySnapshot = false;
    this.#lastGapMs = this.#options.clock.monotonicMs();
    this.#push({ __typename: 'FeedGap', cursor: this.#cursor(), reason });
  }

  #pushLeft(key: string, transaction: string | undefined): void {
    const cursor = this.#cursor();
    this.#push({ __typename: 'EntryLeft', cursor, key, ...(transaction && { transaction }) });
  }

  /** Inherits from the event, because a copy would sign its session token. */
  #forward(event: ChangeEvent): void {
    this.#push(Object.create(event, { cursor: { value: this.#cursor() } }) as ChangeEvent);
  }

  #push(event: ChangeEvent): void {
    if (!this.#hasFailed) this.queue.push({ create: () => event, size: eventSize(event) });
  }

  #cursor(): string {
    return this.#run.cursor + this.#run.suffix;
  }

  #enqueue(task: () => Promise<void> | void): Promise<void> {
    const run = () => (this.#hasFailed || this.queue.closed ? undefined : task());
    return (this.#work = this.#work.then(run).catch((error: unknown) => this.#fail(error)));
  }

  #fail(error: unknown): void {
    this.#hasFailed = true;
    this.queue.fail(error instanceof Error ? error : new Error(String(error)));
  }

  #own(events: Events): Events {
    this.#streams.add(events);
    if (this.queue.closed) this.#closeStreams();
    return events;
  }

  #closeStreams(): void {
    for (const events of this.#streams) void events.return?.();
    this.#streams.clear();
  }

  #close(): void {
    this.#cancelRequestedGap();
    this.#closeStreams();
  }
}

/** Opens the first source that is not refused. It resumes only if the cursor covers everything that the filter reads. */
async function openSource(
  filter: LiveFilter,
  { after, snapshot }: { after: string | undefined; snapshot: boolean },
): Promise<Pick<Run, 'events' | 'suffix' | 'isResumed'>> {
  // The suffix needs no signature: a forged one can only cost its sender a gap. The source checks the rest.
  const [, cursor = after, oldSuffix] = /^(.*)(~[\w-]{12})$/.exec(after ?? '') ?? [];
  let refusal: unknown;
  for (const source of filter.sources) {
    const suffix = suffixOf(filter, source);
    const isResumed = oldSuffix === suffix && filter.related.length === 0;
    try {
      const isOwn = isResumed || oldSuffix === undefined;
      const options = { after: isOwn ? cursor : undefined, snapshot, reportsSkipped: true };
      return { events: await source.open(options), suffix, isResumed };
    } catch (error) {
      if (!(error instanceof StoreError) || !refusalCodes.has(error.code)) throw error;
      refusal = error;
    }
  }
  throw refusal;
}

const refusalCodes: ReadonlySet<string> = new Set([
  'BAD_USER_INPUT',
  'FORBIDDEN',
  'INDEX_BUILDING',
]);

function suffixOf(filter: LiveFilter, source: Source): string {
  return `~${hash('sha256', `${filter.id} ${source.id}`, 'base64url').slice(0, 12)}`;
}
