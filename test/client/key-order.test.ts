import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  compareKeys,
  selects,
  withoutMixedBounds,
} from '../../packages/client/src/sync/key-order.ts';

test('keys sort by UTF-8 bytes, as on the gateway', () => {
  const key = fc.string({ unit: fc.constantFrom('a', 'é', '\uffff', '\ue000', '😀', '𐀀', '퟿') });
  fc.assert(
    fc.property(key, key, (one, other) => {
      const bytes = Buffer.compare(Buffer.from(one), Buffer.from(other));
      expect(Math.sign(compareKeys(one, other))).toBe(bytes);
    }),
  );
});

test('a prefix with bounds selects the same keys as the plain bounds that are sent', () => {
  const key = fc.string({
    unit: fc.constantFrom('a', 'b', '\ud7ff', '\ue000', '\u{10ffff}'),
    maxLength: 3,
  });
  const bound = fc.option(key, { nil: undefined });
  fc.assert(
    fc.property(fc.record({ prefix: key, from: bound, to: bound }), key, (selection, one) => {
      expect(selects(withoutMixedBounds(selection), one)).toBe(selects(selection, one));
    }),
    { numRuns: 2_000 },
  );
});
