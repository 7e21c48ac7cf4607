import { describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { forReading } from '../../src/replication/causality/trimmed-cell.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { Bench, me } from '../support/bench.ts';

const query = { index: 'byBoard', equal: ['1'] };
const requests = {
  get: { key: 'k' },
  getMany: { keys: [...'kabcdefgh'] },
  range: {},
  find: query,
  findEach: { ...query, queries: [query, { equal: ['2'] }] },
};

async function open(conflicts) {
  const bench = new Bench();
  const { store } = bench;
  const keyspace = await bench.keyspace('tasks', { conflicts });
  await bench.run(store.createIndex(me, 'tasks', { name: 'byBoard', fields: ['/board'] }));
  await bench.run(bench.gateway.indexBuilder.build(await bench.run(store.keyspace(me, 'tasks'))));
  const put = (edit, level) => {
    const value = JSON.stringify({ board: 1, edit });
    return bench.run(
      store.put(me, { keyspace: 'tasks', key: 'k', value, idempotencyKey: value }, { level }),
    );
  };
  const read = async (kind, options, flags) => {
    const result = await bench.run(
      store[kind](me, { keyspace: 'tasks', ...requests[kind], ...flags }, options),
    );
    return result.entry ?? result.entries?.[0] ?? (result.pages?.[0] ?? result).edges[0].entry;
  };
  await put(1, 'ALL');
  // The scans of the index build have used up the budget for read repair.
  await bench.clock.advance(15_000);
  const held = (replica) => bench.held(replica, keyspace, 'k');
  return { bench, keyspace, put, read, held, holders: bench.holders(keyspace, 'k') };
}

describe.each(Object.keys(requests))('%s', (kind) => {
  test('fetches no idempotency records', async () => {
    const { read, held, holders } = await open('MERGE');
    const { outcomes, ...versions } = held(holders[0]);
    expect(outcomes.size).toBe(1);
    for (const level of ['ONE', 'QUORUM', 'QUORUM', 'ALL'])
      expect((await read(kind, { level })).cell).toEqual({ ...versions, isTrimmed: true });
  });

  const cases = ['MERGE', 'SIBLINGS', 'LAST_WRITE_WINS'].flatMap((conflicts) =>
    ['SESSION', 'QUORUM', 'ALL'].map((level) => [conflicts, level]),
  );
  test.each(cases)(
    'in a %s keyspace at %s repairs only with whole cells',
    async (conflicts, level) => {
      for (const stale of [0, 1, 2]) {
        const { bench, put, read, held, holders } = await open(conflicts);
        holders[stale].all('refuse');
        const { session } = await put(2, 'QUORUM');
        await bench.quiet();
        holders[stale].all(undefined);
        const digests = () => holders.map((replica) => digestOf(held(replica)));
        const [before, latest] = [digests(), digests()[(stale + 1) % 3]];
        expect(before[stale]).not.toBe(latest);
        expect(JSON.parse((await read(kind, { level, session })).live[0].value).edit).toBe(2);
        await bench.quiet();
        const repaired = [latest, latest, latest];
        // A page need not ask the stale replica.
        expect(
          level === 'ALL' || kind.startsWith('get') ? [repaired] : [repaired, before],
        ).toContainEqual(digests());
      }
    },
  );
});

test.each(['SIBLINGS', 'LAST_WRITE_WINS'])(
  'neither a trimmed %s cell nor its join can be sent to a replica',
  async (conflicts) => {
    const { bench, keyspace, put, held, holders } = await open(conflicts);
    const trimmed = forReading(held(holders[0]));
    await put(2, 'ALL');
    const key = bench.place(keyspace, 'k');
    for (const cell of [trimmed, key.convergence.join(held(holders[0]), trimmed)])
      await expect(joinInto(holders[1], { ...key, cell }, bench.plan())).rejects.toThrow(
        'must not be stored',
      );
  },
);

test.each(['get', 'getMany', 'range', 'find'])(
  'a %s for a subscription gets whole cells, even if the cache has trimmed ones',
  async (kind) => {
    const { read, held, holders } = await open('MERGE');
    for (const level of ['ONE', 'QUORUM']) {
      for (let reads = 0; reads < 3; reads++) await read(kind, { level });
      expect((await read(kind, { level }, { finishesIntents: true })).cell).toEqual(
        held(holders[0]),
      );
    }
  },
);

test('many keys are read within a short timeout, although a replica differs', async () => {
  const { bench, put, read, holders } = await open('MERGE');
  holders[2].only('swap', 'refuse');
  await put(2, 'QUORUM');
  await bench.quiet();
  for (const replica of holders) replica.all({ afterMs: 1 });
  const { live } = await read('getMany', { level: 'ALL', timeoutMs: 15 });
  expect(JSON.parse(live[0].value).edit).toBe(2);
});
