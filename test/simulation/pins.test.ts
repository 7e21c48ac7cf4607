import { expect, jest, test } from '@jest/globals';
import { findCatch, scenarioNamed } from './catch.ts';
import { controls } from './controls/controls.ts';
import type { Defects } from './controls/defects.ts';
import { withOverrides } from './controls/stores.ts';
import { checkPin, findPin, pinKey, readPins } from './pins.ts';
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

test('every control has its own pin (to update them: npm run simulate -- --pin)', () => {
  expect(Object.keys(readPins()).toSorted()).toEqual(controls.map(pinKey).toSorted());
});

test('a stale pin fails after one run, and names the command that finds a new one', async () => {
  const defects = jest.fn(() => ({}));
  await expect(checkPin({ ...control, defects }, 1)).rejects.toThrow(
    /^Stale pin: seed 1 .*"npm run simulate -- --pin"/,
  );
  expect(defects).toHaveBeenCalledTimes(1);
  await expect(checkPin(control, undefined)).rejects.toThrow('has no pinned seed');
});

test('the search keeps a pin that works, and stops at the bound of the control', async () => {
  const pin = readPins()[pinKey(control)];
  expect(await findPin(control, pin)).toBe(pin);
  const harmless = { ...control, within: 2, defects: () => ({}) };
  await expect(findPin(harmless, undefined)).rejects.toThrow('No seed from 1 to 2 catches');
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

test('a seed on which the intact product fails too is reported, not pinned', async () => {
  const check = jest
    .spyOn(scenarioNamed(control.scenario), 'check')
    .mockReturnValue(['a lost write']);
  try {
    await expect(checkPin(control, 999)).rejects.toThrow('The intact product fails: a lost write');
    await expect(findPin(control, 999)).rejects.toThrow('--scenario one-lww --seed 999');
  } finally {
    check.mockRestore();
  }
});
