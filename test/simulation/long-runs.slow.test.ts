import { expect, test } from '@jest/globals';
import { runSeed } from '../support/seed.ts';
import { scenarioNamed } from './catch.ts';
import { expectNoViolation } from './expect-no-violation.ts';
import { runScenario } from './run.ts';
import { scenarios } from './scenarios.ts';

// Scenarios that move data take longer, so they run on one seed only.
const withMoves = scenarios.filter(({ setting }) => setting?.initialMembers !== undefined);
const withoutMoves = scenarios.filter(({ setting }) => setting?.initialMembers === undefined);

test.each(withMoves)('$name holds', ({ name }) => expectNoViolation(name, runSeed));

test('a revert does not split a transaction whose end most replicas missed', () =>
  expectNoViolation('undo', 194));

test.each(withoutMoves)('$name holds on a second seed', ({ name }) =>
  expectNoViolation(name, runSeed + 1),
);

test.each([
  ['the policy layer', 'ownership'],
  ['the real client', 'live-pages'],
])('a seed determines a run through %s', async (_, name) => {
  const run = () => runScenario(scenarioNamed(name), { seed: runSeed, trace: 'hash' });
  expect((await run()).traceHash).toBe((await run()).traceHash);
});

test.each([
  ['a count', 76],
  ['a list', 310],
])('%s follows an expiry although it is read at a gateway whose clock is behind', (_, seed) =>
  expectNoViolation('live-pages', seed),
);

test('a list follows access that reaches a quorum late, or changes while it opens', () =>
  expectNoViolation('live-pages', 216));
