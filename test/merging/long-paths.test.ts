import { expect, test } from '@jest/globals';
import { me, rejectionOf } from '../support/bench.ts';
import { edit, key, keyspace, world } from './world.ts';

const name = 'n'.repeat(100_000);
const members = Object.fromEntries(Array.from({ length: 10_000 }, (_, index) => [index, 1]));

test.each([
  ['put whole', 'put'],
  ['set in part', 'set'],
  ['set member by member', 'each'],
])('rejects a document with long names above many members, %s', async (_how, how) => {
  const { bench, one, put, update, get } = await world();
  await bench.run(put(one, { size: 1 }));
  const each = Array.from({ length: 200 }, (_, index) => edit('set', `/${name}/${index}`, 1));
  const work = {
    put: () => put(one, { [name]: members }),
    set: () => update(one, [edit('set', `/${name}`, members)]),
    each: () => update(one, each),
  }[how]!;
  const error = await bench.run(rejectionOf(work()));
  expect([error.code, error.outcome]).toEqual(['BAD_USER_INPUT', 'NONE']);
  expect(error.message).toContain('shorter names');
  expect((await get()).values).toEqual([{ size: 1 }]);
});

test('rejects a document that gradually exceeds the limit, but allows deleting it', async () => {
  const { bench, one, update, get } = await world();
  const grow = (from: number) =>
    update(
      one,
      Array.from({ length: 60 }, (_, index) => edit('add', `/${name}`, from + index)),
    );
  await bench.run(grow(0));
  await bench.run(grow(100));
  expect((await bench.run(rejectionOf(grow(200)))).code).toBe('BAD_USER_INPUT');
  expect((await get()).value[name]).toHaveLength(120);
  await bench.run(one.store.delete(me, { keyspace, key }, {}));
  expect((await get()).values).toEqual([]);
});

test.each(['put', 'set', 'increment'])(
  'limits the members under a very long name: %s',
  async (how) => {
    const { bench, one, put, update } = await world();
    const long = name.slice(0, 17_000);
    const write = (count) => {
      const value = Object.fromEntries(Object.entries(members).slice(0, count));
      if (how === 'increment')
        return update(
          one,
          Object.keys(value).map((member) => edit(how, `/${long}/${member}`, 1)),
        );
      return how === 'put'
        ? put(one, { [long]: value })
        : update(one, [edit('set', `/${long}`, value)]);
    };
    await bench.run(write(127));
    expect((await bench.run(rejectionOf(write(128)))).message).toMatch(/limit 128.*shorter names/);
  },
);
