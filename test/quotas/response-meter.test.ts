import { expect, test } from '@jest/globals';
import { defaultBudgetLimits, GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';

const holders = {
  tenant: () => [{ heldBytes: 0 }],
  user: () => [{ heldBytes: 0, parent: { heldBytes: 0 } }],
  operator: () => [{ heldBytes: 0 }, true],
};

/** Lets a response grow until it is refused. */
function refusalOf(holder, method, { othersBytes = 0, requestBytes = 0 }) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, bytes: 1_000_000 });
  budget.reserve().force(othersBytes);
  const [payer, isOperator] = holders[holder]();
  const meter = budget.createResponseMeter(budget.reserve(payer, isOperator));
  budget.addBytes(payer, requestBytes);
  meter.countRequest(requestBytes);
  try {
    for (;;) meter[method](10_000);
  } catch (error) {
    return error.code;
  }
}

test.each(Object.keys(holders))('the %s is told to retry only if that can help', (holder) => {
  for (const method of ['add', 'addOutput']) {
    for (const small of [{}, { othersBytes: 20_000 }, { requestBytes: 200_000 }])
      expect(refusalOf(holder, method, small)).toBe('LIMIT_EXCEEDED');
    expect(refusalOf(holder, method, { othersBytes: 200_000 })).toBe('OVERLOADED');
  }
});
