import { expect, test } from '@jest/globals';
import type { Store, StoreWriteResult } from '../../src/data/service/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { StorageQuota } from '../../src/security/quotas/storage-quota.ts';
import { StorageUsage } from '../../src/security/quotas/storage-usage.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import type { SizePage, GossipTable } from '../../src/replication/replica/gossip-table.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { ManualClock } from '../support/manual-clock.ts';

const me = { tenant: 'acme' };
const empty: SizePage = { sizes: [], last: undefined };

/** Sets up a tenant with a quota of five keys, on one replica whose storage count is `count`. */
function roomOver(count: () => Promise<SizePage>, caller = me) {
  const clock = new ManualClock();
  let countings = 0;
  const gossipTable: GossipTable = {
    exchange: () => Promise.resolve([]),
    sizes: () => {
      countings += 1;
      return count();
    },
    close: () => Promise.resolve(),
  };
  const none = {
    keyspaces: () => Promise.resolve([]),
    read: async (_call, { key }) => ({ entry: { live: key === 'k7' ? [{ value: '22' }] : [] } }),
  } as unknown as Store;
  const sizes = new StorageUsage({
    clock,
    log: silentLog,
    store: none,
    gossipTables: [gossipTable],
  });
  const admission = new Admission({ clock, quotaOf: () => ({ keys: 5 }) });
  let written = 0;
  const write = (end: () => Promise<unknown> = () => Promise.resolve({} as StoreWriteResult)) => {
    written += 1;
    const room = new StorageQuota({ store: { ...none, write: end }, admission, sizes });
    const put = { kind: 'put', keyspace: 'demo', key: `k${written}`, value: '1' };
    return clock.settled(room.write({ caller, options: {} }, put));
  };
  return { clock, sizes, write, countings: () => countings };
}

test('a write with an unknown outcome counts as growth, but a rejected write does not', async () => {
  // Guard: `write` undoes growth only for outcome NONE. Otherwise unacknowledged writes could exceed the quota.
  const { sizes, write } = roomOver(() => Promise.resolve(empty));
  await write();
  const failing = (error: Error) => write(() => Promise.reject(error)).catch(() => undefined);
  await failing(new StoreError('QUORUM_UNAVAILABLE', 'nobody was there'));
  expect(sizes.upperBound('acme')?.keys).toBe(1);
  await failing(new StoreError('WRITE_UNCERTAIN', 'who knows'));
  expect(sizes.upperBound('acme')?.keys).toBe(2);
  await failing(new Error('nor this'));
  expect(sizes.upperBound('acme')?.keys).toBe(3);
});

test.each([
  ['WRITER', true],
  ['USER', false],
])('a %s over the quota sees the usage, and can shrink a value: %s', async (role, isShown) => {
  const { write } = roomOver(() => Promise.resolve(empty), { ...me, role });
  for (let nth = 0; nth < 5; nth += 1) await write();
  const { message, details } = await write().catch((error) => error);
  expect(details.quota).toBe('keys');
  expect([/5/.test(message), 'used' in details, 'limit' in details]).toEqual(
    Array(3).fill(isShown),
  );
  const shrinking = write().then(
    () => true,
    () => false,
  );
  expect(await shrinking).toBe(isShown);
});

test('a failed count is not retried for a second, even the first one', async () => {
  // Guard: a failed count also sets `nextCountAtMs`. Otherwise every write would start a count.
  const down = () => Promise.reject(new ReplicaError('DOWN', 'connection refused', false));
  const { clock, write, countings } = roomOver(down);
  for (let nth = 0; nth < 20; nth += 1) await write();
  expect(countings()).toBe(1);
  await clock.advance(1_001);
  for (let nth = 0; nth < 20; nth += 1) await write();
  expect(countings()).toBe(2);
});
