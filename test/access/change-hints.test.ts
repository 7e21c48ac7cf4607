import { expect, test } from '@jest/globals';
import { ChangeHints } from '../../src/security/access/feed/change-hints.ts';
import { LookupReader } from '../../src/security/access/lookups/lookup-reader.ts';
import { caller, simulated } from '../feed/simulated.ts';

test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'with %s, a lookup is read again until a quorum returns the write that the feed has reported',
  (conflicts) =>
    simulated(async (world) => {
      const [{ store, feed, assembled }] = world.gateways;
      const { clock } = assembled.deps;
      const at = { keyspace: 'k', key: 'x' };
      const reader = new LookupReader(assembled.store, clock);
      const writeAndRead = async (value) => {
        await store.put(caller, { ...at, value, overwrite: true, idempotencyKey: value }, {});
        return (await reader.read('t', [at]))[0];
      };
      await world.createKeyspace('t', 'k', { conflicts });
      const hints = new ChangeHints(clock, () => feed.subscribe(caller, at));
      await hints.started;
      const lookups = [await writeAndRead('1'), await writeAndRead('2')];
      for (let round = 0; round < 6; round++) {
        await world.sleep(5_000);
        hints.maintain();
        const readMs = clock.monotonicMs() - 1_000;
        expect(lookups.map((one) => hints.shouldReread({ ...one, readMs }))).toEqual([true, false]);
      }
      hints.close();
    }),
);
