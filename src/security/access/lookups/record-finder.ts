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

/** Looks up the records of one model for the writes of one request. A hidden record takes the steps of an absent one. */
export class RecordFinder<Found> {
  readonly #deps: AccessDeps;
  readonly #options: FinderOptions<Found>;
  readonly #failedLevels = new Set<LevelName>();
  /** The keys that were requested in this tick, and their read. */
  #batch: { keys: Set<string>; found: Promise<ReadonlyMap<string, Found>> } | undefined;

  constructor(deps: AccessDeps, options: FinderOptions<Found>) {
    this.#deps = deps;
    this.#options = options;
  }

  /** Resolves to undefined if the record is absent or hidden. Rejects with the error of a quorum's read. */
  async find(key: string): Promise<Found | undefined> {
    if (!isValidKey(key)) return undefined;
    if (!this.#batch) {
      const keys = new Set<string>();
      this.#batch = { keys, found: this.#findAll(keys) };
    }
    this.#batch.keys.add(key);
    return (await this.#batch.found).get(key);
  }

  async #findAll(keys: ReadonlySet<string>): Promise<ReadonlyMap<string, Found>> {
    const { clock } = this.#deps.coordinator;
    await new Promise<void>((resolve) => clock.endOfTick(resolve));
    this.#batch = undefined;
    const { caller, keyspace, times } = this.#options;
    const options = { limit: new TimeLimit(clock, times), writeStartMs: times.startMs };
    const request = await startUserRequest(this.#deps, caller, keyspace, options);
    const found = new Map<string, Found>();
    for (const left = [...keys]; left.length > 0;)
      await this.#findSome(request, left.splice(0, batchSize), found);
    return found;
  }

  /** A quorum can lack a record that was just written at another level, so an absent one is sought further. */
  async #findSome(request: UserRequest, keys: string[], found: Map<string, Found>): Promise<void> {
    const { caller, times, select } = this.#options;
    const { unlimitedStore, coordinator } = this.#deps;
    for (const [step, level] of this.#levelsFor(request.keyspace).entries()) {
      const read = { keyspace: request.keyspace.name, keys: keys.filter((key) => !found.has(key)) };
      if (read.keys.length === 0 || this.#failedLevels.has(level)) continue;
      const leftMs = times.deadlineMs - coordinator.clock.monotonicMs();
      const timeoutMs = Math.max(1, Math.floor(leftMs * (step === 0 ? 1 : optionalTimeFraction)));
      const result = await unlimitedStore
        .getMany({ tenant: caller.tenant }, read, { level, timeoutMs }, { bypassesCache: true })
        .catch((error: unknown) => {
          if (step === 0 || !isOutOfReach(error)) throw error;
          this.#failedLevels.add(level);
        });
      if (!result) continue;
      const existing = result.entries.filter(({ live }) => live.length > 0);
      await request.checkEach(existing, (entry) => {
        const isVisible = caller.role !== 'USER' || request.allows('READ', entry);
        if (isVisible) found.set(entry.key, select(entry, request));
        else found.delete(entry.key);
        return isVisible;
      });
      if (level === 'ALL') return;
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

function isOutOfReach(error: unknown): boolean {
  return error instanceof StoreError && ['QUORUM_UNAVAILABLE', 'READ_TIMEOUT'].includes(error.code);
}
