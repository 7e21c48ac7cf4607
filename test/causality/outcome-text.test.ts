import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { encodeOutcomes } from '../../src/replication/causality/outcomes.ts';

test('outcome records have the text from which older gateways compute digests', () => {
  const id = fc.string({ unit: 'binary' }).map((name) => `retryable-${name}`);
  const record = fc.record({ fingerprint: fc.string(), applied: fc.boolean(), atUs: fc.nat() });
  fc.assert(
    fc.property(fc.array(fc.tuple(id, record), { minLength: 1 }), (records) => {
      const outcomes = new Map(records);
      const sorted = [...outcomes].sort(([a], [b]) => (a < b ? -1 : 1));
      expect(encodeOutcomes(outcomes)).toBe(JSON.stringify(Object.fromEntries(sorted)));
    }),
  );
});
