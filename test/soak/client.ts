import type { LevelName } from '../../src/data/metadata/levels.ts';
import { seededRandom, type Random } from '../../src/base/runtime/random.ts';
import type { History, Operation, Shown } from '../simulation/history.ts';
import { requestMs, type GatewayProcess } from './gateways.ts';
import {
  ConnectionLost,
  GatewayDown,
  NoResponse,
  RequestRejected,
  type KeyResult,
  type RequestVariables,
  type Field,
  type GraphQLClient,
} from './graphql-client.ts';
import { historyKey, type Group } from './groups.ts';

/** State shared by all clients of a round. */
export interface RoundContext {
  readonly seed: number;
  readonly history: History;
  readonly gateways: readonly GatewayProcess[];
  readonly http: GraphQLClient;
  /** Failures that no injected fault explains. */
  readonly problems: string[];
  /** Minimum duration of a client's step. */
  readonly stepMs: number;
  newProcess(): number;
  newValue(): number;
  isOver(): boolean;
}

/** Error codes that injected faults can cause. Any other code is a bug. */
const expected: readonly string[] = [
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'SESSION_UNSATISFIED',
  'CONTENDED',
  'WRITE_UNCERTAIN',
  'OVERLOADED',
];

/** Requests can fail immediately, so clients would spin without this delay. */
const afterFailureMs = 50;
const beforeRetryMs = 20;

/** One client's session and last seen values in one room. */
export class RoomSession {
  readonly group: Group;
  readonly keys: readonly string[];
  readonly known = new Map<string, { values: readonly number[]; context: string }>();
  token: string | undefined;
  /** The operation that returned `token`. */
  tokenOf: Operation | undefined;
  session: string;

  constructor(group: Group, keys: readonly string[], session: string) {
    this.group = group;
    this.keys = keys;
    this.session = session;
  }

  /** Continues with another client's session token. */
  adopt(other: RoomSession): void {
    this.token = other.token;
    this.tokenOf = other.tokenOf;
  }

  /** Starts an empty session. */
  restart(session: string): void {
    this.token = undefined;
    this.tokenOf = undefined;
    this.session = session;
    this.known.clear();
  }
}

interface Write {
  readonly op: 'write' | 'delete' | 'cas';
  readonly value?: number;
  readonly expected?: number | null;
  readonly level?: LevelName;
}

/**
 * A client that switches gateways on every request and records its operations. After an unknown outcome it continues
 * under a new process number.
 */
export class Client {
  readonly arena: RoundContext;
  readonly random: Random;
  readonly #retries: number;
  #process: number;
  #turn: number;
  #sessions = 0;

  constructor(arena: RoundContext, index: number) {
    this.arena = arena;
    this.random = seededRandom(arena.seed * 1_009 + index);
    this.#retries = index % 2 === 0 ? 2 : 0;
    this.#process = arena.newProcess();
    this.#turn = index;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random.next() * items.length)]!;
  }

  newSession(): string {
    this.#sessions += 1;
    return `s${this.#process}.${this.#sessions}`;
  }

  /** Half of the reads are a `getMany`, which a gateway may serve from its cache. */
  read(seat: RoomSession, key: string, level: LevelName = seat.group.level): Promise<Operation> {
    const ask = { keyspace: seat.group.keyspace, key, level, session: seat.token };
    const operation = this.#begin(seat, { op: 'read', key, level });
    if (this.random.next() < 0.5) operation.via = 'getMany';
    return this.#perform(operation, { seat, field: operation.via ? 'getMany' : 'get', ask });
  }

  /** Sends a write that replaces the versions this client last saw. */
  write(
    seat: RoomSession,
    key: string,
    { op, value, expected: found, level }: Write,
  ): Promise<Operation> {
    const { group } = seat;
    const known = group.blind || op === 'cas' ? undefined : seat.known.get(key);
    const at = op === 'cas' ? 'LINEARIZABLE' : (level ?? group.level);
    const operation = this.#begin(seat, {
      op,
      key,
      level: at,
      ...(value === undefined ? {} : { value }),
      ...(op === 'cas' ? { expected: found ?? null } : { replaced: known?.values ?? [] }),
    });
    const ask: RequestVariables = {
      keyspace: group.keyspace,
      key,
      session: seat.token,
      ...(op === 'cas' ? { expect: expectation(found) } : { level: at, context: known?.context }),
      ...(value === undefined ? {} : { value }),
      ...(group.retried && this.#retries > 0 ? { idempotencyKey: this.random.uuid() } : {}),
    };
    const field = op === 'cas' ? 'compareAndSet' : op === 'write' ? 'put' : 'delete';
    return this.#perform(operation, { seat, field, ask });
  }

  #begin(
    seat: RoomSession,
    line: Pick<Operation, 'op' | 'key' | 'value' | 'expected' | 'replaced'> & { level: LevelName },
  ): Operation {
    return this.arena.history.begin({
      process: this.#process,
      ...line,
      key: historyKey(seat.group.keyspace, line.key),
      timeoutMs: requestMs,
      ...(seat.group.session ? { session: seat.session, after: seat.tokenOf } : {}),
    });
  }

  async #perform(
    operation: Operation,
    options: { seat: RoomSession; field: Field; ask: RequestVariables },
  ): Promise<Operation> {
    await this.#attempt(operation, options);
    const retries = options.ask.idempotencyKey === undefined ? 0 : this.#retries;
    for (let retry = 0; retry < retries && operation.status === 'unknown'; retry += 1) {
      await pause(this.random.next() * 2 * beforeRetryMs);
      await this.#attempt(operation, options);
    }
    if (operation.status === 'unknown') {
      options.seat.known.delete(options.ask.key);
      this.#process = this.arena.newProcess();
    }
    if (operation.status !== 'ok') await pause(this.random.next() * 2 * afterFailureMs);
    return operation;
  }

  async #attempt(
    operation: Operation,
    { seat, field, ask }: { seat: RoomSession; field: Field; ask: RequestVariables },
  ): Promise<void> {
    let startMs = performance.now();
    try {
      for (;;) {
        this.#turn = (this.#turn + 1) % this.arena.gateways.length;
        startMs = performance.now();
        const answer = await this.#askOne(operation, field, ask);
        if (!answer) continue;
        this.#succeed(operation, { seat, key: ask.key, answer });
        break;
      }
    } catch (error) {
      this.#fail(operation, error);
    }
    operation.tookMs = Math.max(operation.tookMs ?? 0, Math.round(performance.now() - startMs));
  }

  /** Returns undefined if the gateway is down, so the caller tries the next one. */
  async #askOne(
    operation: Operation,
    field: Field,
    ask: RequestVariables,
  ): Promise<KeyResult | undefined> {
    const gateway = this.arena.gateways[this.#turn]!;
    try {
      const result = await this.arena.http.ask(gateway.port, field, ask);
      recordRegion(operation, gateway);
      return result;
    } catch (error) {
      if (error instanceof GatewayDown) return pause(5).then(() => undefined);
      recordRegion(operation, gateway);
      throw error;
    }
  }

  #succeed(
    operation: Operation,
    args: { seat: RoomSession; key: string; answer: KeyResult },
  ): void {
    const { seat, key, answer } = args;
    operation.end = this.arena.history.tick();
    operation.status = 'ok';
    delete operation.code;
    const { values, context, session, applied } = answer;
    if (operation.op === 'read') operation.value = shownAs(values);
    else operation.shown = values.filter((value) => value !== operation.value);
    if (answer.isValidated) operation.isValidated = true;
    if (applied !== undefined) operation.applied = applied;
    seat.known.set(key, { values, context });
    seat.token = session;
    seat.tokenOf = operation;
  }

  #fail(operation: Operation, error: unknown): void {
    operation.code = codeOf(error);
    const isExplained =
      error instanceof ConnectionLost ||
      (error instanceof RequestRejected && expected.includes(error.code));
    if (!isExplained) {
      this.arena.problems.push(
        `${operation.op} of ${operation.key} at ${operation.level ?? '?'} failed in a way that no fault explains: ${operation.code}: ${String(error)}`,
      );
    }
    // A retry that certainly failed does not settle the earlier attempt.
    const isFirst = operation.tookMs === undefined;
    const isCertain = isFirst && error instanceof RequestRejected && error.outcome === 'NONE';
    if (operation.op !== 'read' && !isCertain) return;
    operation.status = 'fail';
    operation.end = this.arena.history.tick();
  }
}

function recordRegion(operation: Operation, { region }: GatewayProcess): void {
  if (operation.region !== undefined && operation.region !== region) operation.changedRegion = true;
  operation.region = region;
}

function expectation(value: number | null | undefined): NonNullable<RequestVariables['expect']> {
  return typeof value === 'number' ? { value } : { absent: true };
}

function codeOf(error: unknown): string {
  if (error instanceof RequestRejected) return error.code;
  if (error instanceof ConnectionLost) return 'CUT_OFF';
  return error instanceof NoResponse ? 'NO_ANSWER' : 'UNEXPECTED';
}

function shownAs(values: readonly number[]): Shown {
  if (values.length === 0) return null;
  return values.length === 1 ? values[0]! : values.toSorted((a, b) => a - b);
}

/** Repeats a step until the round is over, and starts it at most once in `minMs`. */
export async function repeat(
  arena: RoundContext,
  step: () => Promise<unknown>,
  minMs = 0,
): Promise<void> {
  const stepMs = Math.max(minMs, arena.stepMs);
  while (!arena.isOver()) await Promise.all([step(), stepMs > 0 && pause(stepMs)]);
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
