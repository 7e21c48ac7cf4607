import { expect, test } from '@jest/globals';
import { parse } from 'graphql';
import { TimeLimit } from '../../src/security/access/time-limit.ts';
import { operationTimeoutMs } from '../../src/api/graphql/documents/operation-timeout.ts';
import { requestTimes } from '../../src/data/service/request/request-plan.ts';
import { me, rejectionOf, threeHolders } from '../support/bench.ts';
import { ManualClock } from '../support/manual-clock.ts';

const keyspace = 'carts';
const calls = {
  get: (store, ...rest) => store.get(me, { keyspace, key: 'k' }, ...rest),
  getEach: async (store, ...rest) => {
    throw (await store.getEach(me, { keyspace, keys: ['k', 'l'] }, ...rest))[0];
  },
  put: (store, ...rest) => store.put(me, { keyspace, key: 'k', value: '1' }, ...rest),
  range: (store, ...rest) => store.range(me, { keyspace, first: 5 }, ...rest),
  conflicts: (store, ...rest) => store.conflicts(me, { keyspace, first: 5 }, ...rest),
  deleteRange: (store, ...rest) => store.deleteRange(me, { keyspace, prefix: 'k' }, ...rest),
};

/** Returns the virtual time until a call to frozen replicas fails. */
async function timeToFail(call, { timeoutMs, ...scope }): Promise<number> {
  const { bench, holders } = await threeHolders('k');
  for (const replica of holders) replica.all('frozen');
  const startMs = bench.clock.monotonicMs();
  await rejectionOf(bench.run(call(bench.store, { level: 'QUORUM', timeoutMs }, scope)));
  return bench.clock.monotonicMs() - startMs;
}

test.each(Object.entries(calls))('%s subtracts its wait from its timeout once', async (_, call) => {
  expect(await timeToFail(call, { timeoutMs: 1_500, waitedMs: 600 })).toBe(
    await timeToFail(call, { timeoutMs: 900 }),
  );
});

test.each([
  [{ waitedMs: 500 }, 1_500],
  [{ waitedMs: 5_000 }, 250],
  [{ timeoutMs: 100, waitedMs: 90 }, 100],
])('a get with %j has %i ms', async (options, expectedMs) => {
  expect(await timeToFail(calls.get, options)).toBe(expectedMs);
});

test("a user's rules and store call share what the wait has left", () => {
  const clock = new ManualClock();
  const rules = { requestMs: 2_000, requestMaxMs: 30_000 };
  const call = { caller: me, options: {}, waitedMs: 600 };
  const times = requestTimes(call, clock, rules);
  const limit = new TimeLimit(clock, times);
  clock.pass(300);
  expect(requestTimes(limit.apply(call), clock, rules).deadlineMs).toBe(times.startMs + 1_400);
});

test.each(['get', 'getEach', 'range', 'conflicts'])(
  '%s calls no replica once its client has gone',
  async (name) => {
    expect(await timeToFail(calls[name], { isAbandoned: () => true })).toBe(0);
  },
);

test.each([
  ['{ a }', 2_000],
  ['{ a(timeoutMs: 50) b(timeoutMs: 70) }', 70],
  ['query ($t: Int) @consistency(timeoutMs: $t) { a }', 900],
  ['query ($u: Int = 400) { ...F } fragment F on Query { a(timeoutMs: $u) }', 400],
  ['mutation { transact(checks: [1], writes: [1, 2]) }', 2_060],
  ['mutation @transaction { a b }', 2_040],
  ['{ a(timeoutMs: 99999) }', 2_000],
])('the timeout of %s is %i ms', (query, expectedMs) => {
  const operation = { document: parse(query), operationName: undefined, variables: { t: 900 } };
  expect(operationTimeoutMs(operation, { requestMs: 2_000, requestMaxMs: 30_000 })).toBe(
    expectedMs,
  );
});
