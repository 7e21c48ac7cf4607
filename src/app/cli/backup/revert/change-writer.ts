import { RawJson } from '../../../../base/json/raw.ts';
import type { CliContext } from '../../context.ts';
import { FileError } from '../../transfer/decode.ts';
import {
  sendWrites,
  toFailure,
  type Duplicate,
  type Outcome,
  type Write,
} from '../../transfer/import/send-writes.ts';
import { isStored, storedVersions, ttlOf, type Version } from '../../transfer/import/versions.ts';
import { retryDelay, retryTimeoutMs } from '../../transfer/transient-errors.ts';
import { isNoop, toRow } from './decide.ts';
import type { Change } from './plan.ts';
import type { Target, Targets } from './targets.ts';

export type ChangeOutcome =
  | { readonly status: 'written' | 'changed' }
  | ({ readonly status: 'duplicate' } & Duplicate)
  /** The keyspace does not accept this value. Other keys can still be written. */
  | { readonly status: 'refused'; readonly problem: string }
  /** The revert must stop. `isUncertain` is true if some or all of the change may have been applied. */
  | { readonly status: 'failed'; readonly error: Error; readonly isUncertain: boolean };

export interface Writer {
  write(change: Change): Promise<ChangeOutcome>;
  /** Writes changes of one keyspace in a transaction, which lets them exchange unique values. */
  writeTogether(changes: readonly [Change, ...Change[]]): Promise<ChangeOutcome>;
}

/** `compareAndSet` deletes a key if its value is null. */
const deletion: Version = { json: 'null', expiresAtMs: Infinity };

const deleteMutation = `mutation ($keyspace: String!, $key: String!, $context: CausalContext, $idempotencyKey: String, $consistency: ConsistencyLevel) {
  delete(keyspace: $keyspace, key: $key, context: $context, idempotencyKey: $idempotencyKey, consistency: $consistency) { writeId } }`;
const transactMutation = `mutation ($checks: [TransactionCheck!], $writes: [TransactionWrite!], $idempotencyKey: String) {
  transact(checks: $checks, writes: $writes, idempotencyKey: $idempotencyKey, timeoutMs: 10000) { applied } }`;

/** Writes changes, each on the condition that its key is as the plan read it. */
export class ChangeWriter implements Writer {
  readonly #targets: Targets;
  readonly #ctx: Pick<CliContext, 'clock' | 'random'>;

  constructor(targets: Targets, ctx: Pick<CliContext, 'clock' | 'random'>) {
    this.#targets = targets;
    this.#ctx = ctx;
  }

  async write(change: Change): Promise<ChangeOutcome> {
    const target = await this.#targets.get(change.keyspace);
    const [oldest = deletion, ...siblings] = change.versions;
    const first = this.#toWrite(change, oldest);
    const result = await this.#settle(() =>
      target.mode === 'last-write-wins'
        ? this.#sendIfUnchanged(change, first, target)
        : send(first, target),
    );
    if (result.status !== 'written') return result;
    // These puts carry the plan's context, so they replace neither each other nor a client's write.
    for (const version of siblings) {
      const write = this.#toWrite(change, version);
      const next = await this.#settle(() => send(write, { ...target, mode: 'put' }));
      if (next.status === 'failed') return { ...next, isUncertain: true };
      if (next.status === 'refused')
        return { ...next, problem: `Only some of its versions were written. ${next.problem}` };
      if (next.status !== 'written') return next;
    }
    return result;
  }

  async writeTogether(changes: readonly [Change, ...Change[]]): Promise<ChangeOutcome> {
    const { client, keyspace } = await this.#targets.get(changes[0].keyspace);
    const toWrite = (change: Change): Write =>
      this.#toWrite(change, change.versions[0] ?? deletion);
    const first = toWrite(changes[0]);
    const variables = {
      checks: changes.map(({ key, context }) => ({ keyspace, key, expect: { context } })),
      writes: changes.map(toWrite).map(({ row: { key }, version, ttlSeconds, keepsExpiry }) => ({
        put: {
          keyspace,
          key,
          value: new RawJson(version.json),
          ttlSeconds,
          keepExpiry: keepsExpiry,
        },
      })),
      idempotencyKey: first.idempotencyKey,
    };
    return this.#settle(() =>
      client.request<{ transact: { applied: boolean } }>(transactMutation, variables).then(
        ({ transact }): Outcome => (transact.applied ? written : { status: 'changed' }),
        (error: unknown) => toFailure(error, first),
      ),
    );
  }

  #toWrite({ key, action, versions, context }: Change, version: Version): Write {
    const keepsExpiry = action === 'relinked' || isNoop(action);
    return {
      row: toRow(key, versions),
      version,
      read: { context, value: null, inConflict: false, siblings: [] },
      keepsExpiry,
      keepsChildren: action === 'restored',
      ttlSeconds: keepsExpiry ? undefined : ttlOf(version, this.#ctx.clock.nowMs()),
      idempotencyKey: `revert-${this.#ctx.random.uuid()}`,
    };
  }

  /** LAST_WRITE_WINS has no conditional write, so the key is read again just before each attempt. */
  async #sendIfUnchanged(change: Change, write: Write, target: Target): Promise<Outcome> {
    const { keyspace, key, context } = change;
    const stored = (await this.#targets.read(target, [key])).flatMap(({ current }) =>
      storedVersions(current),
    );
    if (JSON.stringify(stored) !== JSON.stringify(change.stored))
      return isStored(change.versions, stored, target) ? written : { status: 'changed' };
    if (write.version !== deletion) return send(write, target);
    const { idempotencyKey } = write;
    const variables = {
      keyspace,
      key,
      context,
      idempotencyKey,
      ...target.client.commonVariables(),
    };
    return target.client.request(deleteMutation, variables).then(
      () => written,
      (error: unknown) => toFailure(error, write),
    );
  }

  /** Repeats an idempotent attempt until it has an outcome, for up to a minute. */
  async #settle(attempt: () => Promise<Outcome>): Promise<ChangeOutcome> {
    const { clock } = this.#ctx;
    const deadlineMs = clock.monotonicMs() + retryTimeoutMs;
    for (let isUncertain = false; ;) {
      let outcome: Outcome;
      try {
        outcome = await attempt();
      } catch (error) {
        return { status: 'failed', error: error as Error, isUncertain };
      }
      if (outcome.status === 'written' || outcome.status === 'changed') return outcome;
      const { reason: error } = outcome;
      isUncertain ||= outcome.isUncertain;
      if (outcome.status === 'refused' && outcome.duplicate)
        return { ...outcome.duplicate, status: 'duplicate' };
      if (error instanceof FileError && !isUncertain)
        return { status: 'refused', problem: error.problem };
      if (outcome.status === 'refused' || clock.monotonicMs() > deadlineMs)
        return { status: 'failed', error, isUncertain };
      await clock.sleep(retryDelay(error));
    }
  }
}

const written: Outcome = { status: 'written', metConcurrent: false };

async function send(write: Write, target: Target): Promise<Outcome> {
  const [outcome] = await sendWrites([write], target);
  if (!outcome) throw new Error('a write has no outcome');
  return outcome;
}
