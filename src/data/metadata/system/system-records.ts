import type { z } from 'zod';
import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { keyAfter, prefixBounds } from '../../../replication/placement/key-bounds.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { range } from '../../../replication/coordinator/range/range.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Decision } from '../../../replication/paxos/proposer.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import { checkKey } from '../keyspaces/key-checks.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { fingerprintKeyspace } from './keyspace-fingerprint.ts';
import { RecordMirror } from './record-mirror.ts';
import { RecordCache, type CachePolicy } from './record-cache.ts';
import { systemPlan, registerSystemKeyspace } from './system-keyspace.ts';

/** Describes one kind of record that gateways share through the replicas. */
export interface RecordKind<R extends object> {
  /** The name of the `$system` keyspace that stores the records. */
  readonly name: string;
  /** Returns the cell's current record, or undefined if it has none. Throws if the value is malformed. */
  readonly decode: (cell: Cell) => R | undefined;
  /** Returns false for records that `find` should treat as absent, such as deletion markers. */
  readonly isVisible: (record: R) => boolean;
  /** Whether the record is about to change, so that a stale copy of it should not be used. Default: false. */
  readonly isTransient?: (record: R) => boolean;
  readonly cache: CachePolicy;
  /** Stands for a record that a mirror has not listed. Without it, such a record is looked up on the replicas. */
  readonly unlisted?: R;
  /** How long after its last change a record expires. Default: never. */
  readonly ttlMs?: number;
}

export function jsonDecoder<R>(schema: z.ZodType<R>): (cell: Cell) => R | undefined {
  return (cell) => {
    const [version] = visibleVersions(cell);
    return version?.value ? schema.parse(JSON.parse(version.value)) : undefined;
  };
}

/** The result of a `modify` callback. Undefined leaves the record unchanged. */
export type Modified<R> = R | 'REMOVED' | undefined;

/** Overrides that let a read use fewer replicas than a quorum. */
export type PlanOverrides = Partial<Pick<Plan, 'need' | 'writeBack'>>;

export interface Records<R extends object> {
  /**
   * Returns the record, from the cache if it is recent enough. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT if it is not
   * cached and cannot be read by `deadlineMs`.
   */
  find(key: string, deadlineMs?: number): Promise<R | undefined>;
  /** Returns whether the key is cached, cached as absent, or being loaded. */
  isKnown(key: string): boolean;
  /** Synchronous fast path of `find`. Returns undefined unless the cached record is fresh. */
  getFresh(key: string): R | undefined;
  /** Returns the cached record, however old, without loading it. */
  peek(key: string): R | undefined;
  /**
   * Atomically reads, modifies and writes a record in one consensus round. Returns the new record, or undefined if
   * `modify` removed it or made no change.
   */
  change(
    key: string,
    modify: (before: R | undefined) => Modified<R>,
    deadlineMs?: number,
  ): Promise<R | undefined>;
  /** Returns all records with this key prefix, including invisible ones, in byte order. Reads at QUORUM by default. */
  list(
    prefix: string,
    planOverrides?: PlanOverrides,
  ): Promise<readonly { readonly key: string; readonly record: R }[]>;
}

const pageRows = 500;

/** Records stored in a `$system` keyspace. They are written by consensus, read at QUORUM, and cached. */
export class SystemRecords<R extends object> implements Records<R> {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  readonly #kind: RecordKind<R>;
  readonly #keyspace: Keyspace;
  readonly #cache: RecordCache<R>;
  #mirror: RecordMirror<R> | undefined;

  constructor(deps: Deps, cluster: Cluster, kind: RecordKind<R>) {
    this.#deps = deps;
    this.#cluster = cluster;
    this.#kind = kind;
    this.#cache = new RecordCache(deps.clock, kind.cache, kind.isTransient);
    this.#keyspace = registerSystemKeyspace(cluster, kind.name);
  }

  /** Undefined until `openMirror` is called. */
  get mirror(): RecordMirror<R> | undefined {
    return this.#mirror;
  }

  /** Returns the mirror that loads these records ahead of use. The caller must poll it. */
  openMirror(maxCutOffMs: number): RecordMirror<R> {
    const { clock, log } = this.#deps;
    return (this.#mirror ??= new RecordMirror<R>({
      ...{ clock, log, name: this.#kind.name, cache: this.#cache, maxCutOffMs },
      source: {
        list: async (limit) => {
          const rows = await this.#list('', { limit, accepts: this.#kind.isVisible });
          return rows.map(({ key, record }) => [key, record] as const);
        },
        fingerprint: (onQuorum) => this.fingerprint(onQuorum),
      },
    }));
  }

  /** Returns a value that changes whenever a record does; see `fingerprintKeyspace`. */
  fingerprint(onQuorum = (): void => undefined): Promise<string> {
    const { clock } = this.#deps;
    return fingerprintKeyspace({ clock, cluster: this.#cluster }, this.#keyspace, onQuorum);
  }

  find(key: string, deadlineMs?: number): Promise<R | undefined> {
    const unlisted = this.#unlisted(key);
    if (unlisted) return Promise.resolve(unlisted);
    const found = this.#cache.find(key, () => this.#load(key), deadlineMs);
    // The cache already limits the wait for a record that it holds.
    if (deadlineMs === undefined || this.#cache.has(key)) return found;
    return this.#findByDeadline(key, { found, deadlineMs });
  }

  isKnown(key: string): boolean {
    return this.#cache.isKnown(key) || this.#unlisted(key) !== undefined;
  }

  getFresh(key: string, policy?: CachePolicy): R | undefined {
    return this.#cache.getFresh(key, policy) ?? this.#unlisted(key);
  }

  /** Like `find`, under a stricter policy than the kind's. */
  findRecent(key: string, policy: CachePolicy, deadlineMs = Infinity): Promise<R | undefined> {
    return this.#cache.find(key, () => this.#load(key), deadlineMs, policy);
  }

  /** Returns the record that a majority holds now. It uses no cache, and never settles for one replica. */
  read(key: string): Promise<R | undefined> {
    return this.#read(key);
  }

  /** Returns the record from a read that starts after this call, and caches it. */
  reload(key: string): Promise<R | undefined> {
    return this.#cache.reload(key, () => this.#load(key));
  }

  /** Brings a record to all its replicas, and returns it. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  replicate(key: string): Promise<R | undefined> {
    return this.#read(key, { need: this.#place(key).replicationFactor });
  }

  /** Returns the replicas that store a record, and the number that form a majority. */
  quorumOf(key: string) {
    const { targets } = this.#place(key);
    return { replicas: targets.map(({ replica }) => replica), need: majority(targets.length) };
  }

  peek(key: string): R | undefined {
    return this.#cache.peek(key);
  }

  async change(
    key: string,
    modify: (before: R | undefined) => Modified<R>,
    deadlineMs?: number,
  ): Promise<R | undefined> {
    const { consensus, hybridClock, random, clock } = this.#deps;
    const writeId = random.uuid();
    const decide = (state: Cell): Decision<Modified<R>> => {
      const result = modify(this.#kind.decode(state));
      if (result === undefined) return { kind: 'answer', result };
      const value = result === 'REMOVED' ? null : JSON.stringify(result);
      const { ttlMs } = this.#kind;
      const expiry = ttlMs === undefined ? {} : { expiresAtMs: Math.ceil(clock.nowMs() + ttlMs) };
      const version = { writeId, writtenAtUs: hybridClock.tick(), ...expiry, value };
      return { kind: 'write', result, draft: { version } };
    };
    const readMs = clock.monotonicMs();
    const placed = this.#place(key);
    const defaultPlan = systemPlan(clock, placed);
    const plan = { ...defaultPlan, deadlineMs: deadlineMs ?? defaultPlan.deadlineMs };
    const request = { plan, operation: { decide }, writeId };
    const { result } = await consensus.run(placed, request);
    if (result === undefined) return undefined;
    const record = result === 'REMOVED' ? undefined : result;
    this.#cache.recordWrite(key, this.#ifVisible(record), readMs);
    return record;
  }

  list(
    prefix: string,
    planOverrides: PlanOverrides = {},
  ): Promise<readonly { key: string; record: R }[]> {
    return this.#list(prefix, { planOverrides });
  }

  /** Stops after the page that exceeds `limit`. */
  async #list(
    prefix: string,
    options: { planOverrides?: PlanOverrides; limit?: number; accepts?: (record: R) => boolean },
  ): Promise<readonly { key: string; record: R }[]> {
    const { planOverrides, limit = Infinity, accepts = () => true } = options;
    const found: { key: string; record: R }[] = [];
    let bounds = prefixBounds(prefix);
    for (;;) {
      const placed = this.#cluster.placeRange(this.#keyspace, bounds);
      const plan = { ...systemPlan(this.#deps.clock, placed), ...planOverrides };
      const request = { plan, limit: pageRows, reverse: false };
      const page = await range(this.#deps, placed, request);
      for (const { key, cell } of page.rows) {
        const record = this.#kind.decode(cell);
        if (record && accepts(record)) found.push({ key, record });
      }
      const last = page.upTo ?? page.rows.at(-1)?.key;
      if (!page.more || last === undefined || found.length > limit) return found;
      bounds = { ...bounds, from: keyAfter(last) };
    }
  }

  /**
   * Reads at QUORUM. For an uncached record it falls back to one replica, so that a new gateway can serve ONE without a
   * quorum. Only a quorum can establish that a record is absent.
   */
  async #load(key: string): Promise<R | undefined> {
    try {
      return this.#ifVisible(await this.#read(key));
    } catch (error) {
      if (this.#cache.has(key) || !(error instanceof StoreError)) throw error;
      const found = this.#ifVisible(await this.#read(key, { need: 1, writeBack: false }));
      if (found === undefined) throw error;
      return found;
    }
  }

  /**
   * Waits for the shared load for half of the caller's time, then races it against the caller's own reads. This leaves
   * time for the request itself.
   */
  async #findByDeadline(
    key: string,
    { found, deadlineMs }: { found: Promise<R | undefined>; deadlineMs: number },
  ): Promise<R | undefined> {
    const { clock } = this.#deps;
    const halfMs = (deadlineMs - clock.monotonicMs()) / 2;
    const isLoaded = found.then(() => true);
    if (await withTimeout(clock, isLoaded, halfMs)) return found;
    const readVisible = (planOverrides: Partial<Plan>): Promise<R | undefined> =>
      this.#read(key, { ...planOverrides, deadlineMs }).then((record) => this.#ifVisible(record));
    const fromOne = readVisible({ need: 1, writeBack: false }).catch(() => undefined);
    const fromQuorum = readVisible({}).catch(async (error: unknown) => {
      const record = await fromOne;
      if (record === undefined) throw error;
      return record;
    });
    // A single replica cannot establish that the record is absent.
    const firstFound = fromOne.then((record) => record ?? fromQuorum);
    return Promise.race([found.catch(() => fromQuorum), fromQuorum, firstFound]);
  }

  async #read(key: string, planOverrides: Partial<Plan> = {}): Promise<R | undefined> {
    const placed = this.#place(key);
    const plan = { ...systemPlan(this.#deps.clock, placed), ...planOverrides };
    const { cell } = await read(this.#deps, placed, plan);
    return this.#kind.decode(cell);
  }

  #unlisted(key: string): R | undefined {
    const { unlisted } = this.#kind;
    return unlisted && this.#cache.isUnlisted(key) ? unlisted : undefined;
  }

  #ifVisible(record: R | undefined): R | undefined {
    return record !== undefined && this.#kind.isVisible(record) ? record : undefined;
  }

  #place(key: string): PlacedKey {
    return this.#cluster.placeKey(this.#keyspace, checkKey(key, this.#kind.name));
  }
}
