import { crc32 } from 'node:zlib';
import { maxPrintedPerKind } from '../notices.ts';
import type { Row } from '../row.ts';
import type { Block, Spool } from './spool.ts';

export interface Duplicate {
  readonly key: string;
  readonly line: number;
  readonly earlierLine: number;
}

export interface Duplicates {
  /** The number of rows whose key a later row also has. */
  readonly count: number;
  /** The first few, in the order of the file. */
  readonly first: readonly Duplicate[];
  /** Returns true if a later row has the key of the row with this index. */
  readonly isSuperseded: (index: number) => boolean;
}

type Entry = readonly [key: string, index: number, line: number];

const partitionCount = 256;
const blockBytes = 32_768;

/**
 * Finds the rows with equal keys. It spools the keys in partitions by their hash and compares one partition at a time,
 * so memory holds a 256th of the keys and one bit per row.
 */
export class DuplicateFinder {
  readonly #spool: Spool;
  readonly #partitions = new Map<number, { blocks: Block[]; open: Buffer; length: number }>();
  #rows = 0;

  constructor(spool: Spool) {
    this.#spool = spool;
  }

  /** Adds the next row. A row without a key only takes up its index. */
  add({ key, line }: Pick<Row, 'key' | 'line'>): void {
    const index = this.#rows++;
    if (key === '') return;
    const number = crc32(key) % partitionCount;
    const partition = this.#partitions.get(number) ?? {
      blocks: [],
      open: Buffer.allocUnsafe(blockBytes),
      length: 0,
    };
    this.#partitions.set(number, partition);
    const text = `,${JSON.stringify([key, index, line] satisfies Entry)}`;
    if (partition.length + Buffer.byteLength(text) > blockBytes) {
      partition.blocks.push(
        this.#spool.append(Buffer.from(partition.open.subarray(0, partition.length))),
      );
      partition.length = 0;
    }
    partition.length += partition.open.write(text, partition.length);
  }

  finish(): Duplicates {
    const superseded = new Uint8Array(Math.ceil(this.#rows / 8));
    let count = 0;
    let first: Duplicate[] = [];
    for (const { blocks, open, length } of this.#partitions.values()) {
      const latest = new Map<string, Entry>();
      const found: Duplicate[] = [];
      for (const block of [...blocks, () => open.subarray(0, length)])
        for (const entry of JSON.parse(`[${block().toString('utf8', 1)}]`) as Entry[]) {
          const [key, , line] = entry;
          const [, index, earlierLine = 0] = latest.get(key) ?? [];
          latest.set(key, entry);
          if (index === undefined) continue;
          superseded[index >>> 3] = (superseded[index >>> 3] ?? 0) | (1 << (index & 7));
          count += 1;
          if (found.length < maxPrintedPerKind) found.push({ key, line, earlierLine });
        }
      first = [...first, ...found].sort((a, b) => a.line - b.line).slice(0, maxPrintedPerKind);
    }
    this.#partitions.clear();
    const isSuperseded = (index: number): boolean =>
      (((superseded[index >>> 3] ?? 0) >> (index & 7)) & 1) === 1;
    return { count, first, isSuperseded };
  }
}
