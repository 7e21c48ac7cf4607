import { expect, test } from '@jest/globals';
import { keyspaceCacheMs } from '../../../src/data/metadata/keyspaces/directory.ts';
import { rejectionOf } from '../../support/bench.ts';
import { openBank, transfer } from './support.ts';

test.each([
  ['snapshot', (gateway, options) => gateway.snapshot(['ada', 'bob'], options)],
  ['transact', (gateway, options) => gateway.transact(transfer, options)],
])('the timeout of %s includes the wait for a stale keyspace record', async (_, send) => {
  const { bench, first } = await openBank();
  await bench.clock.advance(keyspaceCacheMs + 1_000);
  for (const replica of bench.replicas) replica.all('frozen');
  const startMs = bench.clock.monotonicMs();
  expect(await rejectionOf(send(first, { timeoutMs: 20 }))).toMatchObject({ outcome: 'NONE' });
  expect(bench.clock.monotonicMs() - startMs).toBeLessThanOrEqual(20);
});
