import { gql } from '@apollo/client';
import { describe, expect, jest, test } from '@jest/globals';
import { transact, UnknownOutcomeError } from '../../../packages/client/src/quorate-link.ts';
import { tokenOf } from '../fake-network.ts';
import { finish, pass } from '../world.ts';
import { keyOf, transfer, useBank } from './support.ts';

const bank = useBank();
const lost = { isLost: true };
const contended = { code: 'CONTENDED', retryable: true, outcome: 'NONE' };
const violation = { code: 'UNIQUE_VIOLATION', retryable: false, outcome: 'NONE' };
const write = { ...keyOf('ada'), writeId: 'w1' };
const uncertain = { code: 'WRITE_UNCERTAIN', retryable: false, outcome: 'UNKNOWN', ...write };

/** Makes the gateway fail the next requests for `field` with these errors. An uncertain one is applied first. */
function failWith(errors, field = 'transact(') {
  const { gateway } = bank.world;
  const { execute } = gateway;
  gateway.execute = async (tenant, request, level) => {
    const extensions = request.query.includes(field) ? errors.shift() : undefined;
    if (!extensions) return execute(tenant, request, level);
    if (extensions.outcome === 'UNKNOWN') await execute(tenant, request, level);
    return { data: null, errors: [{ message: extensions.code, extensions }] };
  };
}

describe('a commit is resent unchanged, and applied once', () => {
  test.each([
    ['a lost response', () => bank.commitsMeet(lost)],
    [
      'more lost responses than the links would retry',
      () => bank.commitsMeet(...Array(8).fill(lost)),
    ],
    ['a bad gateway', () => bank.commitsMeet(lost, { status: 502 })],
    ['WRITE_UNCERTAIN', () => failWith([uncertain])],
    ['WRITE_UNCERTAIN and then CONTENDED', () => failWith([uncertain, contended])],
    ['CONTENDED', () => failWith(Array(8).fill(contended))],
  ])('after %s', async (_, arrange) => {
    arrange();
    expect(await bank.run(transfer)).toBe(70);
    expect([bank.runs, await bank.balances()]).toEqual([1, [70, 130]]);
    const bodies = bank.sent('Transact').map(({ variables }) => JSON.stringify(variables));
    expect(bodies.length).toBeGreaterThan(1);
    expect(new Set(bodies).size).toBe(1);
  });

  test("in the application's own mutation, only if it has an idempotency key", async () => {
    const mutation = gql(`mutation ($id: String) {
      transact(writes: [{ delete: { keyspace: "leader", key: "ada" } }], idempotencyKey: $id) { applied } }`);
    const send = (id) => {
      const fates = [lost];
      bank.world.network.fate = () => fates.shift();
      return finish(bank.client.mutate({ mutation, variables: { id } }));
    };
    expect((await send('once')).data.transact.applied).toBe(true);
    await expect(send(undefined)).rejects.toThrow('fetch failed');
  });
});

test('a contended read restarts the attempt', async () => {
  failWith(Array(5).fill(contended), 'getMany(');
  expect([await bank.run(transfer), bank.runs]).toEqual([70, 2]);
});

test('UNIQUE_VIOLATION is final', async () => {
  failWith([violation]);
  expect((await bank.failure(transfer)).errors[0].extensions).toEqual(violation);
  // The second request has only checks. It shows that the reads were consistent.
  const writes = bank.sent('Transact').map(({ variables }) => variables.writes.length);
  expect([bank.runs, writes]).toEqual([1, [2, 0]]);
});

describe('an outcome that cannot be learned', () => {
  async function expectUnknown(error) {
    expect(error).toBeInstanceOf(UnknownOutcomeError);
    expect([bank.runs, await bank.balances()]).toEqual([1, [70, 130]]);
  }

  test('comes with a request that settles it later', async () => {
    bank.commitsMeet(() => lost);
    const error = await bank.failure(transfer, { timeoutMs: 1_000 });
    bank.commitsMeet();
    const saved = JSON.parse(JSON.stringify(error.request));
    expect((await finish(transact(bank.client, saved))).applied).toBe(true);
    await expectUnknown(error);
  });

  test('is not hidden by a later rejection, and names the write to resolve', async () => {
    failWith([uncertain, { ...violation, code: 'FORBIDDEN' }]);
    const error = await bank.failure(transfer);
    await expectUnknown(error);
    expect(error.write).toEqual(write);
  });

  test.each([
    ['until the idempotency key expired', 3_600_000],
    ['for a time that its clock may not show', 60_000],
  ])('is reported if the device slept %s', async (_name, shownMs) => {
    bank.commitsMeet(lost);
    const failure = bank.start(transfer, { timeoutMs: Infinity }).catch((error) => error);
    await pass(40);
    jest.setSystemTime(Date.now() + shownMs);
    const error = await finish(failure);
    expect([error.name, bank.sent('Transact').length]).toEqual(['UnknownOutcomeError', 1]);
  });

  test('is reported in time although the clock was set back', async () => {
    bank.world.network.fate = (request) => request.query.includes('Transact(') && lost;
    const failure = bank.start(transfer, { timeoutMs: Infinity }).catch((error) => error);
    await pass(1_000);
    jest.setSystemTime(Date.now() - 3_600_000);
    await pass(10 * 60_000);
    const sent = bank.sent('Transact').length;
    const error = await finish(failure);
    expect([error.name, bank.sent('Transact').length]).toEqual(['UnknownOutcomeError', sent]);
  });

  test('follows an abort during the commit', async () => {
    const controller = new AbortController();
    bank.commitsMeet({ responseMs: 5_000 });
    setTimeout(() => controller.abort(), 1_000);
    await expectUnknown(await bank.failure(transfer, { signal: controller.signal }));
  });

  test('follows a change of user during the commit', async () => {
    bank.commitsMeet({ responseMs: 5_000 });
    setTimeout(() => (bank.world.token = tokenOf('bob')), 1_000);
    await expectUnknown(await bank.failure(transfer));
  });
});

describe('no commit is sent', () => {
  async function expectNoCommit() {
    await pass(60_000);
    expect([bank.sent('Transact'), await bank.balances()]).toEqual([[], [100, 100]]);
  }

  test('after an abort during the callback', async () => {
    const controller = new AbortController();
    const error = await bank.failure(
      async (tx) => {
        await transfer(tx);
        controller.abort('stop');
        await new Promise(() => undefined);
      },
      { signal: controller.signal },
    );
    expect(error).toBe('stop');
    await expectNoCommit();
  });

  test('as another user', async () => {
    const error = await bank.failure(async (tx) => {
      await transfer(tx);
      bank.world.token = tokenOf('bob');
    });
    expect(error.name).toBe('IdentityError');
    await expectNoCommit();
  });

  test('offline, or when the network returns', async () => {
    Object.defineProperty(navigator, 'onLine', { value: false, configurable: true });
    bank.world.network.cut();
    const error = await bank.failure((tx) => tx.delete('leader', 'ada'));
    delete navigator.onLine;
    bank.world.network.isDown = false;
    expect(error.message).toBe('fetch failed');
    await expectNoCommit();
  });
});
