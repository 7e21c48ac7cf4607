import { expect, test } from '@jest/globals';
import { PartitionerChanges } from '../../src/data/topology/partitioner-changes.ts';
import { dequeue } from '../../src/data/topology/partitioner-queue.ts';
import { keyspaceId, maxRangeListBytes } from '../../src/data/topology/range-edits.ts';
import { sized } from './balancer-world.ts';

const members = ['a', 'b', 'c', 'd'].map((id) => ({ id }));

function ranged(id, ranges = 1, keyLength = 3) {
  const keyOf = (_, index) => String(index).padStart(keyLength, '0');
  return sized(id, 0, [''], { splitKeys: Array.from({ length: ranges - 1 }, keyOf) })[0];
}

/** Queues CONSISTENT_HASH for the keyspaces, and starts the first change. */
function hash(keyspaces, ranges) {
  const prepared = keyspaces.map((keyspace) => ({
    id: keyspaceId(keyspace),
    keyspace,
    ranges: [],
  }));
  const queued = Object.fromEntries(prepared.map(({ id }) => [id, 'CONSISTENT_HASH']));
  const next = dequeue({ epoch: 1, partitions: 256, members, ranges, queued }, prepared);
  const started = Object.keys(queued).filter((id) => next.change?.ranges[id]?.length === 0);
  return { started, queued: Object.keys(next.queued ?? {}) };
}

const nearlyFull = (spareBytes) => ({
  'x/Big': [{ from: 'k'.repeat(maxRangeListBytes - spareBytes), point: 0 }],
});

test('one change moves a limited number of ranges, and the others stay queued', () => {
  expect(hash([ranged('t/A', 128), ranged('t/B', 128), ranged('u/C')])).toEqual({
    started: ['t/A', 'u/C'],
    queued: ['t/B'],
  });
});

test.each([
  ['has gained too many ranges', ranged('t/A', 129), undefined],
  ['would overfill the topology record', ranged('t/A', 20, 500), nearlyFull(5_000)],
])('a keyspace that %s is dropped from the queue, and blocks no other', (_, keyspace, ranges) => {
  expect(hash([keyspace, ranged('u/C')], ranges)).toEqual({ started: ['u/C'], queued: [] });
});

test('a push is refused if the topology record has no room for its change', async () => {
  const record = { epoch: 1, partitions: 256, members, ranges: nearlyFull(50) };
  const changes = new PartitionerChanges({ manager: { refresh: async () => record } });
  const [{ obstacle }] = await changes.plan(new Map([[ranged('t/A'), 'CONSISTENT_HASH']]));
  expect(obstacle).toContain('is full');
});
