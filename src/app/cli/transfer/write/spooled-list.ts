import { deserialize, serialize } from 'node:v8';
import { tokenOf } from '../../../../replication/placement/token.ts';
import type { Block, Spool } from '../import/spool.ts';

const blockBytes = 32_768;
const bucketCount = 256;

/** A list of plain data that keeps only its last few items in memory. It can be read any number of times. */
export class SpooledList<T> {
  readonly #spool: Spool;
  readonly #blocks: Block[] = [];
  #tail: T[] = [];
  #tailBytes = 0;
  length = 0;

  constructor(spool: Spool) {
    this.#spool = spool;
  }

  push(item: T): void {
    this.length += 1;
    this.#tail.push(item);
    this.#tailBytes += JSON.stringify(item).length;
    if (this.#tailBytes < blockBytes) return;
    // Unlike JSON, this format preserves Infinity.
    this.#blocks.push(this.#spool.append(serialize(this.#tail)));
    this.#tail = [];
    this.#tailBytes = 0;
  }

  *[Symbol.iterator](): Generator<T, void, void> {
    for (const block of this.#blocks) yield* deserialize(block()) as T[];
    yield* this.#tail;
  }
}

/** Sorts items into lists by the hash of their keys, so that the keys of one list at a time fit in memory. */
export class KeyBuckets<T> {
  readonly buckets: readonly SpooledList<T>[];

  constructor(spool: Spool) {
    this.buckets = Array.from({ length: bucketCount }, () => new SpooledList<T>(spool));
  }

  push(key: string, item: T): void {
    this.buckets[tokenOf(key) % bucketCount]?.push(item);
  }
}

export function* inBatches<T>(items: Iterable<T>, size: number): Generator<T[], void, void> {
  let batch: T[] = [];
  for (const item of items) {
    if (batch.push(item) < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** A map of plain data that keeps only its keys in memory. */
export class SpooledMap<T> {
  readonly #spool: Spool;
  readonly #blocks = new Map<string, Block>();

  constructor(spool: Spool) {
    this.#spool = spool;
  }

  set(key: string, item: T): void {
    this.#blocks.set(key, this.#spool.append(serialize(item)));
  }

  getAll(keys: readonly string[]): readonly T[] {
    return keys
      .flatMap((key) => this.#blocks.get(key) ?? [])
      .map((block) => deserialize(block()) as T);
  }
}
