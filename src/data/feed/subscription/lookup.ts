import type { Cell } from '../../../replication/causality/cell.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Caller, ConsistencyOptions, Store } from '../../service/store.ts';
import { cellOfGeneration } from '../keyspaces/generations.ts';
import type { LookupResult } from './contract.ts';
import type { FeedReadLevel } from './feed-level.ts';

const readAllTimeoutMs = 500;
/** A reload first waits for the one in flight. */
const directoryTimeoutMs = 2 * readAllTimeoutMs;

type Lookup = (key: string) => Promise<LookupResult>;

interface LookupDeps {
  readonly store: Pick<Store, 'get'>;
  readonly isClearing?: () => boolean;
  readonly staysLocal?: boolean;
  readonly stillExists?: ((keyspace: Keyspace, timeoutMs: number) => Promise<boolean>) | undefined;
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
): Lookup {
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

/**
 * Makes a lookup incomplete if the key's rows may have been erased, because the logs then outlast its latest state.
 * After a purge, the read lacks the reported state. A drop can leave any state, so only the directory reveals it.
 */
export function detectingErasure(
  lookup: Lookup,
  { stillExists, staysLocal }: Pick<LookupDeps, 'stillExists' | 'staysLocal'>,
  keyspace: Keyspace,
): (key: string, reported: Cell) => Promise<LookupResult> {
  const exists = async () => stillExists?.(keyspace, directoryTimeoutMs) ?? true;
  return async (key, reported) => {
    const { cell, isComplete } = await lookup(key);
    if (!isComplete) return { cell, isComplete };
    const hasReport = policies[keyspace.conflicts].reflects(cell, reported.context);
    // A local majority can miss a new write, and the directory may be in an unreachable region.
    if (staysLocal) return { cell, isComplete: hasReport || (await exists().catch(() => true)) };
    return { cell, isComplete: hasReport && (await exists().catch(() => false)) };
  };
}
