import { expect, test } from '@jest/globals';
import { emptyCell } from '../../../src/replication/causality/cell.ts';
import { createLookup, detectingErasure } from '../../../src/data/feed/subscription/lookup.ts';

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

test.each([
  { staysLocal: false, hasReport: true, exists: 'unknown', isComplete: false, asked: 1 },
  { staysLocal: true, hasReport: true, exists: true, isComplete: true, asked: 0 },
  { staysLocal: true, hasReport: false, exists: true, isComplete: true, asked: 1 },
  { staysLocal: true, hasReport: false, exists: 'unknown', isComplete: true, asked: 1 },
  { staysLocal: true, hasReport: false, exists: false, isComplete: false, asked: 1 },
])('only a local lookup can be complete without the directory: %o', async (row) => {
  const reported = { siblings: [], context: new Map([['a', 1]]) };
  let asked = 0;
  const stillExists = async () => {
    asked += 1;
    if (row.exists === 'unknown') throw new Error('unreachable');
    return row.exists;
  };
  const read = async () => ({ cell: row.hasReport ? reported : emptyCell, isComplete: true });
  const lookup = detectingErasure(
    read,
    { ...row, trustsQuorum: row.staysLocal, stillExists, purgedUpToUs: () => 0 },
    { conflicts: 'SIBLINGS' },
  );
  const { isComplete } = await lookup('key', reported);
  expect(row).toMatchObject({ isComplete, asked });
});

test.each([
  ['is the same', 1, true],
  ['was written again', 9, false],
])(
  'the lookup for a report that is old enough for a purge, if the key %s',
  async (_, counter, isComplete) => {
    const [reported, cell] = [1, counter].map((n) => ({
      siblings: [],
      context: new Map([['a', n]]),
    }));
    const read = async () => ({ cell, isComplete: true });
    const lookup = detectingErasure(read, { purgedUpToUs: () => 5 }, { conflicts: 'SIBLINGS' });
    expect(await lookup('key', reported)).toEqual({ cell, isComplete });
  },
);
