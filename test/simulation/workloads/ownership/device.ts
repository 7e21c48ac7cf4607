import { StoreError, type ErrorCode } from '../../../../src/base/errors.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type {
  Caller,
  ConsistencyOptions,
  Entry,
  Store,
} from '../../../../src/data/service/store.ts';
import { versionsOf, type AccessHistory, type UserWrite } from '../../checkers/access-history.ts';
import { Client, expectedCodes } from '../../client.ts';
import type { Operation } from '../../history.ts';
import { GatewayKilled } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';

/** What a device has read, and can base a later write on. */
export interface Snapshot {
  readonly context: string;
  /** Undefined if the key was absent or hidden. */
  readonly value: Record<string, unknown> | undefined;
  readonly marks: readonly number[];
}

export interface Response {
  readonly entries: readonly Entry[];
  readonly session: string;
  readonly applied?: boolean;
}

export interface Request {
  readonly label: string;
  readonly level: LevelName;
  readonly send: (store: Store, options: ConsistencyOptions) => Promise<Response>;
}

const refusals: readonly ErrorCode[] = ['FORBIDDEN', 'CONFLICT'];
const maxAttempts = 4;

/** One client of a user, or of the auditor if `user` is undefined. It records what it writes and sees. */
export class Device extends Client {
  readonly user: string | undefined;
  readonly #history: AccessHistory;
  readonly #snapshots = new Map<string, Snapshot[]>();

  constructor(world: World, history: AccessHistory, user: string | undefined) {
    super(world, { keyspace: '', read: 'QUORUM', write: 'QUORUM' });
    this.user = user;
    this.#history = history;
  }

  override get caller(): Caller {
    const { user: sub } = this;
    return sub === undefined ? { tenant: 't' } : { tenant: 't', role: 'USER', claims: { sub } };
  }

  chance(share: number): boolean {
    return this.random.next() < share;
  }

  /** Returns the states of a key that this device has seen, oldest first. */
  snapshots(key: string): readonly Snapshot[] {
    return this.#snapshots.get(key) ?? [];
  }

  /** Sends a write, and retries it at any gateway while its outcome is unknown if it has an idempotency key. */
  async submit(write: UserWrite, request: Request, isRetried: boolean): Promise<void> {
    this.#history.writes.push(write);
    let isUncertain = false;
    for (let attempt = 0; attempt < (isRetried ? maxAttempts : 1); attempt += 1) {
      const result = await this.attempt({ op: 'write', key: write.key, value: write.id }, request);
      if (!(result instanceof Error)) {
        if (result.applied === false) return this.#finish(write, 'refused', 'applied: false');
        return this.#finish(write, 'ok');
      }
      const isCertain = result instanceof StoreError && result.outcome === 'NONE';
      // Of the errors of a retry, only CONFLICT rules out the earlier attempts, and only those made by consensus.
      if (isCertain && (!isUncertain || (result.code === 'CONFLICT' && !write.isSibling)))
        return this.#finish(write, 'refused', result.code);
      isUncertain = true;
      await this.think(40);
    }
  }

  #finish(write: UserWrite, status: UserWrite['status'], code?: string): void {
    Object.assign(write, { status, code, end: this.world.history.tick() });
  }

  /** Sends one request through any gateway, and returns its response or its error. */
  async attempt(
    line: Pick<Operation, 'op' | 'key' | 'value'>,
    { label, level, send }: Request,
  ): Promise<Response | Error> {
    const { world, process } = this;
    const gateway = this.gateway();
    const timeoutMs = world.options.requestMs;
    const operation = world.history.begin({ ...line, process, level, timeoutMs });
    const name = `${this.user ?? 'auditor'} (client ${process}): ${label} of ${line.key}`;
    world.note(`${name} at ${level} through ${gateway.name}`);
    const startMs = world.schedule.nowMs;
    const options = { level, timeoutMs, session: level === 'SESSION' ? this.token : undefined };
    const result = await gateway
      .ask(() => send(gateway.guardedStore, options))
      .catch((error: unknown) => error as Error);
    operation.tookMs = world.schedule.nowMs - startMs;
    if (result instanceof Error) this.#recordError(operation, result, name);
    else this.#recordResponse(operation, result, gateway.guardedStore);
    const values = result instanceof Error ? [] : result.entries.flatMap(({ live }) => live);
    world.note(`${name}: ${operation.code ?? 'ok'} ${values.map(({ value }) => value).join(' ')}`);
    return result;
  }

  #recordError(operation: Operation, error: Error, name: string): void {
    const isStoreError = error instanceof StoreError;
    operation.code = isStoreError ? error.code : 'GATEWAY_GONE';
    if (isStoreError && error.outcome === 'NONE')
      Object.assign(operation, { status: 'fail', end: this.world.history.tick() });
    const isExpected = isStoreError && [...expectedCodes, ...refusals].includes(error.code);
    if (!isExpected && !(error instanceof GatewayKilled))
      this.world.problems.push(`${name} failed in a way that no fault explains: ${String(error)}`);
  }

  #recordResponse(operation: Operation, { entries, session }: Response, store: Store): void {
    const { user } = this;
    const end = this.world.history.tick();
    Object.assign(operation, { status: 'ok', end });
    if (operation.level === 'SESSION') this.token = session;
    for (const entry of entries) {
      const key = `${entry.keyspace.name}:${entry.key}`;
      const source = user === undefined ? 'auditor' : 'user';
      const versions = versionsOf(entry, source);
      this.#history.views.push({ user, key, versions, source, start: operation.start, end });
      const snapshot = {
        context: store.contextOf(entry, this.caller),
        value: entry.live[0] && JSON.parse(entry.live[0].value!),
        marks: versions.flatMap(({ marks }) => [...marks.keys()]),
      };
      this.#snapshots.set(key, [...this.snapshots(key), snapshot]);
    }
  }
}
