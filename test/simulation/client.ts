import { emptyCell } from '../../src/replication/causality/cell.ts';
import type {
  ConsistencyOptions,
  CompareAndSetResult,
  Entry,
  EntryResult,
  PutManyArguments,
  RangeResult,
  Store,
} from '../../src/data/service/store.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import { StoreError, type ErrorCode } from '../../src/base/errors.ts';
import type { Random } from '../../src/base/runtime/random.ts';
import { valuesIn, type Operation, type Resolved, type Shown } from './history.ts';
import { GatewayKilled, type Gateway } from './world/gateway.ts';
import type { World } from './world/world.ts';

/** Request options of a simulated client. */
export interface ClientOptions {
  readonly keyspace: string;
  readonly tenant?: string;
  readonly read: LevelName;
  readonly write: LevelName;
  readonly timeoutMs?: number;
  /** Applies to reads. */
  readonly maxStalenessMs?: number | undefined;
  /** Whether the client passes its session token from request to request. */
  readonly session?: boolean;
  /** Whether hints may count toward the quorum. */
  readonly sloppy?: boolean;
  /** Names of the reachable gateways. Default: all. */
  readonly gateways?: readonly string[];
  /** Indexes of the gateways to use. A killed gateway's replacement has the same index. */
  readonly places?: readonly number[];
  /** Whether some reads fetch a range page, which may or may not contain the key. */
  readonly pages?: boolean;
  /** Limits those pages to keys with this prefix. */
  readonly prefix?: string;
  /** Whether every read is a range that starts at the key. */
  readonly ranges?: boolean;
  /** Extra keys for some reads and writes. Together they do not fit in a token. */
  readonly bulk?: readonly string[];
  readonly usesPutMany?: boolean;
  /** Gives each edit of a document an idempotency key. */
  readonly hasKeys?: boolean;
  /** Whether writes and deletes omit the context. */
  readonly blind?: boolean;
  /** Maximum retries after an unknown outcome, with the same idempotency key, through any gateway. */
  readonly retries?: number;
  /** An index that contains every key. Values are then documents (see `valuesIn`), and some reads use `find`. */
  readonly index?: string;
  /** Whether each write replaces all earlier writes of this client, as in a LWW key that has no other writer. */
  readonly isSoleWriter?: boolean;
  readonly ttlSeconds?: number;
  /** Error codes that the scenario explains, in addition to `expectedCodes`. */
  readonly alsoExpects?: readonly ErrorCode[];
}

/** Error codes that injected faults can cause. Any other code is a bug. */
export const expectedCodes: readonly ErrorCode[] = [
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'SESSION_UNSATISFIED',
  'CONTENDED',
  'WRITE_UNCERTAIN',
  'OVERLOADED',
];

interface SeenVersions {
  readonly values: readonly number[];
  readonly context: string;
}

/**
 * A simulated client that records its operations in the history. After an unknown outcome it continues under a new
 * process number, as the history format requires.
 */
export class Client {
  readonly world: World;
  readonly options: ClientOptions;
  readonly random: Random;
  process: number;
  /** The session token from the last response. */
  token: string | undefined;
  /** The operation that returned `token`. */
  tokenOf: Operation | undefined;
  readonly sessionName: string;
  readonly #seen = new Map<string, SeenVersions>();
  readonly #written = new Map<string, readonly number[]>();
  readonly #keysRead = new Set<string>();
  /** Separate random stream for batching, so that batching does not affect other choices. */
  readonly #batchRandom: Random;

  constructor(world: World, options: ClientOptions) {
    this.world = world;
    this.options = options;
    this.process = world.newProcess();
    this.random = world.randomFor(`client ${this.process}`);
    this.#batchRandom = world.randomFor(`company ${this.process}`);
    this.sessionName = `s${this.process}`;
  }

  get caller(): { tenant: string } {
    return { tenant: this.options.tenant ?? 't' };
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random.next() * items.length)]!;
  }

  think(meanMs: number): Promise<void> {
    return this.world.sleep(this.random.next() * 2 * meanMs * this.world.options.slowness);
  }

  known(key: string): readonly number[] {
    return this.#seen.get(key)?.values ?? [];
  }

  /** Discards the key's context, so the next write is blind. */
  forget(key: string): void {
    this.#seen.delete(key);
  }

  /** Reads a key. A third of repeated reads use `getMany`, which must give the same result. */
  read(key: string, level: LevelName = this.options.read): Promise<Operation | undefined> {
    const { keyspace } = this.options;
    const isOneOfMany = this.#keysRead.has(key) && this.#batchRandom.next() < 1 / 3;
    this.#keysRead.add(key);
    // Keys are in order of first use, so the key can be at any position.
    const keys = [...this.#keysRead, ...this.#bulk()];
    const isOnPage = this.options.pages && this.#batchRandom.next() < 1 / 3;
    const { index, ranges, prefix } = this.options;
    const isFound = index !== undefined && this.#batchRandom.next() < 1 / 5;
    const via = isFound
      ? 'find'
      : ranges || isOnPage
        ? 'range'
        : isOneOfMany
          ? 'getMany'
          : undefined;
    return this.#perform(
      { op: 'read', key, level, ...(via && { via }) },
      async (store, options) => {
        const page = { keyspace, ...(ranges ? { first: 1, from: key } : { first: 20, prefix }) };
        if (isFound)
          return this.#entryOn(await store.find(this.caller, { ...page, index }, options), key);
        if (via === 'range')
          return this.#entryOn(await store.range(this.caller, page, options), key);
        if (!isOneOfMany) return store.get(this.caller, { keyspace, key }, options);
        const answer = await store.getMany(this.caller, { keyspace, keys }, options);
        const entry = answer.entries[keys.indexOf(key)]!;
        return { entry, receipt: answer.receipt, session: answer.session };
      },
    );
  }

  /** Reads a key with `get`. Unlike `read`, it leaves nothing to chance. */
  get(key: string): Promise<Operation | undefined> {
    const { keyspace, read: level } = this.options;
    return this.#perform({ op: 'read', key, level }, (store, options) =>
      store.get(this.caller, { keyspace, key }, options),
    );
  }

  /** Reads a key in one `getMany` with the others. */
  readAmong(key: string, others: readonly string[]): Promise<Operation | undefined> {
    const { keyspace, read: level } = this.options;
    return this.#perform({ op: 'read', key, level, via: 'getMany' }, async (store, options) => {
      const keys = [...others, key];
      const { entries, receipt, session } = await store.getMany(
        this.caller,
        { keyspace, keys },
        options,
      );
      return { entry: entries.at(-1)!, receipt, session };
    });
  }

  /** Returns a key's entry on a page. A key that is not on the page counts as absent. */
  #entryOn({ edges, receipt, session }: RangeResult, key: string): EntryResult {
    const { keyspace: name } = this.options;
    const keyspace = this.world.keyspaces.find((item) => item.name === name)!;
    const gone: Entry = { keyspace, key, cell: emptyCell, live: [] };
    const entry = edges.find((edge) => edge.entry.key === key)?.entry ?? gone;
    return { entry, receipt, session };
  }

  /** Writes a value that replaces the versions this client last saw. */
  write(
    key: string,
    value: number,
    level: LevelName = this.options.write,
  ): Promise<Operation | undefined> {
    const known = this.#seenVersions(key);
    const { index, ttlSeconds, isSoleWriter } = this.options;
    const text = index === undefined ? String(value) : `{"v${value}":1}`;
    const args = { ...this.#writeTo(key), value: text, context: known?.context, ttlSeconds };
    const line = { op: 'write', key, level, value, replaced: this.#replaced(key) } as const;
    if (isSoleWriter) this.#written.set(key, [...line.replaced, value]);
    const bulk = this.#bulk();
    return this.#perform(line, (store, options) =>
      bulk.length === 0 && !this.options.usesPutMany
        ? store.put(this.caller, args, options)
        : this.#putMany(
            store,
            [args, ...bulk.map((other) => ({ key: other, value: '0' }))],
            options,
          ),
    );
  }

  /** Adds 1 to a document's `total`, and to a member of its own that stands for `value`. */
  increment(key: string, value: number, level: LevelName): Promise<Operation | undefined> {
    const changes = ['/total', `/v${value}`].map(
      (path) => ({ kind: 'increment', path, value: '1' }) as const,
    );
    const args = { ...this.#writeTo(key), changes };
    return this.#perform({ op: 'write', key, level, value, replaced: [] }, (store, options) =>
      store.update(this.caller, args, options),
    );
  }

  /** Returns the values that the next write of a key replaces. */
  #replaced(key: string): readonly number[] {
    return this.#written.get(key) ?? this.#seenVersions(key)?.values ?? [];
  }

  /** Returns the result of the first item. */
  async #putMany(
    store: Store,
    items: PutManyArguments['items'],
    options: ConsistencyOptions,
  ): Promise<EntryResult> {
    const { keyspace } = this.options;
    const { results, session } = await store.putMany(this.caller, { keyspace, items }, options);
    const [first] = results;
    if (first && 'result' in first) return { ...first.result, entry: first.result.entry, session };
    const { code, message, outcome } = first!.error;
    throw new StoreError(code as ErrorCode, message, { outcome, writeId: first!.writeId });
  }

  #bulk(): readonly string[] {
    const { bulk } = this.options;
    return bulk && this.#batchRandom.next() < 1 / 3 ? bulk : [];
  }

  /** Deletes the versions this client last saw. Reads the key instead if it has seen none. */
  delete(key: string, level: LevelName = this.options.write): Promise<Operation | undefined> {
    const known = this.#seenVersions(key);
    if (!known && !this.options.blind) return this.read(key);
    const args = { ...this.#writeTo(key), context: known?.context };
    const line = { op: 'delete', key, level, replaced: this.#replaced(key) } as const;
    return this.#perform(line, (store, options) => store.delete(this.caller, args, options));
  }

  cas(key: string, expectedValue: number | null, value: number): Promise<Operation | undefined> {
    const expect = expectedValue === null ? { absent: true } : { value: String(expectedValue) };
    const args = { ...this.#writeTo(key), expect, value: String(value) };
    const line = { op: 'cas', key, level: 'LINEARIZABLE', expected: expectedValue, value } as const;
    return this.#perform(line, (store, options) => store.compareAndSet(this.caller, args, options));
  }

  /** Returns the key's name in the history, prefixed with the tenant if there are several. */
  #historyKey(key: string): string {
    return this.options.tenant === undefined ? key : `${this.options.tenant}/${key}`;
  }

  #writeTo(key: string): {
    keyspace: string;
    key: string;
    idempotencyKey?: string;
    sloppy?: boolean;
  } {
    const { keyspace, retries, sloppy } = this.options;
    return {
      keyspace,
      key,
      ...(retries ? { idempotencyKey: this.random.uuid() } : {}),
      ...(sloppy ? { sloppy } : {}),
    };
  }

  #seenVersions(key: string): SeenVersions | undefined {
    return this.options.blind ? undefined : this.#seen.get(key);
  }

  gateway(): Gateway {
    const { gateways, places } = this.options;
    const open = this.world.gateways.filter(
      ({ name }, place) => (gateways?.includes(name) ?? true) && (places?.includes(place) ?? true),
    );
    return this.pick(open);
  }

  /** Retries after faults have ended, because the first calls may use broken connections. */
  async insist(ask: () => Promise<Operation | undefined>): Promise<void> {
    for (let attempt = 0; attempt < 10; attempt += 1) {
      const answer = await ask();
      if (answer === undefined || answer.status === 'ok') return;
      await this.world.sleep(1_000);
    }
  }

  /** Continues with another client's session token. */
  adopt(other: Client): void {
    this.token = other.token;
    this.tokenOf = other.tokenOf;
  }

  /** Runs and records an operation. Returns undefined once the run is over. */
  async #perform(
    line: Pick<Operation, 'op' | 'key' | 'value' | 'expected' | 'replaced' | 'via'> & {
      level: LevelName;
    },
    request: (
      store: Store,
      options: ConsistencyOptions,
    ) => Promise<EntryResult | CompareAndSetResult>,
  ): Promise<Operation | undefined> {
    const { world, options: habits } = this;
    if (!world.admit()) return undefined;
    const gateway = this.gateway();
    const timeoutMs = habits.timeoutMs ?? world.options.requestMs;
    const operation = world.history.begin({
      process: this.process,
      ...line,
      key: this.#historyKey(line.key),
      gateway: gateway.name,
      timeoutMs,
      ...(habits.session ? { session: this.sessionName, after: this.tokenOf } : {}),
    });
    world.note(
      `client ${this.process} ${line.op} ${line.key} ${String(line.value ?? '')} at ${gateway.name}`,
    );
    const options = {
      level: line.level,
      maxStalenessMs: line.op === 'read' ? habits.maxStalenessMs : undefined,
      timeoutMs,
      session: habits.session ? this.token : undefined,
    };
    await this.#attempt(operation, {
      key: line.key,
      gateway,
      request: (store) => request(store, options),
    });
    for (
      let retry = 0;
      retry < (habits.retries ?? 0) && operation.status === 'unknown';
      retry += 1
    ) {
      await this.think(20);
      operation.retries = retry + 1;
      await this.#attempt(operation, {
        key: line.key,
        gateway: this.gateway(),
        request: (store) => request(store, options),
      });
    }
    if (operation.status === 'unknown') this.#restartAfterUnknown(line.key);
    world.note(
      `client ${operation.process} ${operation.status} ${JSON.stringify(operation.value ?? null)} ${operation.code ?? ''}`,
    );
    return operation;
  }

  async #attempt(
    operation: Operation,
    options: {
      key: string;
      gateway: Gateway;
      request: (store: Store) => Promise<EntryResult | CompareAndSetResult>;
    },
  ): Promise<void> {
    const { key, gateway, request } = options;
    const beganMs = this.world.schedule.nowMs;
    if (operation.retries && operation.region !== gateway.region) operation.changedRegion = true;
    operation.gateway = gateway.name;
    operation.region = gateway.region;
    try {
      this.#succeed(operation, { key, gateway, answer: await gateway.ask(request) });
    } catch (error) {
      this.#fail(operation, error);
    }
    operation.tookMs = Math.max(operation.tookMs ?? 0, this.world.schedule.nowMs - beganMs);
  }

  #succeed(
    operation: Operation,
    args: { key: string; answer: EntryResult | CompareAndSetResult; gateway: Gateway },
  ): void {
    const { key, answer, gateway } = args;
    operation.status = 'ok';
    operation.end = this.world.history.tick();
    delete operation.code;
    const values = shownValues(answer.entry);
    if (operation.op === 'read') operation.value = toReadValue(values);
    const { maxStalenessMs: maxMs } = this.options;
    if (maxMs !== undefined && operation.op === 'read')
      operation.staleness = { maxMs, toldMs: answer.receipt.stalenessMs };
    if ('applied' in answer) operation.applied = answer.applied;
    this.#seen.set(key, { values, context: gateway.store.contextOf(answer.entry, this.caller) });
    if (operation.op !== 'read')
      operation.shown = values.filter((value) => value !== operation.value);
    this.token = answer.session;
    this.tokenOf = operation;
  }

  #fail(operation: Operation, error: unknown): void {
    if (error instanceof GatewayKilled) operation.code = 'GATEWAY_GONE';
    else if (error instanceof StoreError) operation.code = error.code;
    const writeId = error instanceof StoreError ? error.details['writeId'] : undefined;
    if (typeof writeId === 'string') operation.writeId = writeId;
    const isKnown =
      error instanceof GatewayKilled ||
      (error instanceof StoreError &&
        [...expectedCodes, ...(this.options.alsoExpects ?? [])].includes(error.code));
    if (!isKnown) this.world.problems.push(unexpected(operation, error));
    // A retry that certainly failed does not settle the earlier attempt.
    const isCertain =
      operation.tookMs === undefined && error instanceof StoreError && error.outcome === 'NONE';
    if (operation.op !== 'read' && !isCertain) return;
    operation.status = 'fail';
    operation.end = this.world.history.tick();
  }

  /** Resolves a write with an unknown outcome at one gateway. Returns undefined on failure. */
  async resolve(operation: Operation, timeoutMs = 4_000): Promise<Resolved | undefined> {
    const { writeId, key } = operation;
    if (writeId === undefined) return undefined;
    const gateway = this.gateway();
    const args = { keyspace: this.options.keyspace, key, writeId };
    const start = this.world.history.tick();
    this.world.note(
      `client ${this.process} resolves ${String(operation.value)} at ${gateway.name}`,
    );
    try {
      const request = (store: Store) => store.resolveWrite(this.caller, args, { timeoutMs });
      const answer = await gateway.ask(request);
      const resolved = { answer, start, end: this.world.history.tick() };
      operation.resolutions = [...(operation.resolutions ?? []), resolved];
      this.world.note(`client ${this.process} is told ${answer} of ${String(operation.value)}`);
      return resolved;
    } catch (error) {
      const isExpected =
        error instanceof GatewayKilled ||
        (error instanceof StoreError &&
          error.outcome === 'UNKNOWN' &&
          expectedCodes.includes(error.code));
      if (!isExpected) this.world.problems.push(unexpected(operation, error));
      return undefined;
    }
  }

  /** Resets after an unknown outcome, when the client cannot know whether it has seen its own write. */
  #restartAfterUnknown(key: string): void {
    this.#seen.delete(key);
    this.process = this.world.newProcess();
  }
}

export function shownValues(entry: Entry): readonly number[] {
  return entry.live.flatMap(({ value }) => valuesIn(value));
}

function toReadValue(values: readonly number[]): Shown {
  if (values.length === 0) return null;
  return values.length === 1 ? values[0]! : [...values].sort((a, b) => a - b);
}

function unexpected({ process, op, key }: Operation, error: unknown): string {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return `client ${process}: ${op} of ${key} failed in a way that no fault explains: ${text}`;
}
