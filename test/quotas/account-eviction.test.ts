import { expect, test } from '@jest/globals';
import { Admission } from '../../src/security/quotas/admission.ts';
import type { Quota } from '../../src/security/tenancy/tenant-record.ts';
import { ManualClock } from '../support/manual-clock.ts';

const weight = { cost: 1 };
const maxAccounts = 50;

function gate(quota: Quota) {
  const clock = new ManualClock();
  const admission = new Admission({ clock, maxAccounts, quotaOf: () => quota });
  const ask = (tenant: string): boolean => {
    const account = admission.of(tenant);
    if (admission.admit(account, weight)) return false;
    account.leave();
    return true;
  };
  const flood = (from: number, count: number): void => {
    for (let nth = from; nth < from + count; nth += 1) ask(`t${nth}`);
  };
  return { clock, admission, ask, flood, remembered: () => [...admission.accounts()].length };
}

test('a flood of other tenants does not refill an exhausted bucket', () => {
  // Guard: `Account.isIdle` checks the buckets. Otherwise the account would be evicted and recreated with a full
  // bucket.
  const { ask, flood } = gate({ requestsPerSecond: 3 });
  const granted = () => Array.from({ length: 5 }, () => ask('greedy')).filter(Boolean).length;
  expect(granted()).toBe(3);
  flood(0, 200);
  expect(granted()).toBe(0);
});

test('idle accounts are evicted, so memory is bounded by the number of busy tenants', async () => {
  const { clock, flood, remembered } = gate({ requestsPerSecond: 3 });
  flood(0, 200);
  expect(remembered()).toBeLessThanOrEqual(200);
  await clock.advance(1_000);
  flood(200, 400);
  expect(remembered()).toBeLessThanOrEqual(400 + maxAccounts);
  await clock.advance(1_000);
  for (let round = 0; round < 40; round += 1) {
    flood(1_000 + round, 1);
    await clock.advance(1_000);
  }
  // Each new account evicts an idle one.
  expect(remembered()).toBeLessThanOrEqual(400 + maxAccounts);
});

test('an account with a request in flight is not evicted', () => {
  const { admission, flood } = gate({});
  const account = admission.of('slow');
  expect(admission.admit(account, weight)).toBeUndefined();
  flood(0, 200);
  expect(admission.of('slow')).toBe(account);
});
