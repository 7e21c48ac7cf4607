import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { hasSubstring } from '../../src/data/queries/substring.ts';

test('a repetitive part is found exactly where `includes` finds it', () => {
  const unit = fc.constantFrom('a'.repeat(130), 'aя'.repeat(70), 'a', 'я');
  const textOf = (maxLength) => fc.string({ unit, maxLength, size: 'max' });
  fc.assert(
    fc.property(textOf(40), textOf(5), (text, part) => {
      expect(hasSubstring(text, part)).toBe(text.includes(part));
      expect(hasSubstring(text + part, part)).toBe(true);
    }),
    { numRuns: 1_000 },
  );
});
