import type { Keyspace } from '../consistency/keyspaces/keyspace.ts';
import type { Caller, ConsistencyOptions, Store } from '../consistency/store.ts';
import { cellIn } from './generations.ts';
import type { SubscriptionOptions } from './told.ts';

const wholeReadMs = 500;

/**
 * How a subscription reads the present state of a key. What was sent at ONE may be held by one replica alone: so all
 * are asked first, and only when one does not answer, a quorum. While old places are cleared, that one may be a
 * replica which reads do not ask any more.
 */
export function lookupOf(
  { store, isClearing }: { store: Pick<Store, 'get'>; isClearing?: () => boolean },
  { caller, keyspace, level }: { caller: Caller; keyspace: Keyspace; level: 'QUORUM' | 'ALL' },
): SubscriptionOptions<unknown>['lookup'] {
  return async (key) => {
    const read = (asked: ConsistencyOptions) =>
      store.get(caller, { keyspace: keyspace.name, key }, asked);
    const wasClearing = isClearing?.();
    const whole = await read({ level: 'ALL', timeoutMs: wholeReadMs }).catch(() => undefined);
    const isWhole = whole !== undefined && !wasClearing && !isClearing?.();
    const { entry } = whole ?? (await read({ level }));
    return { cell: cellIn(keyspace.storageName, entry), isWhole };
  };
}
