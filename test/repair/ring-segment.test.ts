import { expect, test } from '@jest/globals';
import { segmentFrom } from '../../src/replication/repair/anti-entropy/ring-segment.ts';
import { tokensOfArcs, fullRing } from '../../src/replication/replica/buckets.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';

test.each([1, 7, 256, 1_000])(
  'segments of any length cover each token of %i steps once',
  (steps) => {
    const random = seededRandom(steps);
    let token = 0;
    for (let step = 0; step < steps;) {
      const { tokens, end } = segmentFrom(steps, step, 10 ** (1 - 6 * random.next()));
      expect(tokens.from).toBe(token);
      expect(end).toBeGreaterThan(step);
      [step, token] = [end, tokens.to];
    }
    expect(token).toBe(fullRing.to);
  },
);

test('a segment spans whole steps or stays within one', () => {
  expect(segmentFrom(256, 3, 2.7)).toEqual({ end: 5, tokens: tokensOfArcs(256, 3, 4) });
  expect(segmentFrom(256, 3, 0.25).end).toBe(3.25);
  expect(segmentFrom(256, 3.75, 0.5).end).toBe(4);
});

test('a segment absorbs a tiny remainder of its step', () => {
  expect(segmentFrom(256, 3.75, 0.249).end).toBe(4);
});
