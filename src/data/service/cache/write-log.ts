import { isWithin, type KeyBounds } from '../../../replication/placement/key-bounds.ts';

const maxKeys = 256;
const maxCharacters = 8_192;
export const writeLogBytes = 2 * maxCharacters + 32 * maxKeys;

/**
 * The keys of one keyspace that this gateway wrote most recently. A write only appends its key, however many pages are
 * cached, and a read with a staleness bound checks the log before it takes a page.
 */
export class WriteLog {
  /** When the latest write ended, in monotonic time. */
  latestMs = -Infinity;
  #keys: string[] = [];
  #characters = 0;
  #forgotten = 0;

  /** The number of writes so far. */
  get position(): number {
    return this.#forgotten + this.#keys.length;
  }

  add(key: string, nowMs: number): void {
    this.latestMs = nowMs;
    this.#keys.push(key);
    this.#characters += key.length;
    while (this.#keys.length > maxKeys || this.#characters > maxCharacters) this.#forgetOlderHalf();
  }

  /** Returns true if a key within the bounds was written since `position`, or if the log no longer reaches that far. */
  mayHaveChanged(position: number, bounds: KeyBounds): boolean {
    if (position === this.position) return false;
    if (position < this.#forgotten) return true;
    return this.#keys.slice(position - this.#forgotten).some((key) => isWithin(key, bounds));
  }

  /** Like `mayHaveChanged`, for one key. */
  mayInclude(position: number, key: string): boolean {
    return position < this.#forgotten || this.#keys.includes(key, position - this.#forgotten);
  }

  #forgetOlderHalf(): void {
    const count = Math.ceil(this.#keys.length / 2);
    for (const key of this.#keys.splice(0, count)) this.#characters -= key.length;
    this.#forgotten += count;
  }
}
