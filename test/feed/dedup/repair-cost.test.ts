import { expect, jest, test } from '@jest/globals';
import { ChangeHints } from '../../../src/security/access/feed/change-hints.ts';
import { ada, admin, follow as followAs, withAccess } from '../../access/support.ts';
import { AntiEntropy } from '../../simulation/world/anti-entropy.ts';
import { put, watch, withIndex } from '../live/support.ts';
import { caller, follow, simulated } from '../simulated.ts';

const plain = { index: null, equal: null };

/** Writes old keys that the last replica lacks. Returns a function for each, which copies it there. */
async function leaveBehind(world, count) {
  const [here] = world.gateways;
  const [from, , to] = world.servers;
  const keys = Array.from({ length: count }, (_, at) => `k${at}`);
  to.crash();
  for (const key of keys) await put(here, key, { owner: 'ada' }, { level: 'QUORUM' });
  to.recover();
  await world.sleep(90_000);
  const [repair, keyspace] = [new AntiEntropy(world), await here.store.keyspace(caller, 'k')];
  return keys.map((key) => () => repair.copy(keyspace, key, { from: from.id, to: to.id }));
}

// Live queries read in groups of 32.
test.each([
  [plain, 1],
  [{}, 8],
])('100 subscribers of %j read a repaired key at most %i times', (args, reads) =>
  withIndex(
    async ({ world, here }) => {
      const copies = await leaveBehind(world, 10);
      const open = await Promise.all(Array.from({ length: 100 }, () => watch(here, args)));
      await world.sleep(1_000);
      const get = jest.spyOn(here.store, 'get');
      await Promise.all(copies.map((copy) => copy()));
      await world.sleep(5_000);
      expect(new Set(open.map(({ log }) => log.length))).toEqual(new Set([10]));
      expect(get.mock.calls.length).toBeLessThanOrEqual(10 * reads);
    },
    { withoutHints: true, retireEveryMs: 0 },
  ),
);

test('the gaps of a long repair become rare, and the last one follows its end', () =>
  withIndex(
    async ({ world, here }) => {
      const copies = await leaveBehind(world, 100);
      const { take } = await watch(here, plain);
      await Promise.all(copies.splice(0, 40).map((copy) => copy()));
      for (const copy of copies) await world.sleep(3_000).then(copy);
      expect(take().slice(32)).toEqual(Array(5).fill('gap'));
      await world.sleep(11_000);
      expect(take()).toEqual(['gap']);
    },
    { withoutHints: true, retireEveryMs: 0 },
  ));

test('a flood of repairs overflows no subscription that is older than their writes', () =>
  withIndex(
    async ({ world, here }) => {
      const { reasons } = await watch(here, plain);
      const copies = await leaveBehind(world, 200);
      while (copies.length > 0) await Promise.all(copies.splice(0, 8).map((copy) => copy()));
      await world.sleep(11_000);
      expect(reasons).toEqual([expect.stringContaining('repair')]);
    },
    { withoutHints: true, retireEveryMs: 0, settings: { maxKeys: 5, queueEvents: 100 } },
  ));

test('a long repair of looked-up keys rarely counts as a change of their keyspace', () =>
  withIndex(
    async ({ world, here }) => {
      const copies = await leaveBehind(world, 100);
      const { clock } = here.assembled.deps;
      const hints = new ChangeHints(clock, (onLogged) =>
        here.feed.subscribe(caller, { keyspace: 'k', reportsSkipped: true, onLogged }),
      );
      await hints.started;
      await Promise.all(copies.splice(0, 40).map((copy) => copy()));
      await world.sleep(1_000);
      let changes = 0;
      for (const step of [...copies, () => world.sleep(10_000)]) {
        const sinceMs = clock.monotonicMs();
        await world.sleep(1_000).then(step);
        if (hints.mayHaveChangedSince(sinceMs)) changes++;
      }
      expect(changes).toBe(4);
    },
    { withoutHints: true, retireEveryMs: 0 },
  ));

const at = { keyspace: 'k', key: 'x' };
const failing = { ...at, value: '2', expect: { absent: true } };
const rounds = {
  condition: (store) => store.compareAndSet(caller, failing, {}),
  read: (store) => store.get(caller, at, { level: 'LINEARIZABLE' }),
  check: (store) =>
    store.transact(
      caller,
      {
        checks: [{ ...at, expect: { value: '1' } }],
        writes: [{ kind: 'put', ...at, key: 'y', value: '1' }],
      },
      {},
    ),
  lock: (store) =>
    store.transact(
      caller,
      {
        checks: [{ ...at, key: 'y', expect: { value: '9' } }],
        writes: [{ kind: 'put', ...at, value: '2' }],
      },
      {},
    ),
};

test.each([{ minimumWriteLevel: 'LINEARIZABLE' }, { replication: 'LEADER' }])(
  'reads, checks, locks and conditions without an idempotency key cause no event for an old key: %j',
  (settings) =>
    simulated(async (world) => {
      const [here] = world.gateways;
      await world.createKeyspace('t', 'k', settings);
      await here.store.compareAndSet(caller, { ...failing, value: '1' }, {});
      await world.sleep(90_000);
      const { lines } = await follow(here, at);
      for (const [name, round] of Object.entries(rounds)) {
        await round(here.store);
        await world.sleep(6_000);
        expect([name, lines]).toEqual([name, []]);
      }
    }),
);

test.each([0, 1])('an old hidden key causes no gap with %i replicas down', (down) =>
  withAccess(
    async ({ world, here }) => {
      const create = { key: 'x', value: '{"owner":"bob"}', expect: { absent: true } };
      await here.call('compareAndSet')(admin, create);
      await world.sleep(90_000);
      const take = await followAs(here, ada, {});
      await world.sleep(1_000);
      if (down) world.servers[2].crash();
      await here.call('compareAndSet')(admin, { ...create, idempotencyKey: 'again' });
      await world.sleep(12_000);
      expect(take.reasons).toEqual([]);
    },
    { rules: [{ keys: '**', allow: ['READ'], when: 'value.owner == auth.sub' }] },
  ),
);
