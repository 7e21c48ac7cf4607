import { expect, test } from '@jest/globals';
import { caller, follow, put, simulated } from '../simulated.ts';
import { strand } from '../stranded.ts';

const cases = ['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'].flatMap((conflicts) =>
  [
    { consistency: 'ONE' },
    { consistency: 'QUORUM' },
    { consistency: 'QUORUM', key: 'x' },
    { consistency: 'QUORUM', snapshot: true },
  ].map((args) => [conflicts, args]),
);

test.each(cases)('with %s, an old write is sent when it reaches a quorum: %j', (conflicts, args) =>
  simulated(
    async (world) => {
      const [here] = world.gateways;
      await world.createKeyspace('t', 'k', { conflicts });
      await put(here, 'k', 'x', 1);
      const write = await strand(world, { keyspace: 'k', key: 'x', value: 2 });
      await world.sleep(90_000);
      const { lines } = await follow(here, { keyspace: 'k', ...args });
      await world.sleep(1_000);
      write.reveal();
      await world.sleep(10_000);
      expect(lines.splice(0)).toEqual(args.snapshot ? ['x=1'] : []);
      await write['anti-entropy']();
      await world.sleep(1_000);
      expect(lines).toEqual(['x=2']);
    },
    { withoutHints: true },
  ),
);

test('a long repair causes few reads and one gap, which a resume does not lose', () =>
  simulated(
    async (world) => {
      const [here] = world.gateways;
      const keys = Array.from({ length: 200 }, (_, at) => `k${at}`);
      await world.createKeyspace('t', 'k', {});
      world.servers[2].crash();
      for (const key of keys) await put(here, 'k', key, 1);
      world.servers[2].recover();
      await world.sleep(90_000);
      const open = await follow(here, { keyspace: 'k' });
      const resume = async () => (await follow(here, { keyspace: 'k', after: open.cursor })).lines;
      await here.store.getMany(caller, { keyspace: 'k', keys }, { level: 'ALL' });
      await world.sleep(1_000);
      await put(here, 'k', 'new', 1);
      await world.sleep(500);
      const early = await resume();
      await world.sleep(20_000);
      const late = await resume();
      await world.sleep(1_000);
      const gap = expect.stringMatching(/^gap: .*repair/);
      expect([open.lines.slice(32), early, late]).toEqual([['new=1', gap], [gap], []]);
    },
    { withoutHints: true },
  ));

// Such a round can be the one that brings the value to a quorum, and its log rows do not say.
test.each([{}, { replication: 'LEADER' }])(
  'failed conditions repeat an old state at most once, without a gap: %j',
  (settings) =>
    simulated(async (world) => {
      const [here] = world.gateways;
      const keys = Array.from({ length: 40 }, (_, at) => `k${at}`);
      const createAll = async (value) => {
        const args = { keyspace: 'k', value, expect: { absent: true }, idempotencyKey: value };
        for (const key of keys) await here.store.compareAndSet(caller, { ...args, key }, {});
      };
      await world.createKeyspace('t', 'k', settings);
      await createAll('1');
      await world.sleep(90_000);
      const { lines } = await follow(here, { keyspace: 'k' });
      for (const value of ['2', '3']) await createAll(value);
      await world.sleep(6_000);
      expect(lines.sort()).toEqual(keys.map((key) => `${key}=1`).sort());
    }),
);
