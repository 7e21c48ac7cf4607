import { describe, expect, test } from '@jest/globals';
import { createTopology, allMembers } from '../../src/replication/placement/membership.ts';
import { extraResponses } from '../../src/replication/placement/joint-placement.ts';
import { createPlacement } from '../../src/replication/placement/preference-list.ts';
import { rangesOfSplitKeys } from '../../src/replication/placement/key-range.ts';
import { majority } from '../../src/replication/placement/quorum.ts';
import { tokenOf } from '../../src/replication/placement/token.ts';
import {
  bucketingOf,
  partitionSlice,
} from '../../src/replication/repair/anti-entropy/repair-keyspace.ts';
import { bucketOf, fullRing } from '../../src/replication/replica/buckets.ts';

const members = (...ids) => ids.map((id) => ({ id }));
const moving = (from, to, stage = 'JOINT') =>
  createTopology({ epoch: 2, members: from, move: { members: to, stage } });
const primariesOf = (placement, partition) =>
  placement
    .preferenceList(partition)
    .filter(({ role }) => role === 'primary')
    .map(({ replica }) => replica);

/** Returns all combinations of `count` items. */
function choices(of, count) {
  if (count === 0) return [[]];
  return of.flatMap((one, at) =>
    choices(of.slice(at + 1), count - 1).map((others) => [one, ...others]),
  );
}

const changes = {
  'one comes': [members('a', 'b', 'c'), members('a', 'b', 'c', 'd')],
  'two come': [members('a', 'b', 'c'), members('a', 'b', 'c', 'd', 'e')],
  'one leaves': [members('a', 'b', 'c', 'd'), members('a', 'b', 'd')],
  'one is replaced': [members('a', 'b', 'c'), [...members('a', 'b'), { id: 'x', seat: 'c' }]],
  'all but one change': [members('a', 'b', 'c'), members('c', 'd', 'e')],
};

describe('a joint placement', () => {
  test.each(Object.entries(changes))(
    'has quorums that contain a quorum of both placements when %s',
    (_, [from, to]) => {
      for (const partitioner of ['CONSISTENT_HASH', 'MODULO_HASH', 'RANGE'])
        for (const replicationFactor of [1, 2, 3]) {
          const rules = { partitioner, replicationFactor, splitKeys: ['g', 'p'] };
          const joint = createPlacement(moving(from, to), rules);
          const old = createPlacement(createTopology({ epoch: 1, members: from }), rules);
          const next = createPlacement(createTopology({ epoch: 3, members: to }), rules);
          for (const key of ['', 'apple', 'h', 'q42', 'zebra', '鍵', '7', '8', '9']) {
            const all = primariesOf(joint, joint.partitionOf(key));
            const before = primariesOf(old, old.partitionOf(key));
            const after = primariesOf(next, next.partitionOf(key));
            expect(all.toSorted()).toEqual([...new Set([...before, ...after])].toSorted());
            expect(all.slice(0, before.length)).toEqual(before);
            const need = majority(replicationFactor);
            const extra = extraResponses(all.length, joint.replicationFactor);
            for (const responses of choices(all, need + extra))
              for (const place of [before, after])
                expect(
                  place.filter((one) => responses.includes(one)).length,
                ).toBeGreaterThanOrEqual(need);
          }
        }
    },
  );

  // 256 ranges are as many as the hash partitions, which must not make the two look alike.
  test.each([1, 3, 256])('joins %i ranges with hash partitions, in both directions', (count) => {
    const layout = createTopology({ epoch: 2, members: members(...'abcdefgh') });
    const rules = { id: 't/k', partitioner: 'CONSISTENT_HASH', replicationFactor: 3 };
    const splitKeys = Array.from({ length: count - 1 }, (_, index) => `k${(index * 7) % 300}`);
    const sides = [[], rangesOfSplitKeys(splitKeys)].map((ranges) => ({ 't/k': ranges }));
    for (const [before, after] of [sides, sides.toReversed()]) {
      const move = { members: layout.members, ranges: after, stage: 'JOINT' };
      const joint = createPlacement({ ...layout, ranges: before, move }, rules);
      const sources = [before, after].map((ranges) =>
        createPlacement({ ...layout, ranges }, rules),
      );
      const view = { ...joint, splitKeys: joint.hashedSplitKeys };
      for (const key of Array.from({ length: 300 }, (_, index) => `k${index}`)) {
        const partition = joint.partitionOf(key);
        const both = sources.flatMap((source) => primariesOf(source, source.partitionOf(key)));
        expect(primariesOf(joint, partition)).toEqual([...new Set(both)]);
        expect(joint.partitionsOfRange(key, `${key}!`)).toContain(partition);
        expect(bucketOf(bucketingOf(view), key)).toBe(partition);
        const { tokens, keys: { from = '', to = 'l' } = {} } = partitionSlice(
          view,
          partition,
          fullRing,
        );
        expect(tokens.from <= tokenOf(key) && tokenOf(key) < tokens.to).toBe(true);
        expect(from <= key && key < to).toBe(true);
      }
    }
  });

  test('leaves a partition that does not move unchanged', () => {
    const [from, to] = changes['one comes'];
    const rules = { partitioner: 'CONSISTENT_HASH', replicationFactor: 3 };
    const joint = createPlacement(moving(from, to), rules);
    const old = createPlacement(createTopology({ epoch: 1, members: from }), rules);
    const moved = Array.from({ length: 256 }, (_, partition) => partition).filter(
      (partition) => primariesOf(joint, partition).length > 3,
    );
    // With three copies on four members, about 192 partitions get the new member.
    expect(moved.length).toBeGreaterThan(150);
    expect(moved.length).toBeLessThan(230);
    for (let partition = 0; partition < 256; partition++)
      if (!moved.includes(partition))
        expect(primariesOf(joint, partition)).toEqual(primariesOf(old, partition));
  });

  test('equals the new placement once the data has moved', () => {
    const [from, to] = changes['one leaves'];
    const rules = { partitioner: 'CONSISTENT_HASH', replicationFactor: 2 };
    const placement = createPlacement(moving(from, to, 'NEW'), rules);
    const next = createPlacement(createTopology({ epoch: 9, members: to }), rules);
    for (let partition = 0; partition < 256; partition++)
      expect(placement.preferenceList(partition)).toEqual(next.preferenceList(partition));
  });

  test('moves only the keys of a replaced member', () => {
    const [from, to] = changes['one is replaced'];
    for (const partitioner of ['CONSISTENT_HASH', 'MODULO_HASH', 'RANGE']) {
      const rules = { partitioner, replicationFactor: 2, splitKeys: ['m'] };
      const old = createPlacement(createTopology({ epoch: 1, members: from }), rules);
      const next = createPlacement(createTopology({ epoch: 2, members: to }), rules);
      for (let partition = 0; partition < old.partitions; partition++)
        expect(primariesOf(next, partition)).toEqual(
          primariesOf(old, partition).map((id) => (id === 'c' ? 'x' : id)),
        );
    }
  });
});

describe('a topology', () => {
  test('lists all members involved in a move', () => {
    const [from, to] = changes['one is replaced'];
    expect(allMembers(moving(from, to)).map(({ id }) => id)).toEqual(['a', 'b', 'c', 'x']);
    expect(allMembers(createTopology({ epoch: 1, members: from }))).toHaveLength(3);
  });

  test('rejects two members with the same seat', () => {
    const twins = [{ id: 'a' }, { id: 'b', seat: 'a' }];
    expect(() => createTopology({ epoch: 1, members: twins })).toThrow('the ring seat "a"');
  });
});
