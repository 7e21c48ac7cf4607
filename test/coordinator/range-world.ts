import fc from 'fast-check';
import {
  emptyCell,
  seenNothing,
  seenOf,
  write,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import type { Keyspace, KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import type { Entry, RangeArguments } from '../../src/data/service/store.ts';
import { me, UncachedBench, type Bench } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';

/** The history of a key. */
export type Fate = 'live' | 'rewritten' | 'deleted' | 'expired';

/** The state of a key on one primary. */
export type Holding = 'nothing' | 'first' | 'last';

export interface SeededKey {
  readonly key: string;
  readonly fate: Fate;
  readonly held: readonly Holding[];
}

/** Tricky key fragments: LIKE wildcards, both sides of the surrogate range, and shared prefixes. */
const pieces = ['a', 'b', 'c', '%', '_', '\\', '\u0001', '\u007f', 'é', '\uffff', '😀'];
export const oddKeys = fc
  .array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 3 })
  .map((parts) => parts.join(''));

/** Generates keys whose last state is on at least `newestAt` primaries. */
export function seededKeys(newestAt: number): fc.Arbitrary<SeededKey[]> {
  const holdings = fc
    .array(fc.constantFrom<Holding>('nothing', 'first', 'last'), { minLength: 3, maxLength: 3 })
    .filter((held) => held.filter((one) => one === 'last').length >= newestAt);
  const seeded = fc.record({
    key: oddKeys,
    fate: fc.constantFrom<Fate>('live', 'live', 'rewritten', 'deleted', 'expired'),
    held: holdings,
  });
  return fc.uniqueArray(seeded, { minLength: 1, maxLength: 30, selector: ({ key }) => key });
}

/** A keyspace whose replicas can be seeded with arbitrary states. */
export class RangeWorld {
  readonly bench: Bench;
  keyspace!: Keyspace;

  private constructor(count: number, pageBytes: number | undefined) {
    this.bench = new UncachedBench(count, { enabled: false }, pageBytes);
  }

  static async of(
    count: number,
    settings: Partial<KeyspaceSettings> = {},
    pageBytes?: number,
  ): Promise<RangeWorld> {
    const world = new RangeWorld(count, pageBytes);
    world.keyspace = await world.bench.keyspace('r', settings);
    return world;
  }

  async seed(keys: readonly SeededKey[]): Promise<void> {
    for (const { key, fate, held } of keys) {
      const states = statesOf(fate);
      const holders = this.bench.holders(this.keyspace, key);
      for (const [index, holding] of held.entries()) {
        if (holding !== 'nothing') await this.set(holders[index]!, key, states[holding]);
      }
    }
  }

  async set(replica: FaultyReplica, key: string, next: Cell): Promise<void> {
    const ref = { tenant: me.tenant, storageName: this.keyspace.storageName, key };
    const { digest } = await replica.inner.read(ref);
    const deadlineMs = this.bench.clock.monotonicMs() + 1;
    await replica.inner.swap(ref, { expected: digest, next }, { deadlineMs });
  }

  page(args: Omit<RangeArguments, 'keyspace'>, level: LevelName = 'QUORUM') {
    return this.bench.run(this.bench.store.range(me, { keyspace: 'r', ...args }, { level }));
  }

  /** Reads every page of a range in order. */
  async walk(
    args: Omit<RangeArguments, 'keyspace' | 'first' | 'last' | 'after' | 'before'>,
    how: { size: number; reverse: boolean; level?: LevelName; bytes?: number },
  ): Promise<{ entries: Entry[]; pages: number }> {
    const entries: Entry[] = [];
    let left: number | undefined;
    let cursor: string | undefined;
    for (let pages = 1; ; pages += 1) {
      const bounds = how.reverse
        ? { last: how.size, before: cursor }
        : { first: how.size, after: cursor };
      const response = await this.page({ ...args, ...bounds }, how.level);
      const found = response.edges.map(({ entry }) => entry);
      if (found.length > how.size) throw new Error('a page is longer than was asked for');
      const bytes = bytesOf(found);
      if (found.length > 1 && bytes > (how.bytes ?? Infinity))
        throw new Error(`a page has ${bytes} bytes`);
      const [next] = how.reverse ? found.slice(-1) : found;
      if (left !== undefined && next && bytesOf([next]) <= left)
        throw new Error('a page was short, and the next entry would have had room on it');
      entries.push(...(how.reverse ? found.toReversed() : found));
      cursor = (how.reverse ? response.edges[0] : response.edges.at(-1))?.cursor;
      const more = how.reverse ? response.hasPreviousPage : response.hasNextPage;
      if (!more) return { entries, pages };
      if (found.length === how.size) left = undefined;
      else if (how.bytes === undefined) throw new Error('a page is short, and more follow');
      else left = how.bytes - bytes;
      if (pages > 500) throw new Error('the pages do not end');
    }
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries
    .flatMap(({ cell }) => cell.siblings)
    .reduce((bytes, { value }) => bytes + Buffer.byteLength(value ?? ''), 0);
}

/** Returns the keys that a reader must see, in byte order. */
export function livingKeys(
  keys: readonly SeededKey[],
  { from, to }: { from?: string | undefined; to?: string | undefined } = {},
): string[] {
  return keys
    .filter(({ fate }) => fate === 'live' || fate === 'rewritten')
    .map(({ key }) => key)
    .filter((key) => from === undefined || byBytes(key, from) >= 0)
    .filter((key) => to === undefined || byBytes(key, to) < 0)
    .sort(byBytes);
}

export function byBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

/** Returns the first and last state of a key. They are equal if it was written once. */
export function statesOf(fate: Fate): { first: Cell; last: Cell } {
  const version = (counter: number, more: object) => ({
    dot: { actor: 'seed', counter },
    writeId: `seed-${counter}`,
    writtenAtUs: counter,
    value: `"${counter}"`,
    ...more,
  });
  const first = write(emptyCell, seenNothing, version(1, {}));
  if (fate === 'live') return { first, last: first };
  const changed = { rewritten: {}, deleted: { value: null }, expired: { expiresAtMs: 1 } }[fate];
  return { first, last: write(first, seenOf(first), version(2, changed)) };
}
