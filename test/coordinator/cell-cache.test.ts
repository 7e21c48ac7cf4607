import { expect, test } from '@jest/globals';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import { digestOf, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { CellCache } from '../../src/replication/coordinator/write/cell-cache.ts';

function known(counter: number, chars: number) {
  const dot = { actor: 'a', counter };
  const value = 'x'.repeat(chars);
  const cell = write(emptyCell, seenNothing, { dot, writeId: 'w', writtenAtUs: 1, value });
  return { cell, digest: digestOf(cell) };
}

test('retains the most recent cells within the byte limit', () => {
  const memory = new CellCache(10_000);
  const names = Array.from({ length: 20 }, (_, index) => `key-${index}`);
  const kept = () => names.filter((name) => memory.get(name));
  for (const [index, name] of names.entries()) memory.set(name, known(index + 1, 1_100));
  expect(kept()).toEqual(names.slice(-5));
  for (const [index, name] of names.entries()) memory.set(name, known(index + 1, 0));
  expect(kept()).toEqual(names.slice(-11));
  memory.set('key-0', known(1, 20_000));
  expect(kept()).toEqual(names.slice(-11));
});

// The original cell holds its memoized encoding, which doubles its size.
test('does not retain the original cell object', () => {
  const memory = new CellCache(10_000);
  const sent = known(1, 10);
  encodeCell(sent.cell);
  memory.set('key', sent);
  expect(memory.get('key')).toEqual(sent);
  expect(memory.get('key')?.cell).not.toBe(sent.cell);
});
