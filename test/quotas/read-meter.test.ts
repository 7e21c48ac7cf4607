import { expect, test } from '@jest/globals';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { withReadMeter } from '../../src/security/quotas/metered-reads.ts';
import { discardReads, readMeterOf } from '../../src/replication/replica/read-meter.ts';

/** A request may keep 3 MB, and its tenant may hold 7 MB. */
const megabyte = 1_000_000;

test.each([
  ['different cells', ['a', 'b', 'c', 'd'], 'LIMIT_EXCEEDED'],
  ['the same cells in turn', ['a', 'b', 'discard', 'c', 'd', 'discard', 'a', 'b'], undefined],
  ['copies from other replicas', ['a', 'b', 'a', 'b', 'a', 'b'], undefined],
  ['late responses', ['a', 'b', 'discard', 'late a', 'late b', 'c', 'd'], undefined],
  ['more copies than the gateway has room for', Array(9).fill('a'), 'OVERLOADED'],
])('only what a request keeps counts toward its limit: %s', async (_, responses, code) => {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: megabyte });
  const admission = { budget, holderOf: () => ({ heldBytes: 0 }) };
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
  const admission = { budget, holderOf: () => ({ heldBytes: 0 }) };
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
  const admission = { budget, holderOf: () => ({ heldBytes: 0 }) };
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
