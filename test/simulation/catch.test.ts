import { expect, jest, test } from '@jest/globals';
import { catchControl, findCatch, scenarioNamed } from './catch.ts';
import { controls } from './controls/controls.ts';
import type { Defects } from './controls/defects.ts';
import { withOverrides } from './controls/stores.ts';
import { runScenario } from './run.ts';
import { scenarios } from './scenarios.ts';

const control = controls.find(({ scenario }) => scenario === 'one-lww')!;

// The -moving and -cutting variants share the checkers of their base scenario.
test('every scenario has a control', () => {
  const covered = new Set(
    controls.map(({ scenario }) => scenario.replace(/-(moving|cutting)$/, '')),
  );
  const names = new Set(scenarios.map(({ name }) => name.replace(/-(moving|cutting)$/, '')));
  expect([...covered].toSorted()).toEqual([...names].toSorted());
});

test('a search stops at its bound, and names the command that replays a run', async () => {
  const defects = jest.fn(() => ({}));
  await expect(catchControl({ ...control, defects }, 7, 2)).rejects.toThrow(
    /^None of 2 seeds catches .* --scenario one-lww --control '.*' --seed 7 /,
  );
  expect(defects).toHaveBeenCalledTimes(2);
});

test('a script that misses is not tried on another seed', async () => {
  const script = jest.fn(() => Promise.resolve());
  await expect(catchControl({ ...control, script }, 1)).rejects.toThrow(
    'Its script does not catch',
  );
  expect(script).toHaveBeenCalledTimes(1);
});

test.each([
  ['a late response', /was given 800 ms/, (world) => world.sleep(1_000)],
  ['an unexplained error', /no fault explains/, () => Promise.reject(new Error('broken'))],
])('%s catches only a control that names it', async (_, violation, beforeRead) => {
  const defects: Defects = {
    store: ({ store }, world) =>
      withOverrides(store, { get: (...args) => beforeRead(world).then(() => store.get(...args)) }),
  };
  const result = await runScenario(scenarioNamed(control.scenario), { seed: 1, defects });
  expect(findCatch(control, result)).toBeUndefined();
  expect(findCatch({ ...control, violation }, result)).toMatch(violation);
});

test('a run in which too little happened catches no control', () => {
  const findings = ['too few finds succeeded: 0 (minimum 20)'];
  expect(findCatch(control, { violations: findings, findings })).toBeUndefined();
});

test('a seed on which the intact product fails too is reported, not skipped', async () => {
  const check = jest
    .spyOn(scenarioNamed(control.scenario), 'check')
    .mockReturnValue(['a lost write']);
  try {
    await expect(catchControl(control, 999)).rejects.toThrow(
      /^The intact product fails: a lost write\n.* --seed 999 --intact/,
    );
  } finally {
    check.mockRestore();
  }
});
