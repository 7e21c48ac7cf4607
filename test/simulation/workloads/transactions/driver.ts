import type { Resolution } from '../../../../src/replication/coordinator/unknown-outcome/resolve.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { KeyRef, TransactArguments, WriteRef } from '../../../../src/data/service/store.ts';
import type { Outcome } from '../../checkers/transactions/history.ts';
import { Failure, faultCodes, type Driver as IndexDriver } from '../indexes/driver.ts';

export interface KeyState {
  /** Undefined if the key is absent. */
  readonly value: unknown;
  readonly context: string;
}

export interface Response {
  /** By `nameOf`. */
  readonly entries: Readonly<Record<string, KeyState>>;
  readonly session: string;
  /** Set if the keys are held. */
  readonly ticket?: string | undefined;
}

export interface WriteResponse extends Response {
  readonly applied: boolean;
  readonly failed: readonly KeyRef[];
}

/** A failure whose outcome `resolveWrite` can determine. */
export class Uncertain extends Failure {
  readonly write: WriteRef;

  constructor(message: string, write: WriteRef) {
    super('WRITE_UNCERTAIN', false, message);
    this.write = write;
  }
}

/** A UNIQUE_VIOLATION error. */
export class NameTaken extends Failure {
  readonly keys: { readonly key: string; readonly existingKey: string };

  constructor(message: string, keys: NameTaken['keys']) {
    super('UNIQUE_VIOLATION', true, message);
    this.keys = keys;
  }
}

/** Connects a workload to a cluster: simulated or, in the soak test, real. Each request may use any gateway. */
export interface Driver extends Pick<IndexDriver, 'tick' | 'sleep' | 'admit' | 'newId' | 'report'> {
  snapshot(keys: readonly KeyRef[], session?: string): Promise<Response | Failure>;
  /** A snapshot that holds its keys. */
  hold(keys: readonly KeyRef[]): Promise<Response | Failure>;
  transact(args: TransactArguments, session?: string): Promise<WriteResponse | Failure>;
  resolveWrite(write: WriteRef): Promise<Resolution | Failure>;
}

export const nameOf = ({ keyspace, key }: KeyRef): string => `${keyspace}/${key}`;

/** Returns whether a request succeeded, and reports a failure that no fault explains. */
export function succeeded<T>(driver: Driver, result: T | Failure): result is T {
  if (!(result instanceof Failure)) return true;
  if (!faultCodes.includes(result.code) && !(result instanceof NameTaken))
    driver.report(`a request failed in a way that no fault explains: ${result.message}`);
  return false;
}

export interface Submitted extends Outcome {
  readonly response?: WriteResponse;
  /** Set if the outcome can still be resolved, or be resolved again. */
  readonly write?: WriteRef;
}

/** Sends a write. Half of the writes have an idempotency key, and are retried while their outcome is unknown. */
export async function submit(
  driver: Driver,
  random: Random,
  send: (idempotencyKey: string | undefined) => Promise<WriteResponse | Failure>,
): Promise<Submitted> {
  const idempotencyKey = random.next() < 0.5 ? random.uuid() : undefined;
  const start = driver.tick();
  let write: WriteRef | undefined;
  for (let attempt = 1; attempt <= (idempotencyKey ? 3 : 1); attempt += 1) {
    const result = await send(idempotencyKey);
    const known = { start, end: driver.tick(), ...(write && { write }) };
    if (succeeded(driver, result)) {
      const status = result.applied ? 'committed' : 'aborted';
      return { ...known, status, response: result, evidence: `attempt ${attempt}` };
    }
    // A retry that certainly failed does not settle the earlier attempts.
    if (result.isCertain && attempt === 1)
      return { ...known, status: 'aborted', evidence: result.code };
    if (result instanceof Uncertain) write = result.write;
  }
  const unknown: Submitted = { status: 'unknown', start, end: Infinity, ...(write && { write }) };
  return random.next() < 0.5 ? resolve(driver, unknown) : unknown;
}

/** Calls `resolveWrite` if the write has an ID. The verdict settles an unknown outcome, and must match a known one. */
export async function resolve<T extends Submitted>(driver: Driver, submitted: T): Promise<T> {
  const { write, status, evidence } = submitted;
  if (!write) return submitted;
  const verdict = await driver.resolveWrite(write);
  if (!succeeded(driver, verdict)) return submitted;
  const resolved = verdict === 'NEVER' ? 'aborted' : 'committed';
  if (status === 'unknown')
    return { ...submitted, status: resolved, end: driver.tick(), evidence: verdict };
  if (status !== resolved)
    driver.report(`a write to ${nameOf(write)} was ${status} (${evidence}), and then ${verdict}`);
  return submitted;
}

/** Takes a snapshot after the faults have ended. It retries, because the first calls may use broken connections. */
export async function finalSnapshot(driver: Driver, keys: readonly KeyRef[]): Promise<Response> {
  for (let attempt = 1; ; attempt += 1) {
    const result = await driver.snapshot(keys);
    if (succeeded(driver, result)) return result;
    if (attempt === 30) throw new Error(`the final snapshot failed: ${result.message}`);
    await driver.sleep(1_000);
  }
}

/** Returns `count` different items in random order. */
export function sample<T>(random: Random, items: readonly T[], count: number): readonly T[] {
  const rest = [...items];
  const draw = () => rest.splice(Math.floor(random.next() * rest.length), 1);
  return Array.from({ length: count }, draw).flat();
}

export function mapValues<A, B>(
  record: Readonly<Record<string, A>>,
  map: (value: A) => B,
): Record<string, B> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]));
}
