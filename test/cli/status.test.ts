import { expect, test } from '@jest/globals';
import { formatStatus } from '../../src/cli/maintenance/status.ts';

const replica = (id, state, ownedPartitions) => ({
  ...{ id, state, ownedPartitions, zone: null, incarnation: '', reason: null },
  ...{ openHints: 0, lagMs: 0, readLatencyP50Ms: 1, readLatencyP99Ms: 2 },
});

const format = (replicas, change = null, health = null) =>
  formatStatus(
    { source: 'gateway', epoch: 1, partitions: 256, replicas, ranges: [], change, health },
    false,
  );

test('a spare database is offered for adding, or for replacing a replica that is down', () => {
  const spare = replica('d', 'UP', 0);
  expect(format([replica('a', 'UP', 256), spare])).toContain('plan --add d"');
  const others = [replica('b', 'UP', 256), replica('c', 'UP', 256)];
  expect(format([replica('a', 'DOWN', 256), ...others, spare])).toContain(
    'plan --replace a=d --accept-loss"',
  );
});

test('shows a topology change that is in progress or paused', () => {
  const replicas = [replica('a', 'UP', 256)];
  expect(format(replicas)).not.toContain('change');
  expect(format(replicas, { plan: '7c1e', paused: false })).toContain('change 7c1e is in progress');
  expect(format(replicas, { plan: '7c1e', paused: true })).toContain('change 7c1e is PAUSED');
});

test("shows the gateway's verdict and the next failure", () => {
  const health = {
    ...{ status: 'DEGRADED', headline: 'a is paused', summary: 'Writes at ALL fail.' },
    nextFailures: [{ description: 'If b stopped, writes at QUORUM would fail.' }],
  };
  expect(format([replica('a', 'UP', 256)], null, health)).toContain(
    'a is paused. Writes at ALL fail.\nIf b stopped, writes at QUORUM would fail.\n',
  );
});
