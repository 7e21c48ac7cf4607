import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { formatStatus } from '../../src/app/cli/maintenance/status.ts';
import { fetchGatewayStatus } from '../../src/app/cli/maintenance/status-report.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';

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
  expect(format(replicas, { plan: 'queued', queued: true })).toContain('change is queued');
});

test("shows the gateway's verdict and the next failure", () => {
  const health = {
    ...{ status: 'DEGRADED', headline: 'a is paused', summary: 'Writes at ALL fail.' },
    nextFailures: [{ description: 'If b stopped, writes at QUORUM would fail.' }],
    advice: [],
  };
  expect(format([replica('a', 'UP', 256)], null, health)).toContain(
    'a is paused. Writes at ALL fail.\nIf b stopped, writes at QUORUM would fail.\n',
  );
});

test('a gateway without a verdict still reports its replicas', async () => {
  const cluster = { epoch: 1, partitions: 256, replicas: [replica('a', 'UP', 256)] };
  const rejection = {
    message: 'Cannot query field "health" on type "Cluster".',
    extensions: { code: 'GRAPHQL_VALIDATION_FAILED' },
  };
  const server = createServer(async (request, response) => {
    const { query } = await json(request);
    const body = query.includes('health') ? { errors: [rejection] } : { data: { cluster } };
    response.setHeader('content-type', 'application/json').end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${server.address().port}/graphql`;
  const report = await fetchGatewayStatus({ url, timeoutMs: 30_000, clock: systemClock }).finally(
    () => server.close(),
  );
  expect(report).toMatchObject({ health: null, replicas: [{ id: 'a', state: 'UP' }] });
});
