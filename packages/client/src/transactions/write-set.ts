import type { EntryKey } from '../keys/documents.ts';
import { numberAt, parsePointer } from '../sync/json-pointer.ts';
import { boundsOf, pointerOf, withChanges, type DocumentChange } from '../sync/json.ts';
import { expiryOf } from '../keys/plan-write.ts';
import { idOf, labelOf, type ExpiryArguments, type TransactionWrite } from './documents.ts';
import { isExactNumber, parseExact, stringifyExact } from '../exact-json.ts';

/** A buffered write: changes to the stored document, or else a new value. An undefined value deletes the key. */
export interface BufferedWrite {
  readonly key: EntryKey;
  readonly value?: unknown;
  readonly changes?: readonly DocumentChange[];
  readonly expiry: ExpiryArguments;
}

/** The writes of one run of a transaction's callback, combined into one write per key. */
export class WriteSet {
  readonly #writes = new Map<string, BufferedWrite>();

  get writes(): TransactionWrite[] {
    return [...this.#writes.values()].map(({ key, value, changes, expiry }) => {
      if (changes) return { update: { ...key, changes, ...expiry } };
      if (value === undefined) return { delete: key };
      // The checks protect the keys that were read. Without `overwrite`, a MERGE keyspace could keep old members.
      return { put: { ...key, value, overwrite: true, ...expiry } };
    });
  }

  get(key: EntryKey): BufferedWrite | undefined {
    return this.#writes.get(idOf(key));
  }

  put(key: EntryKey, input: unknown, options: ExpiryArguments): void {
    const value = copyJson(input ?? null);
    if (value === null)
      throw new TypeError(
        `Cannot put ${String(input)} in ${labelOf(key)}. Use tx.delete() to delete the key.`,
      );
    this.#replace({ key, value, expiry: this.#expiry(key, options) });
  }

  update(key: EntryKey, input: readonly DocumentChange[], options: ExpiryArguments): void {
    if (input.length === 0) return;
    const earlier = this.get(key);
    const changes = copyJson(input);
    const content =
      earlier && !earlier.changes
        ? { value: applyChanges(key, earlier.value, changes) }
        : { changes: [...(earlier?.changes ?? []), ...changes] };
    this.#writes.set(idOf(key), { key, ...content, expiry: this.#expiry(key, options) });
  }

  delete(key: EntryKey): void {
    this.#replace({ key, expiry: {} });
  }

  #replace(write: BufferedWrite): void {
    if (this.get(write.key)?.changes?.some(boundsOf))
      throw new TypeError(
        `Cannot replace ${labelOf(write.key)} after an increment with a bound, which would then not be checked. Read the key and check the value instead.`,
      );
    this.#writes.set(idOf(write.key), write);
  }

  /** A write that keeps the expiry keeps the one that the transaction's earlier write gave the key. */
  #expiry(key: EntryKey, options: ExpiryArguments): ExpiryArguments {
    const { keepExpiry, ...ttl }: ExpiryArguments = expiryOf(options);
    const earlier = this.get(key);
    if (!keepExpiry) return ttl;
    return earlier ? { ...ttl, ...earlier.expiry } : { ...ttl, keepExpiry };
  }
}

export function copyJson<Value>(value: Value): Value {
  return value === undefined ? value : (parseExact(stringifyExact(value)) as Value);
}

/**
 * Applies changes in the client. Throws TypeError for one that does not fit, where `withChanges` would guess,
 * and RangeError for one that crosses its bound.
 */
export function applyChanges(
  key: EntryKey,
  document: unknown,
  changes: readonly DocumentChange[],
): unknown {
  return changes.reduce((value, change) => {
    const [[kind, { path }]] = Object.entries(change) as [[string, { path: string }]];
    const pointer = pointerOf(path);
    if (!/^(\/|$)/.test(pointer))
      throw new TypeError(`A path must be a JSON Pointer, such as "/likes"; got "${pointer}".`);
    if (!fits(kind, value, parsePointer(pointer)))
      throw new TypeError(
        `Cannot apply "${kind}" at "${pointer}" of ${labelOf(key)}: the value there has another type, or too many digits. Compute the new value and use tx.put().`,
      );
    const changed = withChanges(value, [change]);
    const { min = -Infinity, max = Infinity } = boundsOf(change) ?? {};
    const result = numberAt(changed, pointer);
    if (result >= min && result <= max) return changed;
    const limit = result < min ? `at least ${min}` : `at most ${max}`;
    throw new RangeError(
      `Cannot increment "${pointer}" of ${labelOf(key)}: the result must be ${limit}.`,
    );
  }, document);
}

function fits(kind: string, value: unknown, [name, ...rest]: readonly string[]): boolean {
  if (value === undefined) return true;
  if (name === undefined) {
    if (kind === 'increment') return typeof value === 'number';
    return kind === 'set' || kind === 'unset' || Array.isArray(value);
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value) || isExactNumber(value))
    return false;
  return fits(kind, new Map(Object.entries(value)).get(name), rest);
}
