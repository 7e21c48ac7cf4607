import { isDenied } from '../access.ts';
import { asError } from '../errors.ts';
import type { EntryKey } from '../keys/documents.ts';
import { sameJson } from '../sync/json.ts';
import {
  idOf,
  labelOf,
  type Expectation,
  type SnapshotNode,
  type TransactionCheck,
  type TransactPayload,
} from './documents.ts';
import type { Read, Reader, States } from './reader.ts';
import { keyOf } from './transact.ts';

/** The maximum number of keys in a snapshot. */
const maxKeys = 100;

/** The keys that made an attempt fail, and what is known of the states that they have now. */
export interface Conflict {
  readonly changed: readonly EntryKey[];
  readonly latest?: States;
}

/** The keys that one run of a transaction's callback has read. Each key is fetched at most once. */
export class ReadSet {
  readonly #reader: Reader;
  readonly #states = new Map<string, Promise<States>>();
  readonly #seen = new Map<string, Read>();
  readonly #sources = new Set<States>();
  #likelyKeys: readonly EntryKey[];
  #batch: { readonly keys: EntryKey[]; readonly states: Promise<States> } | undefined;
  /** The first error of a read. It fails the attempt even if the callback catches it. */
  error: Error | undefined;

  /**
   * `likelyKeys` are the reads of the previous attempt. Those that are not `known` are fetched with the first request,
   * so that a retry usually needs at most one.
   */
  constructor(reader: Reader, likelyKeys: readonly EntryKey[], known: States | undefined) {
    this.#reader = reader;
    this.#likelyKeys = likelyKeys;
    // A commit's entries also cover keys that it only wrote, which look absent to a user who may not read them.
    for (const id of likelyKeys.map(idOf))
      if (known?.reads.has(id)) this.#states.set(id, Promise.resolve(known));
  }

  /** True if the reads are known to describe one moment. */
  get isOneMoment(): boolean {
    return this.#sources.size <= 1 && [...this.#sources].every(({ isOneMoment }) => isOneMoment);
  }

  get keys(): EntryKey[] {
    return [...this.#seen.values()].map(keyOf);
  }

  get checks(): TransactionCheck[] {
    return [...this.#seen.values()].map((read) => ({ ...keyOf(read), expect: expectation(read) }));
  }

  /** Returns a key's state. Reads that start in the same tick share their requests. */
  async read(key: EntryKey): Promise<SnapshotNode['current']> {
    const states = await (this.#states.get(idOf(key)) ?? this.#enqueue(key));
    const read = states.reads.get(idOf(key));
    if (!read) throw new Error(`The gateway's response lacks ${labelOf(key)}.`);
    this.#seen.set(idOf(key), read);
    this.#sources.add(states);
    return read.current;
  }

  /**
   * Compares the reads with a snapshot, unless they came from one. Comparing values is enough, because the callback
   * sees nothing else.
   */
  async findStale(): Promise<Conflict | undefined> {
    if (this.isOneMoment) return undefined;
    const seen = [...this.#seen];
    const latest = await this.#reader.snapshot(this.keys);
    const changed = seen
      .filter(([id, read]) => !sameState(read, latest.reads.get(id)))
      .map(([, read]) => keyOf(read));
    return changed.length > 0 ? { changed, latest } : undefined;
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

  #enqueue(key: EntryKey): Promise<States> {
    if (!this.#batch) {
      const keys: EntryKey[] = [];
      const states = Promise.resolve().then(() => this.#send(keys));
      states.catch((error: unknown) => (this.error ??= asError(error)));
      this.#batch = { keys, states };
    }
    this.#batch.keys.push(key);
    this.#states.set(idOf(key), this.#batch.states);
    return this.#batch.states;
  }

  async #send(keys: readonly EntryKey[]): Promise<States> {
    const extra = this.#likelyKeys
      .filter((key) => !this.#states.has(idOf(key)))
      .slice(0, Math.max(0, maxKeys - keys.length));
    this.#likelyKeys = [];
    this.#batch = undefined;
    const states = await this.#reader.read([...keys, ...extra]).catch((error: unknown) => {
      // The user may have lost access to a key that this attempt does not need.
      if (extra.length === 0 || !isDenied(error)) throw error;
      return this.#reader.read(keys);
    });
    for (const id of states.reads.keys())
      if (!this.#states.has(id)) this.#states.set(id, Promise.resolve(states));
    return states;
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
