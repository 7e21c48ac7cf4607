import type { ChangeFilter, KeyRange } from '../../../replication/replica/change-source.ts';
import { mayContain } from '../../../replication/replica/key-bloom-filter.ts';
import {
  noticeOf,
  noticePrefixLength,
  type WriteNotice,
} from '../../../replication/replica/write-notice.ts';
import { listedKeys, type Selector } from '../selector.ts';

/** The filter is sent with every read, so a keyspace with more distinct ranges than this is read in full. */
const maxRanges = 256;

interface FollowedKeyspace {
  readonly whole: KeyRange;
  /** By their bounds. */
  readonly ranges: Map<string, { readonly range: KeyRange; subscribers: number }>;
  keySubscribers: number;
}

/** Selects the rows of one replica's log that this gateway's subscriptions may follow. */
export class ReplicaFilter {
  readonly #bloomFilter: () => Uint8Array;
  readonly #keyspaces = new Map<string, FollowedKeyspace>();
  /** The number of subscribers for each result of `topicOf`. */
  readonly #topics = new Map<string, number>();
  #lists: { readonly ranges: KeyRange[]; readonly keyspaces: KeyRange[] } | undefined;

  /** `bloomFilter` returns a filter over all keys that are followed one by one. */
  constructor(bloomFilter: () => Uint8Array) {
    this.#bloomFilter = bloomFilter;
  }

  get isEmpty(): boolean {
    return this.#keyspaces.size === 0;
  }

  add(selector: Selector): void {
    this.#count(selector, 1);
  }

  remove(selector: Selector): void {
    this.#count(selector, -1);
  }

  /** Returns the filter for the next read. Its lists are the same arrays until they change. */
  forRead(): Pick<ChangeFilter, 'ranges' | 'keyFilter'> {
    const { ranges, keyspaces } = (this.#lists ??= this.#list());
    return { ranges, keyFilter: { keyspaces, bloomFilter: this.#bloomFilter() } };
  }

  /** Returns false only if no subscription follows the written key. */
  mayFollow({ keyspace, prefix, key }: WriteNotice): boolean {
    if (this.#topics.has(`${keyspace}`) || this.#topics.has(`${keyspace} ${prefix}`)) return true;
    return this.#topics.has(`${keyspace} keys`) && mayContain(this.#bloomFilter(), key);
  }

  #count(selector: Selector, added: 1 | -1): void {
    const { tenant, storageName, from, to } = selector;
    const name = `${tenant}\0${storageName}`;
    const followed: FollowedKeyspace = this.#keyspaces.get(name) ?? {
      whole: { tenant, storageName, from: '', to: undefined },
      ranges: new Map(),
      keySubscribers: 0,
    };
    const before = shapeOf(followed);
    if (listedKeys(selector)) followed.keySubscribers += added;
    else {
      const bounds = `${from}\0${to ?? ''}`;
      const range = { tenant, storageName, from, to };
      const counted = followed.ranges.get(bounds) ?? { range, subscribers: 0 };
      counted.subscribers += added;
      if (counted.subscribers > 0) followed.ranges.set(bounds, counted);
      else followed.ranges.delete(bounds);
    }
    if (shapeOf(followed) !== before) this.#lists = undefined;
    if (followed.keySubscribers + followed.ranges.size > 0) this.#keyspaces.set(name, followed);
    else this.#keyspaces.delete(name);
    const topic = topicOf(selector);
    const subscribers = (this.#topics.get(topic) ?? 0) + added;
    if (subscribers > 0) this.#topics.set(topic, subscribers);
    else this.#topics.delete(topic);
  }

  #list() {
    const all = [...this.#keyspaces.values()];
    return {
      ranges: all.flatMap(({ whole, ranges }) =>
        ranges.size > maxRanges ? [whole] : Array.from(ranges.values(), ({ range }) => range),
      ),
      keyspaces: all.flatMap(({ whole, keySubscribers }) => (keySubscribers > 0 ? [whole] : [])),
    };
  }
}

/** Returns a value that differs after one more or one less subscriber only if the keyspace's part of the filter does. */
function shapeOf({ ranges, keySubscribers }: FollowedKeyspace): string {
  return `${Math.min(ranges.size, maxRanges + 1)} ${keySubscribers > 0}`;
}

/** Names the notices that concern a selector: those of listed keys, of one prefix, or of the whole keyspace. */
function topicOf(selector: Selector): string {
  const { tenant, storageName, from, to } = selector;
  const { keyspace, prefix } = noticeOf({ tenant, storageName, key: from });
  if (listedKeys(selector)) return `${keyspace} keys`;
  const hasOnePrefix =
    from.length >= noticePrefixLength && to?.startsWith(from.slice(0, noticePrefixLength));
  return hasOnePrefix ? `${keyspace} ${prefix}` : `${keyspace}`;
}
