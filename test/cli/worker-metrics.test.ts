import { expect, test } from '@jest/globals';
import { WorkerMetrics } from '../../src/app/cli/server/worker-metrics.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';

function snapshot(requests: number) {
  const metrics = createMetrics();
  for (let n = 0; n < requests; n += 1) {
    metrics.requests.inc({ field: 'get', level: 'ONE', code: 'OK' });
    metrics.requestSeconds.observe({ field: 'get', level: 'ONE' }, 1);
  }
  metrics.sockets.set(1);
  return metrics.registry.getMetricsAsJSON();
}

async function totals(workers: WorkerMetrics) {
  const text = await workers.text();
  const valueOf = (name) => Number(new RegExp(`^quorate_${name}\\S* (\\d+)`, 'm').exec(text)?.[1]);
  return ['requests_total', 'request_seconds_count', 'open_sockets'].map(valueOf);
}

test('counters and histograms keep the share of stalled and exited workers; gauges drop exited ones', async () => {
  const workers = new WorkerMetrics();
  for (const id of [1, 2, 3]) workers.record(id, await snapshot(100));
  workers.record(1, await snapshot(110));
  expect(await totals(workers)).toEqual([310, 310, 3]);
  workers.retire(2);
  workers.retire(3);
  expect(await totals(workers)).toEqual([310, 310, 1]);
  workers.record(4, await snapshot(5));
  workers.retire(1);
  expect(await totals(workers)).toEqual([315, 315, 1]);
});
