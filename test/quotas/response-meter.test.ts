import { expect, test } from '@jest/globals';
import { defaultBudgetLimits, GatewayBudget } from '../../src/quotas/gateway-budget.ts';

const holders = {
  tenant: () => [{ heldBytes: 0 }],
  user: () => [{ heldBytes: 0, parent: { heldBytes: 0 } }],
  operator: () => [{ heldBytes: 0 }, true],
};

/** Lets a response grow until it is refused. */
function refusalOf(holder, method, othersBytes) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: 1_000_000 });
  budget.reserve().force(othersBytes);
  const meter = budget.createResponseMeter(budget.reserve(...holders[holder]()));
  try {
    for (;;) meter[method](10_000);
  } catch (error) {
    return error.code;
  }
}

test.each(Object.keys(holders))('the %s is told to retry only if that can help', (holder) => {
  for (const method of ['add', 'addOutput']) {
    expect(refusalOf(holder, method, 0)).toBe('LIMIT_EXCEEDED');
    expect(refusalOf(holder, method, 200_000)).toBe('OVERLOADED');
  }
});
