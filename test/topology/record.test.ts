import { describe, expect, test } from '@jest/globals';
import { createPlacement } from '../../src/placement/preference-list.ts';
import { advanced, begun, cancelled, paused, topologyOf } from '../../src/topology/record.ts';

const members = (...ids) => ids.map((id) => ({ id }));
const record = { epoch: 7, partitions: 16, members: members('a', 'b', 'c') };
const change = { plan: '7c1e', to: members('a', 'b', 'c', 'd'), lost: [] };
const idsOf = (list) => list.map(({ id }) => id).join('');

/** The primaries of every partition. */
function placed(of) {
  const rules = { partitioner: 'CONSISTENT_HASH', replicationFactor: 3 };
  const placement = createPlacement(topologyOf(of), rules);
  return Array.from({ length: placement.partitions }, (_, partition) =>
    placement
      .preferenceList(partition)
      .filter(({ role }) => role === 'primary')
      .map(({ replica }) => replica)
      .toSorted()
      .join(''),
  );
}

describe('a change of the topology', () => {
  test('goes from the old place by way of both to the new one, an epoch each', () => {
    const filling = begun(record, change);
    const joint = advanced(filling);
    const moved = advanced(joint);
    const done = advanced(moved);
    expect([filling, joint, moved, done].map(({ epoch }) => epoch)).toEqual([8, 9, 10, 11]);
    expect(placed(joint)).toContain('abcd');
    expect(placed(moved)).not.toContain('abcd');
    expect(placed(done)).toEqual(placed(moved));
    expect(done).toEqual({ epoch: 11, partitions: 16, members: change.to });
    expect(advanced(done)).toBeUndefined();
  });

  test.each([begun(record, change), advanced(begun(record, change))])(
    'that is cancelled in $change.stage goes back to the old place, and clears the new one',
    (open) => {
      const back = cancelled(open);
      expect(placed(back)).toEqual(placed(record));
      expect(idsOf(back.members)).toBe('abcd');
      expect(advanced(back)).toEqual({ ...record, epoch: open.epoch + 2 });
    },
  );

  test('cannot be cancelled once the data has its new place', () => {
    expect(cancelled(advanced(advanced(begun(record, change))))).toBeUndefined();
    expect(cancelled(record)).toBeUndefined();
  });

  test('that is paused is no new epoch: no key lies elsewhere', () => {
    const joint = begun(record, change);
    const resting = paused(joint, true);
    expect(resting).toMatchObject({ epoch: 8, change: { isPaused: true } });
    expect(paused(resting, true)).toBeUndefined();
    expect(paused(resting, false)).toEqual(joint);
    expect(paused(record, true)).toBeUndefined();
  });
});
