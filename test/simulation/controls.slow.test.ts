import { describe, test } from '@jest/globals';
import { controls } from './controls/controls.ts';
import { checkPin, pinKey, readPins } from './pins.ts';

const pins = readPins();

describe('on its pinned seed, the broken product fails and the intact product passes', () => {
  test.each(controls)('$scenario: $name', (control) => checkPin(control, pins[pinKey(control)]));
});
