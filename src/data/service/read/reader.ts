import {
  emptyCell,
  intentOf,
  type Cell,
  type UnlistedQuorum,
} from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { countEntries } from '../records/shown-size.ts';
import { writeBackPlan, type Plan } from '../../../replication/coordinator/plan.ts';
import { readMany } from '../../../replication/coordinator/read/read-many.ts';
import { read, readIf, type ReadResult } from '../../../replication/coordinator/read/read.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { agreeOnConsensus, noOperation } from '../../../replication/paxos/proposer.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import type { Bound } from '../cache/bound.ts';
import type { Reuse } from '../cache/cache-lookup.ts';
import { readKeys } from '../cache/cached-keys.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { ValueFlags } from '../request-flags.ts';
import { shouldOmitValues, toEntryInTurn, withoutValues } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { Level } from '../../metadata/levels.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Session } from '../sessions/session.ts';
import { batchSizeOf } from './batch-size.ts';
import { readCommittedState, type IntentOptions } from './committed-state.ts';
import type { EntryRead, KeyInKeyspace, LocatedKey } from './entry-read.ts';
import { SessionCoverage } from './session-coverage.ts';
import { withSessionErrors } from './session-errors.ts';
import { recordComparison } from './stale-reads.ts';
import { StalenessTracker } from './staleness.ts';
import type { Entry, ResponseSizeMeter } from '../store.ts';
import type { Intents } from '../transactions/intents.ts';
import { needsResolving } from '../transactions/resolve-intent.ts';
import { isGlobal } from '../write/write-quorums.ts';

export interface ReadOptions {
  readonly level: Level;
  readonly plan: Plan;
  readonly session: Session;
  /** Applied by `data/service/cache`. `Reader` ignores it. */
  readonly bound?: Bound | undefined;
  /** Lets `readMany` take cells from the cache. `read` ignores it. */
  readonly reuse?: Reuse | undefined;
  /** For follower reads at ONE in a LEADER keyspace. */
  readonly maxStalenessMs?: number | undefined;
  readonly finishesIntents?: true;
  /** Set if the caller needs the cell's outcome records. */
  readonly needsRecords?: boolean | undefined;
  readonly unlistedQuorum?: UnlistedQuorum | undefined;
}

/** A feed joins what it has read with later states, and needs the records to recognize two attempts of one write. */
export function mayTrim({ needsRecords, finishesIntents }: ReadOptions): boolean {
  return !needsRecords && !finishesIntents;
}

/** The first read of a key. `result` is undefined if the level requires agreement and the replicas disagreed. */
interface InitialRead {
  readonly readOptions: ReadOptions;
  readonly plan: Plan;
  readonly result: ReadResult | undefined;
}

export interface ReadManyOptions extends ValueFlags {
  readonly readOptions: ReadOptions;
  readonly responseSize?: ResponseSizeMeter | undefined;
}

interface ReaderDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly cache: ReadCache;
  readonly sessions: SessionManager;
  readonly intents: Pick<Intents, 'resolve' | 'finish'>;
}

/**
 * Reads entries with the guarantees of a consistency level and a session. Throws the errors of `read`, `readCovering`
 * and consensus.
 */
export class Reader {
  readonly #deps: ReaderDeps;
  readonly #coverage: SessionCoverage;
  readonly #staleness = new StalenessTracker();

  constructor(deps: ReaderDeps) {
    this.#deps = deps;
    this.#coverage = new SessionCoverage(deps);
  }

  async read({ keyspace, key }: KeyInKeyspace, readOptions: ReadOptions): Promise<EntryRead> {
    const { coordinator } = this.#deps;
    const target = this.#locate(keyspace, key);
    const trims = mayTrim(readOptions);
    if (readOptions.level.route === 'consensus') {
      const { plan } = readOptions;
      const result = await readIf(coordinator, target.placed, {
        plan,
        usable: agreeOnConsensus,
        trims,
      });
      return this.#finishRead(target, { readOptions, plan, result });
    }
    const plan = this.#planFor(target, readOptions);
    const reading = readIf(coordinator, target.placed, { plan, trims });
    const result = await (isRaisedForSession(plan, readOptions)
      ? withSessionErrors(reading)
      : reading);
    return this.#finishRead(target, { readOptions, plan, result });
  }

  /**
   * Reads each distinct key once, in batches of `batchSizeOf` keys. Each batch takes one statement per replica, and
   * counts toward the response size before the next one starts.
   */
  async readMany(
    { keyspace, keys }: { keyspace: Keyspace; keys: readonly string[] },
    { readOptions, responseSize, ...options }: ReadManyOptions,
  ): Promise<ReadonlyMap<string, EntryRead>> {
    const omitValues = shouldOmitValues(keyspace, options);
    const batchSize = batchSizeOf(keyspace, this.#deps.coordinator);
    const remaining = [...new Set(keys)];
    const found = new Map<string, EntryRead>();
    while (remaining.length > 0) {
      const batch = remaining.splice(0, batchSize).map((key) => this.#locate(keyspace, key));
      for (const result of await this.#readBatch(keyspace, batch, readOptions)) {
        const { entry, receipt } = result;
        found.set(entry.key, omitValues ? { entry: withoutValues(entry), receipt } : result);
        if (!omitValues) countEntries(responseSize, entry);
      }
      if (omitValues) discardReads();
    }
    return found;
  }

  /**
   * Rereads a row of a range if it is behind the session or behind its own versions' dependencies. Returns undefined if
   * the row can be used as it is.
   */
  async cover(
    target: KeyInKeyspace,
    readOptions: ReadOptions,
    { cell, receipt }: { cell: Cell | undefined; receipt: Receipt },
  ): Promise<Entry | undefined> {
    const reading = this.#entryRead(target, { cell: cell ?? emptyCell, receipt });
    const found = reading instanceof Promise ? await reading : reading;
    const { plan } = readOptions;
    const isCovered =
      cell !== undefined && this.#coverage.isCovered(target, { readOptions, plan, found });
    if (isCovered) return undefined;
    const located = this.#locate(target.keyspace, target.key);
    const covered = await this.#coverage.readUntilCovered(located, { readOptions, plan, found });
    return (await this.#withCommitted(target, readOptions, covered)).entry;
  }

  /** Returns the committed state of a cell that was read with these options, if the level requires it. */
  async resolved(
    keyspace: Keyspace,
    key: string,
    cell: Cell,
    readOptions: IntentOptions,
  ): Promise<Cell> {
    if (!needsResolving(cell, keyspace, readOptions)) return cell;
    const placed = this.#deps.cluster.placeKey(keyspace, key);
    return readCommittedState(this.#deps, placed, cell, readOptions);
  }

  #withCommitted(
    target: KeyInKeyspace,
    readOptions: IntentOptions,
    found: EntryRead,
  ): EntryRead | Promise<EntryRead> {
    const { cell } = found.entry;
    if (!intentOf(cell)) return found;
    return this.resolved(target.keyspace, target.key, cell, readOptions).then((committed) =>
      this.#entryRead(target, { cell: committed, receipt: found.receipt }),
    );
  }

  #locate(keyspace: Keyspace, key: string): LocatedKey {
    return { keyspace, key, placed: this.#deps.cluster.placeClientKey(keyspace, key) };
  }

  /** Returns a promise only if it has to wait for a merge. */
  entry(target: KeyInKeyspace, cell: Cell): Entry | Promise<Entry> {
    const { clock } = this.#deps.coordinator;
    return toEntryInTurn(clock, target, { cell, nowMs: clock.nowMs() });
  }

  /** Like `read` for several keys. Keys with the same plan are read together. */
  async #readBatch(
    keyspace: Keyspace,
    all: readonly LocatedKey[],
    readOptions: ReadOptions,
  ): Promise<readonly EntryRead[]> {
    const { coordinator } = this.#deps;
    const isConsensus = readOptions.level.route === 'consensus';
    const planned = new Map<boolean, { plan: Plan; targets: LocatedKey[] }>();
    for (const target of all) {
      const plan = isConsensus ? readOptions.plan : this.#planFor(target, readOptions);
      // All raised plans of a batch are equal.
      const groupKey = plan === readOptions.plan;
      const group = planned.get(groupKey);
      if (group) group.targets.push(target);
      else planned.set(groupKey, { plan, targets: [target] });
    }
    const reading = [...planned.values()].map(async ({ plan, targets }) => {
      const keys = targets.map(({ placed }) => placed);
      const [trims, usable] = [mayTrim(readOptions), isConsensus ? agreeOnConsensus : undefined];
      const batchRead =
        isConsensus || !trims
          ? readMany(coordinator, keys, { plan, usable, trims })
          : readKeys(this.#deps, keys, { keyspace, plan, reuse: readOptions.reuse });
      const results = await (isRaisedForSession(plan, readOptions)
        ? withSessionErrors(batchRead)
        : batchRead);
      const reads = targets.map((target, index) =>
        this.#finishRead(target, { readOptions, plan, result: results[index] }),
      );
      return reads.every(isResolved) ? reads : Promise.all(reads.map(async (pending) => pending));
    });
    return (await Promise.all(reading)).reduce((merged, more) => merged.concat(more), []);
  }

  /** Raises the plan to a majority if one replica cannot satisfy the session or the staleness bound. */
  #planFor(target: LocatedKey, { level, plan, session, maxStalenessMs }: ReadOptions): Plan {
    if (maxStalenessMs === undefined)
      return this.#deps.sessions.planFor(session, level, { target, plan });
    const isFreshEnough =
      this.#staleness.boundMs(target.placed.ref, plan.startMs) <= maxStalenessMs;
    return isFreshEnough ? plan : writeBackPlan(plan, majority(target.keyspace.replicationFactor));
  }

  /** Performs any further reads that the level or the staleness bound requires. */
  #finishRead(target: LocatedKey, attempt: InitialRead): EntryRead | Promise<EntryRead> {
    const found = target.placed.lead
      ? this.#withStaleness(target, attempt)
      : this.#enforceLevel(target, attempt);
    const comparison = attempt.result?.comparison;
    if (comparison)
      recordComparison(this.#deps.coordinator, attempt.readOptions, found, comparison);
    return found;
  }

  /** Adds the staleness to the receipt, and rereads from a majority if it exceeds `maxStalenessMs`. */
  async #withStaleness(target: LocatedKey, attempt: InitialRead): Promise<EntryRead> {
    const { readOptions, plan } = attempt;
    const { ref, lead } = target.placed;
    const { entry, receipt } = await this.#enforceLevel(target, attempt);
    const led = { ...receipt, leader: lead?.leader.replica.id, term: lead?.term };
    // A result within a staleness bound already has its age.
    if (receipt.answered === 0) return { entry, receipt: led };
    const quorum = majority(target.keyspace.replicationFactor);
    const isCurrent = isGlobal(target.placed, plan);
    // The poll may have started before this read.
    const sinceMs = (receipt.validated && readOptions.reuse?.horizon?.startMs) ?? plan.startMs;
    if (isCurrent) this.#staleness.confirm(ref, entry.cell, sinceMs);
    // An intent may have committed at any time since it was prepared.
    const boundMs = (): number =>
      intentOf(entry.cell)?.write
        ? Infinity
        : this.#staleness.boundMs(ref, plan.startMs, entry.cell);
    const lagMs = isCurrent ? 0 : boundMs();
    if (lagMs > (readOptions.maxStalenessMs ?? Infinity)) {
      const quorumPlan = writeBackPlan(plan, quorum);
      const result = await read(this.#deps.coordinator, target.placed, quorumPlan);
      return this.#withStaleness(target, { readOptions, plan: quorumPlan, result });
    }
    const stalenessMs = lagMs === Infinity ? undefined : lagMs;
    return { entry, receipt: { ...led, stalenessMs } };
  }

  #enforceLevel(target: LocatedKey, attempt: InitialRead): EntryRead | Promise<EntryRead> {
    const options =
      attempt.readOptions.plan === attempt.plan
        ? attempt.readOptions
        : { ...attempt.readOptions, plan: attempt.plan };
    const found = this.#readAtLevel(target, attempt);
    return isResolved(found)
      ? this.#withCommitted(target, options, found)
      : found.then((read) => this.#withCommitted(target, options, read));
  }

  #readAtLevel(target: LocatedKey, attempt: InitialRead): EntryRead | Promise<EntryRead> {
    const { readOptions, plan, result } = attempt;
    if (!result) return this.#readByConsensus(target, plan);
    const found = this.#entryRead(target, result);
    if (readOptions.level.route === 'consensus') return found;
    const cover = (read: EntryRead) =>
      this.#coverage.isCovered(target, { readOptions, plan, found: read })
        ? read
        : this.#coverage.readUntilCovered(target, { readOptions, plan, found: read });
    return isResolved(found) ? cover(found) : found.then(cover);
  }

  #entryRead(
    target: KeyInKeyspace,
    { cell, receipt }: Pick<ReadResult, 'cell' | 'receipt'>,
  ): EntryRead | Promise<EntryRead> {
    const entry = this.entry(target, cell);
    return entry instanceof Promise
      ? entry.then((merged) => ({ entry: merged, receipt }))
      : { entry, receipt };
  }

  /** Runs a full CASPaxos round to learn the chosen value when a quorum disagrees about it. */
  async #readByConsensus(target: LocatedKey, plan: Plan): Promise<EntryRead> {
    const { coordinator } = this.#deps;
    const result = await coordinator.consensus.run(target.placed, { plan, operation: noOperation });
    return this.#entryRead(target, result);
  }
}

function isResolved(read: EntryRead | Promise<EntryRead>): read is EntryRead {
  return !(read instanceof Promise);
}

function isRaisedForSession(plan: Plan, readOptions: ReadOptions): boolean {
  const isRaised = plan.need > readOptions.plan.need || plan.scope !== undefined;
  return isRaised && readOptions.level.floor !== 'none';
}
