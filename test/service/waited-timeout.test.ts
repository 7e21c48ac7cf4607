import { expect, test } from '@jest/globals';
import { parse } from 'graphql';
import { TimeLimit } from '../../src/security/access/time-limit.ts';
import { operationTimeoutMs } from '../../src/api/graphql/documents/operation-timeout.ts';
import { requestTimes } from '../../src/data/service/request/request-plan.ts';
import { me, rejectionOf, threeHolders } from '../support/bench.ts';
import { ManualClock } from '../support/manual-clock.ts';

const keyspace = 'carts';
const calls = {
  get: (store, options) => store.get(me, { keyspace, key: 'k' }, options),
  getEach: async (store, options) => {
    throw (await store.getEach(me, { keyspace, keys: ['k', 'l'] }, options))[0];
  },
  put: (store, options) => store.put(me, { keyspace, key: 'k', value: '1' }, options),
  range: (store, options) => store.range(me, { keyspace, first: 5 }, options),
  conflicts: (store, options) => store.conflicts(me, { keyspace, first: 5 }, options),
  deleteRange: (store, options) => store.deleteRange(me, { keyspace, prefix: 'k' }, options),
};

/** Returns the virtual time until a call to frozen replicas fails. */
async function timeToFail(call, options): Promise<number> {
  const { bench, holders } = await threeHolders('k');
  for (const replica of holders) replica.all('frozen');
  const startMs = bench.clock.monotonicMs();
  await rejectionOf(bench.run(call(bench.store, { level: 'QUORUM', ...options })));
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
  const options = { waitedMs: 600 };
  const times = requestTimes(options, clock, rules);
  const limit = new TimeLimit(clock, times);
  clock.pass(300);
  expect(requestTimes(limit.apply(options), clock, rules).deadlineMs).toBe(times.startMs + 1_400);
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
