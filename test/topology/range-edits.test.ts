import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { compareKeys } from '../../src/replication/placement/key-order.ts';
import { partitionByKeys, rangesOfSplitKeys } from '../../src/replication/placement/key-range.ts';
import { RING_SIZE } from '../../src/replication/placement/token.ts';
import { affectedKeyspaces, movedKeyRange } from '../../src/data/topology/change-scope.ts';
import {
  mergeAt,
  moveTo,
  maxRanges,
  splitAt,
  withRanges,
} from '../../src/data/topology/range-edits.ts';

const key = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 3 });
const start = fc
  .uniqueArray(key, { maxLength: 5 })
  .map((splitKeys) => rangesOfSplitKeys(splitKeys));
const act = fc.record({
  sort: fc.constantFrom('split', 'merge', 'move'),
  key,
  nth: fc.nat(),
  point: fc.nat(RING_SIZE - 1),
});

/** Applies an edit, skipping any that would be rejected. */
function after(ranges, { sort, key: at, nth, point }) {
  const { from } = ranges[nth % ranges.length];
  if (sort === 'split') return ranges.some((one) => one.from === at) ? ranges : splitAt(ranges, at);
  if (sort === 'merge') return from === '' ? ranges : mergeAt(ranges, from);
  return moveTo(ranges, from, point);
}

const pointOf = (ranges, of) =>
  ranges[partitionByKeys(ranges.slice(1).map(({ from }) => from)).partitionOf(of)].point;

describe('range edits', () => {
  test('keep ranges sorted and complete, and move only keys within movedKeyRange', () => {
    fc.assert(
      fc.property(start, fc.array(act, { maxLength: 8 }), fc.array(key), (ranges, acts, keys) => {
        const next = acts.reduce(after, ranges);
        const firsts = next.map(({ from }) => from);
        expect(firsts[0]).toBe('');
        expect(firsts).toEqual([...new Set(firsts)].toSorted(compareKeys));
        const within = movedKeyRange(ranges, next);
        for (const of of ['', ...keys, ...firsts, ...ranges.map(({ from }) => from)]) {
          const isWithin =
            within !== undefined &&
            compareKeys(within.from ?? '', of) <= 0 &&
            (within.to === undefined || compareKeys(of, within.to) < 0);
          if (!isWithin) expect(pointOf(next, of)).toBe(pointOf(ranges, of));
        }
      }),
    );
  });

  test('move no key for a split', () => {
    fc.assert(
      fc.property(start, key, (ranges, at) => {
        fc.pre(ranges.every(({ from }) => from !== at));
        expect(movedKeyRange(ranges, splitAt(ranges, at))).toBeUndefined();
      }),
    );
  });

  test('are limited to 1,000 ranges and 1 MiB', () => {
    const many = rangesOfSplitKeys(Array.from({ length: maxRanges - 1 }, (_, nth) => `k${nth}`));
    expect(() => splitAt(many, 'z')).toThrow('too many ranges to split another (limit 1000)');
    const long = Array.from({ length: 1_000 }, (_, nth) => `${nth}`.padStart(1_024, '0'));
    const keyspace = {
      ...{ tenant: 't', name: 'k', storageName: 'k', partitioner: 'RANGE' },
      ...{ splitKeys: [], replicationFactor: 1 },
    };
    const record = { epoch: 1, partitions: 1, members: [{ id: 'a' }] };
    expect(() => withRanges(record, keyspace, rangesOfSplitKeys(long.slice(1)))).toThrow(
      'too large (limit 1048576 bytes)',
    );
  });
});

describe('affectedKeyspaces', () => {
  const members = [{ id: 'a' }, { id: 'b' }];
  const spaces = ['log', 'carts', 'other'].map((storageName) => ({ tenant: 't', storageName }));
  const [log, carts] = spaces;
  const ranges = rangesOfSplitKeys(['g', 'p']);
  const of = (change) => ({
    ...{ epoch: 2, partitions: 1, members, copies: { 't/carts': 1 }, ranges: { 't/log': ranges } },
    change: { members, copies: { 't/carts': 1 }, ranges: { 't/log': ranges }, ...change },
  });

  test.each([
    ['a membership change affects all keyspaces', { members: [{ id: 'a' }] }, spaces],
    ['a replication factor change affects one keyspace', { copies: { 't/carts': 2 } }, [carts]],
    [
      'a range move affects its keys',
      { ranges: { 't/log': moveTo(ranges, 'g', 7) } },
      [{ ...log, within: { from: 'g', to: 'p' } }],
    ],
    [
      'a move of the first range affects its keys',
      { ranges: { 't/log': moveTo(ranges, '', 7) } },
      [{ ...log, within: { to: 'g' } }],
    ],
  ])('%s', (_, change, expected) => {
    expect(affectedKeyspaces(spaces, of(change))).toEqual(expected);
  });
});
