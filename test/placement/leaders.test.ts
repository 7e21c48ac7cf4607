import { expect, test } from '@jest/globals';
import { LeaderTable } from '../../src/data/metadata/cluster/leader-table.ts';
import { initialLeadership, leadersOf } from '../../src/replication/placement/leaders.ts';
import { createTopology } from '../../src/replication/placement/membership.ts';
import { createPlacement } from '../../src/replication/placement/preference-list.ts';
import {
  markUnavailable,
  noElections,
  markReturned,
} from '../../src/data/topology/leaders/election.ts';

function placed(count: number) {
  const members = Array.from({ length: count }, (_, index) => ({
    id: `r${index}`,
    zone: `z${index}`,
  }));
  return createPlacement(createTopology({ epoch: 1, members }), {
    partitioner: 'CONSISTENT_HASH',
    replicationFactor: 3,
  });
}

function spread(leaders: readonly string[]): number {
  const counts = [...Map.groupBy(leaders, (id) => id).values()].map(({ length }) => length);
  return Math.max(...counts) - Math.min(...counts);
}

test.each([3, 5, 12])(
  '%i replicas lead similar shares, and an outage moves only the affected partitions',
  (count) => {
    const placement = placed(count);
    const homes = leadersOf(placement, initialLeadership);
    const during = leadersOf(placement, { ...initialLeadership, away: ['r1'] });
    expect(new Set(homes).size).toBe(count);
    for (const leaders of [homes, during])
      expect(spread(leaders)).toBeLessThanOrEqual(count === 3 ? 1 : 4);
    during.forEach((id, partition) => {
      expect(id === homes[partition]).toBe(homes[partition] !== 'r1');
      expect(placement.preferenceList(partition).find(({ replica }) => replica === id)?.role).toBe(
        'primary',
      );
    });
  },
);

test('a replica in maintenance leads if no other is available', () => {
  const leadership = { elections: 3, away: ['r0', 'r1'], relieved: [{ replica: 'r2' }] };
  expect(new Set(leadersOf(placed(3), leadership))).toEqual(new Set(['r2']));
});

test('a gateway that still cannot reach a replica blocks its return without changing the term', () => {
  const away = markUnavailable(noElections, 'r1');
  const still = markUnavailable(away, 'r1');
  expect(still.elections).toBe(away.elections);
  expect(markReturned(still, 'r1', away.version)).toBeUndefined();
  expect(markReturned(still, 'r1', still.version)).toMatchObject({ away: [], elections: 2 });
});

test("a read at ONE prefers the gateway's zone, and otherwise a follower", () => {
  const placement = placed(3);
  const primaries = placement
    .preferenceList(0)
    .map(({ replica: id, zone, role }) => ({ replica: { id, zone }, role }));
  for (const zone of ['z0', 'z1', 'z2'])
    expect(
      new LeaderTable(zone).leadFor(placement, 0, primaries).nearestFirst[0].replica.zone,
    ).toBe(zone);
  const { leader, nearestFirst } = new LeaderTable(undefined).leadFor(placement, 0, primaries);
  expect(nearestFirst.at(-1)).toBe(leader);
});
