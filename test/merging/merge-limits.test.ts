import { expect, test } from '@jest/globals';
import { checkMergeable } from '../../src/replication/merging/merge-limits.ts';

const version = (chars, parts = 0) => ({ value: 'x'.repeat(chars), parts: { more: Array(parts) } });

test.each([
  ['1 MiB on three replicas', version(1_048_576), [], 3, undefined],
  ['1 MiB on five', version(1_048_576), [], 5, /heap is too small/],
  ['the default size on twelve', version(262_144), [], 12, undefined],
  ['a size that it had before', version(1_000_000), [version(1_048_576)], 5, undefined],
  ['many tracked changes on three', version(9, 60_000), [], 3, undefined],
  ['as many on twelve', version(9, 60_000), [], 12, /track too many/],
  ['a deletion', { ...version(0, 60_000), value: null }, [], 12, undefined],
])('a small gateway and a version with %s', (_, next, previous, copies, refusal) => {
  const check = () => checkMergeable(next, previous, { keyspace: 'k', copies }, 4_600_000);
  if (refusal) expect(check).toThrow(refusal);
  else expect(check).not.toThrow();
});
