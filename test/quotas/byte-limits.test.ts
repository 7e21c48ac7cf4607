import { expect, test } from '@jest/globals';
import { byteLimitsFor } from '../../src/security/quotas/gateway-budget.ts';

const mib = 1_048_576;

test.each([
  ['a large heap fits the largest transaction', 2_176, {}, [5, 128]],
  ['so does a heap of 448 MiB', 448, {}, [5, 20]],
  ['a small heap lowers the body size, and keeps its budget', 256, {}, [2, 8]],
  ['a tiny heap still takes 1 MiB', 128, {}, [1, 4]],
  ['a small configured budget lowers the body size', 2_176, { heldBytes: 4 * mib }, [1, 4]],
  ['a configured body size raises the budget', 256, { bodyBytes: 8 * mib }, [8, 32]],
])('%s', (_title, heapMib, settings, expected) => {
  const { bodyBytes, heldBytes } = byteLimitsFor(heapMib * mib, settings);
  expect([bodyBytes / mib, heldBytes / mib]).toEqual(expected);
});
