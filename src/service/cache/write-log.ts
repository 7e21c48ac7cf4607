import type { KeyBounds } from '../../placement/key-bounds.ts';
import { compareKeys } from '../../placement/key-order.ts';

const maxKeys = 512;
const maxCharacters = 16_384;
export const writeLogBytes = 2 * maxCharacters + 32 * maxKeys;

/**
 * The keys of one keyspace that this gateway wrote most recently. A write only appends its key, however many pages are
 * cached, and each page checks the log before it is served.
 */
export class WriteLog {
  #keys: string[] = [];
  #characters = 0;
  #forgotten = 0;

  /** The number of writes so far. */
  get position(): number {
    return this.#forgotten + this.#keys.length;
  }

  add(key: string): void {
    this.#keys.push(key);
    this.#characters += key.length;
    while (this.#keys.length > maxKeys || this.#characters > maxCharacters) this.#forgetOlderHalf();
  }

  /** Returns true if a key within the bounds was written since `position`, or if the log no longer reaches that far. */
  mayHaveChanged(position: number, { from, to }: KeyBounds): boolean {
    if (position === this.position) return false;
    if (position < this.#forgotten) return true;
    return this.#keys
      .slice(position - this.#forgotten)
      .some(
        (key) =>
          (from === undefined || compareKeys(key, from) >= 0) &&
          (to === undefined || compareKeys(key, to) < 0),
      );
  }

  #forgetOlderHalf(): void {
    const count = Math.ceil(this.#keys.length / 2);
    for (const key of this.#keys.splice(0, count)) this.#characters -= key.length;
    this.#forgotten += count;
  }
}
