import { describe, expect, test } from '@jest/globals';
import { createPlacement } from '../../src/replication/placement/preference-list.ts';
import {
  advanceChange,
  startChange,
  cancelChange,
  setPaused,
  topologyOf,
} from '../../src/data/topology/record.ts';

const members = (...ids) => ids.map((id) => ({ id }));
const record = { epoch: 7, partitions: 16, members: members('a', 'b', 'c') };
const change = { plan: '7c1e', to: members('a', 'b', 'c', 'd'), lost: [] };
const idsOf = (list) => list.map(({ id }) => id).join('');

/** Returns the primaries of every partition. */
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

describe('a topology change', () => {
  test('takes one epoch per stage, passing through a joint placement', () => {
    const filling = startChange(record, change);
    const joint = advanceChange(filling);
    const moved = advanceChange(joint);
    const done = advanceChange(moved);
    expect([filling, joint, moved, done].map(({ epoch }) => epoch)).toEqual([8, 9, 10, 11]);
    expect(placed(joint)).toContain('abcd');
    expect(placed(moved)).not.toContain('abcd');
    expect(placed(done)).toEqual(placed(moved));
    expect(done).toEqual({ epoch: 11, partitions: 16, members: change.to });
    expect(advanceChange(done)).toBeUndefined();
  });

  test.each([startChange(record, change), advanceChange(startChange(record, change))])(
    'canceled in $change.stage returns to the old replicas and clears the new ones',
    (open) => {
      const back = cancelChange(open);
      expect(placed(back)).toEqual(placed(record));
      expect(idsOf(back.members)).toBe('abcd');
      expect(advanceChange(back)).toEqual({ ...record, epoch: open.epoch + 2 });
    },
  );

  test('cannot be canceled once the data has moved', () => {
    expect(cancelChange(advanceChange(advanceChange(startChange(record, change))))).toBeUndefined();
    expect(cancelChange(record)).toBeUndefined();
  });

  test('is paused without a new epoch', () => {
    const joint = startChange(record, change);
    const resting = setPaused(joint, true);
    expect(resting).toMatchObject({ epoch: 8, change: { isPaused: true } });
    expect(setPaused(resting, true)).toBeUndefined();
    expect(setPaused(resting, false)).toEqual(joint);
    expect(setPaused(record, true)).toBeUndefined();
  });
});
