import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import {
  compileFilter,
  compileOrder,
  folded,
} from '../../../packages/client/src/models/schema/filter.ts';
import { foldCase } from '../../../src/replication/indexing/fold-case.ts';
import { createWorld, finish } from '../world.ts';

const fixture = (name) => JSON.parse(readFileSync(`test/fixtures/${name}.json`, 'utf8'));
const { sdl, records, filters, orders } = fixture('filters');
const idsOf = (some) => some.map(({ id }) => id).join('');

let world;
let model;

beforeAll(async () => {
  world = await createWorld([]);
  await finish(world.gateway.push('ann', sdl));
  for (const input of records)
    await world.run(
      'ann',
      'mutation ($input: CreateTaskInput!) { createTask(input: $input) { id } }',
      { input },
    );
  model = world.gateway.catalogs.get('ann').find(({ name }) => name === 'Task');
});

afterAll(() => world.close());

async function query(variables) {
  const text =
    'query ($where: TaskFilter, $orderBy: [TaskOrder!]) { tasks(where: $where, orderBy: $orderBy) { nodes { id } } }';
  return idsOf((await world.run('ann', text, variables)).tasks.nodes);
}

describe('the client and a gateway agree', () => {
  test.each(filters)('on where: $where', async ({ where, matches: ids, undecided = '' }) => {
    const client = compileFilter(model, where).matches;
    const having = (result) => idsOf(records.filter((record) => client(record) === result));
    expect([having(true), having(undefined)]).toEqual([ids, undecided]);
    if (undecided === '') expect(await query({ where })).toBe(ids);
  });

  test.each(orders)('on orderBy: $orderBy', async ({ orderBy, ids }) => {
    const order = compileOrder(model, orderBy);
    const compare = (a, b) => order.compare(order.locate(a), order.locate(b));
    expect([idsOf(order ? records.toSorted(compare) : records), await query({ orderBy })]).toEqual([
      ids,
      ids,
    ]);
  });

  test('on case folding', () => {
    const texts = fixture('fold-case').map(({ text }) => text);
    expect(texts.filter((text) => folded(text) !== foldCase(text))).toEqual([]);
  });
});

test.each([7, 'text', [null], { title: 7 }, { title: { in: null, toString: 1 } }, { or: [7] }])(
  'the input %j does not throw before a gateway can refuse it',
  (input) => {
    expect(() => compileFilter(model, input).matches(records[0])).not.toThrow();
    expect(() => compileOrder(model, input)?.locate(records[0])).not.toThrow();
  },
);
