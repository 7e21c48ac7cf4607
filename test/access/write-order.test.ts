import { afterEach, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';
import { WriteResults } from '../../src/security/access/lookups/write-results.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { ada, admin, codeOf } from './support.ts';
import { absent, equals, put, remove, valuesIn, withTransactions } from './transaction-support.ts';

afterEach(() => jest.restoreAllMocks());

const all = ['READ', 'CREATE', 'UPDATE', 'DELETE'];
const names = ['a', 'b', 'c'];
const name = fc.constantFrom(...names);
const bit = fc.constantFrom(0, 1);

/** Conditions on the three keys of one copy of the data. `@` stands for the keyspace. */
const term = fc.oneof(
  fc.constant('true'),
  name.map((other) => `exists(@, copy + '/${other}')`),
  name.map((other) => `!exists(@, copy + '/${other}')`),
  fc.tuple(name, bit).map(([other, n]) => `get(@, copy + '/${other}').n == ${n}`),
);
const condition = fc.oneof(
  term,
  fc.tuple(term, fc.constantFrom('&&', '||', '||'), term).map((parts) => parts.join(' ')),
);
const three = (arbitrary) => fc.tuple(arbitrary, arbitrary, arbitrary);
const scenario = fc.record({
  conflicts: fc.constantFrom('SIBLINGS', 'MERGE'),
  conditions: three(fc.tuple(condition, condition)),
  stored: three(fc.option(bit, { freq: 2 })),
  order: fc.shuffledSubarray(names, { minLength: 2 }),
  changes: three(fc.constantFrom(0, 1, 'increment', 'delete')),
});

function writeOf(keyspace, key, change, conflicts) {
  if (change === 'delete') return { keyspace, key, kind: 'delete' };
  if (change === 'increment' && conflicts === 'MERGE')
    return { keyspace, key, kind: 'update', changes: [{ kind: change, path: 'n', value: '1' }] };
  return put(`${keyspace}:${key}`, { n: change === 0 ? 0 : 1 });
}

/** Returns whether the writes are allowed together, one by one, and each alone. Every trial has a copy of the data. */
async function verdictsOf({ world, here }, keyspace, drawn, beforeTransaction) {
  const { conflicts, conditions, stored, order, changes } = drawn;
  const rules = names.flatMap((key, at) =>
    [['CREATE'], ['UPDATE', 'DELETE']].map((allow, kind) => ({
      keys: `{copy}/${key}`,
      allow,
      when: conditions[at][kind].replaceAll('@', `'${keyspace}'`),
    })),
  );
  const levels = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };
  await world.createKeyspace('t', keyspace, { ...levels, conflicts, rules });
  const copyOf = async (copy) => {
    for (const [at, n] of stored.entries())
      if (n !== null) await here.put(admin, `${copy}/${names[at]}`, { n }, { keyspace });
    return order.map((key, at) => writeOf(keyspace, `${copy}/${key}`, changes[at], conflicts));
  };
  const allows = async (writes) => (await codeOf(here.transact(ada, { writes }))) === 'OK';
  let [oneByOne, eachAlone] = [true, true];
  for (const write of await copyOf('series')) oneByOne &&= await allows([write]);
  for (const at of order.keys()) eachAlone &&= await allows([(await copyOf(`alone${at}`))[at]]);
  const writes = await copyOf('together');
  beforeTransaction?.(writes);
  return { together: await allows(writes), oneByOne, eachAlone };
}

async function sample(numRuns, beforeTransaction?) {
  const verdicts = [];
  await withTransactions(async (gateways) => {
    for (const [at, drawn] of fc.sample(scenario, { seed: 99, numRuns }).entries())
      verdicts.push({ drawn, ...(await verdictsOf(gateways, `k${at}`, drawn, beforeTransaction)) });
  });
  return verdicts;
}

const isWrong = ({ together, oneByOne, eachAlone }) => together !== (oneByOne || eachAlone);

test('a transaction is allowed exactly if its writes are allowed one by one, or each alone', async () => {
  const verdicts = await sample(200);
  expect(verdicts.filter(isWrong)).toEqual([]);
  expect(new Set(verdicts.map(({ oneByOne, eachAlone }) => `${oneByOne} ${eachAlone}`)).size).toBe(
    4,
  );
}, 30_000);

test('control: lookups that also see later writes allow too much', async () => {
  const seeAll = (writes) =>
    jest.spyOn(WriteResults.prototype, 'before').mockReturnValue((id) => {
      const write = writes.find(({ keyspace, key }) => `${keyspace}/${key}` === id);
      if (write?.kind !== 'put') return undefined;
      return { result: { exists: true, value: new JsonInput(write.value) } };
    });
  const verdicts = await sample(40, seeAll);
  expect(verdicts.some((verdict) => verdict.together && isWrong(verdict))).toBe(true);
}, 30_000);

const join = put('teams:open/ada', { seat: 1 });
const note = { team: 'open', secret: 1 };
const edit = put('notes/1', { team: 'open' });

test('a failed check is reported as such, and its write reveals nothing', () =>
  withTransactions(async ({ here }) => {
    await here.put(admin, 'notes/1', note);
    for (const check of [equals('teams:open/ada', 0), equals('users/ada/1', 0)]) {
      const result = await here.transact(ada, { checks: [check], writes: [join, edit] });
      expect(result).toMatchObject({ applied: false, failed: [{ key: check.key }] });
      expect(valuesIn(result).filter(Boolean)).toEqual([]);
    }
  }));

test('a repeated outcome does not show what the first one had opened', () =>
  withTransactions(async ({ here }) => {
    await here.put(admin, 'notes/1', note);
    const args = { writes: [join, edit], idempotencyKey: 'k' };
    expect(valuesIn(await here.transact(ada, args))).toEqual([{ seat: 1 }, { team: 'open' }]);
    await here.transact(admin, { writes: [remove('teams:open/ada'), put('notes/1', note)] });
    expect(valuesIn(await here.transact(ada, args))).toEqual([null, null]);
  }));

test('after a refused write, a hidden key that refers to it looks like a missing one', () =>
  withTransactions(async ({ here }) => {
    const writes = [{ ...join, ttlSeconds: 1 }, edit];
    await here.store.updateKeyspace(admin, 'teams', {
      rules: [
        { keys: '**', allow: ['CREATE'], when: 'newValue.seat == 2' },
        { keys: '**', allow: ['UPDATE'] },
      ],
    });
    const observe = () => here.observe(ada, here.transact(ada, { writes }));
    const missing = await observe();
    await here.put(admin, 'notes/1', note);
    expect([missing.details.keyspace, await observe()]).toEqual(['teams', missing]);
  }));

test('a write that a unique index refuses cannot test guesses at a hidden key', () =>
  withTransactions(async ({ world, here }) => {
    await here.store.createIndex(admin, 'teams', { name: 'seat', fields: ['/seat'], unique: true });
    await world.sleep(10_000);
    await here.transact(admin, {
      writes: [put('teams:open/bob', { seat: 1 }), put('notes/1', note)],
    });
    const guess = (secret) => {
      const checks = [equals('notes/1', { ...note, secret })];
      return here.observe(ada, here.transact(ada, { checks, writes: [join, edit] }));
    };
    expect(await guess(1)).toEqual(await guess(2));
    const create = (write) => codeOf(here.transact(ada, { writes: [write, put('cards/1', 1)] }));
    expect(await create(join)).toBe('UNIQUE_VIOLATION');
    expect(await create(put('teams:open/ada', { seat: 2 }))).toBe('OK');
  }));

test.each([true, false])(
  'a write waits for a locked earlier one (its holder commits: %s)',
  (commits) =>
    withTransactions(async ({ world, here, there }) => {
      const finish = await there.prepare(put('teams:open/ada', 0));
      const args = { checks: [absent('teams:open/ada')], writes: [join, put('cards/1', 1)] };
      const running = here.transact(ada, args);
      await world.sleep(100);
      await finish(commits);
      expect((await running).applied).toBe(!commits);
    }),
);

test('transactions that queue on the same keys all pass', () =>
  withTransactions(
    async ({ here, there }) => {
      const sending = [here, here, here, there, there].map((gateway, n) => {
        const writes = [put('teams:turn', n), put(`${n}`, n)];
        return codeOf(gateway.transact(ada, { checks: [absent(`${n}`)], writes }));
      });
      expect(await Promise.all(sending)).toEqual(Array(5).fill('OK'));
    },
    { rules: [{ keys: '{n}', allow: all, when: "get('teams', 'turn') == double(n)" }] },
    { rules: [{ keys: '**', allow: all }] },
  ));
