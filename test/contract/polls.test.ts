import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { emptyCell, seenOf, write } from '../../src/replication/causality/cell.ts';
import { StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { openReplica } from '../support/store.ts';

const memory = async () => {
  const replica = new MemoryReplica({ id: 'r', incarnation: 'only-one', clock: systemClock });
  return { replica, close: () => replica.close() };
};

const postgres = async () => {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]);
  const close = async () => {
    await replica.close();
    await cluster.stop();
  };
  return { replica, cluster, close };
};

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
let counter = 0;

describe.each([
  { name: 'memory', open: memory },
  { name: 'Postgres', open: postgres },
])('a poll of $name', ({ name, open }) => {
  let subject;
  beforeAll(async () => void (subject = await open()));
  afterAll(() => subject.close());

  const keyspaces = [
    { storageName: 'plain', needsCells: false },
    { storageName: 'indexed', needsCells: true },
  ];
  const poll = (after, more) => {
    const request = { tenant: 't', keyspaces, after, epoch: 5, limit: 100, bytes: 10_000, ...more };
    return subject.replica.pollChanges(request, inTime());
  };
  const head = async () => (await poll(undefined)).position;
  const keysOf = ({ changes }) => changes?.map(({ key }) => key).sort();

  async function store(storageName, key, { tenant = 't', value = '1', terms } = {}) {
    counter += 1;
    const version = { dot: { actor: 'a', counter }, writeId: `w${counter}`, writtenAtUs: counter };
    const next = write(emptyCell, seenOf(emptyCell), { ...version, value });
    await subject.replica.swap(
      { tenant, storageName, key },
      { expected: 0n, next, terms },
      inTime(),
    );
    return next;
  }

  test('returns each change of its keyspaces once, with the cells that it needs', async () => {
    await store('plain', 'earlier');
    const start = await head();
    await store('plain', 'a "quoted" ключ');
    const cell = await store('indexed', 'b', { value: '"\\u0000"' });
    await store('other', 'c');
    await store('plain', 'd', { tenant: 'other' });
    const { changes, position, scanned } = await poll(start);
    expect(changes.toSorted((a, b) => a.key.localeCompare(b.key))).toEqual([
      { storageName: 'plain', key: 'a "quoted" ключ' },
      { storageName: 'indexed', key: 'b', cell },
    ]);
    expect(scanned).toBe(4);
    expect((await poll(position)).changes).toEqual([]);
  });

  test('returns only the keys with an entry in a part of an index, by their bytes, or none if they are too many', async () => {
    const catalog = {
      version: 1,
      merges: false,
      indexes: [{ id: '1', name: 'i', fields: ['/a'] }],
    };
    const storeWith = (key, terms, tenant = 't') =>
      store('listed', key, { tenant, terms: { version: 1, terms } });
    for (const tenant of ['t', 'other'])
      await subject.replica.installIndexes({ tenant, storageName: 'listed' }, catalog, inTime());
    await storeWith('earlier', ['1:b']);
    const start = await head();
    const terms = { a: ['1:b'], b: ['1:B'], c: ['1:a', '1:é"'], d: ['1:c'], e: ['1:c'], f: [] };
    for (const [key, own] of Object.entries(terms)) await storeWith(key, own);
    await storeWith('earlier', ['1:b'], 'other');
    const bounds = ['1:b', '1:c\u0001e', '1:z"\\', '1:\u{10ffff}'];
    const listed = (maxKeys, limit = 100) =>
      poll(start, {
        keyspaces: [{ storageName: 'listed' }],
        limit,
        listedIn: { bounds, maxKeys },
      }).then(keysOf);
    expect([await listed(3), await listed(2), await listed(3, 6)]).toEqual([
      ['a', 'c', 'd'],
      undefined,
      undefined,
    ]);
  });

  test('returns only the partitions that it names, in the keyspaces that name any', async () => {
    const start = await head();
    for (const storageName of ['plain', 'indexed', 'other'])
      for (const key of ['0000000a-1', '0000000b-1', '0000000c-1']) await store(storageName, key);
    const { changes } = await poll(start, {
      keyspaces: [
        keyspaces[0],
        { ...keyspaces[1], prefixes: new Set(['0000000a-', '0000000c-']) },
        { storageName: 'unread', needsCells: false, prefixes: new Set() },
      ],
    });
    expect(changes.map(({ storageName, key, cell }) => [storageName, key, !!cell]).sort()).toEqual([
      ...['a', 'c'].map((name) => ['indexed', `0000000${name}-1`, true]),
      ...['a', 'b', 'c'].map((name) => ['plain', `0000000${name}-1`, false]),
    ]);
  });

  test('omits the cells beyond its byte limit, but never a key', async () => {
    const start = await head();
    for (const key of ['e', 'f', 'g'])
      await store('indexed', key, { value: `"${'x'.repeat(6_000)}"` });
    const result = await poll(start);
    expect(keysOf(result)).toEqual(['e', 'f', 'g']);
    expect(result.changes.filter(({ cell }) => cell)).toHaveLength(1);
  });

  test('reports a gap instead of a part of the changes, and can continue after it', async () => {
    const start = await head();
    for (const key of ['h', 'i', 'j']) await store('plain', key);
    expect(keysOf(await poll(start, { limit: 3 }))).toEqual(['h', 'i', 'j']);
    expect((await poll({ ...start, incarnation: 'another' })).changes).toBeUndefined();
    const gap = await poll(start, { limit: 2 });
    expect(gap.changes).toBeUndefined();
    await store('plain', 'k');
    expect(keysOf(await poll(gap.position))).toEqual(['k']);
  });

  test('keeps the polls of different tenants apart', async () => {
    const start = await head();
    await store('plain', 'l');
    await store('plain', 'm', { tenant: 'other' });
    const results = await Promise.all([
      poll(start),
      poll(start, { tenant: 'other' }),
      poll(undefined),
    ]);
    expect(results.map(keysOf)).toEqual([['l'], ['m'], undefined]);
  });

  if (name === 'Postgres') {
    test('returns a transaction that commits after a later one', async () => {
      const client = new pg.Client(subject.cluster.replicas[0].url);
      await client.connect();
      try {
        await client.query(
          `begin; insert into changes (tenant, keyspace, key, siblings, context) values ('t', 'plain', 'slow', '[]', '{}')`,
        );
        const start = await head();
        await store('plain', 'quick');
        const first = await poll(start);
        await client.query('commit');
        expect([keysOf(first), keysOf(await poll(first.position))]).toEqual([['quick'], ['slow']]);
      } finally {
        await client.end();
      }
    });

    test('reports a gap after unseen rows were trimmed', async () => {
      const start = await head();
      await store('plain', 'n');
      await subject.cluster.query(
        'replica-1',
        'update changes_trimmed set xid = (select (max(xid::text::numeric) + 1)::text::xid8 from changes)',
      );
      expect((await poll(start)).changes).toBeUndefined();
      // Otherwise an older transaction of another database on this server would cause a gap in the next test.
      await subject.cluster.query('replica-1', "update changes_trimmed set xid = '0'");
    });
  }

  test('is rejected like a read once its epoch is fenced', async () => {
    const start = await head();
    await subject.replica.raiseFence(6, inTime());
    await expect(poll(start)).rejects.toBeInstanceOf(StaleTopologyError);
    expect((await poll(start, { epoch: 6 })).changes).toEqual([]);
  });
});
