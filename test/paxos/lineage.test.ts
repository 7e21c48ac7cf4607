import { expect, test } from '@jest/globals';
import { truncateLineage } from '../../src/replication/paxos/lineage.ts';

test('a lineage is truncated after a ballot whose own version continues it', () => {
  const versions = Array.from({ length: 20 }, (_, index) => 100 - index);
  const line = truncateLineage([...versions, -50, -40, 0]);
  expect(line).toEqual(versions.slice(0, 16));
  // Retaining -50 across a gap would make a write in that gap resolve as NEVER.
  expect(truncateLineage([...versions.slice(0, 4), -50, -40, 0])).toEqual([
    100, 99, 98, 97, -50, -40, 0,
  ]);
});

test('rounds without a version do not displace the start of the lineage', () => {
  const rounds = Array.from({ length: 30 }, (_, index) => index - 100);
  expect(truncateLineage([...rounds, 0])).toEqual([...rounds.slice(0, 8), 0]);
});
