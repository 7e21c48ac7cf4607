import { expect, test } from '@jest/globals';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { caller, follow, put, simulated } from '../simulated.ts';

test('a full catch-up queue ends a subscription with OVERLOADED, and its cursor resumes without loss', () =>
  simulated(
    async (world) => {
      const [gateway] = world.gateways;
      await world.createKeyspace('t', 'k', {});
      const first = await follow(gateway, { keyspace: 'k' });
      const blocked = Promise.withResolvers();
      for (let slot = 0; slot < 12; slot++)
        void gateway.feed.hub.catchUpLimiter.run(() => blocked.promise);

      // Switching to a new keyspace requires a catch-up read of every replica's log.
      await gateway.store.dropKeyspace(caller, 'k');
      await gateway.store.createKeyspace(caller, 'k', {});
      await put(gateway, 'k', 'a', 1);
      await world.sleep(15_000);
      expect(first.lines).toEqual([`gap: ${gapReasons['replaced']}`, 'OVERLOADED']);
      expect(first.error).toMatchObject({ retryable: true, details: { retryAfterMs: 1_000 } });
      expect(gateway.feed.hub.subscriptionCount).toBe(0);

      blocked.resolve();
      await put(gateway, 'k', 'b', 2);
      const resumed = await follow(gateway, { keyspace: 'k', after: first.cursor });
      await world.sleep(1_000);
      expect(resumed.lines).toEqual(['a=1', 'b=2']);
    },
    { feed: () => ({ settings: { maxQueuedCatchUps: 0, skewMs: 60_000 } }) },
  ));
