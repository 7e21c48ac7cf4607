import { isDenied } from '../access.ts';
import { asError } from '../errors.ts';
import type { EntryKey } from '../keys/documents.ts';
import { sameJson } from '../sync/json.ts';
import type { Connection } from './connection.ts';
import {
  idOf,
  labelOf,
  snapshotQuery,
  type Expectation,
  type SnapshotNode,
  type TransactionCheck,
  type TransactPayload,
} from './documents.ts';
import { keyOf } from './transact.ts';

/** The maximum number of keys in a snapshot. */
const maxKeys = 100;

interface Read extends SnapshotNode {
  /** False if the transport may have rounded numbers in the value. */
  readonly isExact: boolean;
}

type Snapshot = ReadonlyMap<string, Read>;

/** The keys that one run of a transaction's callback has read. Each key is fetched once. */
export class ReadSet {
  readonly #connection: Connection;
  readonly #snapshots = new Map<string, Promise<Snapshot>>();
  readonly #seen = new Map<string, Read>();
  readonly #sources = new Set<Snapshot>();
  #likelyKeys: readonly EntryKey[];
  #batch: { readonly keys: EntryKey[]; readonly snapshot: Promise<Snapshot> } | undefined;
  /** The first error of a read. It fails the attempt even if the callback catches it. */
  error: Error | undefined;

  /** The first request also fetches `likelyKeys`, so that a retry usually needs only one snapshot. */
  constructor(connection: Connection, likelyKeys: readonly EntryKey[]) {
    this.#connection = connection;
    this.#likelyKeys = likelyKeys;
  }

  get keys(): EntryKey[] {
    return [...this.#seen.values()].map(keyOf);
  }

  get checks(): TransactionCheck[] {
    return [...this.#seen.values()].map((read) => ({ ...keyOf(read), expect: expectation(read) }));
  }

  /** Returns a key's state. Reads that start in the same tick share one snapshot. */
  async read(key: EntryKey): Promise<SnapshotNode['current']> {
    const snapshot = await (this.#snapshots.get(idOf(key)) ?? this.#enqueue(key));
    const read = snapshot.get(idOf(key));
    if (!read) throw new Error(`The gateway's snapshot lacks ${labelOf(key)}.`);
    this.#seen.set(idOf(key), read);
    this.#sources.add(snapshot);
    return read.current;
  }

  /**
   * Returns the keys that prevent the reads from describing one moment. Comparing values is enough, because the
   * callback sees nothing else.
   */
  async findStale(): Promise<EntryKey[]> {
    if (this.#sources.size <= 1) return [];
    const seen = [...this.#seen];
    const latest = await this.#fetch(this.keys);
    return seen
      .filter(([id, read]) => !sameState(read, latest.get(id)))
      .map(([, read]) => keyOf(read));
  }

  /** Throws if a check failed although its key is unchanged. The transport then rounded a number, and always will. */
  rejectRoundedReads({ failed, entries }: TransactPayload): void {
    for (const entry of entries) {
      const read = this.#seen.get(idOf(entry));
      if (!read || read.isExact || !failed.some((key) => idOf(key) === idOf(entry))) continue;
      if (sameState(read, entry) && read.current.updatedAt === entry.current.updatedAt)
        throw new RangeError(
          `The value of ${labelOf(entry)} has a number that this client would round, so nothing was written. Store the number as a string, or create the client with connect() in a runtime that has JSON.rawJSON.`,
        );
    }
  }

  #enqueue(key: EntryKey): Promise<Snapshot> {
    if (!this.#batch) {
      const keys: EntryKey[] = [];
      const snapshot = Promise.resolve().then(() => this.#send(keys));
      snapshot.catch((error: unknown) => (this.error ??= asError(error)));
      this.#batch = { keys, snapshot };
    }
    this.#batch.keys.push(key);
    this.#snapshots.set(idOf(key), this.#batch.snapshot);
    return this.#batch.snapshot;
  }

  async #send(keys: readonly EntryKey[]): Promise<Snapshot> {
    const extra = this.#likelyKeys
      .filter((key) => !this.#snapshots.has(idOf(key)))
      .slice(0, Math.max(0, maxKeys - keys.length));
    this.#likelyKeys = [];
    this.#batch = undefined;
    const snapshot = await this.#fetch([...keys, ...extra]).catch((error: unknown) => {
      // The user may have lost access to a key that this attempt does not need.
      if (extra.length === 0 || !isDenied(error)) throw error;
      return this.#fetch(keys);
    });
    for (const id of snapshot.keys())
      if (!this.#snapshots.has(id)) this.#snapshots.set(id, Promise.resolve(snapshot));
    return snapshot;
  }

  async #fetch(keys: readonly EntryKey[]): Promise<Snapshot> {
    const { data, exact } = await this.#connection.request(snapshotQuery, { keys });
    const isExact = exact !== undefined;
    const { entries } = (exact ?? data).snapshot;
    return new Map(entries.map((entry) => [idOf(entry), { ...entry, isExact }]));
  }
}

/**
 * Prefers a context, which is small. A context does not notice that the key has expired or that the client rounded a
 * number, and a comparison of values notices both.
 */
function expectation({ current, isExact }: Read): Expectation {
  const { exists, value, context, expiresAt } = current;
  if (!exists) return { absent: true };
  return value === null || (isExact && expiresAt === null) ? { context } : { value };
}

function sameState({ current }: SnapshotNode, other: SnapshotNode | undefined): boolean {
  return current.exists === other?.current.exists && sameJson(current.value, other.current.value);
}
