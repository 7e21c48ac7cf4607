import { describe, expect, test } from '@jest/globals';
import { selectReplicas } from '../../src/app/local-cluster/replica-selection.ts';

/** Builds a cluster record. `3` is three replicas, `3+2` adds two new ones and `3-1` adds one that is leaving. */
function remembered(text) {
  const [, stay, sign, more = '0'] = /^(\d)(?:([+-])(\d))?$/.exec(text);
  const replicas = Array.from({ length: Number(stay) + Number(more) }, (_, at) => ({
    id: `replica-${at + 1}`,
    port: 1,
    ...(at >= Number(stay) && (sign === '+' ? { isNew: true } : { isLeaving: true })),
  }));
  return { replicas };
}

const shown = (record, count) => {
  const { replicas, members, initialMembers } = selectReplicas(record, count);
  return [replicas.length, members.length, initialMembers?.length];
};

describe('selectReplicas', () => {
  test.each([
    ['3', undefined, [3, 3, 3]],
    ['3', 3, [3, 3, 3]],
    ['3', 5, [5, 5, 3]],
    ['5', 3, [5, 3, 5]],
    // An interrupted resize, restarted with the old count, the new count or none.
    ['3+2', 5, [5, 5, 3]],
    ['3+2', undefined, [5, 5, 3]],
    ['3+2', 3, [5, 3, 3]],
    ['3-2', 3, [5, 3, 5]],
    ['3-2', undefined, [5, 3, 5]],
    ['3-2', 5, [5, 5, 5]],
    ['3-2', 6, [6, 6, 5]],
  ])('with record %s and count %s', (text, count, expected) => {
    expect(shown(remembered(text), count)).toEqual(expected);
  });

  test('defaults to three replicas', () => {
    expect(shown(undefined, undefined)).toEqual([3, 3, undefined]);
  });

  test('spreads added replicas over the same zones', () => {
    const replicas = ['a', 'b', 'a'].map((zone, at) => ({
      id: `replica-${at + 1}`,
      zone,
      port: 1,
    }));
    const chosen = selectReplicas({ replicas }, 5);
    expect(chosen.replicas.map(({ zone }) => zone)).toEqual(['a', 'b', 'a', 'b', 'a']);
  });
});
