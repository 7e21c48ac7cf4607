import type { EntryKey } from '../keys/documents.ts';
import type { DocumentChange } from '../sync/json.ts';
import { labelOf, type ExpiryArguments } from './documents.ts';
import type { ReadSet } from './read-set.ts';
import { applyChanges, copyJson, WriteSet } from './write-set.ts';

/** The reads and writes of a transaction. Writes are buffered until the callback returns. */
export interface Transaction {
  /** Returns a key's value, or undefined if it does not exist. It sees the transaction's earlier writes. */
  readonly get: <Value = unknown>(keyspace: string, key: string) => Promise<Value | undefined>;
  /** Reads several keys in one request, as `get` calls inside `Promise.all` also do. */
  readonly getMany: <Value = unknown>(
    keyspace: string,
    keys: readonly string[],
  ) => Promise<(Value | undefined)[]>;
  /** Replaces a key's value. The key keeps its expiry unless you pass `ttlSeconds` or `keepExpiry: false`. */
  readonly put: (keyspace: string, key: string, value: unknown, options?: ExpiryArguments) => void;
  /** Changes parts of a document in a MERGE keyspace, without reading it. */
  readonly update: (
    keyspace: string,
    key: string,
    changes: DocumentChange | readonly DocumentChange[],
    options?: ExpiryArguments,
  ) => void;
  readonly delete: (keyspace: string, key: string) => void;
}

/** One run of a transaction's callback. */
export class Attempt {
  readonly reads: ReadSet;
  readonly writes = new WriteSet();
  /** How long the callback ran, including its reads. */
  callbackMs = 0;
  #pendingReads = 0;
  #hasEnded = false;

  constructor(reads: ReadSet) {
    this.reads = reads;
  }

  async run<Result>(callback: (tx: Transaction) => Result | Promise<Result>): Promise<Result> {
    const startedAt = Date.now();
    try {
      const result = await callback(this.#createTransaction());
      // The code that waits for such a read would write too late, and the commit would lack those writes.
      if (this.#pendingReads > 0)
        throw new Error(
          'The transaction callback returned while a read was in flight, so nothing was written. Await every tx.get() and tx.getMany().',
        );
      return result;
    } finally {
      this.#hasEnded = true;
      this.callbackMs = Date.now() - startedAt;
    }
  }

  #createTransaction(): Transaction {
    const get = async <Value>(keyspace: string, key: string) =>
      (await this.#get(this.#keyOf(keyspace, key))) as Value | undefined;
    return {
      get,
      getMany: <Value>(keyspace: string, keys: readonly string[]) =>
        Promise.all(keys.map((key) => get<Value>(keyspace, key))),
      put: (keyspace, key, value, options = {}) =>
        this.writes.put(this.#keyOf(keyspace, key), value, options),
      update: (keyspace, key, changes, options = {}) =>
        this.writes.update(this.#keyOf(keyspace, key), [changes].flat(), options),
      delete: (keyspace, key) => this.writes.delete(this.#keyOf(keyspace, key)),
    };
  }

  #keyOf(keyspace: string, key: string): EntryKey {
    if (this.#hasEnded)
      throw new Error(
        `Cannot use ${labelOf({ keyspace, key })}: the transaction has ended. Use tx only before its callback returns.`,
      );
    return { keyspace, key };
  }

  async #get(key: EntryKey): Promise<unknown> {
    const written = this.writes.get(key);
    if (written && !written.changes) return copyJson(written.value);
    this.#pendingReads++;
    const { value, inConflict } = await this.reads.read(key).finally(() => this.#pendingReads--);
    if (inConflict)
      throw new Error(
        `Cannot read ${labelOf(key)}: it has conflicting versions. Replace them with a put first.`,
      );
    return copyJson(applyChanges(key, value ?? undefined, written?.changes ?? []));
  }
}
