import { test } from '@jest/globals';
import { runSeed } from '../support/seed.ts';
import { expectNoViolation } from './expect-no-violation.ts';
import { scenarios } from './scenarios.ts';

// Scenarios that move data take longer, so they run on one seed only.
const withoutMoves = scenarios.filter(({ setting }) => setting?.founders === undefined);

test.each(withoutMoves)('$name holds on a second seed', ({ name }) =>
  expectNoViolation(name, runSeed + 1),
);
