import { describe, expect, test } from '@jest/globals';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { StoreError } from '../../src/base/errors.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { WorkQueue } from '../../src/security/quotas/work-queue.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { lacksRoom } from '../../src/data/service/footprint.ts';
import { redactError } from '../../src/security/access/redact.ts';
import { withReadMeter } from '../../src/security/quotas/metered-reads.ts';
import { discardReads, readMeterOf } from '../../src/replication/replica/read-meter.ts';

/** A request may keep 3 MB, and its tenant may hold 7 MB. */
const megabyte = 1_000_000;

const admissionWith = (budget, clock = new ManualClock()) =>
  new Admission({ clock, budget, quotaOf: () => undefined });

test.each([
  ['different cells', ['a', 'b', 'c', 'd'], 'LIMIT_EXCEEDED'],
  ['the same cells in turn', ['a', 'b', 'discard', 'c', 'd', 'discard', 'a', 'b'], undefined],
  ['copies from other replicas', ['a', 'b', 'a', 'b', 'a', 'b'], undefined],
  ['late responses', ['a', 'b', 'discard', 'late a', 'late b', 'c', 'd'], undefined],
  ['more copies than the gateway has room for', Array(9).fill('a'), 'OVERLOADED'],
])('only what a request keeps counts toward its limit: %s', async (_, responses, code) => {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: megabyte });
  const admission = admissionWith(budget);
  const call = { caller: { tenant: 't' }, options: {} };
  await withReadMeter(admission, call, async () => {
    const meter = readMeterOf('t');
    const first = meter.batch;
    const copies = responses.map((response) => {
      if (response === 'discard') return discardReads();
      return meter.take(response.at(-1), megabyte, response.startsWith('late') ? first : undefined);
    });
    expect(meter.refusal?.code).toBe(code);
    for (const bytes of copies) meter.free(bytes ?? 0);
  });
  expect(budget.bytes).toBe(0);
});

test.each([
  ['few small values', 4, 100_000, undefined],
  ['values that it could only read', 5, 100_000, 'LIMIT_EXCEEDED'],
  ['one key of half the limit', 1, 1.5 * megabyte, undefined],
])('a request that changes %s pays for rewriting them', async (_, keys, bytes, code) => {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: megabyte });
  const admission = admissionWith(budget);
  await withReadMeter(admission, { caller: { tenant: 't' }, options: {} }, async () => {
    const meter = readMeterOf('t');
    for (let round = 0; round < 2; round++)
      for (let key = 0; key < keys; key++)
        if (meter.takeForRewrite(`k${key}`, bytes)) meter.free(meter.take(`k${key}`, bytes) ?? 0);
    expect(meter.refusal?.code).toBe(code);
  });
  expect(budget.bytes).toBe(0);
});

/** Runs a request with a budget of 1 MB, which stands for 8 MB of heap. */
async function metered(request, isHeapFull?) {
  const budget = new GatewayBudget(
    { ...defaultBudgetLimits, bytes: megabyte },
    undefined,
    isHeapFull,
  );
  const admission = admissionWith(budget);
  const call = { caller: { tenant: 't' }, options: {} };
  const result = await withReadMeter(admission, call, async () =>
    request(readMeterOf('t'), budget),
  );
  return { result, budget };
}

test('a prepaid response costs nothing when it arrives, but its copy does', async () => {
  const { budget } = await metered((meter, budget) => {
    expect(meter.prepay('a', megabyte)).toBe(true);
    const paid = budget.bytes;
    expect([meter.take('a', megabyte), budget.bytes]).toEqual([0, paid]);
    expect(meter.take('a', megabyte)).toBe(megabyte);
    meter.free(megabyte);
    expect([meter.prepay('b', 2.5 * megabyte), meter.refusal.code]).toEqual([
      false,
      'LIMIT_EXCEEDED',
    ]);
  });
  expect(budget.bytes).toBe(0);
});

test('a late response that is prepaid does not count toward the limit of the next batch', () =>
  metered((meter) => {
    const first = meter.batch;
    discardReads();
    const paid = [meter.prepay('a', 2 * megabyte, first), meter.prepay('b', 2 * megabyte)];
    expect(paid).toEqual([true, true]);
  }).then(() => undefined));

test('a round that outlives its request keeps the charge, and pays only for new keys', async () => {
  const { result: meter, budget } = await metered((meter) => {
    meter.takeForRewrite('a', 100_000);
    meter.retain();
    return meter;
  });
  const paid = budget.bytes;
  expect(paid).toBeGreaterThan(0);
  expect([meter.takeForRewrite('a', 200_000), budget.bytes]).toEqual([true, paid]);
  const others = [...'bcdefgh'].map((key) => meter.takeForRewrite(key, 200_000));
  expect([others[0], others.at(-1)]).toEqual([true, false]);
  meter.endRetention();
  expect(budget.bytes).toBe(0);
});

test('a full heap refuses a large request, and serves a small one', async () => {
  const codeFor = async (bytes) =>
    (
      await metered(
        (meter) => (meter.prepay('a', bytes), meter.refusal?.code),
        () => true,
      )
    ).result;
  expect([await codeFor(60_000), await codeFor(megabyte)]).toEqual([undefined, 'OVERLOADED']);
});

const holders = {
  tenant: () => ({ heldBytes: 0, spareBytes: 0 }),
  user: () => ({ heldBytes: 0, spareBytes: 0, parent: holders.tenant() }),
};

/** Returns one operation on a budget of 1 MB, of which other operations hold `othersBytes`. */
function operationOf(payer, othersBytes = 0) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: megabyte });
  budget.reserve().force(othersBytes);
  const holder = holders[payer]();
  const reservation = budget.reserve(holder);
  const call = { caller: { tenant: 't' }, footprint: reservation.footprint };
  return {
    budget,
    holder,
    response: budget.createResponseMeter(reservation),
    read: (request) =>
      withReadMeter(
        Object.assign(admissionWith(budget), { holderOf: () => holder }),
        call,
        async () => request(readMeterOf('t')),
      ),
  };
}

/** Lets the response grow until it is refused. */
function refusalOf({ response }) {
  for (let bytes = 0; ; bytes += 10_000)
    try {
      response.add(10_000);
    } catch ({ code }) {
      return { code, bytes };
    }
}

describe.each(Object.keys(holders))('an operation of a %s', (payer) => {
  test.each([
    ['a copy from another replica', (meter) => meter.take('a', 1.6 * megabyte)],
    ['a late response', (meter) => meter.take('b', 1.6 * megabyte, meter.batch - 1)],
  ])('has the same limit while %s arrives', async (_, arrive) => {
    const operation = operationOf(payer);
    await operation.read((meter) => {
      meter.take('a', 1.6 * megabyte);
      const copyBytes = arrive(meter);
      expect(refusalOf(operation)).toEqual(refusalOf(operationOf(payer)));
      meter.free(copyBytes);
    });
    expect(operation.holder.spareBytes).toBe(0);
  });

  test('has the same limit while a response to an earlier request arrives', async () => {
    const operation = operationOf(payer);
    const ended = await operation.read((meter) => meter);
    const copyBytes = ended.take('a', 1.6 * megabyte);
    expect(operation.budget.bytes).toBeGreaterThan(0);
    expect(refusalOf(operation)).toEqual(refusalOf(operationOf(payer)));
    ended.free(copyBytes);
  });

  test.each([
    [0, 'LIMIT_EXCEEDED'],
    [300_000, 'OVERLOADED'],
  ])('whose fields do not fit together beside %d bytes gets %s', async (othersBytes, code) => {
    const { read, budget } = operationOf(payer, othersBytes);
    const { promise: allHaveRead, resolve } = Promise.withResolvers();
    const fields = [...'abcdefgh'].map((key) =>
      read(async (meter) => {
        meter.take(key, megabyte);
        await allHaveRead;
        // A read of several pages repeats such a page alone, also for a user.
        expect(lacksRoom(redactError(meter.refusal, String))).toBe(meter.refusal !== undefined);
        return meter.refusal?.code;
      }),
    );
    resolve();
    expect(new Set(await Promise.all(fields))).toEqual(new Set([undefined, code]));
    expect(budget.bytes).toBe(othersBytes);
  });
});

test.each([
  ['READ_TIMEOUT', megabyte, 1_000, 'OVERLOADED'],
  ['READ_TIMEOUT', megabyte, 0, 'READ_TIMEOUT'],
  ['READ_TIMEOUT', 1_000, 1_000, 'READ_TIMEOUT'],
  ['WRITE_UNCERTAIN', megabyte, 1_000, 'WRITE_UNCERTAIN'],
])(
  '%s with %i bytes and a queueing delay of %i ms is reported as %s',
  async (code, bytes, delayMs, reported) => {
    const clock = new ManualClock();
    const queue = new WorkQueue({ clock, replicaDelayMs: () => delayMs });
    const admission = admissionWith(new GatewayBudget(undefined, queue), clock);
    const account = admission.of('t');
    for (let nth = 0; nth < 40; nth += 1) queue.tryStart(account);
    clock.pass(400);
    const request = withReadMeter(admission, { caller: { tenant: 't' } }, async () => {
      readMeterOf('t').prepay('a', bytes);
      throw new StoreError(code, 'Too late.');
    });
    await expect(request).rejects.toMatchObject({ code: reported });
    expect(account.queue.places > 1).toBe(bytes === megabyte);
  },
);
