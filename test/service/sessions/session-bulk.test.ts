import { describe, expect, test } from '@jest/globals';
import type { ConsistencyOptions, EntryResult } from '../../../src/data/service/store.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import { verifySession } from '../../../src/data/service/sessions/session-token.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { Bench, me, rejectionOf } from '../../support/bench.ts';

const keyspace = 'carts';
const key = 'k';
/** More keys than a token lists individually. */
const many = [key, ...Array.from({ length: 39 }, (_, index) => `other${index}`)];

/** A client that always sends its latest session token. */
class Visitor {
  readonly bench: Bench;
  session: string | undefined;

  constructor(bench: Bench, session?: string) {
    this.bench = bench;
    this.session = session;
  }

  async #ask<T extends { session: string }>(
    ask: (store: Bench['store'], options: ConsistencyOptions) => Promise<T>,
    level: ConsistencyOptions['level'] = 'SESSION',
  ): Promise<T> {
    const { store } = this.bench;
    const result = await this.bench.run(ask(store, { level, session: this.session }));
    this.session = result.session;
    return result;
  }

  put(name: string, value: string, context?: string) {
    const args = { keyspace, key: name, value, context };
    return this.#ask((store, options) => store.put(me, args, options));
  }
  delete(name: string, level?: ConsistencyOptions['level']) {
    return this.#ask((store, options) => store.delete(me, { keyspace, key: name }, options), level);
  }
  get(name: string, level?: ConsistencyOptions['level']) {
    return this.#ask((store, options) => store.get(me, { keyspace, key: name }, options), level);
  }
  range(level?: ConsistencyOptions['level']) {
    return this.#ask((store, options) => store.range(me, { keyspace }, options), level);
  }
  getMany(level?: ConsistencyOptions['level']) {
    return this.#ask(
      (store, options) => store.getMany(me, { keyspace, keys: many }, options),
      level,
    );
  }
  putMany(value: string, context?: string) {
    const items = many.map((name) => ({
      key: name,
      value,
      ...(name === key && context ? { context } : {}),
    }));
    return this.#ask((store, options) => store.putMany(me, { keyspace, items }, options));
  }

  /** Returns the key's values, or the error code. */
  async sees(name: string, level?: ConsistencyOptions['level']): Promise<readonly unknown[]> {
    try {
      return valuesOf(await this.get(name, level));
    } catch (error) {
      if (error instanceof StoreError) return [error.code];
      throw error;
    }
  }
}

function valuesOf({ entry }: EntryResult): readonly unknown[] {
  return entry.live.map(({ value }) => value);
}

/** Sets up a visitor whose token lists value 1, and a replica that is down while `replace` overwrites that value. */
async function replaced(by: string | null) {
  const bench = new Bench();
  const space = await bench.keyspace(keyspace);
  const visitor = new Visitor(bench);
  await visitor.put(key, '1');
  await bench.quiet();
  const [behind, ...others] = bench.holders(space, key);
  behind!.all('down');
  const { entry } = await bench.run(bench.store.get(me, { keyspace, key }, { level: 'QUORUM' }));
  const context = bench.store.contextOf(entry);
  const replace = async () => {
    const args = { keyspace, key, context };
    const options = { level: 'QUORUM' } as const;
    await bench.run(
      by === null
        ? bench.store.delete(me, args, options)
        : bench.store.put(me, { ...args, value: by }, options),
    );
  };
  /** Makes the stale replica the only reachable one. */
  const turn = async () => {
    for (const replica of others) replica.all('down');
    behind!.all(undefined);
    await bench.clock.advance(3_000);
  };
  return { bench, visitor, replace, turn, context };
}

// Without `Floor.isPartial`, a listed key would always be read from one replica.
describe('a session that lists an older version of a key than it has seen', () => {
  const bulk: Record<string, (visitor: Visitor) => Promise<unknown>> = {
    'by a range at SESSION': (visitor) => visitor.range(),
    'by a range at QUORUM': (visitor) => visitor.range('QUORUM'),
    'by getMany at SESSION': (visitor) => visitor.getMany(),
    'by getMany at QUORUM': (visitor) => visitor.getMany('QUORUM'),
  };

  test.each(Object.entries(bulk))('does not move backward after reading it %s', async (_, see) => {
    const { visitor, replace, turn } = await replaced('2');
    await replace();
    await see(visitor);
    await turn();
    expect(await visitor.sees(key)).toEqual(['SESSION_UNSATISFIED']);
  });

  test('does not move backward after writing it with putMany', async () => {
    const { visitor, turn, context } = await replaced('2');
    await visitor.putMany('2', context);
    await turn();
    for (const level of ['READ_YOUR_WRITES', 'SESSION'] as const)
      expect(await visitor.sees(key, level)).toEqual(['SESSION_UNSATISFIED']);
  });

  test('does not resurrect a key that a range showed as deleted', async () => {
    for (const see of [bulk['by a range at SESSION']!, bulk['by a range at QUORUM']!]) {
      const { visitor, replace, turn } = await replaced(null);
      await replace();
      await see(visitor);
      await turn();
      expect(await visitor.sees(key)).toEqual(['SESSION_UNSATISFIED']);
    }
  });

  test('passes the guarantee on to readers of its later writes', async () => {
    const { bench, visitor, replace, turn } = await replaced('2');
    await replace();
    await visitor.range();
    await visitor.put('note', '"written after 2"');
    const reader = new Visitor(bench);
    await bench.quiet();
    await reader.get('note');
    await turn();
    expect(await reader.sees(key)).toEqual(['SESSION_UNSATISFIED']);
  });

  test('does not move backward with an unmarked token from an older gateway', async () => {
    const { bench, visitor, replace, turn } = await replaced('2');
    const signer = createSigner(['the key of this bench']);
    const { floors } = verifySession(signer, me.tenant, visitor.session);
    const [floor] = [...floors.values()];
    const { storageName, written, read } = floor!;
    const listed = [storageName, key, Object.fromEntries(written), Object.fromEntries(read)];
    await replace();
    await turn();
    const payload = JSON.stringify({ p: 1, f: [listed] });
    const older = new Visitor(bench, signer.sign('session', [me.tenant], payload));
    expect(await older.sees(key)).toEqual(['SESSION_UNSATISFIED']);
  });

  test('does not move backward when joined with a token that has seen more', async () => {
    const { bench, visitor, replace, turn } = await replaced('2');
    await replace();
    const other = new Visitor(bench);
    await other.range();
    await turn();
    const both = new Visitor(bench, `${visitor.session!},${other.session!}`);
    expect(await both.sees(key)).toEqual(['SESSION_UNSATISFIED']);
  });

  // Without `wasQuorumRead`, a session that has read one page would use quorum reads forever.
  test('reads from one replica again after a quorum read of the key', async () => {
    const { visitor, replace, turn } = await replaced('2');
    await visitor.range();
    expect(await visitor.sees(key)).toEqual(['1']);
    await replace();
    await turn();
    expect(await visitor.sees(key)).toEqual(['1']);
  });
});

/** Sets up a key where one replica missed a session's `putMany` and is the only one with its next write. */
async function apart() {
  const bench = new Bench();
  const space = await bench.keyspace(keyspace);
  const writer = new Visitor(bench);
  const [first, ...others] = bench.holders(space, key);
  first!.all('down');
  await writer.putMany('1');
  first!.all(undefined);
  await bench.clock.advance(3_000);
  for (const replica of others) replica.all('down');
  await writer.put(key, '2');
  return { bench, writer, first: first!, others };
}

// Covers `hasUnlistedDependencies` in `Reader`.
test('a reader of the second write of a session also sees the first, even if the token did not list it', async () => {
  const { bench, others } = await apart();
  expect(await new Visitor(bench).sees(key)).toEqual(['SESSION_UNSATISFIED']);
  for (const replica of others) replica.all(undefined);
  await bench.clock.advance(3_000);
  for (const level of ['SESSION', 'CAUSAL'] as const)
    expect(await new Visitor(bench).sees(key, level)).toEqual(['2', '1']);
});

// Without the write-back in `readCovering`, the value would be unlisted and on only one replica.
test('getMany writes back to a majority a value that only one replica had', async () => {
  const { bench, writer, first, others } = await apart();
  const another = new Visitor(bench);
  await another.put(key, '3');
  for (const replica of others) replica.all(undefined);
  await bench.clock.advance(3_000);
  // Slow enough that the others form the quorum.
  first.only('read', { afterMs: 100 });
  for (const replica of others) replica.only('swap', 'refuse');
  expect((await rejectionOf(writer.getMany())).code).toBe('SESSION_UNSATISFIED');
  for (const replica of others) replica.all(undefined);
  const { entries } = await writer.getMany();
  expect(entries[0]!.live.map(({ value }) => value)).toEqual(['3', '2', '1']);
  first.all('down');
  expect(await writer.sees(key)).toEqual(['3', '2', '1']);
});

// `readCurrent` must cover the session. An arbitrary replica might not have the write yet.
test.each(['READ_YOUR_WRITES', 'SESSION', 'CAUSAL'] as const)(
  'a deletion at %s without a context removes the write of its own session, whichever replica responds first',
  async (level) => {
    const bench = new Bench();
    const space = await bench.keyspace(keyspace);
    const writer = new Visitor(bench);
    const [first, ...others] = bench.holders(space, key);
    for (const replica of others) replica.all('down');
    await writer.put(key, '1');
    for (const replica of others) replica.all(undefined);
    await bench.clock.advance(3_000);
    first!.only('read', { afterMs: 300 });
    await writer.delete(key, level);
    await bench.quiet();
    first!.all(undefined);
    expect(await writer.sees(key)).toEqual([]);
  },
);

// Covers `inheritFromSiblings`.
test('a writer inherits the dependencies of a sibling in its response', async () => {
  const bench = new Bench();
  const space = await bench.keyspace(keyspace);
  const author = new Visitor(bench);
  const [first, ...others] = bench.holders(space, 'subject');
  for (const replica of others) replica.all('down');
  await author.put('subject', '"first"');
  for (const replica of others) replica.all(undefined);
  await bench.clock.advance(3_000);
  await author.put(key, '"a reply"');
  const visitor = new Visitor(bench);
  const { entry } = await visitor.put(key, '"another"');
  expect(entry.live).toHaveLength(2);
  first!.all('down');
  expect(await visitor.sees('subject')).toEqual(['SESSION_UNSATISFIED']);
});
