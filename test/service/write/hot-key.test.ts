import { expect, test } from '@jest/globals';
import { Bench, me } from '../../support/bench.ts';

const requestsPerClient = 6;

/** Clients alternately write and read one key, whose replicas respond at different speeds. */
async function swapsPerRequest(conflicts, hasIdempotencyKey, clients) {
  const bench = new Bench();
  const { store } = bench;
  const keyspace = await bench.keyspace('hot', { conflicts });
  const where = { keyspace: 'hot', key: 'k' };
  const put = (name, idempotencyKey) =>
    store.put(me, { ...where, value: `{"by":"${name}"}`, overwrite: true, idempotencyKey }, {});
  await bench.run(put('first', 'first'));
  const holders = bench.holders(keyspace, 'k');
  for (const [index, replica] of holders.entries()) replica.all({ afterMs: 2 + index });
  const runClient = async (_, client) => {
    await bench.clock.sleep(client / 10);
    for (let n = 0; n < requestsPerClient; n += 1) {
      const name = `${client}-${n}`;
      await ((client + n) % 2 === 0
        ? put(name, hasIdempotencyKey(client) ? name : undefined)
        : store.get(me, where, { level: 'ALL' }));
    }
  };
  await bench.run(Promise.all(Array.from({ length: clients }, runClient)));
  await bench.quiet();
  const values = holders.map((replica) => bench.held(replica, keyspace, 'k').siblings);
  expect(values).toEqual([values[0], values[0], values[0]]);
  const swaps = Math.max(...holders.map((replica) => replica.calls('swap').length));
  return swaps / (clients * requestsPerClient);
}

const writers = { all: () => true, half: (client) => client % 4 < 2, none: () => false };
const cases = ['LAST_WRITE_WINS', 'SIBLINGS', 'MERGE'].flatMap((conflicts) =>
  Object.keys(writers).map((share) => [conflicts, share]),
);

test.each(cases)(
  'the requests for a hot key share their swaps: %s, idempotency keys on %s',
  async (conflicts, share) => {
    expect(await swapsPerRequest(conflicts, writers[share], 64)).toBeLessThan(0.5);
  },
);
