import { intentOf, pastOf, type Cell } from '../../../replication/causality/cell.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { countEntries } from '../records/shown-size.ts';
import { StoreError } from '../../../base/errors.ts';
import { shouldOmitValues, withoutValues } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import { batchSizeOf } from '../read/batch-size.ts';
import type { EntryRead, KeyInKeyspace } from '../read/entry-read.ts';
import type { Reader, ReadManyOptions, ReadOptions } from '../read/reader.ts';
import { emptySession } from '../sessions/session.ts';
import { asFresh, freshPlan, type Bound } from './bound.ts';
import type { ReadCache } from './read-cache.ts';

interface CachedReaderDeps {
  readonly coordinator: Pick<Deps, 'pageBytes'>;
  readonly reader: Reader;
  readonly cache: ReadCache;
}

interface Batch {
  readonly keyspace: Keyspace;
  readonly keys: readonly string[];
  readonly readOptions: ReadOptions;
  readonly bound: Bound;
}

type Reads = Map<string, EntryRead>;

/** Reads keys like `Reader`, and applies a staleness bound. */
export class CachedReader {
  readonly #deps: CachedReaderDeps;

  constructor(deps: CachedReaderDeps) {
    this.#deps = deps;
  }

  read(target: KeyInKeyspace, readOptions: ReadOptions): Promise<EntryRead> {
    const { bound } = readOptions;
    if (!bound) return this.#deps.reader.read(target, readOptions);
    const { keyspace, key } = target;
    // A poll would cost as much as reading the key.
    const batch = {
      keyspace,
      keys: [key],
      readOptions: { ...readOptions, reuse: undefined },
      bound,
    };
    const reading = this.#readBatch(batch);
    return reading.then((reads) => resultFor(key, reads));
  }

  readMany(
    target: { keyspace: Keyspace; keys: readonly string[] },
    options: ReadManyOptions,
  ): Promise<ReadonlyMap<string, EntryRead>> {
    const { bound } = options.readOptions;
    if (!bound) return this.#deps.reader.readMany(target, options);
    return this.#readInBatches({ ...target, ...options, bound }, options);
  }

  /** As in `Reader.readMany`, each batch counts toward the response size before the next one starts. */
  async #readInBatches(all: Batch, options: ReadManyOptions): Promise<Reads> {
    const omitValues = shouldOmitValues(all.keyspace, options);
    const batchSize = batchSizeOf(all.keyspace, this.#deps.coordinator);
    const remaining = [...new Set(all.keys)];
    let found: Reads | undefined;
    while (remaining.length > 0) {
      const reads = await this.#readBatch({ ...all, keys: remaining.splice(0, batchSize) });
      if (omitValues) {
        for (const [key, read] of reads)
          reads.set(key, { ...read, entry: withoutValues(read.entry) });
        discardReads();
      } else countEntries(options.responseSize, ...reads.values().map(({ entry }) => entry));
      // Most requests have one batch, whose map needs no copy.
      if (found) for (const [key, read] of reads) found.set(key, read);
      else found = reads;
    }
    return found ?? new Map();
  }

  #readBatch(batch: Batch): Promise<Reads> {
    const { keyspace, bound, readOptions } = batch;
    if (bound.maxAgeMs === undefined) return this.#readFresh(batch);
    const { isEnabled } = this.#deps.cache;
    if (readOptions.level.floor !== 'none')
      return isEnabled ? this.#readForSession(batch) : this.#readFresh(batch);
    if (keyspace.replication !== 'LEADER' || readOptions.plan.writeBack)
      return isEnabled ? this.#readCached(batch) : this.#readFresh(batch);
    if (!isEnabled) return this.#readFollowers(batch);
    return this.#readCached(batch).catch((error: unknown) => {
      if (!(error instanceof StoreError) || error.code !== 'QUORUM_UNAVAILABLE') throw error;
      return this.#readFollowers(batch);
    });
  }

  async #readFresh(batch: Batch): Promise<Reads> {
    const plan = freshPlan(batch.readOptions.plan, batch.bound);
    return allAsFresh(await this.#readReplicas(batch, { ...batch.readOptions, plan }));
  }

  /** A follower can meet the bound without a quorum if any recent read has confirmed its version. */
  async #readFollowers(batch: Batch): Promise<Reads> {
    const readOptions = { ...batch.readOptions, maxStalenessMs: batch.bound.ms };
    return new Map(await this.#readReplicas(batch, readOptions));
  }

  async #readReplicas(
    { keyspace, keys }: Pick<Batch, 'keyspace' | 'keys'>,
    readOptions: ReadOptions,
  ): Promise<ReadonlyMap<string, EntryRead>> {
    const { reader } = this.#deps;
    const [key] = keys;
    if (key === undefined || keys.length > 1)
      return reader.readMany({ keyspace, keys }, { readOptions });
    return new Map([[key, await reader.read({ keyspace, key }, readOptions)]]);
  }

  async #readCached({ keyspace, keys, bound, readOptions }: Batch): Promise<Reads> {
    const plan = freshPlan(readOptions.plan, bound);
    const reuse = { validates: false, ...readOptions.reuse, maxAgeMs: bound.maxAgeMs };
    const fill = { level: levels.QUORUM, plan, session: emptySession, reuse };
    return allAsFresh(await this.#deps.reader.readMany({ keyspace, keys }, { readOptions: fill }));
  }

  /**
   * Without a token, a cached entry serves a session unless its versions have dependencies. Otherwise the key is read
   * as without a bound, usually from one replica, and the result meets the bound if it includes the cached entry.
   */
  async #readForSession(batch: Batch): Promise<Reads> {
    const { readOptions, bound } = batch;
    const [reads, seen] = await Promise.all([
      this.#readCached(batch),
      bound.needsReplica ? this.#readReplicas(batch, readOptions) : undefined,
    ]);
    const keys: string[] = [];
    for (const [key, cached] of reads) {
      const own = seen?.get(key);
      const { stalenessMs } = cached.receipt;
      if (own && includesEntry(own, cached))
        reads.set(key, { entry: own.entry, receipt: { ...own.receipt, stalenessMs } });
      else if (seen || hasDependencies(cached.entry.cell)) keys.push(key);
    }
    if (keys.length > 0)
      for (const [key, read] of await this.#readFresh({ ...batch, keys })) reads.set(key, read);
    return reads;
  }
}

/** An intent may have committed at any time, so a cell that holds one proves nothing. */
function includesEntry({ entry }: EntryRead, { entry: { cell } }: EntryRead): boolean {
  const isUnsettled = (other: Cell): boolean =>
    intentOf(other) !== undefined || other.siblings.some(({ isUnfinished }) => isUnfinished);
  if (isUnsettled(entry.cell) || isUnsettled(cell)) return false;
  return policies[entry.keyspace.conflicts].reflects(entry.cell, pastOf(cell));
}

function hasDependencies({ siblings }: Cell): boolean {
  return siblings.some(({ dependencies, dependsOnQuorum }) => dependsOnQuorum ?? dependencies);
}

function allAsFresh(reads: ReadonlyMap<string, EntryRead>): Reads {
  const fresh: Reads = new Map();
  for (const [key, read] of reads) fresh.set(key, asFresh(read));
  return fresh;
}

function resultFor(key: string, reads: ReadonlyMap<string, EntryRead>): EntryRead {
  const read = reads.get(key);
  if (!read) throw new Error('The batch returned no result for a requested key.');
  return read;
}
