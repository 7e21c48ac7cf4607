import { describe, expect, test } from '@jest/globals';
import { createTopology, type Member } from '../../src/replication/placement/membership.ts';
import {
  createPlacement,
  ownedPartitions,
  preferenceListOf,
} from '../../src/replication/placement/preference-list.ts';

const cluster = (...ids: string[]) =>
  createTopology({ epoch: 1, members: ids.map((id) => ({ id })) });
const order = (...names: string[]): Member[] =>
  names.map((name) => ({ id: name, zone: name.slice(0, 1) }));
const reported = (...names: [Member[], number]) =>
  preferenceListOf(...names).map(({ replica, role }) => `${replica} ${role}`);

describe('a preference list', () => {
  test('prefers members in unused zones', () => {
    expect(reported(order('a1', 'a2', 'b1', 'a3', 'c1'), 3)).toEqual([
      'a1 primary',
      'b1 primary',
      'c1 primary',
      'a2 fallback',
      'a3 fallback',
    ]);
  });

  test('reuses zones evenly if there are fewer zones than primaries', () => {
    expect(reported(order('a1', 'a2', 'a3', 'b1', 'b2'), 4)).toEqual([
      'a1 primary',
      'b1 primary',
      'a2 primary',
      'b2 primary',
      'a3 fallback',
    ]);
  });

  test('treats a member without a zone as its own zone', () => {
    const members = [{ id: 'x' }, { id: 'y' }, { id: 'z', zone: 'a' }];
    expect(reported(members, 2)).toEqual(['x primary', 'y primary', 'z fallback']);
  });

  test('lists every replica with its zone in every partition', () => {
    const topology = createTopology({ epoch: 4, members: order('a1', 'a2', 'b1', 'c1') });
    const placement = createPlacement(topology, {
      partitioner: 'CONSISTENT_HASH',
      replicationFactor: 3,
    });
    expect(placement).toMatchObject({ epoch: 4, partitions: 256, replicationFactor: 3 });
    for (let partition = 0; partition < placement.partitions; partition++) {
      const list = placement.preferenceList(partition);
      expect(list.map(({ replica }) => replica).toSorted()).toEqual(['a1', 'a2', 'b1', 'c1']);
      expect(list.every(({ replica, zone }) => zone === replica.slice(0, 1))).toBe(true);
    }
  });
});

describe('a placement', () => {
  test('rejects a replication factor of zero or above the number of replicas', () => {
    const topology = cluster('r1', 'r2', 'r3');
    for (const replicationFactor of [4, 0, 1.5]) {
      expect(() => createPlacement(topology, { partitioner: 'RANGE', replicationFactor })).toThrow(
        /The replication factor must be an integer from 1 to 3 .*; got/,
      );
    }
  });

  test('rejects a partition that is out of range', () => {
    const placement = createPlacement(cluster('r1'), {
      partitioner: 'MODULO_HASH',
      replicationFactor: 1,
    });
    expect(() => placement.preferenceList(1)).toThrow('Partition 1 is out of range (0 to 0)');
  });

  test('is computed once for all equivalent hashed keyspaces', () => {
    const topology = cluster('r1', 'r2', 'r3');
    const rules = { partitioner: 'CONSISTENT_HASH', replicationFactor: 2 } as const;
    expect(createPlacement(topology, rules)).toBe(createPlacement(topology, { ...rules }));
  });

  test('makes every replica a primary of everything if N equals the number of replicas', () => {
    const placement = createPlacement(cluster('r1', 'r2', 'r3'), {
      partitioner: 'CONSISTENT_HASH',
      replicationFactor: 3,
    });
    expect(Object.fromEntries(ownedPartitions(placement))).toEqual({ r1: 256, r2: 256, r3: 256 });
  });

  test('reports zero for a replica that owns no partition', () => {
    const placement = createPlacement(cluster('r1', 'r2'), {
      partitioner: 'RANGE',
      replicationFactor: 1,
    });
    expect([...ownedPartitions(placement).values()].toSorted()).toEqual([0, 1]);
  });

  test('never changes the owners of known keys, because stored rows depend on it', () => {
    const placement = createPlacement(cluster('r1', 'r2', 'r3', 'r4', 'r5'), {
      partitioner: 'CONSISTENT_HASH',
      replicationFactor: 3,
    });
    const owners = ['42', 'user:1', '鍵'].map((key) => {
      const partition = placement.partitionOf(key);
      const list = placement.preferenceList(partition).slice(0, 3);
      return `${key} ${partition} ${list.map(({ replica }) => replica).join(' ')}`;
    });
    expect(owners).toMatchInlineSnapshot(`
     [
       "42 188 r1 r3 r5",
       "user:1 203 r4 r5 r1",
       "鍵 204 r1 r3 r2",
     ]
    `);
  });
});

describe('a topology', () => {
  test('sorts its members by ID', () => {
    expect(cluster('r10', 'r2', 'r1').members.map(({ id }) => id)).toEqual(['r1', 'r10', 'r2']);
  });

  test('rejects no members, duplicate IDs and a fractional partition count', () => {
    expect(() => cluster()).toThrow('A cluster needs at least one replica');
    expect(() => cluster('r1', 'r2', 'r1')).toThrow('Duplicate replica ID "r1"');
    const members = [{ id: 'r1' }];
    expect(() => createTopology({ epoch: 1, members, partitions: 0.5 })).toThrow(RangeError);
  });
});

describe('the partitions of a key range', () => {
  const topology = cluster('r1', 'r2', 'r3');
  const ranges = createPlacement(topology, {
    partitioner: 'RANGE',
    replicationFactor: 2,
    splitKeys: ['m', 'f', '\u{1F511}', '\uFF5E'],
  });

  test.each([
    [undefined, undefined, [0, 1, 2, 3, 4]],
    [undefined, 'f', [0]],
    ['f', undefined, [1, 2, 3, 4]],
    ['f', 'm', [1]],
    ['e', 'f\0', [0, 1]],
    ['m', 'n', [2]],
    ['g', 'g', []],
    ['n', 'b', []],
    [undefined, '', []],
  ])('from %j to %j are %j under RANGE', (from, to, expected) => {
    expect(ranges.partitionsOfRange(from, to)).toEqual(expected);
  });

  test('follow byte order rather than UTF-16 order', () => {
    expect(ranges.partitionOf('\uFF5E')).toBe(3);
    expect(ranges.partitionOf('\u{1F511}')).toBe(4);
  });

  test('are all partitions for hashed keys, and none for an empty range', () => {
    const hashed = createPlacement(topology, { partitioner: 'MODULO_HASH', replicationFactor: 2 });
    expect(hashed.partitionsOfRange('a', 'b')).toEqual([0, 1, 2]);
    expect(hashed.partitionsOfRange('b', 'a')).toEqual([]);
  });

  test('cannot be defined with a duplicate split key', () => {
    const splitKeys = ['b', 'a', 'b'];
    expect(() =>
      createPlacement(topology, { partitioner: 'RANGE', replicationFactor: 1, splitKeys }),
    ).toThrow('Duplicate split key "b"');
  });
});
