import { expect, test } from '@jest/globals';
import { keyspaceDefaults } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import { createFeed } from '../../../src/data/feed/feed.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';

/** Starts `count` history queries against a replica that never responds. */
async function startSearches(count: number) {
  let searches = 0;
  const open = (): Promise<never> => {
    searches++;
    return new Promise(() => undefined);
  };
  const keyspace = { ...keyspaceDefaults, name: 'k', storageName: 'k' };
  const feed = createFeed({
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    metrics: createMetrics(),
    signer: createSigner(['a key']),
    sources: () => [{ id: 'a', open, trim: () => Promise.resolve(0) }],
    store: { keyspace: () => Promise.resolve(keyspace) } as never,
    replicasOf: () => ['a'],
    sessionAfter: () => '',
  });
  const errors: unknown[] = [];
  for (let index = 0; index < count; index++)
    feed
      .history({ tenant: 't' }, { keyspace: 'k', key: 'x', minutes: 60 })
      .catch((error: unknown) => errors.push(error));
  await new Promise((resolve) => setImmediate(resolve));
  return { feed, searches, errors };
}

test('history searches do not delay subscriptions', async () => {
  const { feed, searches, errors } = await startSearches(50);
  expect(searches).toBe(4);
  expect(errors).toEqual([]);
  expect(await feed.hub.catchUpLimiter.run(() => Promise.resolve('ran'))).toBe('ran');
  await feed.close();
});

test('searches beyond 4 running and 100 waiting fail with a retryable error', async () => {
  const { feed, errors } = await startSearches(105);
  expect(errors).toMatchObject([
    { code: 'OVERLOADED', retryable: true, details: { retryAfterMs: 1_000 } },
  ]);
  await feed.close();
});
