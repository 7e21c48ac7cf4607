import type { Cancel } from '../../../base/runtime/clock.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { mayHaveDuplicates } from '../../../replication/causality/attempt-linker.ts';
import {
  includes,
  merge,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { FeedDeps } from '../feed-options.ts';
import type { Hub } from '../hub/hub.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { Joining, OwnJoins } from '../subscription/contract.ts';

/** Keeps a subscriber's cursors from passing the last report of a key. */
interface Hold {
  readonly name: string;
  readonly before: FeedCursor | undefined;
  /** Later holds have higher numbers, and no earlier cursors. */
  readonly order: number;
}

interface Unjoined {
  readonly keyspace: Keyspace;
  readonly key: string;
  readonly holds: WeakMap<OwnJoins, Hold>;
  context: VersionVector;
  /** False until the next check, because the replicas normally get each other's writes by then. */
  isDue: boolean;
  /** The replicas that were read without finding all of `context`. */
  readFrom?: string | undefined;
}

const checkMs = 1_000;
/** A gap is cheaper than reading the logs from an older cursor. */
const maxHoldMs = 60_000;
const [maxKeys, maxReadsPerCheck] = [10_000, 100];

/**
 * Repairs the keys whose subscribers at ONE have a join of states that no replica has reported. That join can show a
 * write's first attempt although its retry was replaced. A replica that gets both logs the record that hides it.
 */
export class UnjoinedKeys {
  readonly #deps: FeedDeps;
  readonly #hub: Hub;
  readonly #keys = new Map<string, Unjoined>();
  /** Each subscriber's first hold, which may have ended since. */
  readonly #firstHolds = new WeakMap<OwnJoins, Hold>();
  #holdCount = 0;
  #cancel: Cancel | undefined;

  constructor(deps: FeedDeps, hub: Hub) {
    this.#deps = deps;
    this.#hub = hub;
  }

  open(keyspace: () => Keyspace): OwnJoins {
    const own: OwnJoins = {
      track: (key, joining) => this.#track(own, keyspace(), key, joining),
      holdBack: (cursor, newestUs) => {
        const hold = this.#firstHoldOf(own);
        if (!hold) return cursor;
        const isRecent = hold.before && cursor.createdAtMs - hold.before.createdAtMs <= maxHoldMs;
        // A read that misses a replica would end with a gap too.
        if (!isRecent || !cursor.points.keys().every((id) => this.#hub.isLive(id)))
          return { ...cursor, staleAtMs: 0 };
        // A report that is not newer than the horizon makes a resumed subscription read its key.
        return { ...cursor, ...hold.before, horizonUs: Math.max(cursor.horizonUs, newestUs) };
      },
    };
    return own;
  }

  #firstHoldOf(own: OwnJoins): Hold | undefined {
    const known = this.#firstHolds.get(own);
    if (!known || this.#keys.get(known.name)?.holds.get(own) === known) return known;
    let first: Hold | undefined;
    for (const { holds } of this.#keys.values()) {
      const hold = holds.get(own);
      if (hold && hold.order < (first?.order ?? Infinity)) first = hold;
    }
    if (first) this.#firstHolds.set(own, first);
    else this.#firstHolds.delete(own);
    return first;
  }

  #track(
    own: OwnJoins,
    keyspace: Keyspace,
    key: string,
    { reported, sent, before }: Joining,
  ): boolean {
    const isUnjoined = !includes(reported.context, sent.context) && mayHaveDuplicates(sent);
    if (!isUnjoined && this.#keys.size === 0) return true;
    const name = refName({ tenant: keyspace.tenant, storageName: keyspace.storageName, key });
    const known = this.#keys.get(name);
    const { context } = sent;
    if (!isUnjoined) {
      if (known && includes(reported.context, known.context)) this.#keys.delete(name);
      return true;
    }
    const hold = { name: detached(name), before, order: before ? ++this.#holdCount : 0 };
    const holds = (known?.holds ?? new WeakMap<OwnJoins, Hold>()).set(own, hold);
    if (!before || !this.#firstHolds.has(own)) this.#firstHolds.set(own, hold);
    if (!known) {
      if (this.#keys.size >= maxKeys) return false;
      const state = { keyspace, key: detached(key), holds, context, isDue: false };
      this.#keys.set(hold.name, state);
      this.#schedule();
    } else if (!includes(known.context, context))
      [known.context, known.readFrom] = [merge(known.context, context), undefined];
    return true;
  }

  close(): void {
    this.#cancel?.();
    this.#keys.clear();
  }

  #schedule(): void {
    if (this.#keys.size > 0)
      this.#cancel ??= this.#deps.clock.after(checkMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const reads: Promise<void>[] = [];
    const followed = this.#hub.replicas;
    for (const [name, state] of [...this.#keys]) {
      const holders = this.#deps.replicasOf(state.keyspace, state.key);
      const live = holders.filter(
        (id) => this.#hub.isLive(id) && this.#deps.canServe?.(id) !== false,
      );
      const canLearn = live.length > 1 && live.join() !== state.readFrom;
      if (!holders.every((id) => followed.includes(id))) this.#keys.delete(name);
      else if (state.isDue && canLearn && reads.length < maxReadsPerCheck)
        reads.push(this.#repair(name, state, live, live.length === holders.length));
      state.isDue = true;
    }
    await Promise.allSettled(reads);
    this.#cancel = undefined;
    this.#schedule();
  }

  /** A read writes its result back to the replicas that it has asked. */
  async #repair(
    name: string,
    state: Unjoined,
    live: readonly string[],
    isAll: boolean,
  ): Promise<void> {
    const { store } = this.#deps;
    const { keyspace, key, context } = state;
    const caller = { tenant: keyspace.tenant };
    // Keys whose reads keep failing must not starve the others.
    this.#keys.delete(name);
    this.#keys.set(name, state);
    const current = await store.keyspace(caller, keyspace.name);
    if (current?.storageName !== keyspace.storageName) return void this.#keys.delete(name);
    const { entry } = await store.get(
      caller,
      { keyspace: keyspace.name, key },
      isAll ? { level: 'ALL' } : { replicas: Math.min(live.length, current.replicationFactor) },
    );
    if (this.#keys.get(name)?.context !== context) return;
    if (isAll || includes(entry.cell.context, context)) this.#keys.delete(name);
    else state.readFrom = live.join();
  }
}
