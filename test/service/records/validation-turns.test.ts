import { expect, test } from '@jest/globals';
import { inTurn } from '../../../src/data/service/records/validation-turns.ts';

test.each([
  ['take turns if their model has checks', { check: { pattern: '^a' } }, 'a|b|c'],
  ['do not wait otherwise', {}, 'abc'],
])('costly writes that arrive together %s', async (_, field, expected) => {
  let [nowMs, steps] = [0, ''];
  const clock = {
    monotonicMs: () => nowMs,
    endOfTick: (run) => setImmediate(() => ((steps += '|'), run())),
  };
  const keyspace = { model: { fields: [field], objects: {} } };
  const write = async (name) =>
    inTurn(clock, keyspace, () => {
      nowMs += 50;
      steps += name;
      throw new Error(name);
    });
  const results = await Promise.allSettled([...'abc'].map(write));
  expect([steps, results.map(({ reason }) => reason.message).join('')]).toEqual([expected, 'abc']);
});
