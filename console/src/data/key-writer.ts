import { backoffMs } from '../../../packages/client/src/backoff.ts';
import { gatewayNowMs, isUncertain, RequestError, type Send } from '../api/client.ts';
import {
  CompareAndSetDocument,
  DeleteDocument,
  KeyDocument,
  PolicyDocument,
  PutDocument,
  RestoreParentDocument,
  type ConsistencyLevel,
  type ReceiptFragment,
  type StateFragment,
  type TypedDocumentString,
} from '../api/operations.generated.ts';
import { expiryArguments, type Expiry } from './expiry.ts';
import { guardOf, wouldOverwrite } from './guard.ts';

export interface Write {
  readonly keyspace: string;
  readonly key: string;
  /** The new value as JSON text, or null to delete the key. */
  readonly json: string | null;
  /** The state that the user saw, which the write may replace. Undefined if the page did not show the key. */
  readonly baseState: StateFragment | undefined;
  readonly level: ConsistencyLevel;
  readonly expiry?: Expiry;
  /** Sends a single attempt without an idempotency key, because a write with one always waits for a majority. */
  readonly withoutRetry?: boolean;
  /** Makes a deleted record stop the cascade of its deletion instead of finishing it. It needs compare-and-set. */
  readonly keepsChildren?: boolean;
}

/** The result of a write, with the key's state afterward. */
export type WriteResult =
  | { readonly kind: 'written'; readonly current: StateFragment; readonly receipt: ReceiptFragment }
  | Rejection;

/** The key has changed. If `isUncertain` is set, an earlier attempt of this write may have changed it. */
export interface Rejection {
  readonly kind: 'rejected';
  readonly current: StateFragment;
  readonly isUncertain: boolean;
}

/** A generated mutation of a model. It must declare `$consistency` and `$idempotencyKey`. */
export interface RecordMutation<Payload = { id: string }> {
  readonly document: TypedDocumentString<{ record: Payload }, Record<string, unknown>>;
  readonly variables: Readonly<Record<string, unknown>>;
}

export type RecordResult = { readonly kind: 'written'; readonly key: string } | Rejection;

/** A write whose outcome is not yet known. Retries must use identical arguments to be deduplicated. */
interface Pending {
  readonly fingerprint: string;
  readonly idempotencyKey: string | undefined;
  readonly expiry: ReturnType<typeof expiryArguments>;
  /** The error from an attempt that may have been applied. */
  uncertain?: RequestError;
}

const maxRetries = 2;
const backoff = { firstMs: 250, maxMs: 1_000, factor: 4 };
const retriedCodes = new Set(['UNREACHABLE', 'WRITE_UNCERTAIN', 'CONTENDED']);
const changedCodes = new Set(['CONFLICT', 'NOT_FOUND']);
const weakerReadCodes = new Set(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT', 'LEVEL_NOT_ALLOWED']);

/**
 * Sends the console's data writes. It avoids overwriting unseen versions (see `Guard`), and reuses the idempotency key
 * for automatic retries and for resubmissions of the same write.
 */
export class KeyWriter {
  readonly #request: Send;
  readonly #sleep: (ms: number) => Promise<void>;
  #pending: Pending | undefined;

  constructor(send: Send, sleep: (ms: number) => Promise<void>) {
    this.#request = send;
    this.#sleep = sleep;
  }

  /** Sends a write, with retries. If any attempt may have been applied, a failure throws that attempt's error. */
  write(write: Write): Promise<WriteResult> {
    return this.#withRetries(write, (pending) => this.#attempt(write, pending));
  }

  /** Like `write`, but sends `mutation`, which must have the effect that `write` describes. */
  writeRecord(write: Write, mutation: RecordMutation): Promise<RecordResult> {
    return this.#withRetries(write, (pending) => this.#attemptRecord(write, mutation, pending));
  }

  async #withRetries<Result extends { readonly kind: 'written' } | Rejection>(
    write: Write,
    attempt: (pending: Pending) => Promise<Result>,
  ): Promise<Result> {
    const pending = this.#getOrCreatePending(write);
    for (let retry = 0; ; retry++) {
      try {
        const result = await attempt(pending);
        if (result.kind === 'written' || !result.isUncertain) this.reset();
        return result;
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        const canRetry = !write.withoutRetry && retry < maxRetries && retriedCodes.has(error.code);
        if (!canRetry) throw pending.uncertain ?? error;
        await this.#sleep(backoffMs(retry, backoff));
      }
    }
  }

  /**
   * Gives the next write a new idempotency key. This is required after `resolveWrite` returns NEVER, which permanently
   * fences the old key.
   */
  reset(): void {
    this.#pending = undefined;
  }

  #getOrCreatePending(write: Write): Pending {
    const fingerprint = JSON.stringify({ ...write, baseState: write.baseState?.context });
    if (this.#pending?.fingerprint !== fingerprint)
      this.#pending = {
        fingerprint,
        idempotencyKey: write.withoutRetry ? undefined : randomKey(),
        expiry: expiryArguments(write.expiry, write.baseState, gatewayNowMs()),
      };
    return this.#pending;
  }

  async #attempt(write: Write, pending: Pending): Promise<WriteResult> {
    // The keyspace may have been recreated with a different policy since the page loaded.
    const { keyspace } = await this.#request(PolicyDocument, { keyspace: write.keyspace });
    const guard = guardOf(keyspace?.conflicts ?? 'LAST_WRITE_WINS', write.level);
    if (guard === 'check-key' || guard === 'check-members') {
      const current = await this.#readLatest(write, keyspace?.minimumReadLevel).catch(
        ignoreForbidden,
      );
      if (current && wouldOverwrite(guard, { ...write, current }))
        return { kind: 'rejected', current, isUncertain: pending.uncertain !== undefined };
    }
    return trackUncertainty(
      pending,
      guard === 'compare-and-set'
        ? this.#compareAndSet(write, pending)
        : this.#putOrDelete(write, pending),
    );
  }

  async #attemptRecord(
    write: Write,
    { document, variables }: RecordMutation,
    pending: Pending,
  ): Promise<RecordResult> {
    const reject = (current: StateFragment): Rejection => ({
      kind: 'rejected',
      current,
      isUncertain: pending.uncertain !== undefined,
    });
    // The gateway itself checks a context, and that a new record's ID is unused.
    if (write.baseState && !('context' in variables)) {
      const current = await this.#readLatest(write, write.level).catch(ignoreForbidden);
      if (current && wouldOverwrite('check-key', { ...write, current })) return reject(current);
    }
    const { idempotencyKey } = pending;
    const sent = this.#request(document, {
      ...variables,
      consistency: write.level,
      idempotencyKey,
    });
    try {
      return { kind: 'written', key: (await trackUncertainty(pending, sent)).record.id };
    } catch (error) {
      if (!(error instanceof RequestError && changedCodes.has(error.code))) throw error;
      // A derived ID can be taken although the form has not named it.
      if (write.key === '') throw error;
      const current = await this.#readLatest(write, write.level).catch(ignoreForbidden);
      if (!current) throw error;
      return reject(current);
    }
  }

  /** Reads at the strongest available level, because a write at ONE may have reached only one replica. */
  async #readLatest(
    { keyspace, key }: Write,
    weakest: ConsistencyLevel = 'ONE',
  ): Promise<StateFragment> {
    const read = async (consistency: ConsistencyLevel): Promise<StateFragment> =>
      (await this.#request(KeyDocument, { keyspace, key, consistency })).get.entry.current;
    for (const level of ['ALL', 'QUORUM'] as const) {
      try {
        return await read(level);
      } catch (error) {
        if (!(error instanceof RequestError && weakerReadCodes.has(error.code))) throw error;
      }
    }
    return read(weakest);
  }

  async #compareAndSet(write: Write, { idempotencyKey, expiry }: Pending): Promise<WriteResult> {
    const { keyspace, key, json, baseState } = write;
    const document = write.keepsChildren ? RestoreParentDocument : CompareAndSetDocument;
    const { compareAndSet } = await this.#request(document, {
      keyspace,
      key,
      ...expiry,
      ...(json !== null && { json }),
      ...(idempotencyKey !== undefined && { idempotencyKey }),
      expect: baseState ? { context: baseState.context } : { absent: true },
    });
    const { applied, entry, receipt } = compareAndSet;
    return applied
      ? { kind: 'written', current: entry.current, receipt }
      : { kind: 'rejected', current: entry.current, isUncertain: false };
  }

  async #putOrDelete(write: Write, { idempotencyKey, expiry }: Pending): Promise<WriteResult> {
    const { keyspace, key, json, baseState, level } = write;
    const variables = {
      keyspace,
      key,
      consistency: level,
      ...(baseState && { context: baseState.context }),
      ...(idempotencyKey !== undefined && { idempotencyKey }),
    };
    const { entry, receipt } =
      json === null
        ? (await this.#request(DeleteDocument, variables)).delete
        : (await this.#request(PutDocument, { ...variables, ...expiry, json })).put;
    return { kind: 'written', current: entry.current, receipt };
  }
}

/** Remembers the error of an attempt that may have been applied, preferring one that has a write ID. */
async function trackUncertainty<Result>(pending: Pending, sent: Promise<Result>): Promise<Result> {
  try {
    return await sent;
  } catch (error) {
    const hasWriteId = typeof pending.uncertain?.details['writeId'] === 'string';
    if (error instanceof RequestError && isUncertain(error) && !hasWriteId)
      pending.uncertain = error;
    throw error;
  }
}

/** Access rules can let a user write a key without reading it. The gateway then decides on the write alone. */
function ignoreForbidden(error: unknown): undefined {
  if (error instanceof RequestError && error.code === 'FORBIDDEN') return undefined;
  throw error;
}

/** Returns a UUIDv7, from which the gateway derives record IDs that sort by time. */
export function randomKey(): string {
  const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0');
  const random = Array.from(crypto.getRandomValues(new Uint8Array(9)), (byte) => hex(byte, 2));
  const digits = hex(Math.floor(gatewayNowMs()), 12) + random.join('');
  return digits.replace(/(.{8})(.{4})(.{3})(.{3})/, '$1-$2-7$3-8$4-');
}
