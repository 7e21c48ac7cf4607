import { describe, expect, test } from '@jest/globals';
import { firstNames, matchNames } from '../../console/src/keyspaces/match-names.ts';
import {
  findProblems,
  mergeEdits,
  toCreateInput,
  toUpdateInput,
  valuesOf,
} from '../../console/src/keyspaces/settings-input.ts';
import { initialValues, settingNames, settings } from '../../console/src/keyspaces/settings.ts';
import { createExecutableSchema } from '../../src/api/graphql/schema.ts';
import { keyspaceDefaults } from '../../src/data/metadata/keyspaces/keyspace.ts';

const named = (...names) => names.map((name) => ({ name }));
const base = { ...initialValues, replicationFactor: '3' };

describe('searching', () => {
  test('ignores case, and ranks the exact name before prefixes and other matches', () => {
    const items = named('Carts', 'archived-carts', 'carts', 'orders');
    expect(matchNames(items, ' carts')).toEqual(named('carts', 'Carts', 'archived-carts'));
    expect(matchNames(items, '.')).toEqual([]);
    expect(matchNames(items, '')).toEqual(items);
  });

  test('lists the current keyspace even among 5,000', () => {
    const items = named(...Array.from({ length: 5_000 }, (_, index) => `k${index}`));
    expect(firstNames(items, 3, 'k4999')).toEqual(['k4999', 'k0', 'k1']);
    expect(firstNames(items, 3, 'k2')).toEqual(['k0', 'k1', 'k2']);
    expect(firstNames(items, 3, 'unknown')).toEqual(['k0', 'k1', 'k2']);
  });
});

describe('the create form', () => {
  test('has every setting and choice of the API, and knows which can change', () => {
    const schema = createExecutableSchema();
    const [create, update] = ['Create', 'Update'].map((verb) =>
      schema.getType(`${verb}KeyspaceInput`).getFields(),
    );
    expect([...settingNames, 'name', 'rules'].sort()).toEqual(Object.keys(create).sort());
    for (const name of settingNames) {
      const { options, isFixed = false } = settings[name];
      const choices = create[name].type.getValues?.().map((value) => value.name);
      expect([name, options?.toSorted(), isFixed]).toEqual([name, choices?.sort(), !update[name]]);
    }
  });

  test("starts with the gateway's defaults", () => {
    const { name, ...input } = toCreateInput('a', initialValues);
    expect({ ...input, splitKeys: [], replicationFactor: 3 }).toEqual(keyspaceDefaults);
    expect(name).toBe('a');
  });

  test('omits the settings that others have hidden', () => {
    const hidden = { strictContext: 'true', replication: 'LEADER', leaderRegion: 'eu' };
    const values = { ...base, ...hidden, resolve: 'UNION', splitKeys: 'm' };
    const input = toCreateInput('a', { ...values, conflicts: 'LAST_WRITE_WINS', regions: 'eu=2' });
    for (const name of [...Object.keys(hidden), 'resolve', 'splitKeys', 'replicationFactor'])
      expect(input).not.toHaveProperty(name);
  });

  test('parses regions, and keeps split keys exactly as typed', () => {
    const values = {
      ...base,
      regions: 'eu = 3, us=2,',
      partitioner: 'RANGE',
      splitKeys: 'a,\n b\n',
    };
    expect(toCreateInput('a', values)).toMatchObject({
      regions: [
        { region: 'eu', copies: 3 },
        { region: 'us', copies: 2 },
      ],
      splitKeys: ['a,', ' b'],
    });
  });

  test.each([
    ['defaultTtlSeconds', '1.5'],
    ['defaultTtlSeconds', '-1'],
    ['maxValueBytes', '9999999999'],
    ['maxSiblings', ''],
    ['regions', 'eu'],
  ])('rejects %s: "%s"', (name, text) => {
    expect(Object.keys(findProblems({ ...base, [name]: text }, 'create'))).toEqual([name]);
  });
});

describe('an update', () => {
  test('has only the changed settings', () => {
    const edited = { ...base, maxSiblings: ' 100 ', defaultReadLevel: 'ALL' };
    expect(toUpdateInput(base, edited)).toEqual({ defaultReadLevel: 'ALL' });
  });

  test('clears every optional setting', () => {
    const leader = { ...base, replication: 'LEADER' };
    const set = { defaultTtlSeconds: '9', defaultMaxStalenessMs: '9', leaderRegion: 'eu' };
    expect(toUpdateInput({ ...leader, ...set, regions: 'eu=3' }, leader)).toEqual({
      ...{ defaultTtlSeconds: 0, defaultMaxStalenessMs: 0, leaderRegion: '' },
      ...{ regions: [], replicationFactor: 3 },
    });
  });

  test('needs a number of copies, which creation does not', () => {
    expect(findProblems(initialValues, 'create')).toEqual({});
    expect(Object.keys(findProblems(initialValues, 'update'))).toEqual(['replicationFactor']);
  });

  test('raises the minimum write level with LEADER', () => {
    expect(toUpdateInput(base, { ...base, replication: 'LEADER' })).toEqual({
      replication: 'LEADER',
      minimumWriteLevel: 'LINEARIZABLE',
    });
  });

  test('starts from the copies that a move will reach', () => {
    const targetRegions = [{ region: 'eu', copies: 2 }];
    const moving = { ...keyspaceDefaults, regions: [], targetRegions, targetReplicationFactor: 2 };
    expect(valuesOf(moving)).toEqual({ ...base, replicationFactor: '2', regions: 'eu=2' });
  });

  test.each([
    [{ maxSiblings: '5' }, { defaultTtlSeconds: '9' }, []],
    [{ maxSiblings: '5' }, { maxSiblings: '5' }, []],
    [{ maxSiblings: '5' }, { maxSiblings: '6' }, ['maxSiblings']],
    [{ regions: 'eu=2' }, { replicationFactor: '1' }, ['regions']],
    [{ replicationFactor: '1' }, { regions: 'eu=3' }, ['replicationFactor']],
  ])('of %j after a concurrent %j conflicts in %j', (mine, theirs, conflicts) => {
    expect(mergeEdits(base, { ...base, ...mine }, { ...base, ...theirs })).toEqual({
      values: { ...base, ...theirs, ...mine },
      conflicts,
    });
  });
});
