import { expect, jest, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const names = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `k${String(index).padStart(4, '0')}`);

async function benchWith(keys: readonly string[], settings = {}): Promise<Bench> {
  const bench = new Bench();
  await bench.keyspace('d', settings);
  for (let at = 0; at < keys.length; at += 500) {
    const items = keys.slice(at, at + 500).map((key) => ({ key, value: '1' }));
    await bench.run(bench.store.putMany(me, { keyspace: 'd', items }, { level: 'ALL' }));
  }
  return bench;
}

async function left(bench: Bench): Promise<string[]> {
  const page = await bench.run(bench.store.range(me, { keyspace: 'd', first: 1_000 }, {}));
  return page.edges.map(({ entry }) => entry.key);
}

test.each(['ONE', 'SESSION', 'QUORUM', 'ALL', 'LINEARIZABLE'] as const)(
  'deletes many keys at %s and reports the count',
  async (level) => {
    const bench = await benchWith(names(50));
    const keys = [...names(40), 'k0001', 'never'];
    const args = { keyspace: 'd', keys };
    const response = await bench.run(bench.store.deleteMany(me, args, { level }));
    expect(response).toMatchObject({ deleted: 40, failed: [] });
    expect(await left(bench)).toEqual(names(50).slice(40));
    expect(await bench.run(bench.store.deleteMany(me, args, { level }))).toMatchObject({
      deleted: 0,
    });
    // An absent key gets no tombstone.
    for (const { inner } of bench.replicas)
      expect([...inner.snapshot().keys()].join()).not.toContain('never');
  },
);

test.each([{ prefix: 'k01' }, { from: 'k0100', to: 'k0200' }])(
  'deletes a range (%j) in steps that resume where the previous one ended',
  async (stretch) => {
    const bench = await benchWith(names(300));
    let after: string | undefined;
    const steps: number[] = [];
    for (let more = true; more;) {
      const args = { keyspace: 'd', ...stretch, first: 30, after };
      const response = await bench.run(bench.store.deleteRange(me, args, {}));
      steps.push(response.deleted);
      [more, after] = [response.hasNextPage, response.endCursor];
    }
    expect(steps).toEqual([30, 30, 30, 10]);
    expect(await left(bench)).toEqual(names(300).filter((key) => !key.startsWith('k01')));
  },
);

test('deletes keys in batches until time runs out', async () => {
  const bench = await benchWith(names(1_000));
  for (const replica of bench.replicas) replica.seen.length = 0;
  const response = await bench.run(
    bench.store.deleteRange(me, { keyspace: 'd', first: 1_000 }, {}),
  );
  expect(response).toMatchObject({ deleted: 1_000, failed: [] });
  const pages = bench.replicas.map(({ seen }) => seen.filter(({ call }) => call === 'scan').length);
  // The first step has 100 keys, and later ones have 500.
  expect(Math.max(...pages)).toBeLessThanOrEqual(3);
});

test('reports keys that could not be deleted, and leaves the cursor before them', async () => {
  const bench = await benchWith(names(20));
  for (const replica of bench.replicas)
    replica.fate = (call, key) => (call === 'swap' && key === 'k0005' ? 'refuse' : undefined);
  const args = { keyspace: 'd', prefix: 'k' };
  const response = await bench.run(bench.store.deleteRange(me, args, {}));
  expect(response).toMatchObject({ deleted: 19, failed: [{ key: 'k0005' }], hasNextPage: true });
  // Only the rejected key is left, so the request fails instead of returning an empty step.
  const again = { ...args, after: response.endCursor };
  expect((await rejectionOf(bench.run(bench.store.deleteRange(me, again, {})))).code).toBeDefined();
  for (const replica of bench.replicas) replica.all(undefined);
  await bench.clock.advance(5_000);
  expect(await bench.run(bench.store.deleteRange(me, again, {}))).toMatchObject({ deleted: 1 });
  expect(await left(bench)).toEqual([]);
});

// The first key's error alone would claim that nothing was written.
test('reports a retryable unknown outcome if no deletion is certain', async () => {
  const bench = await benchWith(names(2));
  for (const replica of bench.replicas)
    replica.fate = (call, key) => {
      if (call !== 'swap') return undefined;
      return key === 'k0000' ? 'refuse' : 'lost-reply';
    };
  const args = { keyspace: 'd', prefix: 'k' };
  const failure = await rejectionOf(bench.run(bench.store.deleteRange(me, args, {})));
  expect(failure).toMatchObject({ outcome: 'UNKNOWN', retryable: true });
});

// Failing the request would wrongly claim that nothing was written.
test('reports completed deletions even if the next read fails', async () => {
  const bench = await benchWith(names(300));
  let scans = 0;
  for (const replica of bench.replicas)
    replica.fate = (call) => (call === 'scan' && (scans += 1) > 1 ? 'down' : undefined);
  const args = { keyspace: 'd', prefix: 'k' };
  const response = await bench.run(bench.store.deleteRange(me, args, {}));
  expect(response).toMatchObject({ deleted: 100, failed: [], hasNextPage: true });
  for (const replica of bench.replicas) replica.all(undefined);
  await bench.clock.advance(5_000);
  const rest = { ...args, after: response.endCursor };
  expect(await bench.run(bench.store.deleteRange(me, rest, {}))).toMatchObject({ deleted: 200 });
});

test('rejects a level below the keyspace minimum before deleting anything', async () => {
  const bench = await benchWith(names(3), { minimumWriteLevel: 'QUORUM' });
  const asked = { level: 'ONE' } as const;
  const many = bench.store.deleteMany(me, { keyspace: 'd', keys: names(3) }, asked);
  expect((await rejectionOf(bench.run(many))).code).toBe('LEVEL_NOT_ALLOWED');
  const stretch = bench.store.deleteRange(me, { keyspace: 'd' }, asked);
  expect((await rejectionOf(bench.run(stretch))).code).toBe('LEVEL_NOT_ALLOWED');
  expect(await left(bench)).toEqual(names(3));
});

test.each([
  ['deleteRange', { first: 500 }],
  ['deleteMany', { keys: names(60) }],
] as const)(
  'a large %s at ONE needs the majority that its token relies on',
  async (method, selection) => {
    for (const reached of [1, 2]) {
      const bench = await benchWith(names(60));
      for (const replica of bench.replicas.slice(reached)) replica.all('down');
      const { deleted } = await bench
        .run(bench.store[method](me, { keyspace: 'd', ...selection }, { level: 'ONE' }))
        .catch(() => ({ deleted: 0 }));
      expect(deleted).toBe(reached === 1 ? 0 : 60);
    }
  },
);

test('a session does not see a range that it has deleted', async () => {
  const bench = await benchWith(names(60));
  const { session } = await bench.run(
    bench.store.deleteRange(me, { keyspace: 'd' }, { level: 'READ_YOUR_WRITES' }),
  );
  bench.replicas[0]!.all('down');
  const asked = { level: 'READ_YOUR_WRITES', session } as const;
  const page = await bench.run(bench.store.range(me, { keyspace: 'd' }, asked));
  expect(page.edges).toEqual([]);
  const got = await bench.run(bench.store.get(me, { keyspace: 'd', key: 'k0001' }, asked));
  expect(got.entry.live).toEqual([]);
});

test('a rejected later step does not undo the deletions of the first', async () => {
  const bench = await benchWith(names(150));
  const { write } = bench.store;
  const steps = jest
    .spyOn(bench.store, 'write')
    .mockImplementationOnce(write)
    .mockRejectedValue(new StoreError('LEVEL_NOT_ALLOWED', 'raised meanwhile'));
  const response = await bench
    .run(bench.store.deleteRange(me, { keyspace: 'd', prefix: 'k' }, {}))
    .finally(() => steps.mockRestore());
  expect(response).toMatchObject({ deleted: 100, hasNextPage: true });
  expect(await left(bench)).toHaveLength(50);
});
