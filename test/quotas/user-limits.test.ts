import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { meterScans } from '../../src/security/quotas/limited-store.ts';
import { userLimitsOf } from '../../src/security/quotas/user-limits.ts';
import type { Principal } from '../../src/security/tenancy/principal.ts';
import type { Quota } from '../../src/security/tenancy/tenant-record.ts';
import { principalOf } from '../support/edge-users.ts';
import { ManualClock } from '../support/manual-clock.ts';

const [ada, bob, visitor, writer] = ['ada', 'bob', 'visitor', 'WRITER'].map(principalOf);

function createGate(quota: Quota, options = {}) {
  const clock = new ManualClock();
  const state = { quota };
  const admission = new Admission({ clock, quotaOf: () => state.quota, ...options });
  /** Admits a request as the HTTP transport does, and leaves it in flight. */
  const start = (caller: Principal, cost = 1) => {
    admission.checkBeforeBody(caller).release();
    admission.chargeUser(caller);
    return admission.enter(caller, admission.of(caller.tenant), { cost });
  };
  const request = (caller: Principal, cost = 1) => start(caller, cost)();
  return { clock, state, admission, start, request };
}

/** Repeats an action until it is rejected. Returns the number of successes, and the quota or code that ended them. */
async function exhaust(action: () => unknown) {
  for (let count = 0; count < 20_000; count++) {
    try {
      await action();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return [count, error.details['quota'] ?? error.code];
    }
  }
  return 'unlimited';
}

describe('the limits', () => {
  const limits = (kind, quota: Quota, gateways = 1) =>
    Object.values(userLimitsOf(kind, { quota, gateways, maxSockets: 10_000 }));
  const small = {
    requestsPerSecond: 200,
    subscriptions: 40,
    costPerSecond: 800,
    concurrentRequests: 16,
    sockets: 2,
  };

  test('have defaults, and visitors together count as 100 users', () => {
    expect(limits('user', {})).toEqual([100, 100, 10_000, 100, 100]);
    expect(limits('visitor', {})).toEqual([10_000, 10_000, 1_000_000, 10_000, 5_000]);
  });

  test('give a user a quarter of a small quota and visitors half, over all gateways', () => {
    expect(limits('user', small)).toEqual([50, 10, 200, 4, 1]);
    expect(limits('visitor', small)).toEqual([100, 20, 400, 8, 1]);
    expect(limits('user', small, 2)).toEqual([25, 5, 100, 2, 1]);
  });

  test('follow the per-user quotas, which never give visitors more than half', () => {
    const explicit = { userRequestsPerSecond: 500, userSubscriptions: 0 };
    expect(limits('user', explicit)).toEqual([500, 0, 50_000, 500, 100]);
    expect(limits('user', { ...small, ...explicit })).toEqual([500, 0, 200, 4, 1]);
    expect(limits('visitor', { ...small, ...explicit })).toEqual([100, 0, 400, 8, 1]);
  });
});

describe('the request rate', () => {
  test('is per issuer, sub and tenant, and does not apply to other roles', async () => {
    const { request, clock } = createGate({ userRequestsPerSecond: 3 });
    const namesake = { ...ada, claims: { iss: 'https://other.example', sub: 'ada' } };
    for (const user of [ada, bob, namesake, { ...ada, tenant: 'other' }])
      expect(await exhaust(() => request(user))).toEqual([3, 'userRequestsPerSecond']);
    expect(await exhaust(() => request(writer))).toBe('unlimited');
    await clock.advance(700);
    const refreshed = { ...ada, claims: { ...ada.claims, iat: 1 } };
    expect(await exhaust(() => request(refreshed))).toEqual([2, 'userRequestsPerSecond']);
  });

  test('follows a changed quota', async () => {
    const { request, state } = createGate({});
    request(ada);
    state.quota = { userRequestsPerSecond: 2 };
    expect(await exhaust(() => request(ada))).toEqual([2, 'userRequestsPerSecond']);
  });

  test('of a rejected user spends no tokens and adds no demand for the tenant', async () => {
    const { request, admission, clock } = createGate({ requestsPerSecond: 20 });
    for (let round = 0; round < 50; round++) await exhaust(() => request(ada));
    const account = admission.of('demo');
    expect(account.totals).toEqual({ requests: 5, cost: 5, refused: 50 });
    account.tick(1, clock.monotonicMs());
    expect(account.demand('requestsPerSecond')).toBe(5 / 2);
    expect(await exhaust(() => request(writer))).toEqual([15, 'requestsPerSecond']);
  });

  test('of visitors and one user together leaves a quarter for the others', async () => {
    const { request } = createGate({ requestsPerSecond: 400 });
    expect(await exhaust(() => request(visitor))).toEqual([200, 'visitorRequestsPerSecond']);
    expect(await exhaust(() => request(ada))).toEqual([100, 'userRequestsPerSecond']);
    expect(await exhaust(() => request(bob))).toEqual([100, 'userRequestsPerSecond']);
  });
});

describe('one user cannot use up', () => {
  test.each([
    ['a user', ada, 1],
    ['a visitor', visitor, 1],
    ['a visitor at one of four gateways', visitor, 4],
  ])("the tenant's cost with expensive documents: %s", async (_name, caller, gateways) => {
    const { request, admission, clock } = createGate({ costPerSecond: 1_000 });
    admission.gateways = gateways;
    const limit = 500 / gateways;
    for (let step = 0; step < 100; step++) {
      for (const cost of [5_000, limit + 1])
        expect(await exhaust(() => request(caller, cost))).toEqual([0, 'userDocumentCost']);
      const [admitted] = await exhaust(() => request(caller, limit));
      if (step === 0) expect(admitted).toBe(1);
      request(bob, 5);
      await clock.advance(100);
    }
    await clock.advance(1_000);
    request(writer, 5_000);
  });

  test("the tenant's cost", async () => {
    const { request } = createGate({ costPerSecond: 400 });
    expect(await exhaust(() => request(ada, 50))).toEqual([2, 'userCostPerSecond']);
    expect(await exhaust(() => request(writer, 50))).toEqual([6, 'costPerSecond']);
  });

  test.each([
    [1_000, [4, 'userCostPerSecond']],
    [999, [100, 'userRequestsPerSecond']],
  ])('the replicas with cheap requests that scan ten pages of %i rows', async (rows, expected) => {
    const { request, admission } = createGate({});
    const range = meterScans({ scan: async () => ({}) }, admission);
    const scan = async () => {
      request(ada);
      for (let page = 0; page < 10; page++)
        await range({ caller: ada, options: {} }, { kind: 'range', first: rows });
    };
    expect(await exhaust(scan)).toEqual(expected);
  });

  test('the replicas with ten long pages in one findEach', async () => {
    const { request, admission } = createGate({});
    const scan = meterScans({ scan: async () => ({}) }, admission);
    const queries = Array(10).fill({ first: 1_000 });
    const send = async () => {
      request(ada);
      await scan({ caller: ada, options: {} }, { kind: 'findEach', queries });
    };
    expect(await exhaust(send)).toEqual([4, 'userCostPerSecond']);
  });

  test("the tenant's concurrent requests", async () => {
    const { start } = createGate({ concurrentRequests: 8 });
    const finish = start(ada);
    expect(await exhaust(() => start(ada))).toEqual([1, 'userConcurrentRequests']);
    finish();
    expect(await exhaust(() => start(ada))).toEqual([1, 'userConcurrentRequests']);
    expect(await exhaust(() => start(writer))).toEqual([6, 'concurrentRequests']);
  });

  test.each(['sockets', 'subscriptions'] as const)("the tenant's %s", async (name) => {
    const { admission } = createGate({ [name]: 8 });
    admission.syncWithPeers = () => Promise.resolve();
    const attempts = await Promise.allSettled([1, 2, 3, 4].map(() => admission.open(ada, name)));
    const opened = attempts.filter((attempt) => attempt.status === 'fulfilled');
    expect(opened).toHaveLength(2);
    expect(await exhaust(() => admission.open(writer, name))).toEqual([6, name]);
    // An attempt that the tenant's quota rejects must free the user's slot.
    for (let round = 0; round < 3; round++)
      expect(await exhaust(() => admission.open(bob, name))).toEqual([0, name]);
    for (const { value: close } of [...opened, ...opened]) close();
    expect((await exhaust(() => admission.open(ada, name)))[0]).toBe(2);
  });

  test("the gateway's memory or operations", async () => {
    const limits = { operations: 80, bytes: 80 * 2_048, answerBytes: 1 };
    for (const action of ['hold', 'start']) {
      const counts = [];
      for (const first of [visitor, writer]) {
        const { admission, start } = createGate({}, { budget: new GatewayBudget(limits) });
        const run = action === 'start' ? start : (caller) => admission.checkBeforeBody(caller);
        counts.push([(await exhaust(() => run(first)))[0], (await exhaust(() => run(ada)))[0]]);
      }
      // A WRITER is the control: it takes the tenant's whole share.
      expect(counts).toEqual([
        [40, 20],
        [70, 0],
      ]);
    }
  });
});

test('memory is bounded, but a user with something open is not forgotten', async () => {
  const { admission, request } = createGate({ userSubscriptions: 1 }, { userCacheBytes: 8_000 });
  const close = await admission.open(ada, 'subscriptions');
  for (let nth = 0; nth < 1_000; nth++) request(principalOf(`user-${nth}`));
  const { size } = admission.users;
  expect(size).toBeLessThanOrEqual(11);
  const reopen = () => admission.open(ada, 'subscriptions');
  expect(await exhaust(reopen)).toEqual([0, 'userSubscriptions']);
  close();
  expect(admission.users.size).toBe(size - 1);
  expect(await exhaust(reopen)).toEqual([1, 'userSubscriptions']);
});

test("the records that a query has examined delay its tenant's next request", async () => {
  const { admission, request, clock } = createGate({ costPerSecond: 100 });
  admission.chargeScan(writer, 10_000);
  expect(await exhaust(() => request(writer))).toEqual([0, 'costPerSecond']);
  await clock.advance(200_000);
  request(writer);
});
