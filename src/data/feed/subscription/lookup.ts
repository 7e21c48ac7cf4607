import type { Cell } from '../../../replication/causality/cell.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Caller, ConsistencyOptions, Store } from '../../service/store.ts';
import { cellOfGeneration } from '../keyspaces/generations.ts';
import type { LookupResult } from './contract.ts';
import type { FeedReadLevel } from './feed-level.ts';
import { newestTimeUs } from '../dedup/newest.ts';

const readAllTimeoutMs = 500;
/** A reload first waits for the one in flight. */
const directoryTimeoutMs = 2 * readAllTimeoutMs;

type Lookup = (key: string) => Promise<LookupResult>;

interface LookupDeps {
  readonly store: Pick<Store, 'get'>;
  readonly isClearing?: () => boolean;
  readonly trustsQuorum?: boolean;
}

export type SharedReads = Pick<LookupDeps & ErasureDeps, 'store' | 'stillExists'>;

/**
 * Lets the subscriptions of a gateway share their lookups of a key. A read in flight may lack a state that a subscriber
 * already has, so those that arrive meanwhile share the next one.
 */
export function sharingReads({ store, stillExists }: SharedReads): SharedReads {
  const latest = new Map<string, { readonly result: Promise<unknown>; hasStarted: boolean }>();
  const share = <T>(request: unknown, read: () => Promise<T>): Promise<T> => {
    const name = JSON.stringify(request);
    const last = latest.get(name);
    if (last && !last.hasStarted) return last.result as Promise<T>;
    const start = (): Promise<T> => {
      next.hasStarted = true;
      return read().finally(() => latest.get(name) === next && latest.delete(name));
    };
    const next = { result: Promise.resolve(last?.result).then(start, start), hasStarted: false };
    latest.set(name, next);
    return next.result;
  };
  return {
    store: {
      // One subscriber's memory limit must not fail the others' read.
      get: ({ tenant }, ...request) =>
        share([tenant, request], () => store.get({ tenant }, ...request)),
    },
    stillExists:
      stillExists &&
      ((keyspace, timeoutMs) =>
        share([keyspace.tenant, keyspace.storageName], () => stillExists(keyspace, timeoutMs))),
  };
}

/**
 * Returns a function that reads a key's current state. A state delivered at ONE may exist on a single replica, so it
 * tries ALL before falling back to `level`. While moved keys are being cleared, even ALL is incomplete, because that
 * replica may no longer be read.
 *
 * With `trustsQuorum`, every delivered state was on a quorum of that level, so such a read is complete.
 */
export function createLookup(
  { store, isClearing, trustsQuorum }: LookupDeps,
  { caller, keyspace, level }: { caller: Caller; keyspace: Keyspace; level: FeedReadLevel },
): Lookup {
  return async (key) => {
    const read = (options: ConsistencyOptions) =>
      store.get(caller, { keyspace: keyspace.name, key, finishesIntents: true }, options);
    const wasClearing = isClearing?.();
    const complete = await (trustsQuorum
      ? read({ level })
      : read({ level: 'ALL', timeoutMs: readAllTimeoutMs }).catch(() => undefined));
    const isComplete = complete !== undefined && !wasClearing && !isClearing?.();
    const { entry } = complete ?? (await read({ level }));
    return { cell: cellOfGeneration(keyspace.storageName, entry), isComplete };
  };
}

interface ErasureDeps extends Pick<LookupDeps, 'trustsQuorum'> {
  readonly staysLocal: boolean;
  readonly stillExists?: ((keyspace: Keyspace, timeoutMs: number) => Promise<boolean>) | undefined;
  /** Returns the write time (µs since 1970) up to which tombstones may have been purged. */
  readonly purgedUpToUs: () => number;
}

/**
 * Makes a lookup incomplete if the key's rows may have been erased, because the logs then outlast its latest state.
 * After a purge, the read lacks the reported state, unless the key was written again. A drop can leave any state, so
 * only the directory reveals it.
 */
export function detectingErasure(
  lookup: Lookup,
  { stillExists, staysLocal, trustsQuorum, purgedUpToUs }: ErasureDeps,
  keyspace: Keyspace,
): (key: string, reported: Cell) => Promise<LookupResult> {
  const exists = async () => stillExists?.(keyspace, directoryTimeoutMs) ?? true;
  const { reflects } = policies[keyspace.conflicts];
  return async (key, reported) => {
    const { cell, isComplete } = await lookup(key);
    const hasReport = reflects(cell, reported.context);
    const isSame = hasReport && reflects(reported, cell.context);
    // A quorum can miss a new write.
    const mayBePurged =
      newestTimeUs(reported) <= purgedUpToUs() ? !isSame : !hasReport && !trustsQuorum;
    if (!isComplete || mayBePurged) return { cell, isComplete: false };
    // The directory may be in another region. A drop waits for this gateway's cache before it erases rows.
    if (staysLocal && hasReport) return { cell, isComplete };
    return { cell, isComplete: await exists().catch(() => staysLocal) };
  };
}
