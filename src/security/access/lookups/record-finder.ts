import { StoreError } from '../../../base/errors.ts';
import { isValidKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../../data/metadata/levels.ts';
import type { RequestTimes } from '../../../data/service/request/request-plan.ts';
import type { Caller, Entry } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { TimeLimit } from '../time-limit.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import { quorumLevelOf } from './lookup-reader.ts';

/** Bounds the values that one read holds in memory. */
const batchSize = 100;
/** A read that may fail gets this part of the remaining time, because a lost region can make it use all of that. */
const optionalTimeFraction = 0.2;

interface FinderOptions<Found> {
  readonly caller: Caller;
  readonly keyspace: string;
  readonly times: RequestTimes;
  /** True if the write needs no other region. */
  readonly staysLocal: boolean;
  /** Returns the part of a record to keep. It runs again if it lacked a lookup. */
  readonly select: (entry: Entry, request: UserRequest) => Found;
}

interface Results<Found> {
  readonly found: Map<string, Found>;
  readonly errors: Map<string, StoreError>;
}

/** Looks up the records of one model for the writes of one request. A hidden record takes the steps of an absent one. */
export class RecordFinder<Found> {
  readonly #deps: AccessDeps;
  readonly #options: FinderOptions<Found>;
  /** The optional levels that have timed out, and are not tried again. */
  readonly #slowLevels = new Set<LevelName>();
  /** The keys that were requested in this tick, and their read. */
  #batch: { keys: Set<string>; results: Promise<Results<Found>> } | undefined;

  constructor(deps: AccessDeps, options: FinderOptions<Found>) {
    this.#deps = deps;
    this.#options = options;
  }

  /** Resolves to undefined if the record is absent or hidden. Rejects with the error of a quorum's read. */
  async find(key: string): Promise<Found | undefined> {
    if (!isValidKey(key)) return undefined;
    if (!this.#batch) {
      const keys = new Set<string>();
      this.#batch = { keys, results: this.#findAll(keys) };
    }
    this.#batch.keys.add(key);
    const { found, errors } = await this.#batch.results;
    const error = errors.get(key);
    if (error) throw error;
    return found.get(key);
  }

  async #findAll(keys: ReadonlySet<string>): Promise<Results<Found>> {
    const { clock } = this.#deps.coordinator;
    await new Promise<void>((resolve) => clock.endOfTick(resolve));
    this.#batch = undefined;
    const { caller, keyspace, times } = this.#options;
    const options = { limit: new TimeLimit(clock, times), writeStartMs: times.startMs };
    const request = await startUserRequest(this.#deps, caller, keyspace, options);
    const results: Results<Found> = { found: new Map(), errors: new Map() };
    for (const left = [...keys]; left.length > 0;)
      await this.#findSome(request, left.splice(0, batchSize), results);
    return results;
  }

  /** A quorum can lack a record that was just written at another level, so an absent one is sought further. */
  async #findSome(request: UserRequest, keys: string[], results: Results<Found>): Promise<void> {
    const { caller, select } = this.#options;
    const { found, errors } = results;
    const open = new Set(keys);
    for (const [step, level] of this.#levelsFor(request.keyspace).entries()) {
      if (open.size === 0 || this.#slowLevels.has(level)) continue;
      const options = { level, isOptional: step > 0 };
      const entries = await this.#read(request.keyspace.name, [...open], options, errors);
      const existing = entries.filter(({ live }) => live.length > 0);
      await request.checkEach(existing, (entry) => {
        const isVisible = caller.role !== 'USER' || request.allows('READ', entry);
        if (isVisible) found.set(entry.key, select(entry, request));
        else found.delete(entry.key);
        return isVisible;
      });
      for (const { key } of entries) if (level === 'ALL' || found.has(key)) open.delete(key);
      for (const key of open) if (errors.has(key)) open.delete(key);
    }
  }

  /** If some keys lack their replicas, it reads each one alone. An optional read leaves out those that it cannot reach. */
  async #read(
    keyspace: string,
    keys: readonly string[],
    step: { readonly level: LevelName; readonly isOptional: boolean },
    errors: Results<Found>['errors'],
  ): Promise<readonly Entry[]> {
    const { level, isOptional } = step;
    const { caller, times } = this.#options;
    const { unlimitedStore, coordinator } = this.#deps;
    const leftMs = times.deadlineMs - coordinator.clock.monotonicMs();
    const timeoutMs = Math.max(1, Math.floor(leftMs * (isOptional ? optionalTimeFraction : 1)));
    try {
      const [payer, scope] = [{ tenant: caller.tenant }, { bypassesCache: true }];
      return (await unlimitedStore.getMany(payer, { keyspace, keys }, { level, timeoutMs }, scope))
        .entries;
    } catch (error) {
      if (!isOutOfReach(error)) throw error;
      if (error.code === 'QUORUM_UNAVAILABLE' && keys.length > 1)
        return (
          await Promise.all(keys.map((key) => this.#read(keyspace, [key], step, errors)))
        ).flat();
      if (!isOptional) for (const key of keys) errors.set(key, error);
      else if (error.code === 'READ_TIMEOUT') this.#slowLevels.add(level);
      return [];
    }
  }

  #levelsFor(keyspace: Keyspace): readonly LevelName[] {
    const { lookupReader, sessions } = this.#deps;
    const quorum = quorumLevelOf(keyspace);
    if (quorum !== 'QUORUM') return [quorum];
    const allowsLocal =
      levels[keyspace.minimumReadLevel].strength <= levels.LOCAL_QUORUM.strength &&
      sessions.quorums.hasLocalCopies(keyspace);
    if (!allowsLocal) return [quorum, 'ALL'];
    return this.#options.staysLocal || lookupReader.levelFor(keyspace) === 'LOCAL_QUORUM'
      ? ['LOCAL_QUORUM', 'ALL', quorum]
      : [quorum, 'ALL', 'LOCAL_QUORUM'];
  }
}

function isOutOfReach(error: unknown): error is StoreError {
  return error instanceof StoreError && ['QUORUM_UNAVAILABLE', 'READ_TIMEOUT'].includes(error.code);
}
