import { crc32 } from 'node:zlib';
import type { ChangeEvent, Feed } from '../../feed/change-event.ts';
import { memberTexts } from '../../json/source.ts';
import type { Clock } from '../../runtime/clock.ts';
import { currentVersion } from '../../service/entry.ts';
import type { Lookup } from '../lookups/lookup-reader.ts';

/** How often a lookup is reread if the keyspace's feed is unavailable, and as a backstop if it is live. */
const rereadMs = { withoutFeed: 750, withFeed: 60_000 };
/** The feed may report a write before it reaches a quorum, so the key is reread until a read starts this much later. */
const replicationMs = 1_000;
const retentionMs = 10_000;
const resubscribeMs = 5_000;
/** A view may not notice a state that lasts less than this. */
const briefMs = 1_500;

/** The latest reported state of a key. */
interface Change {
  readonly atMs: number;
  readonly checksum: number;
  /** When it replaced another state that was reported only briefly before, or -Infinity. */
  readonly endedBriefAtMs: number;
}

/**
 * Follows the change feed of a keyspace that rules look up, to tell which lookups are worth rereading. Rereading all of
 * them every second would take a core for 10,000 subscribers. Hints only trigger gaps: no event is decided on them.
 */
export class ChangeHints {
  readonly #clock: Clock;
  readonly #subscribe: () => ReturnType<Feed['subscribe']>;
  readonly #mayRead: (member: string) => boolean;
  /** Oldest first. */
  readonly #changes = new Map<string, Change>();
  #events: AsyncIterableIterator<ChangeEvent> | undefined;
  /** No change since this time has been missed. Infinity while the feed is not live. */
  #completeSinceMs = Infinity;
  #lastChangeMs = -Infinity;
  #retryAtMs = -Infinity;
  #isClosed = false;

  /** `mayRead` returns whether the rules may read a field of a model's record. */
  constructor(
    clock: Clock,
    subscribe: () => ReturnType<Feed['subscribe']>,
    mayRead: (member: string) => boolean,
  ) {
    this.#mayRead = mayRead;
    this.#clock = clock;
    this.#subscribe = subscribe;
  }

  /** Subscribes if necessary, and discards old changes. Call it periodically. */
  maintain(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { atMs }] of this.#changes) {
      if (nowMs - atMs < retentionMs) break;
      this.#changes.delete(key);
    }
    if (nowMs >= this.#retryAtMs) void this.#follow();
  }

  shouldReread({ key, readMs, expiresAtMs }: Lookup): boolean {
    const ageMs = this.#clock.monotonicMs() - readMs;
    if (readMs < this.#completeSinceMs) return ageMs > rereadMs.withoutFeed;
    const changedAtMs = this.#changes.get(key)?.atMs ?? -Infinity;
    const hasExpired = expiresAtMs <= this.#clock.nowMs();
    return readMs < changedAtMs + replicationMs || hasExpired || ageMs > rereadMs.withFeed;
  }

  /** Returns whether any key of the keyspace may have changed since that time. */
  mayHaveChangedSince(atMs: number): boolean {
    return atMs < this.#completeSinceMs || atMs <= this.#lastChangeMs;
  }

  /** Returns whether the key has come back to the lookup's value since that time, after briefly having another. */
  hasReturnedSince({ key, result }: Lookup, atMs: number): boolean {
    const change = this.#changes.get(key);
    if (!change || change.endedBriefAtMs < atMs || 'error' in result) return false;
    return change.checksum === this.#checksum(result.value?.text, result.recordType !== undefined);
  }

  close(): void {
    this.#isClosed = true;
    void this.#events?.return?.();
  }

  /** Leaves out the other fields of a record, because one such as `@updatedAt` never returns to its value. */
  #checksum(value: string | null | undefined, isRecord: boolean): number {
    if (!value || !isRecord) return crc32(value ?? '');
    const read = [...memberTexts(value)].filter(([name]) => this.#mayRead(name));
    return crc32(JSON.stringify(read));
  }

  async #follow(): Promise<void> {
    this.#retryAtMs = Infinity;
    try {
      this.#events = await this.#subscribe();
      if (this.#isClosed) this.close();
      this.#completeSinceMs = this.#clock.monotonicMs();
      for await (const event of this.#events) this.#record(event);
    } catch {
      // The keyspace may not exist, or may not allow subscriptions. Its lookups are polled instead.
    }
    this.#completeSinceMs = Infinity;
    this.#retryAtMs = this.#clock.monotonicMs() + resubscribeMs;
  }

  #record(event: ChangeEvent): void {
    const nowMs = this.#clock.monotonicMs();
    if (event.__typename === 'FeedGap') this.#completeSinceMs = nowMs;
    if (event.__typename !== 'EntryChanged') return;
    const { key, keyspace } = event.entry;
    const checksum = this.#checksum(
      currentVersion(event.entry)?.value,
      keyspace.model !== undefined,
    );
    const before = this.#changes.get(key);
    const endsBrief = before && before.checksum !== checksum && nowMs - before.atMs < briefMs;
    const endedBriefAtMs = endsBrief ? nowMs : (before?.endedBriefAtMs ?? -Infinity);
    this.#changes.delete(key);
    this.#changes.set(key, { atMs: nowMs, checksum, endedBriefAtMs });
    this.#lastChangeMs = nowMs;
  }
}
