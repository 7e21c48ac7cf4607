import { describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { me, rejectionOf } from '../support/bench.ts';
import { edit, key, keyspace, world } from './world.ts';

const levels = [
  'ONE',
  'READ_YOUR_WRITES',
  'SESSION',
  'CAUSAL',
  'QUORUM',
  'ALL',
  'LINEARIZABLE',
] as const;

describe('a document written concurrently through two gateways', () => {
  test.each(levels)('has the members of both puts at %s', async (level) => {
    const { bench, one, other, update, get } = await world();
    const asked = { level };
    await bench.run(
      Promise.all([
        update(one, [edit('set', '/milk', 2)], {}, asked),
        update(other, [edit('set', '/eggs', 6)], {}, asked),
      ]),
    );
    await bench.quiet();
    expect((await get(one, asked)).values).toEqual([{ eggs: 6, milk: 2 }]);
    expect((await get(other, { level: 'ALL' })).values).toEqual([{ eggs: 6, milk: 2 }]);
  });

  test('has both changes if each put the whole document with one member changed', async () => {
    const { bench, one, other, put, get } = await world();
    await bench.run(put(one, { milk: 2, eggs: 6, bread: 1, tags: ['food'] }));
    const { context } = await get();
    await bench.run(
      Promise.all([
        put(one, { milk: 3, eggs: 6, tags: ['food'] }, { context }),
        put(other, { milk: 2, eggs: 12, bread: 1, tags: ['food'], tea: 1 }, { context }),
      ]),
    );
    expect((await get()).values).toEqual([{ eggs: 12, milk: 3, tags: ['food'], tea: 1 }]);
  });

  test('shows the later of two strings, and the other as a sibling until that path is written', async () => {
    const { bench, one, other, put, update, get } = await world();
    await bench.run(put(one, { title: 'a', size: 1 }));
    const { context } = await get();
    await bench.run(put(one, { title: 'b', size: 1 }, { context }));
    await bench.run(put(other, { title: 'c', size: 1 }, { context }));
    expect((await get()).values).toEqual([
      { title: 'c', size: 1 },
      { title: 'b', size: 1 },
    ]);
    await bench.run(update(one, [edit('set', '/title', 'd')]));
    expect((await get()).values).toEqual([{ title: 'd', size: 1 }]);
  });

  test('retains a member that one writer changed while the other deleted the document', async () => {
    const { bench, one, other, put, update, get } = await world();
    await bench.run(put(one, { a: 1, b: 2 }));
    const { context } = await get();
    await bench.run(update(one, [edit('set', '/b', 3)]));
    await bench.run(other.store.delete(me, { keyspace, key, context }, {}));
    expect((await get()).values).toEqual([{ b: 3 }]);
    await bench.run(other.store.delete(me, { keyspace, key }, {}));
    expect((await get()).values).toEqual([]);
  });
});

describe('a counter', () => {
  const count = edit('increment', '/likes', 1);

  test('counts every acknowledged increment of 64 clients on two gateways once', async () => {
    const { bench, one, other, update, get } = await world();
    const clients = Array.from({ length: 64 }, async (_, index) => {
      for (let turn = 0; turn < 5; turn += 1) await update(index % 2 ? one : other, [count]);
    });
    await bench.run(Promise.all(clients));
    expect((await get()).values).toEqual([{ likes: 320 }]);
  });

  test('counts a retry with an idempotency key once, on any gateway', async () => {
    const { bench, one, other, update, get } = await world();
    const idempotencyKey = 'like-1';
    await bench.run(update(one, [count, count], { idempotencyKey }));
    await bench.run(update(other, [count, count], { idempotencyKey }));
    await bench.run(update(one, [count]));
    expect((await get()).values).toEqual([{ likes: 3 }]);
  });

  test('continues exactly from a number that was put, and a put subtracts what its writer saw', async () => {
    const { bench, one, put, update, get } = await world();
    await bench.run(put(one, { likes: 0.1, other: 1 }));
    await bench.run(update(one, [edit('increment', '/likes', 0.2)]));
    const { value, context } = await get();
    expect(value).toEqual({ likes: 0.3, other: 1 });
    await bench.run(update(one, [edit('increment', '/likes', 5)]));
    await bench.run(put(one, { likes: 0, other: 1 }, { context }));
    expect((await get()).values).toEqual([{ likes: 5, other: 1 }]);
  });

  test('works across a mix of ordinary and LINEARIZABLE writes', async () => {
    const { bench, one, other, update, get } = await world();
    const linearizable = { level: 'LINEARIZABLE' };
    await bench.run(update(one, [count]));
    await bench.run(update(other, [count], {}, linearizable));
    await bench.run(update(one, [count]));
    await bench.run(update(other, [count], {}, linearizable));
    expect((await get()).values).toEqual([{ likes: 4 }]);
    const cas = { keyspace, key, expect: { value: '{"likes":4}' }, value: '{"likes":0}' };
    expect((await bench.run(one.store.compareAndSet(me, cas, {}))).applied).toBe(true);
    await bench.run(update(one, [count]));
    expect((await get()).values).toEqual([{ likes: 1 }]);
  });
});

describe('a list used as a set', () => {
  test('merges a concurrent add and remove, and lists the original elements first', async () => {
    const { bench, one, other, put, update, get } = await world();
    await bench.run(put(one, { tags: ['old', 'new'] }));
    await bench.run(
      Promise.all([
        update(one, [edit('add', '/tags', 'food'), edit('add', '/tags', 'new')]),
        update(other, [edit('remove', '/tags', 'old')]),
      ]),
    );
    expect((await get()).values).toEqual([{ tags: ['new', 'food'] }]);
  });
});

describe('rejects without writing', () => {
  test.each([
    ['a path into a string', [edit('set', '/title/a', 1)], 'leads into a string at "/title"'],
    ['an increment of a string', [edit('increment', '/title', 1)], 'found a string'],
    ['an add to a number', [edit('add', '/size', 1)], 'found a number'],
    ['a removal from an object', [edit('remove', '', 1)], 'found an object'],
    ['a malformed path', [edit('set', 'title', 1)], 'JSON Pointer'],
    ['an unescaped tilde', [edit('set', '/a~b', 1)], '~0'],
    ['unsetting the whole document', [edit('unset', '')], 'Delete the key'],
    ['an oversized document', [edit('set', '/more', 'x'.repeat(100))], 'limit 100)'],
    ['an empty list of changes', [], 'empty'],
  ])('%s', async (_title, changes, message) => {
    const { bench, one, put, update, get } = await world({ maxValueBytes: 100 });
    await bench.run(put(one, { title: 'a', size: 1 }));
    const good = edit('set', '/size', 2);
    const all = changes.length > 0 ? [good, ...changes] : [];
    const error = await bench.run(rejectionOf(update(one, all)));
    expect([error.code, error.outcome]).toEqual(['BAD_USER_INPUT', 'NONE']);
    expect(error.message).toContain(message);
    expect((await get()).values).toEqual([{ title: 'a', size: 1 }]);
  });

  test('a partial update outside a MERGE keyspace', async () => {
    const { bench, one } = await world();
    await bench.keyspace('whole');
    const changes = [edit('set', '/a', 1)];
    const error = await bench.run(
      rejectionOf(one.store.update(me, { keyspace: 'whole', key, changes }, {})),
    );
    expect(error.message).toContain('MERGE');
  });
});

describe('documents support', () => {
  test('putMany, getMany and ranges', async () => {
    const { bench, one, other } = await world();
    const putMany = ({ store }: AssembledStore, value: string) => {
      const items = ['a', 'b'].map((name) => ({ key: name, value }));
      return store.putMany(me, { keyspace, items }, {});
    };
    await bench.run(Promise.all([putMany(one, '{"x":1}'), putMany(other, '{"y":2}')]));
    const keys = ['a', 'b', 'none'];
    const many = await bench.run(one.store.getMany(me, { keyspace, keys }, {}));
    const range = await bench.run(other.store.range(me, { keyspace }, {}));
    const valuesOf = (entries: typeof many.entries) =>
      entries.map(({ live }) => live.map(({ value }) => value));
    const merged = ['{"x":1,"y":2}'];
    expect(valuesOf(many.entries)).toEqual([merged, merged, []]);
    expect(valuesOf(range.edges.map(({ entry }) => entry))).toEqual([merged, merged]);
  });

  test('reading a context without the value', async () => {
    const { bench, one, put, get } = await world();
    await bench.run(put(one, { a: 1, b: 2 }));
    const bare = { keyspace, omitValues: true };
    const many = await bench.run(one.store.getMany(me, { ...bare, keys: [key] }, {}));
    const range = await bench.run(one.store.range(me, bare, {}));
    const { context } = await get();
    const entries = [...many.entries, ...range.edges.map(({ entry }) => entry)];
    expect(entries.map((entry) => one.store.contextOf(entry))).toEqual([context, context]);
  });

  test('a TTL, which updates preserve and after which the document restarts', async () => {
    const { bench, one, put, update, get } = await world();
    const count = edit('increment', '/likes', 1);
    await bench.run(put(one, { a: 1, likes: 5 }, { ttlSeconds: 10 }));
    await bench.run(update(one, [count]));
    expect((await get()).values).toEqual([{ a: 1, likes: 6 }]);
    await bench.clock.advance(11_000);
    expect((await get()).values).toEqual([]);
    await bench.run(update(one, [count]));
    expect((await get()).values).toEqual([{ likes: 1 }]);
    await bench.clock.advance(60_000);
    expect((await get()).values).toEqual([{ likes: 1 }]);
  });

  test('bulk deletions, after which no content returns', async () => {
    const { bench, one, other, put, update, get } = await world();
    await bench.run(put(one, { a: 1, likes: 5 }));
    await bench.run(update(other, [edit('increment', '/likes', 1)]));
    const { deleted } = await bench.run(one.store.deleteRange(me, { keyspace }, {}));
    expect([deleted, (await get()).values]).toEqual([1, []]);
    await bench.run(update(other, [edit('increment', '/likes', 1)]));
    expect((await get()).values).toEqual([{ likes: 1 }]);
  });

  test("the tenant's value size quota", async () => {
    const { bench, one, put, update, get } = await world();
    const maxDocumentBytes = 30;
    await bench.run(put(one, { a: 'x'.repeat(20) }, { maxDocumentBytes }));
    const more = update(one, [edit('set', '/b', 'x')], { maxDocumentBytes });
    expect((await bench.run(rejectionOf(more))).message).toContain('limit 30)');
    expect((await get()).values).toEqual([{ a: 'x'.repeat(20) }]);
  });

  test('arbitrary member names and exact numbers', async () => {
    const { bench, one, put, update, get } = await world();
    const text = '{"":1,"__proto__":{"a/b":2},"~":[1e400,-0],"big":9007199254740993}';
    await bench.run(one.store.put(me, { keyspace, key, value: text }, {}));
    await bench.run(update(one, [edit('set', '/__proto__/a~1b', 3), edit('unset', '/~0')]));
    const { entry, context } = await get();
    const value = '{"":1,"__proto__":{"a/b":3},"big":9007199254740993}';
    expect(entry.live[0]!.value).toBe(value);
    await bench.run(put(one, JSON.parse('{"__proto__":{"a/b":3}}'), { context }));
    expect((await get()).entry.live[0]!.value).toBe('{"__proto__":{"a/b":3}}');
  });
});

test('removing an element that only another replica has, and putting it back changed', async () => {
  const { bench, one, put, update, get } = await world();
  const space = (await bench.run(one.store.keyspace(me, keyspace)))!;
  const [first, second, third] = bench.holders(space, key);
  for (const replica of [second, third]) replica.only('swap', 'refuse');
  await bench.run(put(one, { tags: ['old', 'new'], size: 1 }, {}, { level: 'ONE' }));
  const { context, value } = await get(one, { level: 'ONE' });
  expect(value).toEqual({ tags: ['old', 'new'], size: 1 });
  // From now on, a replica that has never seen the document mints.
  for (const replica of [second, third]) replica.all(undefined);
  first.only('swap', 'refuse');
  expect(bench.held(second, space, key)).toBeUndefined();
  await bench.run(update(one, [edit('remove', '/tags', 'old')]));
  await bench.run(put(one, { tags: ['old', 'new'], size: 2 }, { context }));
  first.all(undefined);
  expect((await get(one, { level: 'ALL' })).values).toEqual([{ tags: ['new'], size: 2 }]);
});

test('an uncertain update is unresolved while its only holder is down, and APPLIED once it returns', async () => {
  const { bench, one, put, update, get } = await world();
  const space = (await bench.run(one.store.keyspace(me, keyspace)))!;
  const [first] = bench.holders(space, key);
  await bench.run(put(one, { a: 1, likes: 1 }, {}, { level: 'ALL' }));
  // The first replica stores the change, but its response is lost.
  first.fate = (call) => (call === 'swap' ? 'cut' : call === 'read' ? undefined : 'down');
  const count = edit('increment', '/likes', 1);
  const failure = await bench.run(rejectionOf(update(one, [count, edit('unset', '/a')])));
  expect(failure.outcome).toBe('UNKNOWN');
  expect(bench.values(first, space, key)).toEqual(['{"likes":2}']);
  first.all('down');
  await bench.clock.advance(3_000);
  const { writeId } = failure.details as { writeId: string };
  const resolve = () =>
    one.store.resolveWrite(me, { keyspace, key, writeId }, { timeoutMs: 10_000 });
  const unresolved = await bench.run(rejectionOf(resolve()));
  expect([unresolved.code, unresolved.details['retryable']]).toEqual(['WRITE_UNCERTAIN', true]);
  first.all(undefined);
  await bench.clock.advance(3_000);
  expect(await bench.run(resolve())).toBe('APPLIED');
  expect((await get(one, { level: 'ALL' })).values).toEqual([{ likes: 2 }]);
  await bench.run(update(one, [count]));
  expect((await get(one, { level: 'ALL' })).values).toEqual([{ likes: 3 }]);
});
