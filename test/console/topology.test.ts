import { describe, expect, test } from '@jest/globals';
import {
  describeCopiesChange,
  toCopiesInput,
  withRegion,
} from '../../console/src/topology/copies.ts';
import {
  applicableEdits,
  describeEdits,
  editOptions,
  toRequest,
  unavailableLeavers,
  withEdit,
} from '../../console/src/topology/staging.ts';

const replica = (id, isMember, state = 'UP') => ({ id, isMember, state });
const replicas = [
  replica('a', true),
  replica('b', true, 'DOWN'),
  replica('c', false),
  replica('d:1', false, 'DOWN'),
];
const edits = new Map(Object.entries({ a: 'remove', b: 'replace:d:1', c: 'add' }));

describe('staged edits', () => {
  test('become the arguments of a plan', () => {
    expect(toRequest(edits)).toEqual({
      add: ['c'],
      remove: ['a'],
      replace: [{ old: 'b', new: 'd:1' }],
    });
    expect(describeEdits(edits)).toEqual(['add c', 'remove a', 'replace b with d:1']);
    expect([...withEdit(edits, 'a', '').keys()]).toEqual(['b', 'c']);
    expect(withEdit(edits, 'b', 'remove').get('b')).toBe('remove');
  });

  test('use each spare database once', () => {
    const titles = (staged) =>
      replicas.map((one) => editOptions(one, replicas, staged).map(({ title }) => title));
    expect(titles(new Map())[0]).toEqual(['Keep', 'Remove', 'Replace with c', 'Replace with d:1']);
    expect(titles(edits)).toEqual([
      ['Keep', 'Remove'],
      ['Keep', 'Remove', 'Replace with d:1'],
      ['Leave unused', 'Add'],
      ['Replaces b'],
    ]);
  });

  test('are dropped when another change has made them impossible', () => {
    expect(applicableEdits(edits, replicas)).toEqual(edits);
    const later = [
      replica('a', false),
      replica('b', true),
      replica('c', true),
      replica('d:1', true),
    ];
    expect(applicableEdits(edits, later).size).toBe(0);
  });

  test('offer to accept the loss only of leaving members that are not up', () => {
    expect(unavailableLeavers(edits, replicas)).toEqual(['b']);
    expect(unavailableLeavers(withEdit(edits, 'b', ''), replicas)).toEqual([]);
  });
});

describe('a change of copies', () => {
  const plain = (replicationFactor) => ({ replicationFactor, regions: [] });
  const regional = withRegion(withRegion(plain(3), 'us', 2), 'eu', 3);

  test('sends regions only to set or remove them', () => {
    expect(toCopiesInput(plain(3), plain(5))).toEqual({ replicationFactor: 5 });
    expect(toCopiesInput(regional, plain(3))).toEqual({ replicationFactor: 3, regions: [] });
    expect(toCopiesInput(regional, withRegion(regional, 'us', 0))).toEqual({
      regions: [{ region: 'eu', copies: 3 }],
    });
  });

  test('states its effect on fault tolerance', () => {
    expect(describeCopiesChange(plain(3), regional)).toBe(
      'Each key goes from 3 copies to 5 copies (3 in eu and 2 in us). QUORUM requests will tolerate 2 failed replicas.',
    );
    expect(describeCopiesChange(plain(3), plain(2))).toMatch(/any replica of a key is down\.$/);
    expect(describeCopiesChange(plain(3), plain(1))).toContain('so is its data');
  });
});
