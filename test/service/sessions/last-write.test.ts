import { describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { LevelName } from '../../../src/data/metadata/levels.ts';
import { signSessionForEntry } from '../../../src/data/service/sessions/session-token.ts';
import type { EntryResult } from '../../../src/data/service/store.ts';
import { Bench, me } from '../../support/bench.ts';

const keyspace = 'profiles';
const key = 'k';
const minuteMs = 60_000;
const valuesOf = ({ entry }: EntryResult) => entry.live.map(({ value }) => value);

/** Creates two gateways, one with a clock that is `aheadMs` ahead. */
async function skewed(aheadMs: number) {
  const bench = new Bench();
  await bench.keyspace(keyspace, { conflicts: 'LAST_WRITE_WINS' });
  const [ahead, right] = [bench.addGateway(undefined, aheadMs), bench.addGateway()];
  const put = (
    { store }: AssembledStore,
    value: string,
    options: { level?: LevelName; session?: string } = {},
    name = key,
  ) => bench.run(store.put(me, { keyspace, key: name, value }, { level: 'ALL', ...options }));
  const get = (gateway = right, session?: string) =>
    bench.run(gateway.store.get(me, { keyspace, key }, { level: 'ALL', session }));
  return { bench, ahead, right, put, get };
}

// Without `Session.stampUs`, the second write would get an earlier stamp and be lost.
describe('LWW writes keep their session order', () => {
  test.each(['ONE', 'SESSION', 'QUORUM', 'ALL'] as const)(
    'at %s, although the clock of the first gateway is ahead',
    async (level) => {
      const { ahead, right, put, get } = await skewed(200);
      const { session } = await put(ahead, '1', { level });
      await put(right, '2', { level, session });
      expect(valuesOf(await get())).toEqual(['2']);
    },
  );

  test('after a range read that skipped a deleted key', async () => {
    const { bench, ahead, right, put, get } = await skewed(200);
    await put(ahead, '1');
    await bench.run(ahead.store.delete(me, { keyspace, key }, { level: 'ALL' }));
    const { session } = await bench.run(ahead.store.range(me, { keyspace }, { level: 'ONE' }));
    await put(right, '2', { session });
    expect(valuesOf(await get())).toEqual(['2']);
  });

  test('after a subscription event for a later write of another key', async () => {
    const { ahead, right, put, get } = await skewed(200);
    await put(ahead, '1');
    const { entry } = await put(ahead, '1', {}, 'other');
    const session = signSessionForEntry(ahead.signer, me.tenant, entry);
    await put(right, '2', { session });
    expect(valuesOf(await get())).toEqual(['2']);
  });

  test('with a token from an older gateway, which has floors but no stamp', async () => {
    const { bench, ahead, right, put, get } = await skewed(200);
    // Delay one replica, so that the token lists the key.
    bench.replicas[2]!.only('keepNewest', { afterMs: 20 });
    const { session } = await put(ahead, '1', { level: 'SESSION' });
    const payload = JSON.parse(ahead.signer.verify('session', [me.tenant], session, 'session'));
    expect(payload).toMatchObject({ t: expect.any(Number) });
    delete payload.t;
    const older = ahead.signer.sign('session', [me.tenant], JSON.stringify(payload));
    await put(right, '2', { session: older });
    expect(valuesOf(await get())).toEqual(['2']);
  });
});

describe('in an LWW keyspace, a gateway', () => {
  // The gateway must observe the deletion's stamp, or its next write would lose to the deletion.
  test('stamps a write later than its own deletion of a value from five minutes in the future', async () => {
    const { bench, ahead, right, put, get } = await skewed(5 * minuteMs);
    await put(ahead, '1');
    await bench.run(right.store.delete(me, { keyspace, key }, { level: 'QUORUM' }));
    await put(right, '2');
    expect(valuesOf(await get())).toEqual(['2']);
  });

  // The gateway must observe the winner's stamp.
  test('stamps a write later than the version that won against its previous write', async () => {
    const { ahead, right, put, get } = await skewed(5 * minuteMs);
    await put(ahead, '1');
    expect(valuesOf(await put(right, '2'))).toEqual(['1']);
    await put(right, '3');
    expect(valuesOf(await get())).toEqual(['3']);
  });

  // Without a limit, one broken clock would permanently advance every gateway's stamps.
  test('follows a clock that is a day ahead only for the key that it wrote', async () => {
    const { bench, ahead, right, put, get } = await skewed(24 * 60 * minuteMs);
    const { session } = await put(ahead, '1');
    const { entry } = await get(right, session);
    const context = bench.store.contextOf(entry);
    const args = { keyspace, key, value: '2', context };
    await bench.run(right.store.put(me, args, { level: 'ALL', session }));
    expect(valuesOf(await get())).toEqual(['2']);
    const other = await put(right, '3', { session }, 'other');
    expect(other.entry.live[0]!.writtenAtUs).toBeLessThan((bench.clock.nowMs() + minuteMs) * 1_000);
  });
});
