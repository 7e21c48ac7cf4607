import { expect, test } from '@jest/globals';
import { ada, admin, bob, withAccess } from './support.ts';
import { put, ref, withTransactions } from './transaction-support.ts';

const merge = { conflicts: 'MERGE' };
const add = (by, bounds = {}) => ({ kind: 'increment', path: '/n', value: String(by), ...bounds });
const update = (name, ...changes) => ({ ...ref(name), kind: 'update', changes });
const outcomeOf = (sending) =>
  sending.then(
    () => 'applied',
    ({ code, details }) => details.fields?.[0].message ?? code,
  );
const stored = async ({ get }, key) =>
  JSON.parse((await get(admin, key, { level: 'ALL' })).entry.live[0].value).n;

test.each([
  ['reaches its min', '{"n":30}', [add(-30, { min: 0 })], 'applied'],
  ['crosses its min', '{"n":29}', [add(-30, { min: 0 })], 'Must be at least 0.'],
  ['crosses its max', '{"n":1}', [add(2, { min: 0, max: 2 })], 'Must be at most 2.'],
  ['starts from nothing', '{}', [add(-1, { min: 0 })], 'Must be at least 0.'],
  ['is exact in decimals', '{"n":0.3}', [add(-0.1), add(-0.2, { min: 0 })], 'applied'],
  ['is exact beyond doubles', '{"n":1e20}', [add(1, { max: 1e20 })], expect.stringMatching(/most/)],
  ['is undone by a later one', '{"n":0}', [add(-1, { min: 0 }), add(5)], 'Must be at least 0.'],
  ['has its bounds reversed', '{"n":0}', [add(0, { min: 1, max: -1 })], 'BAD_USER_INPUT'],
])('an increment that %s', (_, value, changes, outcome) =>
  withAccess(async ({ here }) => {
    await here.call('put')(admin, { key: 'k', value });
    expect(await outcomeOf(here.call('update')(admin, { key: 'k', changes }))).toEqual(outcome);
  }, merge),
);

test.each([
  ['hold', { min: 0 }, 1],
  ['control: are needed', {}, -14],
])('bounds under concurrent increments at ONE, through two gateways: %s', (_, bounds, left) =>
  withAccess(async ({ here, there }) => {
    await here.put(admin, 'k', { n: 10 }, { level: 'ALL' });
    const sending = Array.from({ length: 8 }, (_, at) =>
      [here, there][at % 2].call('update')(
        admin,
        { key: 'k', changes: [add(-3, bounds)], idempotencyKey: `take-${at}` },
        { level: 'ONE', timeoutMs: 20_000 },
      ),
    );
    await Promise.allSettled(sending);
    expect(await stored(here, 'k')).toBe(left);
  }, merge),
);

test('a transaction that would cross a bound writes nothing, and names the key', () =>
  withTransactions(async ({ here }) => {
    await here.transact(admin, { writes: [put('a', { n: 40 }), put('b', { n: 0 })] });
    const send = (idempotencyKey, min = 0) =>
      here.transact(admin, {
        writes: [update('b', add(30)), update('a', add(-30, { min }))],
        idempotencyKey,
      });
    await send('first');
    expect((await send('first')).applied).toBe(true);
    await expect(send('first', -1)).rejects.toThrow(/idempotency/i);
    await expect(send('second')).rejects.toMatchObject({
      outcome: 'NONE',
      details: { keyspace: 'app', key: 'a', field: 'min' },
    });
    expect(await here.stored('a', 'b')).toEqual([{ n: 10 }, { n: 30 }]);
  }, merge));

test('a bound tells a user nothing about a value that the rules hide', () =>
  withTransactions(async ({ here }) => {
    for (const key of ['inbox/1', 'posts/1']) await here.put(admin, key, { owner: 'ada', n: 5 });
    const probe = (caller, key, min) => {
      const write = update(key, add(0, { min }));
      return [
        () => here.call('update')(caller, write),
        () => here.transact(caller, { writes: [write, put(`users/${caller.claims.sub}/x`, {})] }),
      ];
    };
    const outcomes = async (caller, keys) => {
      const found = new Set();
      for (const key of keys)
        for (const send of [1, 9].flatMap((min) => probe(caller, key, min)))
          found.add(await outcomeOf(send()));
      return [...found];
    };
    expect(await outcomes(bob, ['inbox/1', 'posts/1', 'posts/absent'])).toEqual(['FORBIDDEN']);
    expect(await outcomes(ada, ['posts/1'])).toEqual(['applied', 'Must be at least 9.']);
  }, merge));
