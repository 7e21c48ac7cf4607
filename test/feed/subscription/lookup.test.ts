import { expect, test } from '@jest/globals';
import { emptyCell } from '../../../src/replication/causality/cell.ts';
import { createLookup } from '../../../src/data/feed/subscription/lookup.ts';

test.each([
  ['never', [false, false], true],
  ['at the start', [true, false], false],
  ['at the end', [false, true], false],
])(
  'a lookup at ALL is complete only if no moved keys are being cleared (clearing: %s)',
  async (_, stages, isComplete) => {
    const keyspace = { name: 'k', storageName: 'k' };
    const store = { get: async () => ({ entry: { keyspace, cell: emptyCell } }) };
    const args = { caller: { tenant: 't' }, keyspace, level: 'QUORUM' };
    const lookup = createLookup({ store, isClearing: () => stages.shift() }, args);
    expect(await lookup('key')).toEqual({ cell: emptyCell, isComplete });
  },
);
