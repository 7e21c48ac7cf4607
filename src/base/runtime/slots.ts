/**
 * An array-backed set for short-lived request objects.
 *
 * V8 periodically replaces the hash table of a changing `Set` and links the old table to the new one. Once a table
 * reaches the old generation, all its successors and their entries survive until the next full collection. Under load,
 * that would be most of the gateway's garbage.
 */
export class Slots<T extends object> {
  readonly #values: (T | undefined)[] = [];
  readonly #free: number[] = [];

  get size(): number {
    return this.#values.length - this.#free.length;
  }

  /** Returns the value's index. Pass it to `remove` exactly once. */
  add(value: T): number {
    const index = this.#free.pop() ?? this.#values.length;
    this.#values[index] = value;
    return index;
  }

  at(index: number): T | undefined {
    return this.#values[index];
  }

  remove(index: number): void {
    this.#values[index] = undefined;
    this.#free.push(index);
  }

  /** Iterates in no particular order. */
  *[Symbol.iterator](): Generator<T> {
    for (const value of this.#values) if (value) yield value;
  }
}

/** A string-keyed map built on `Slots`. Old hash tables retain only the keys, not the values. */
export class SlotMap<T extends object> {
  readonly #indexes = new Map<string, number>();
  readonly #slots = new Slots<T>();

  get size(): number {
    return this.#indexes.size;
  }

  get(name: string): T | undefined {
    const index = this.#indexes.get(name);
    return index === undefined ? undefined : this.#slots.at(index);
  }

  set(name: string, value: T): void {
    this.delete(name);
    this.#indexes.set(name, this.#slots.add(value));
  }

  delete(name: string): void {
    const index = this.#indexes.get(name);
    if (index === undefined) return;
    this.#indexes.delete(name);
    this.#slots.remove(index);
  }
}
