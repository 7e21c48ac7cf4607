import { ApolloClient, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import {
  ContentionError,
  quorateLink,
  snapshot,
  transact,
} from '../../../packages/client/src/quorate-link.ts';
import { useEntry } from '../../../packages/client/src/react.ts';
import { finish, pass } from '../world.ts';
import { keyOf, transfer, useBank } from './support.ts';

const bank = useBank(['leader', 'leaderMerge', 'strict', 'siblings']);

describe('a transaction', () => {
  test('reads in one request, commits in another, and returns the result', async () => {
    expect(await bank.run(transfer)).toBe(70);
    expect(await bank.balances()).toEqual([70, 130]);
    expect(bank.world.network.requests).toHaveLength(2);
  });

  test.each([
    ['an existing key', 'ada', 100],
    ['an absent key', 'new', undefined],
  ])(
    'runs again with a new idempotency key if %s that it only read changes',
    async (_, key, old) => {
      const seen = [];
      await bank.run(async (tx, run) => {
        seen.push(await tx.get('leader', key));
        if (run === 1) await bank.interfere(key, 5);
        tx.put('strict', 'copy', { of: seen.at(-1) });
      });
      expect([seen, await bank.value('copy', 'strict')]).toEqual([[old, 5], { of: 5 }]);
      const keys = bank.sent('Transact').map(({ variables }) => variables.idempotencyKey);
      expect(new Set(keys).size).toBe(2);
    },
  );

  test('runs again if a key that it read has expired', async () => {
    await bank.world.put('leader', 'lock', 'mine', { ttl: 2 });
    await bank.run(async (tx, run) => {
      const lock = await tx.get('leader', 'lock');
      if (run === 1) await new Promise((resolve) => setTimeout(resolve, 3_000));
      tx.put('leader', 'ada', lock ?? 'expired');
    });
    expect(await bank.value('ada')).toBe('expired');
  });

  test.each([
    [{ maxAttempts: 3 }, 3],
    [{ timeoutMs: 0 }, 1],
  ])('gives up at %j', async (options, attempts) => {
    const error = await bank.failure(async (tx, run) => {
      await transfer(tx);
      await bank.interfere('bob', run);
    }, options);
    expect(error).toBeInstanceOf(ContentionError);
    expect(error).toMatchObject({ attempts, keys: [keyOf('bob')], outcome: 'NONE' });
    expect(await bank.value('ada')).toBe(100);
  });

  test('reads its own writes, and sends the last write of each key', async () => {
    const seen = await bank.run(async (tx) => {
      const value = { n: 1 };
      tx.put('leader', 'ada', 0);
      tx.put('leader', 'ada', value);
      value.n = 2;
      (await tx.get('leader', 'ada')).n = 3;
      tx.put('leader', 'bob', 0);
      tx.delete('leader', 'bob');
      return tx.getMany('leader', ['ada', 'bob']);
    });
    expect(seen).toEqual([{ n: 1 }, undefined]);
    expect(await bank.balances()).toEqual([{ n: 1 }, null]);
    expect([...bank.sent('Snapshot'), ...bank.sent('Read')]).toEqual([]);
  });

  test('combines updates with each other and with puts', async () => {
    for (const key of ['a', 'b']) await bank.world.put('leaderMerge', key, { n: 1, old: true });
    const seen = await bank.run((tx) => {
      tx.put('leaderMerge', 'b', { n: 10 });
      for (const key of ['a', 'b', 'a'])
        tx.update('leaderMerge', key, { increment: { path: ['n'] } });
      return tx.getMany('leaderMerge', ['a', 'b']);
    });
    expect(seen).toEqual([{ n: 3, old: true }, { n: 11 }]);
    expect([await bank.value('a', 'leaderMerge'), await bank.value('b', 'leaderMerge')]).toEqual(
      seen,
    );
  });

  test('keeps an expiry, unless it deleted the key first', async () => {
    for (const key of ['ada', 'bob']) await bank.world.put('leader', key, 1, { ttl: 1_000 });
    const expiries = async () =>
      (await finish(snapshot(bank.client, [keyOf('ada'), keyOf('bob')]))).map((e) => e.expiresAt);
    const [before] = await expiries();
    await bank.run((tx) => {
      tx.delete('leader', 'bob');
      for (const key of ['ada', 'bob']) tx.put('leader', key, 2);
    });
    expect(before).not.toBeNull();
    expect(await expiries()).toEqual([before, null]);
  });

  test('updates hooks and cached queries without a subscription, and caches nothing else', async () => {
    const query = gql(
      '{ get(keyspace: "leader", key: "ada") { entry { id current { revision value } } } }',
    );
    await finish(bank.client.query({ query }));
    await bank.run(transfer);
    expect(bank.client.readQuery({ query }).get.entry.current.value).toBe(70);
    expect(Object.keys(bank.client.extract()).filter((id) => id.startsWith('Entry'))).toHaveLength(
      1,
    );
    const page = await bank.world.open(bank.client, () =>
      useEntry('leader', 'bob', { subscribe: false }),
    );
    await bank.run(transfer);
    await pass(0);
    expect(page.now.value).toBe(160);
  });
});

describe('reads from different moments', () => {
  /** On its first run, it reads `ada` before a transfer and `bob` after it. */
  async function total(tx, run) {
    const ada = await tx.get('leader', 'ada');
    if (run === 1) await Promise.all([bank.interfere('ada', 0), bank.interfere('bob', 200)]);
    return ada + (await tx.get('leader', 'bob'));
  }

  test('are not returned by a read-only transaction, which commits nothing', async () => {
    expect([await bank.run(total), bank.runs]).toEqual([200, 2]);
    expect(bank.sent('Transact')).toEqual([]);
    // Two reads and a validation, from which the retry starts.
    expect(bank.sent('Snapshot')).toHaveLength(3);
  });

  test('do not surface as an error of the callback', async () => {
    await bank.run(async (tx, run) => {
      if ((await total(tx, run)) !== 200) throw new Error('The books do not balance.');
    });
    expect(bank.runs).toBe(2);
  });

  test('control: an error after consistent reads is thrown, and nothing is written', async () => {
    const thrown = new Error('Insufficient funds.');
    const error = await bank.failure(async (tx) => {
      tx.put('leader', 'ada', await total(tx, 2));
      throw thrown;
    });
    expect(error).toBe(thrown);
    expect([bank.runs, await bank.balances()]).toEqual([1, [100, 100]]);
  });
});

describe('a mistake writes nothing', () => {
  test.each([
    ['a read that is not awaited', (tx) => void tx.get('leader', 'bob'), /Await every tx.get/],
    ['a null value', (tx) => tx.put('leader', 'bob', null), /Use tx.delete/],
    ['NaN', (tx) => tx.put('leader', 'bob', { n: NaN }), /NaN in the member "n"/],
    ['a promise as a value', (tx) => tx.put('leader', 'bob', Promise.resolve(1)), /a Promise/],
    [
      'a change that does not fit',
      (tx) => tx.update('leader', 'ada', { increment: { path: '/n' } }),
      /another type/,
    ],
    [
      'a path without a slash',
      (tx) => tx.update('leader', 'ada', { set: { path: 'n', value: 1 } }),
      /JSON Pointer/,
    ],
    ['a swallowed read error', (tx) => tx.get('nowhere', 'k').catch(() => 0), /nowhere/],
    ['an ordinary keyspace', (tx) => tx.put('siblings', 'k', 1), /--minimum-write-level/],
  ])('%s', async (_, mistake, message) => {
    const error = await bank.failure(async (tx) => {
      tx.put('leader', 'ada', 0);
      await mistake(tx);
    });
    expect(error.message).toMatch(message);
    expect([bank.runs, await bank.balances()]).toEqual([1, [100, 100]]);
  });

  test('using tx after the end', async () => {
    const tx = await bank.run((own) => own);
    expect(() => tx.put('leader', 'ada', 0)).toThrow(/has ended/);
    await expect(tx.get('leader', 'ada')).rejects.toThrow(/has ended/);
  });

  test('a misspelled member of a request', async () => {
    const request = { check: [], writes: [{ delete: keyOf('ada') }] };
    await expect(transact(bank.client, request)).rejects.toThrow(/no member "check"/);
  });
});

describe('a number that a double would round', () => {
  const text = '{"id":9007199254740993,"rate":1.00000000000000000001,"n":1}';
  const seed = () => finish(bank.interfere('ada', text.replaceAll('"', '')));
  const increment = async (tx) => {
    const account = await tx.get('leader', 'ada');
    tx.put('leader', 'ada', { ...account, n: account.n + 1 });
  };
  const stored = async () =>
    JSON.stringify((await finish(snapshot(bank.client, [keyOf('ada')])))[0].value);

  test('keeps its digits, as does a bigint', async () => {
    await seed();
    await bank.run(increment);
    expect(await stored()).toBe(text.replace('"n":1', '"n":2'));
    await bank.run((tx) => tx.put('leader', 'ada', [2n ** 64n]));
    expect(await stored()).toBe('[18446744073709551616]');
  });

  test('stops a client whose own link rounds it', async () => {
    const headers = { authorization: `Bearer ${bank.world.token}` };
    const link = quorateLink(new HttpLink({ uri: 'http://gateway.test/graphql', headers }));
    const client = new ApolloClient({ link, cache: new InMemoryCache() });
    expect(await bank.run(transfer, {}, client)).toBe(70);
    await seed();
    expect((await bank.failure(increment, {}, client)).message).toMatch(/would round/);
    expect(await stored()).toBe(text);
  });
});

test('transact reports a failed check, and accepts the context of a snapshot', async () => {
  const [ada, missing] = await finish(snapshot(bank.client, [keyOf('ada'), keyOf('missing')]));
  expect([ada.value, missing.exists]).toEqual([100, false]);
  const request = {
    checks: [{ ...keyOf('ada'), expect: { context: ada.context } }],
    writes: [{ put: { ...keyOf('ada'), value: 1 } }, { delete: keyOf('bob') }],
  };
  expect(await finish(transact(bank.client, request))).toMatchObject({
    applied: true,
    entries: [{ value: 1 }, { exists: false }],
    transactionId: expect.any(String),
  });
  const { applied, failed } = await finish(transact(bank.client, request));
  expect([applied, failed]).toEqual([false, [keyOf('ada')]]);
});
