import { StoreError } from '../../../base/errors.ts';
import type { LiveFilter } from '../../../data/feed/filter-contract.ts';
import type { ConsistencyOptions, Entry } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import type { GapCause } from './gap-schedule.ts';
import { HeldKeys } from './held-keys.ts';
import { isRefusal, type Selection } from './source.ts';
import type { EntryLeft } from './user-events.ts';
import { maxSeedRows, type View } from './view.ts';
import { seedScans, type SeedScan } from './watched.ts';

/** The event that the subscriber needs. UNKNOWN needs a gap, because no other event is known to be right and allowed. */
export type Outcome = 'CHANGED' | 'LEFT' | 'NONE' | 'UNKNOWN';

/** Undefined stands for the usual quorum. */
type SeedLevel = ConsistencyOptions | undefined;

/** After this many departures of unknown keys, a gap and a seed are cheaper. */
const maxSpareDepartures = 100;
/** Once records have left a window, its seeds read this many more, so that the next departures need no gap. */
const windowSlack = 50;

/**
 * Decides which event a change causes. A change carries only the new state, so the tracker keeps the keys that the
 * subscriber may hold: those that the rules show and the filter matches. See docs/internals/change-feed.md.
 */
export class Tracker {
  /** True while the subscriber has nothing but the events of its first snapshot. */
  hasOnlySnapshot = false;
  readonly #deps: AccessDeps;
  readonly #selection: Selection;
  /** Undefined if the source's own departures are right for the subscriber. */
  #keys: HeldKeys | undefined;
  /** Set if the seed ended after a window: the seeded keys that still sort up to its last one. */
  #window: { readonly keys: Set<string>; readonly has: (entry: Entry) => boolean } | undefined;
  #slack = 0;
  /** False if a seed would learn no more than the last one did. */
  #canSeed = true;
  #spareDepartures = 0;
  #staleBy: GapCause | undefined;

  /** Every key starts unknown. */
  constructor(deps: AccessDeps, selection: Selection) {
    this.#deps = deps;
    this.#selection = selection;
    if (selection.isNarrowed) (this.#keys = new HeldKeys()).forget();
  }

  /** Set if the keys must be seeded again, which needs a gap. */
  get staleBy(): GapCause | undefined {
    return this.#staleBy;
  }

  /** True if the next gap should follow a seed. */
  get needsSeed(): boolean {
    return this.#staleBy !== undefined || (this.#canSeed && this.#keys?.isComplete === false);
  }

  holds(key: string): boolean {
    return this.#keys?.has(key) === true;
  }

  /** Call it if keys may have entered the result without an event. */
  invalidate(cause: GapCause): void {
    if (this.#selection.filter) this.#staleBy = cause;
    else this.#keys?.forget();
  }

  /**
   * Learns the current result. Call it once the source is live. Returns true if the keys are certainly the same as
   * before. Otherwise the subscriber must discard its list and read it again.
   */
  async seed(view: View | undefined): Promise<boolean> {
    const old = this.#keys;
    this.#keys = this.#window = this.#staleBy = undefined;
    this.#spareDepartures = 0;
    const isNeeded = this.#selection.isNarrowed || view?.isUniform === false;
    for (const level of isNeeded ? await this.#seedLevels() : [])
      if (await this.#seedAt(level, view)) break;
    const coverage = this.#coverage();
    this.#canSeed ||= coverage !== 'partial';
    this.#deps.coordinator.metrics.viewEvents.inc({ kind: `seed_${coverage}` });
    return old?.equals(this.#keys) === true;
  }

  /** Classifies a state that the subscriber may read. */
  async classify(entry: Entry, view: View | undefined): Promise<Outcome> {
    const { key, live } = entry;
    const { filter } = this.#selection;
    const isMatch = live.length > 0 && (!filter || (await filter.matches(entry)));
    if (isMatch) return this.#add(entry);
    // A related record can make the entry match later, and that does not evaluate the rules again.
    if (!filter?.related.length) view?.timetable?.set(key);
    if (isMatch === undefined) {
      this.#staleBy = 'untracked';
      return 'UNKNOWN';
    }
    const wasHeld = this.#remove(key);
    if (filter && wasHeld === false) return 'NONE';
    if (wasHeld === undefined) this.#countSpare();
    return live.length === 0 ? 'CHANGED' : 'LEFT';
  }

  async classifyHidden(key: string, view: View): Promise<Outcome> {
    if (view.isDecided || this.#keys?.has(key) === false) return 'NONE';
    if ((await view.decideByKey(key)) === 'DENY') return 'NONE';
    const wasHeld = this.#remove(key);
    if (wasHeld === undefined) return 'UNKNOWN';
    return wasHeld ? 'LEFT' : 'NONE';
  }

  /** Classifies a key that has left an index selection. */
  async classifyDeparture(event: EntryLeft, view: View | undefined): Promise<Outcome> {
    const { key, isUncertain } = event;
    view?.timetable?.set(key);
    const wasHeld = this.#remove(key);
    if (wasHeld !== undefined) return wasHeld ? 'LEFT' : 'NONE';
    const verdict =
      !view || (view.isUniform && !isUncertain) ? 'ALLOW' : await view.decideByKey(key);
    if (verdict !== 'ALLOW') return verdict === 'DENY' ? 'NONE' : 'UNKNOWN';
    this.#countSpare();
    return 'LEFT';
  }

  /** Classifies a visible state that the feed has skipped, but a read may have returned. Its successor came before. */
  async classifySkipped(entry: Entry): Promise<Outcome> {
    const { filter, args } = this.#selection;
    const [keys, { key }] = [this.#keys, entry];
    if (!keys || entry.live.length === 0) return 'NONE';
    const isCovered = keys.hasLink(key, filter?.linkOf?.(entry));
    if (isCovered || (await filter?.matches(entry)) === false) return 'NONE';
    if (keys.has(key) === undefined) return 'UNKNOWN';
    // Only a query or a filter has an event for a departure.
    return filter || typeof args.index === 'string' ? 'LEFT' : 'UNKNOWN';
  }

  #add(entry: Entry): Outcome {
    const { key } = entry;
    const link = this.#selection.filter?.linkOf?.(entry);
    if (link !== undefined && this.#keys?.hasLink(key, link)) return 'NONE';
    this.#keys?.add(key, link);
    if (this.#window?.keys.has(key) && !this.#window.has(entry)) this.#leaveWindow(key);
    return 'CHANGED';
  }

  #remove(key: string): boolean | undefined {
    const wasHeld = this.#keys?.has(key);
    if (wasHeld === undefined && this.hasOnlySnapshot) return false;
    this.#keys?.remove(key);
    this.#leaveWindow(key);
    return wasHeld;
  }

  /** A read returns no key beyond the seed while more seeded keys remain than it asks for. */
  #leaveWindow(key: string): void {
    const { size = 0 } = this.#selection.filter?.window ?? {};
    if (!this.#window?.keys.delete(key) || this.#window.keys.size > size) return;
    this.#staleBy = 'window';
    this.#slack = windowSlack;
  }

  #countSpare(): void {
    if (this.#selection.filter && this.needsSeed && ++this.#spareDepartures >= maxSpareDepartures)
      this.#staleBy = 'untracked';
  }

  #coverage(): string {
    if (!this.#keys) return 'none';
    if (!this.#keys.isComplete) return 'partial';
    return this.#window ? 'window' : 'all';
  }

  /** At ONE, the subscriber's query can return an entry that only a stale replica lists. A read at ALL repairs that. */
  async #seedLevels(): Promise<readonly SeedLevel[]> {
    const { caller, args } = this.#selection;
    if (typeof args.index !== 'string' || (args.consistency ?? 'ONE') !== 'ONE') return [undefined];
    const keyspace = await this.#deps.directory.find(caller.tenant, args.keyspace);
    const isAllowed = !keyspace?.regions && args.allowedLevels?.includes('ALL') !== false;
    return isAllowed ? [{ level: 'ALL', timeoutMs: 1_000 }, undefined] : [undefined];
  }

  /** Returns false if a read failed. A subscription at ONE keeps working without a quorum. */
  async #seedAt(level: SeedLevel, view: View | undefined): Promise<boolean> {
    const { filter } = this.#selection;
    const scan = async () => view?.isUniform === false && this.#try(this.#scan(view, level));
    if (!filter) return scan();
    if (view?.needsScan) {
      if (!(await scan())) return false;
      if (this.#keys?.isComplete) return true;
    }
    // The subscriber's own read can fail on its quota or its scan limit. Hidden writes must then still cause no gap.
    return (await this.#try(this.#readMatches(filter, level))) || (!level && scan());
  }

  async #try(seeding: Promise<void>): Promise<boolean> {
    try {
      await seeding;
      return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#keys?.truncateAfter('');
      this.#canSeed = error.code !== 'LIMIT_EXCEEDED' && error.code !== 'LEVEL_NOT_ALLOWED';
      return false;
    }
  }

  async #readMatches(filter: LiveFilter, level: SeedLevel): Promise<void> {
    const { keys, add, limit } = this.#startSeed(true);
    let lastKey = '';
    const rows = filter.readMatches(Math.min(limit, maxSeedRows), level);
    for await (const { entries, isLast } of rows) {
      if (entries.some(add) || isLast) return;
      lastKey = entries.at(-1)?.key ?? lastKey;
    }
    keys.truncateAfter(filter.window ? '' : lastKey);
  }

  /** Reads below the rules, so that the view learns which lookups and times can reveal a hidden row. */
  async #scan(view: View, level: SeedLevel): Promise<void> {
    let refusal: unknown;
    let isPartial = false;
    for (const scan of seedScans(view, this.#selection, level)) {
      if (isPartial && scan.isFallback) continue;
      try {
        if (await this.#scanRows(view, scan)) return;
        isPartial = true;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        [refusal, isPartial] = [error, false];
      }
    }
    if (!isPartial) throw refusal;
  }

  /** Returns false if a limit ended the scan. */
  async #scanRows(view: View, scan: SeedScan): Promise<boolean> {
    const { filter } = this.#selection;
    const { keys, add } = this.#startSeed(scan.order === 'window');
    const lastKey = await view.scan(scan, async (entry) => {
      // Relations would need reads for each row, so the visible keys stay unknown.
      if (filter?.related.length) keys.add(entry.key, null);
      else if (!filter || (await filter.matches(view.visiblePart(entry)))) return add(entry);
      else view.timetable?.set(entry.key);
      return false;
    });
    if (lastKey !== undefined) keys.truncateAfter(lastKey);
    return lastKey === undefined;
  }

  /** `add` returns true once the window is full. One more record than its size shows that there is a next page. */
  #startSeed(isInOrder: boolean) {
    const { window, linkOf } = this.#selection.filter ?? {};
    const keys = (this.#keys = new HeldKeys());
    const limit = window && isInOrder ? window.size + 1 + this.#slack : Infinity;
    this.#window = undefined;
    this.#canSeed = false;
    const add = (entry: Entry): boolean => {
      keys.add(entry.key, linkOf?.(entry));
      if (!window || keys.size !== limit) return false;
      this.#window = { keys: new Set(keys.keys()), has: window.upTo(entry) };
      return true;
    };
    return { keys, add, limit };
  }
}
