import { expect, test } from '@jest/globals';
import { getAdvice } from '../../src/app/cli/maintenance/status-advice.ts';

const member = (id, state = 'UP', clockSkewMs = 0) => ({
  id,
  state,
  clockSkewMs,
  ownedPartitions: 256,
});
const spare = (holdsStrayKeys) => ({ ...member('d'), ownedPartitions: 0, holdsStrayKeys });
const advice = (replicas, clockSkewMs = null) => getAdvice({ replicas, clockSkewMs }).join('\n');
const cluster = (...states) => states.map((state, index) => member('abc'[index], state));

test.each(['UP', 'DOWN'])(
  'a non-member with old data is never offered while a member is %s',
  (state) => {
    const text = advice([...cluster(state, 'UP', 'UP'), spare(true)]);
    expect(text).toMatch(/^d: .*still holds old data.*empty database/);
    expect(text).not.toContain('topology plan');
  },
);

test('an empty non-member can replace a member that is down', () => {
  expect(advice([...cluster('DOWN', 'UP', 'UP'), spare(false)])).toBe(
    'd: holds no data. If a is permanently lost, run "quorate topology plan --replace a=d --accept-loss"',
  );
});

test('a non-member whose keys an older gateway cannot count is not called empty', () => {
  expect(advice([...cluster('UP', 'UP', 'UP'), spare(null)])).toContain(
    'only with an empty database',
  );
});

test('without a majority, suggests admit instead of a topology plan', () => {
  const text = advice([...cluster('DOWN', 'DOWN', 'UP'), spare(false)]);
  expect(text).toMatch(/2 of 3 .*a is DOWN, b is DOWN.*same id.*quorate admit --accept-loss/);
  expect(text).not.toContain('topology plan');
  expect(advice(cluster('REPAIRING', 'REPAIRING', 'UP'))).toMatch(/stay REPAIRING.*quorate admit/);
});

test('clocks are mentioned only beyond the tolerance', () => {
  expect(advice([member('a', 'UP', -500)], 500)).toBe('');
  expect(advice([member('a', 'UP', -600)], 30_000)).toMatch(
    /^The gateway's clock is 30.0 s ahead of .*\na: clock is 600 ms behind /,
  );
});
