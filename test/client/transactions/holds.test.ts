import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { transaction } from '../../../packages/client/src/quorate-link.ts';
import { useCounter } from '../../../packages/client/src/react.ts';
import { OperationWindow } from '../../../src/security/quotas/operation-window.ts';
import { Holds } from '../../../src/data/service/transactions/holds.ts';
import { finish, pass } from '../world.ts';
import { keyOf, transfer, useBank } from './support.ts';

const bank = useBank(['leader', 'leaderMerge']);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const operations = () =>
  bank.world.network.requests.map(({ operationName }) => operationName.replace('Quorate', ''));

/** Rejects the documents that match, as a gateway without holds does. */
function rejectTickets(pattern = /\$ticket/) {
  const { gateway } = bank.world;
  const { execute } = gateway;
  const extensions = { code: 'GRAPHQL_VALIDATION_FAILED' };
  gateway.execute = async (tenant, request, level) =>
    pattern.test(request.query)
      ? { errors: [{ message: 'Unknown argument "ticket".', extensions }] }
      : execute(tenant, request, level);
}

/** Loses its first two attempts, and then does `last`. */
const loseTwice = (last) => async (tx, run) => {
  await transfer(tx);
  return run <= 2 ? bank.interfere('bob', run) : last();
};

describe('among five quick clients on the same accounts, a slow one', () => {
  /** Returns the most runs that any transfer took, and each client's commits during a second. */
  async function compete() {
    const signal = new AbortController();
    let maxRuns = 0;
    const commits = [0, 0, 0, 0, 0, 0];
    const running = commits.map(async (_, client) => {
      for (;;) {
        let runs = 0;
        const callback = async (tx) => {
          maxRuns = Math.max(maxRuns, ++runs);
          await transfer(tx);
          await sleep(client === 0 ? 100 : 5);
        };
        await transaction(bank.client, callback, { signal: signal.signal });
        commits[client] += 1;
      }
    });
    const ended = Promise.allSettled(running);
    await pass(1_000);
    signal.abort();
    await finish(ended);
    return { maxRuns, commits };
  }

  test('commits, and nobody needs more than three attempts', async () => {
    const { maxRuns, commits } = await compete();
    expect(commits).not.toContain(0);
    expect(maxRuns).toBe(3);
  });

  test('control: starves on a gateway without holds', async () => {
    rejectTickets();
    const { maxRuns, commits } = await compete();
    expect(commits[0]).toBe(0);
    expect(maxRuns).toBeGreaterThan(3);
  });
});

test('a retry starts from the failed commit, and the next one from a hold', async () => {
  await bank.run(loseTwice(() => undefined));
  expect(operations()).toEqual(['Read', 'Transact', 'Transact', 'Hold', 'Transact']);
  expect(await bank.balances()).toEqual([70, 32]);
});

test.each([
  ['for holds', /\$ticket/],
  ['only at the commit', /transact\(.*\$ticket/s],
])('a transaction commits if the gateway is too old %s', async (_, pattern) => {
  rejectTickets(pattern);
  await bank.run(loseTwice(() => undefined));
  expect([bank.runs, await bank.balances()]).toEqual([3, [70, 32]]);
});

test.each([
  ['throws', () => Promise.reject(new Error('No.'))],
  ['is aborted', (controller) => controller.abort(new Error('No.'))],
])('a callback that %s releases its hold', async (_, giveUp) => {
  const controller = new AbortController();
  const callback = loseTwice(() => giveUp(controller));
  expect((await bank.failure(callback, { signal: controller.signal })).message).toBe('No.');
  await pass(20);
  const { hold, ticket } = bank.sent('Hold').at(-1).variables;
  expect([hold, typeof ticket]).toEqual([false, 'string']);
  expect(await bank.balances()).toEqual([100, 2]);
});

describe('one pass that shows half of a transfer', () => {
  /** The first `getMany` returns `ada` from before a transfer, and `bob` from after it. */
  function tear() {
    const { gateway } = bank.world;
    const { execute } = gateway;
    gateway.execute = async (...request) => {
      gateway.execute = execute;
      await bank.interfere('bob', 200);
      const torn = await execute(...request);
      await bank.interfere('ada', 0);
      return torn;
    };
  }
  const total = async (tx) => (await tx.getMany('leader', ['ada', 'bob'])).reduce((a, b) => a + b);

  test.each([
    ['a result', (_tx, sum) => sum],
    ['an error', (_tx, sum) => (sum === 200 ? sum : Promise.reject(new Error('Unbalanced.')))],
    [
      'a rejected commit',
      (tx, sum) => (
        tx.update('leaderMerge', 'n', { increment: { path: '', by: sum, max: 200 } }),
        sum
      ),
    ],
  ])('does not reach the caller as %s', async (_, use) => {
    tear();
    expect([await bank.run(async (tx) => use(tx, await total(tx))), bank.runs]).toEqual([200, 2]);
  });
});

describe('a bound', () => {
  const take = (tx, bounds = { min: 0 }) =>
    tx.update('leaderMerge', 'stock', { increment: { path: '', by: -2, ...bounds } });
  const key = Object.values(keyOf('stock', 'leaderMerge'));

  test.each([
    ['on the gateway', (tx) => take(tx), /at least 0/],
    ['after a put', (tx) => (tx.put(...key, 1), take(tx)), /at least 0/],
    ['before a put', (tx) => (take(tx), tx.put(...key, 1)), /not be checked/],
    ['that is NaN', (tx) => take(tx, { min: NaN }), /NaN/],
  ])('%s is never ignored', async (_, callback, message) => {
    expect((await bank.failure(callback)).message).toMatch(message);
    expect(await bank.value('stock', 'leaderMerge')).toBeNull();
  });

  test('of useCounter undoes an increment that crosses it', async () => {
    const page = await bank.world.open(bank.client, () => useCounter(...key, { max: 1 }));
    const done = await finish(Promise.all([page.now.increment(), page.now.increment()]));
    await pass(100);
    expect([done, page.now.value]).toEqual([[true, false], 1]);
  });
});

describe('on a congested gateway, forty waiting holds', () => {
  afterEach(() => jest.restoreAllMocks());

  /** Returns whether the first holder's commit applied long before its hold would have expired. */
  async function commitsPromptly() {
    jest.spyOn(OperationWindow.prototype, 'size', 'get').mockReturnValue(24);
    const run = (query) => bank.world.gateway.run('ann', query);
    const key = 'keyspace: "leader", key: "ada"';
    const hold = () => run(`{ snapshot(keys: [{ ${key} }], hold: true) { ticket } }`);
    const { ticket } = (await finish(hold())).snapshot;
    const waiting = Promise.allSettled(Array.from({ length: 40 }, hold));
    await pass(50);
    let isApplied = false;
    const committing = run(
      `mutation { transact(writes: [{ put: { ${key}, value: 1 } }], ticket: "${ticket}") { applied } }`,
    ).then(({ transact }) => (isApplied = transact.applied));
    await pass(200);
    const isPrompt = isApplied;
    await finish(Promise.allSettled([committing, waiting]));
    return isPrompt;
  }

  test('do not keep out the commit that they wait for', async () => {
    expect(await commitsPromptly()).toBe(true);
  });

  test('control: do if they count as running', async () => {
    const { acquire } = Holds.prototype;
    jest.spyOn(Holds.prototype, 'acquire').mockImplementation(function (caller, request) {
      return acquire.call(this, caller, { ...request, stepAside: undefined });
    });
    expect(await commitsPromptly()).toBe(false);
  });
});
