import { StoreError } from '../../../../src/base/errors.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import { currentVersion } from '../../../../src/data/service/entry.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type {
  ConsistencyOptions,
  Entry,
  KeyRef,
  Store,
  WriteRef,
} from '../../../../src/data/service/store.ts';
import type { Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { Failure } from '../indexes/driver.ts';
import { toFailure } from '../indexes/simulated-driver.ts';
import { caller } from '../writer.ts';
import { nameOf, NameTaken, sample, Uncertain, type Driver, type Response } from './driver.ts';
import type { TransactionFaults } from './faults.ts';

interface Request {
  readonly op: 'read' | 'write';
  /** The method and its keys, for the trace and the history. */
  readonly name: string;
  readonly keys: readonly KeyRef[];
  readonly level?: LevelName;
  readonly session?: string | undefined;
}

/** Sends the transaction workloads' requests to the simulated gateways. */
export class SimulatedDriver implements Driver {
  readonly #world: World;
  readonly #faults: TransactionFaults;
  readonly #random: Random;

  constructor(world: World, faults: TransactionFaults) {
    this.#world = world;
    this.#faults = faults;
    this.#random = world.randomFor('transaction requests');
  }

  snapshot: Driver['snapshot'] = (keys, session) =>
    this.send({ op: 'read', name: 'snapshot', keys, session }, async (store, options) =>
      toResponse(store, await store.snapshot(caller, { keys }, options)),
    );

  hold: Driver['hold'] = (keys) =>
    this.send({ op: 'read', name: 'hold', keys }, async (store, options, gateway) => {
      const result = await store.snapshot(caller, { keys, hold: keys }, options);
      this.#faults.afterHold(gateway);
      return { ...toResponse(store, result), ticket: result.ticket };
    });

  transact: Driver['transact'] = (args, session) => {
    const keys = [...args.writes, ...args.checks];
    return this.send(
      { op: 'write', name: 'transact', keys, session },
      async (store, options, at) => {
        const result = await this.#faults.during(at, keys, () =>
          store.transact(caller, args, options),
        );
        return { ...toResponse(store, result), applied: result.applied, failed: result.failed };
      },
    );
  };

  resolveWrite: Driver['resolveWrite'] = (write) =>
    this.send({ op: 'write', name: 'resolveWrite', keys: [write] }, (store, options) =>
      store.resolveWrite(caller, write, options),
    );

  tick = (): number => this.#world.history.tick();
  sleep = (delayMs: number): Promise<void> => this.#world.sleep(delayMs);
  admit = (): boolean => this.#world.admit();
  newId = (): number => this.#world.newValue();
  report = (problem: string): void => void this.#world.problems.push(problem);

  /** Returns any gateway that is running. */
  gateway(): Gateway {
    const running = this.#world.gateways.filter(({ process }) => process.alive);
    return sample(this.#random, running, 1)[0]!;
  }

  /** Runs a request, and records it in the world's history for the check that requests end in time. */
  async send<T>(
    { op, name, keys, level, session }: Request,
    call: (store: Store, options: ConsistencyOptions, gateway: Gateway) => Promise<T>,
  ): Promise<T | Failure> {
    const world = this.#world;
    const gateway = this.gateway();
    const timeoutMs = world.options.requestMs;
    const key = `${name} ${[...new Set(keys.map(nameOf))].join(' ')}`;
    const line = { op, key, level: level ?? 'LINEARIZABLE', timeoutMs, gateway: gateway.name };
    const operation = world.history.begin({ process: world.newProcess(), ...line });
    world.note(`client ${operation.process} ${key} at ${line.level} at ${gateway.name}`);
    const startMs = world.schedule.nowMs;
    const result = await gateway
      .ask((store) => call(store, { level, session, timeoutMs }, gateway))
      .catch((error: unknown) => toDetailedFailure(error, keys[0]!));
    operation.tookMs = world.schedule.nowMs - startMs;
    if (result instanceof Failure) operation.code = result.code;
    const isUnknown = result instanceof Failure && op === 'write' && !result.isCertain;
    if (!isUnknown)
      Object.assign(operation, { status: operation.code ? 'fail' : 'ok', end: this.tick() });
    if (world.trace.isOn) world.note(`client ${operation.process} gets ${formatResult(result)}`);
    return result;
  }
}

export function toResponse(
  store: Store,
  { entries, session }: { entries: readonly Entry[]; session: string },
): Response {
  const states = entries.map((entry) => [
    nameOf({ keyspace: entry.keyspace.name, key: entry.key }),
    { value: valueOf(entry), context: store.contextOf(entry, caller) },
  ]);
  return { entries: Object.fromEntries(states), session };
}

/** These keyspaces are written only by consensus, so a key never has two values. */
export function valueOf(entry: Entry): unknown {
  const text = currentVersion(entry)?.value;
  if (!text && entry.live.length > 0) throw new Error(`${entry.key} has conflicting values`);
  return text ? JSON.parse(text) : undefined;
}

function toDetailedFailure(error: unknown, first: KeyRef): Failure {
  if (!(error instanceof StoreError)) return toFailure(error);
  const details = error.details as Partial<WriteRef & NameTaken['keys']>;
  const { keyspace = first.keyspace, key = first.key, writeId, existingKey } = details;
  if (error.code === 'UNIQUE_VIOLATION' && error.outcome === 'NONE' && existingKey !== undefined)
    return new NameTaken(error.message, { key, existingKey });
  if (error.code === 'WRITE_UNCERTAIN' && writeId !== undefined)
    return new Uncertain(error.message, { keyspace, key, writeId });
  return toFailure(error);
}

function formatResult(result: unknown): string {
  const isToken = (name: string) => ['context', 'session', 'ticket'].includes(name);
  return JSON.stringify(result, (name, value: unknown) => (isToken(name) ? undefined : value));
}
