import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { emptyCell, join, type Cell } from '../../src/replication/causality/cell.ts';
import { decodeCell } from '../../src/replication/causality/cell-codec.ts';
import type { Edit } from '../../src/replication/merging/edit.ts';
import { mergedVersions } from '../../src/replication/merging/merged-cell.ts';
import { me, rejectionOf } from '../support/bench.ts';
import type { Operation } from './plain-json.ts';
import { edit, key, keyspace, world } from './world.ts';
import { textIn, write } from './writes.ts';

const add = (value: unknown): Edit => edit('add', '/l', value);
const remove = (value: unknown): Edit => edit('remove', '/l', value);
const update = (...edits: Edit[]): Operation => ({ kind: 'update', edits, hasKey: false });
const save = (...l: unknown[]): Operation => ({ kind: 'put', value: JSON.stringify({ l }) });

describe.each(['QUORUM', 'LINEARIZABLE'] as const)('a single writer at %s', (level) => {
  const raw = (kind: Edit['kind'], value: string): Edit => ({ kind, path: '/l', value });

  test.each<[string, string, (string | Edit[])[], string]>([
    ['reorders a list after an add', '[1,2]', [[add(3)], '[3,1,2]'], '[3,1,2]'],
    ['replaces the first element', '[1,2]', [[add(3)], '[9,2,3]'], '[9,2,3]'],
    ['repeats an element', '[1]', [[add(2)], '[2,1,2]', [add(3)]], '[2,1,2,3]'],
    ['keeps duplicates', '[5,5,3]', [[remove(3)], [add(4)]], '[5,5,4]'],
    ['removes all equal elements', '[1,2,1.0,1e0]', [[raw('remove', '1.00')]], '[2]'],
    ['adds no equal number', '[1.0]', [[add(1)]], '[1.0]'],
    [
      'tells long numbers apart',
      '[9007199254740993]',
      [[add(2 ** 53)], [remove(2 ** 53)]],
      '[9007199254740993]',
    ],
    ['adds in the order of the changes', '[]', [[add('z'), add('a')]], '["z","a"]'],
    ['does not move an element by adding it again', '[]', [[add(1)], [add(2)], [add(1)]], '[1,2]'],
    ['moves an element by removing and adding it', '[1,2]', [[remove(1), add(1)]], '[2,1]'],
    ['removes an object in any member order', '[{"y":1,"x":2}]', [[remove({ x: 2, y: 1 })]], '[]'],
    [
      'keeps the member order of elements',
      '[{"y":1,"x":2}]',
      [[add({ b: 1, a: 1 })]],
      '[{"y":1,"x":2},{"b":1,"a":1}]',
    ],
  ])('%s', async (_name, start, steps, expected) => {
    const { bench, one, update, get } = await world();
    for (const step of [start, ...steps]) {
      if (typeof step !== 'string') await bench.run(update(one, step, {}, { level }));
      else {
        const request = { keyspace, key, value: `{"l":${step}}`, context: (await get()).context };
        await bench.run(one.store.put(me, request, { level }));
      }
    }
    expect((await get()).entry.live.map(({ value }) => value)).toEqual([`{"l":${expected}}`]);
  });

  test('reads members in the order in which it wrote them', async () => {
    const { bench, one, update, get } = await world();
    await bench.run(one.store.put(me, { keyspace, key, value: '{"z":1,"7":2,"m":3}' }, { level }));
    const changes = [edit('increment', '/z', 1), edit('set', '/a', { y: 1, x: 2 })];
    await bench.run(update(one, changes, {}, { level }));
    expect((await get()).entry.live[0]!.value).toBe('{"z":2,"7":2,"m":3,"a":{"y":1,"x":2}}');
  });
});

test('set and add build on a write that the minting replica missed', async () => {
  const { bench, one, put, update, get } = await world();
  const [first] = bench.holders((await bench.run(one.store.keyspace(me, keyspace)))!, key);
  first.only('swap', 'refuse');
  await bench.run(put(one, { l: [1], o: { old: 1 } }));
  await bench.quiet();
  first.all(undefined);
  await bench.run(update(one, [add(2), edit('set', '/o', { new: 1 })]));
  expect((await get(one, { level: 'ALL' })).values).toEqual([{ l: [1, 2], o: { new: 1 } }]);
});

describe.each(['set', 'unset', 'add', 'remove', 'increment'] as const)('%s', (kind) => {
  test.each([
    ['/l/0', 'a list at "/l". List elements have no paths: use "add" or "remove"'],
    ['/l/-', 'a list at "/l"'],
    ['/l/0/tags', 'a list at "/l"'],
    ['/title/x', 'a string at "/title". Only objects have members'],
  ])('rejects the path %s and changes nothing', async (path, message) => {
    const { bench, one, put, update, get } = await world();
    const value = { l: [{ tags: [1] }], title: 't' };
    await bench.run(put(one, value));
    const error = await bench.run(rejectionOf(update(one, [add(2), edit(kind, path, 1)])));
    expect([error.code, error.outcome]).toEqual(['BAD_USER_INPUT', 'NONE']);
    expect(error.message).toContain(message);
    expect((await get()).values).toEqual([value]);
  });
});

function run(start: Cell, ...operations: Operation[]): Cell {
  return operations.reduce(
    (cell, operation, index) => write(cell, { operation, replica: 0 }, index) as Cell,
    start,
  );
}

const listsIn = (cell: Cell) => mergedVersions(cell, 0).map(({ value }) => JSON.parse(value!).l);

describe('two writers who both read [1,2,3]', () => {
  const start = run(emptyCell, save(1, 2), update(add(3)));
  const at = (replica: number, operation: Operation, cell = start) =>
    write(cell, { operation, replica }, 10, start) as Cell;

  test.each<[string, Operation, Operation, number[]]>([
    ['a reorder and an add', save(3, 2, 1), update(add(4)), [3, 2, 1, 4]],
    ['a reorder and a remove', save(3, 2, 1), update(remove(2)), [3, 1]],
    ['a reorder and an appending put', save(3, 1, 1, 2), save(1, 2, 3, 4), [3, 1, 1, 2, 4]],
    ['a reorder and a removing put', save(3, 2, 1), save(1, 3), [3, 1]],
    ['a reorder and a set', save(3, 2, 1), update(edit('set', '/l', [1, 2, 2])), [1, 2, 2]],
  ])('keep %s', (_name, first, second, expected) => {
    expect(listsIn(join(at(1, first), at(2, second)))).toEqual([expected]);
    expect(listsIn(join(at(2, first), at(1, second)))).toEqual([expected]);
    expect(listsIn(at(2, second, at(1, first)))).toEqual([expected]);
  });

  test('get the later of two orders, and the other as a sibling until the next put', () => {
    const [first, second] = [save(3, 2, 1), save(2, 1, 3)];
    for (const cell of [join(at(1, first), at(2, second)), at(2, second, at(1, first))]) {
      expect(listsIn(cell)).toEqual([
        [2, 1, 3],
        [3, 2, 1],
      ]);
      expect(listsIn(run(cell, save(2, 1, 3, 4)))).toEqual([[2, 1, 3, 4]]);
    }
  });
});

test('a value that lost to an object is still a sibling after the next write', () => {
  const start = run(emptyCell, update(edit('set', '/l', { a: 1 })));
  const [list, member] = [save(1), update(edit('set', '/l/b', 2))].map(
    (operation, index) => write(start, { operation, replica: index + 1 }, 10) as Cell,
  );
  const cell = run(join(list!, member!), update(edit('set', '/other', 1)));
  expect(listsIn(cell)).toEqual([{ b: 2 }, [1]]);
});

// The merging code of commit b7a170a made the last write to each of these cells. In the last two, the current code had
// saved {"l":["c","a","a","b"]} before, and the older code rendered that list as a set.
describe('a cell written by an older gateway', () => {
  const file = new URL('../fixtures/documents-of-b7a170a.json', import.meta.url);
  const cells = JSON.parse(readFileSync(file, 'utf8'));

  test.each([
    ['setAndCounter', { l: ['b', 'c', 'z'], n: 3 }],
    ['otherMemberChanged', { l: ['c', 'a', 'a', 'b'], n: 1 }],
    ['listChanged', { l: ['c', 'a', 'a', 'd'] }],
  ])('%s opens and accepts changes', (name, value) => {
    const cell = decodeCell(cells[name]);
    expect(textIn(cell)).toBe(JSON.stringify(value));
    expect(listsIn(run(cell, update(add('e'))))).toEqual([[...value.l, 'e']]);
    const reversed = value.l.toReversed();
    expect(listsIn(run(cell, save(...reversed)))).toEqual([reversed]);
  });
});
