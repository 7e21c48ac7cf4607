import { describe, test } from '@jest/globals';
import { runSeed } from '../support/seed.ts';
import { catchControl } from './catch.ts';
import { controls } from './controls/controls.ts';

describe('a search finds a seed on which the broken product fails and the intact product passes', () => {
  test.each(controls.filter(({ script }) => !script))('$scenario: $name', async (control) => {
    await catchControl(control, runSeed);
  });
});

describe('on any seed, a script makes the broken product fail and the intact product pass', () => {
  test.each(controls.filter(({ script }) => script))('$scenario: $name', async (control) => {
    for (const seed of [runSeed, runSeed + 1]) await catchControl(control, seed);
  });
});
