import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Expectation, KeyRef, TransactArguments } from '../../../../src/data/service/store.ts';
import type { Lists, Read, Transaction } from '../../checkers/transactions/list-append.ts';
import type { Failure } from '../indexes/driver.ts';
import { caller } from '../writer.ts';
import {
  mapValues,
  nameOf,
  sample,
  submit,
  succeeded,
  type KeyState,
  type Response,
  type Submitted,
  type WriteResponse,
} from './driver.ts';
import { toResponse, type SimulatedDriver } from './simulated-driver.ts';

export const listKeys: readonly KeyRef[] = [
  ...['a', 'b'].map((key) => ({ keyspace: 'led', key })),
  ...['x', 'y'].map((key) => ({ keyspace: 'leaderless', key })),
];

export interface ListLog {
  readonly transactions: (Transaction & Submitted)[];
  readonly reads: Read[];
}

const guarantees = {
  LINEARIZABLE: 'strict',
  QUORUM: 'fresh',
  SESSION: 'local',
  ONE: 'local',
} as const satisfies Partial<Record<LevelName, Read['guarantee']>>;

type Level = keyof typeof guarantees;
type States = Response['entries'];

const levels = Object.keys(guarantees) as readonly Level[];

export const toList = (value: unknown): readonly number[] => (value ?? []) as number[];
export const toLists = (states: States): Lists => mapValues(states, ({ value }) => toList(value));

/** A client with a session. It appends to lists by reading them and writing them back with a check. */
export class ListClient {
  readonly #driver: SimulatedDriver;
  readonly #log: ListLog;
  #session: string | undefined;
  /** The committed lists that the session token covers. */
  #seen: Lists = {};

  constructor(driver: SimulatedDriver, log: ListLog) {
    this.#driver = driver;
    this.#log = log;
  }

  /** Appends to some of the keys that it reads. The others are only checked, which is what write skew needs. */
  async write(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    const keys = sample(random, listKeys, sample(random, [1, 2, 2, 2, 3], 1)[0]!);
    const states = await this.#readForWrite(random, keys);
    if (!states) return;
    const written = keys.filter((_, at) => random.next() < (at === 0 ? 0.95 : 0.4));
    const newElements = () =>
      Array.from({ length: random.next() < 0.2 ? 2 : 1 }, this.#driver.newId);
    const appends = Object.fromEntries(written.map((ref) => [nameOf(ref), newElements()]));
    const reads = toLists(states);
    const checks = keys.map((ref) => ({
      ...ref,
      expect: expectation(random, states[nameOf(ref)]!),
    }));
    const writes = written.map((ref) => {
      const value = JSON.stringify([...reads[nameOf(ref)]!, ...appends[nameOf(ref)]!]);
      return { ...ref, kind: 'put', value } as const;
    });
    const isSingle = keys.length === 1 && writes.length === 1 && random.next() < 0.7;
    const name = `T${this.#driver.newId()}`;
    const submitted = await submit(this.#driver, random, (idempotencyKey) =>
      isSingle
        ? this.#compareAndSet({ checks, writes, idempotencyKey })
        : this.#driver.transact({ checks, writes, idempotencyKey }, this.#session),
    );
    const { response, start, end } = submitted;
    const failed = response?.failed.map(nameOf) ?? [];
    this.#log.transactions.push({ name, reads, appends, failed, ...submitted });
    if (!response) return;
    const guarantee = response.applied ? 'fresh' : 'committed';
    this.#record({ name: `the response to ${name}`, guarantee, start, end }, response);
    // The response can come before the intents are finished, so this read often meets one.
    if (response.applied && written[0]) await this.#get(written[0], sample(random, levels, 1)[0]!);
  }

  async read(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    const [roll, [level], [ref]] = [
      random.next(),
      sample(random, levels, 1),
      sample(random, listKeys, 1),
    ];
    if (roll < 0.4) await this.#snapshot(sample(random, listKeys, roll < 0.2 ? 4 : 2));
    else if (roll < 0.7) await this.#get(ref!, level!);
    else await this.#range(ref!.keyspace, level === 'LINEARIZABLE' ? 'QUORUM' : level!);
  }

  async #readForWrite(random: Random, keys: readonly KeyRef[]): Promise<States | undefined> {
    if (random.next() < 0.5) return this.#snapshot(keys);
    const [level] = sample(random, ['LINEARIZABLE', 'QUORUM', 'ONE'] as const, 1);
    const states = await Promise.all(keys.map((ref) => this.#get(ref, level!, false)));
    return states.includes(undefined) ? undefined : Object.assign({}, ...states);
  }

  #snapshot(keys: readonly KeyRef[]): Promise<States | undefined> {
    return this.#read({ name: 'snapshot', guarantee: 'strict' }, () =>
      this.#driver.snapshot(keys, this.#session),
    );
  }

  /** Concurrent reads stay outside the session, because their tokens would have to be joined. */
  #get(ref: KeyRef, level: Level, inSession = true): Promise<States | undefined> {
    const request = {
      op: 'read',
      name: 'get',
      keys: [ref],
      level,
      session: this.#session,
    } as const;
    const send = () =>
      this.#driver.send(request, async (store, options) => {
        const { entry, session } = await store.get(caller, ref, options);
        return toResponse(store, { entries: [entry], session });
      });
    return this.#read(this.#describe('get', level), send, inSession && level !== 'ONE');
  }

  #range(keyspace: string, level: Level): Promise<States | undefined> {
    const keys = listKeys.filter((ref) => ref.keyspace === keyspace);
    const absent = keys.map((ref) => [nameOf(ref), { value: undefined, context: '' }]);
    const request = { op: 'read', name: 'range', keys, level, session: this.#session } as const;
    const send = () =>
      this.#driver.send(request, async (store, options) => {
        const { edges, session } = await store.range(caller, { keyspace, first: 10 }, options);
        const { entries } = toResponse(store, {
          entries: edges.map(({ entry }) => entry),
          session,
        });
        return { entries: { ...Object.fromEntries(absent), ...entries }, session };
      });
    return this.#read(this.#describe('range', level), send, level !== 'ONE');
  }

  #describe(method: string, level: Level): Pick<Read, 'name' | 'guarantee' | 'session'> {
    const session = level === 'SESSION' ? this.#seen : {};
    return { name: `${method} at ${level}`, guarantee: guarantees[level], session };
  }

  #compareAndSet(args: TransactArguments): Promise<WriteResponse | Failure> {
    const { checks, writes, idempotencyKey } = args;
    const [{ keyspace, key, expect }, { value }] = [checks[0]!, writes[0] as { value: string }];
    const request = {
      op: 'write',
      name: 'compareAndSet',
      keys: checks,
      session: this.#session,
    } as const;
    return this.#driver.send(request, async (store, options) => {
      const write = { keyspace, key, expect, value, idempotencyKey };
      const { entry, session, applied } = await store.compareAndSet(caller, write, options);
      const failed = applied ? [] : checks;
      return { ...toResponse(store, { entries: [entry], session }), applied, failed };
    });
  }

  async #read(
    read: Pick<Read, 'name' | 'guarantee' | 'session'>,
    send: () => Promise<Response | Failure>,
    inSession = true,
  ): Promise<States | undefined> {
    const start = this.#driver.tick();
    const response = await send();
    if (!succeeded(this.#driver, response)) return undefined;
    const name = `${read.name} (${(start / 1e6).toFixed(1)} ms)`;
    this.#record({ ...read, name, start, end: this.#driver.tick() }, response, inSession);
    return response.entries;
  }

  #record(read: Omit<Read, 'lists'>, response: Response, inSession = true): void {
    const lists = toLists(response.entries);
    this.#log.reads.push({ ...read, lists });
    if (!inSession) return;
    this.#session = response.session;
    if (read.guarantee !== 'local') this.#seen = { ...this.#seen, ...lists };
  }
}

function expectation(random: Random, { value, context }: KeyState): Expectation {
  if (random.next() < 0.5) return { context };
  return value === undefined ? { absent: true } : { value: JSON.stringify(value) };
}
