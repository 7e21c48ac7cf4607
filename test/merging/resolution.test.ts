import { describe, expect, test } from '@jest/globals';
import { currentVersion, isInConflict, withoutValues } from '../../src/data/service/entry.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const keyspace = 'whole';

/** Writes the values concurrently, and returns what a reader sees. */
async function visibleAfter(resolve: string, values: readonly string[]) {
  const bench = new Bench();
  await bench.keyspace(keyspace, { resolve: resolve as 'NONE' });
  for (const value of values)
    await bench.run(bench.store.put(me, { keyspace, key: 'k', value }, {}));
  const { entry } = await bench.run(bench.store.get(me, { keyspace, key: 'k' }, {}));
  expect(isInConflict(entry)).toBe(values.length > 1);
  expect(entry.live.map(({ value }) => value).toSorted()).toEqual(values.toSorted());
  return currentVersion(entry)?.value;
}

describe("a conflicting key returns one value by its keyspace's rule, and still lists all versions", () => {
  test.each([
    ['NONE', ['1', '2'], undefined],
    ['NEWEST', ['2', '3', '1'], '1'],
    ['LARGEST', ['9', '10.5', '-11', '1e1'], '10.5'],
    ['SMALLEST', ['9', '10.5', '-11', '1e1'], '-11'],
    ['LARGEST', ['9007199254740993', '9007199254740992'], '9007199254740993'],
    ['LARGEST', ['"b"', '"a"', '7'], '"b"'],
    ['SMALLEST', ['{"a":1}', '[1]'], '[1]'],
    ['UNION', ['["a","b"]', '["b", "c"]'], '["a","b","c"]'],
    ['UNION', ['{"b":1,"a":1}', '{"b":{"d":2,"c":1}}'], '{"a":1,"b":{"c":1,"d":2}}'],
    ['UNION', ['[1]', '"a"'], '"a"'],
    ['UNION', ['[1, 1]'], '[1, 1]'],
  ])('%s of %j is %s', async (resolve, values, shown) => {
    expect(await visibleAfter(resolve, values)).toBe(shown);
  });

  test('a rule is rejected for a keyspace without siblings', async () => {
    const bench = new Bench();
    const settings = { conflicts: 'LAST_WRITE_WINS', resolve: 'NEWEST' } as const;
    const error = await bench.run(rejectionOf(bench.store.createKeyspace(me, keyspace, settings)));
    expect([error.code, error.details.field]).toEqual(['BAD_USER_INPUT', 'resolve']);
  });
});

describe('concurrent writes of an identical value', () => {
  const at = { keyspace, key: 'k' };
  async function twice(settings: object, ...writes: readonly object[]) {
    const bench = new Bench();
    await bench.keyspace(keyspace, settings);
    for (const write of writes)
      await bench.run(bench.store.put(me, { ...at, value: '"Ada"', ...write }, {}));
    const { entry } = await bench.run(bench.store.get(me, at, {}));
    return { bench, entry };
  }

  test.each(['NONE', 'NEWEST', 'LARGEST', 'UNION'] as const)(
    'leave two versions but no conflict (%s)',
    async (resolve) => {
      const { entry } = await twice({ resolve }, {}, {});
      expect([isInConflict(entry), currentVersion(entry)?.value]).toEqual([false, '"Ada"']);
      expect(entry.live.map(({ value }) => value)).toEqual(['"Ada"', '"Ada"']);
    },
  );

  test('conflict with a third value, or with another spelling of the same one', async () => {
    for (const value of ['"Grace"', ' "Ada"']) {
      const { entry } = await twice({}, {}, { value }, {});
      expect([isInConflict(entry), currentVersion(entry)]).toEqual([true, undefined]);
    }
  });

  test('keep the value for as long as either version exists', async () => {
    const short = await twice({}, { ttlSeconds: 1_000 }, { ttlSeconds: 10 });
    const [newest, oldest] = short.entry.live;
    expect(newest!.expiresAtMs).toBeLessThan(oldest!.expiresAtMs!);
    expect(currentVersion(short.entry)?.expiresAtMs).toBe(oldest!.expiresAtMs);
    const kept = await twice({}, {}, { ttlSeconds: 10 });
    expect(currentVersion(kept.entry)?.expiresAtMs).toBeUndefined();
  });

  test('are distinguished from a conflict even if the response omits values', async () => {
    const same = await twice({}, {}, {});
    expect(isInConflict(withoutValues(same.entry))).toBe(false);
    const other = await twice({}, {}, { value: '"Grace"' });
    expect(isInConflict(withoutValues(other.entry))).toBe(true);
  });

  test('are all replaced by a CAS that expects the value', async () => {
    const { bench } = await twice({}, {}, {});
    const set = (value: string) =>
      bench.run(bench.store.compareAndSet(me, { ...at, expect: { value }, value: '1' }, {}));
    expect((await set('"Grace"')).applied).toBe(false);
    const { applied, entry } = await set('"Ada"');
    expect([applied, entry.live.map(({ value }) => value)]).toEqual([true, ['1']]);
  });
});
