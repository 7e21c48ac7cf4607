import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Caller, ConsistencyOptions, Store } from '../../service/store.ts';
import { cellOfGeneration } from '../keyspaces/generations.ts';
import type { SubscriptionOptions } from './contract.ts';
import type { FeedReadLevel } from './feed-level.ts';

const readAllTimeoutMs = 500;

interface LookupDeps {
  readonly store: Pick<Store, 'get'>;
  readonly isClearing?: () => boolean;
  readonly staysLocal?: boolean;
}

/**
 * Returns a function that reads a key's current state. A state delivered at ONE may exist on a single replica, so it
 * tries ALL before falling back to `level`. While moved keys are being cleared, even ALL is incomplete, because that
 * replica may no longer be read.
 *
 * With `staysLocal`, every delivered state was on a local majority, so LOCAL_QUORUM is complete.
 */
export function createLookup(
  { store, isClearing, staysLocal }: LookupDeps,
  { caller, keyspace, level }: { caller: Caller; keyspace: Keyspace; level: FeedReadLevel },
): SubscriptionOptions<unknown>['lookup'] {
  return async (key) => {
    const read = (options: ConsistencyOptions) =>
      store.get(caller, { keyspace: keyspace.name, key, finishesIntents: true }, options);
    const wasClearing = isClearing?.();
    const complete = await (staysLocal
      ? read({ level })
      : read({ level: 'ALL', timeoutMs: readAllTimeoutMs }).catch(() => undefined));
    const isComplete = complete !== undefined && !wasClearing && !isClearing?.();
    const { entry } = complete ?? (await read({ level }));
    return { cell: cellOfGeneration(keyspace.storageName, entry), isComplete };
  };
}
