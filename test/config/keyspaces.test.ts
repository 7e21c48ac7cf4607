import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { buildSchema, isEnumType, isInputObjectType } from 'graphql';
import { pino } from 'pino';
import { bootstrap } from '../../src/app/assembly/bootstrap.ts';
import {
  checkConfig,
  ConfigError,
  type Config,
  type ConfigInput,
} from '../../src/base/config/config.ts';
import { keyspaceSchema } from '../../src/base/config/keyspaces.ts';
import {
  checkSettings,
  settingsWithDefaults,
} from '../../src/data/metadata/keyspaces/keyspace-record.ts';
import type { KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { StoreError } from '../../src/base/errors.ts';
import { memoryTenants } from '../support/memory-records.ts';
import { openOverMemory } from '../support/over-memory.ts';

const replicas = ['a', 'b', 'c'].map((id) => ({ id, url: `postgres://u:p@${id}.example/db` }));

type Overrides = Partial<KeyspaceSettings>;

function withKeyspace({ overwriteRules, ...overrides }: { overwriteRules?: boolean }): Config {
  const keyspaces = [{ tenant: 't', name: 'k', ...overrides }] as ConfigInput['keyspaces'];
  return checkConfig(
    { replicas, signingKeys: ['k'.repeat(32)], keyspaces, overwriteRules },
    'q.yaml',
  );
}

function problemOf(overrides: object): string {
  try {
    withKeyspace(overrides);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return 'none';
}

const everything: Required<Overrides> = {
  conflicts: 'SIBLINGS',
  partitioner: 'RANGE',
  splitKeys: ['m', 't'],
  replicationFactor: 2,
  defaultReadLevel: 'ALL',
  defaultWriteLevel: 'LINEARIZABLE',
  minimumReadLevel: 'QUORUM',
  minimumWriteLevel: 'CAUSAL',
  maxValueBytes: 1_000,
  maxSiblings: 7,
  defaultTtlSeconds: 60,
};

test('a configured keyspace has the same settings and enum values as createKeyspace', () => {
  const schema = buildSchema(
    readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'),
  );
  const type = schema.getType('CreateKeyspaceInput');
  if (!isInputObjectType(type)) throw new Error('there is no CreateKeyspaceInput');
  const { shape } = keyspaceSchema.unwrap();
  const fields = Object.keys(type.getFields());
  expect(Object.keys(shape).toSorted()).toEqual([...fields, 'tenant', 'indexes'].toSorted());
  for (const { name, type: kind } of Object.values(type.getFields())) {
    if (!isEnumType(kind)) continue;
    const choices = kind.getValues().map((value) => value.name);
    for (const choice of choices) expect(problemOf({ [name]: choice })).toBe('none');
    expect(problemOf({ [name]: 'STRONG' })).toBe(
      `q.yaml: keyspaces[0].${name}: must be one of ${choices.join(', ')}`,
    );
  }
});

describe('a configured keyspace', () => {
  test.each<[keyof KeyspaceSettings, Overrides, string]>([
    ['replicationFactor', { replicationFactor: 4 }, 'must be at most 3, the number of replicas'],
    ['replicationFactor', { replicationFactor: 0 }, 'must be at least 1; got 0'],
    ['maxValueBytes', { maxValueBytes: 1_048_577 }, 'must be at most 1048576; got 1048577'],
    ['maxValueBytes', { maxValueBytes: 0 }, 'must be at least 1; got 0'],
    ['maxSiblings', { maxSiblings: 1_001 }, 'must be at most 1000; got 1001'],
    ['maxSiblings', { maxSiblings: 1.5 }, 'must be a whole number'],
    ['defaultTtlSeconds', { defaultTtlSeconds: 0 }, 'must be at least 1; got 0'],
    [
      'defaultTtlSeconds',
      { defaultTtlSeconds: 315_360_001 },
      'must be at most 315360000; got 315360001',
    ],
    ['splitKeys', { splitKeys: ['m'] }, 'requires partitioner RANGE'],
    ['splitKeys', { partitioner: 'RANGE', splitKeys: ['m', 'm'] }, 'contains a duplicate key'],
    ...(['minimum', 'default'] as const).flatMap((which) =>
      (['Read', 'Write'] as const).map((side): [keyof KeyspaceSettings, Overrides, string] => {
        const field = `${which}${side}Level` as const;
        const message = 'LINEARIZABLE requires conflicts SIBLINGS or MERGE; got LAST_WRITE_WINS';
        return [field, { conflicts: 'LAST_WRITE_WINS', [field]: 'LINEARIZABLE' }, message];
      }),
    ),
  ])('with a bad %s (%j) is rejected, as it is by createKeyspace', (field, overrides, message) => {
    expect(problemOf(overrides)).toBe(`q.yaml: keyspaces[0].${field}: ${message}`);
    expect(() => checkSettings('k', settingsWithDefaults(overrides, 3), 3)).toThrow(StoreError);
  });

  test.each([
    ['', 'must have at least 1 character'],
    ['a\0b', 'must be Unicode text without NUL'],
    ['\ud800', 'must be Unicode text without NUL'],
    ['€'.repeat(342), 'must be at most 1024 bytes'],
  ])('rejects an invalid split key: %j', (key, message) => {
    const overrides: Overrides = { partitioner: 'RANGE', splitKeys: ['a', key] };
    expect(problemOf(overrides)).toBe(`q.yaml: keyspaces[0].splitKeys[1]: ${message}`);
    expect(() => checkSettings('k', settingsWithDefaults(overrides, 3), 3)).toThrow(StoreError);
  });

  test('validates its name and the type of its levels', () => {
    expect(problemOf({ name: 'k.v2' })).toBe('none');
    const rule = '1 to 63 letters, digits, ".", "_" or "-", starting with a letter or digit';
    for (const name of ['k/v', '.a', 'k'.repeat(64)]) {
      expect(problemOf({ name })).toBe(`q.yaml: keyspaces[0].name: must be ${rule}`);
      expect(() => checkSettings(name, settingsWithDefaults({}, 3), 3)).toThrow(rule);
    }
    expect(problemOf({ minimumReadLevel: 3 })).toMatch(/must be one of ONE, /);
    expect(problemOf({ minimumReadLevel: null })).toMatch(/must be one of ONE, /);
  });
});

describe('at gateway startup', () => {
  const start = async (configurations: readonly Overrides[]) => {
    const warnings: object[] = [];
    const assembled = openOverMemory({ requestMs: 5_000 });
    const { deps, store } = assembled;
    const log = pino(
      { level: 'warn', base: null, timestamp: false },
      { write: (line) => warnings.push(JSON.parse(line) as object) },
    );
    const tenancy = memoryTenants(store);
    for (const overrides of configurations) {
      const config = withKeyspace(overrides);
      await bootstrap({ ...assembled, deps: { ...deps, log } }, tenancy, config);
    }
    const keyspace = await store.keyspace({ tenant: 't' }, 'k');
    await assembled.close();
    return { keyspace, warnings };
  };

  test('a keyspace is created with the configured settings and defaults for the rest', async () => {
    expect((await start([everything])).keyspace).toMatchObject(everything);
    const { keyspace } = await start([{ minimumWriteLevel: 'ALL' }]);
    expect(keyspace).toMatchObject({
      ...settingsWithDefaults({}, 3),
      minimumWriteLevel: 'ALL',
      defaultWriteLevel: 'ALL',
    });
  });

  // Without this warning, an operator who adds a minimum level to the file would not learn that weaker reads are still
  // allowed.
  test('an existing keyspace is unchanged, and differences from the configuration are logged', async () => {
    const { keyspace, warnings } = await start([
      { defaultReadLevel: 'ONE' },
      { minimumReadLevel: 'QUORUM', maxSiblings: 100 },
    ]);
    expect(keyspace).toMatchObject({ minimumReadLevel: 'ONE', defaultReadLevel: 'ONE' });
    expect(warnings).toMatchObject([
      { tenant: 't', keyspace: 'k', differing: ['minimumReadLevel'] },
    ]);
  });

  const open = { rules: [{ keys: '**', allow: ['READ', 'DELETE'] }] };
  const tight = { rules: [{ keys: '**', allow: ['READ'], when: 'has(auth.sub)' }] };

  test('changed rules are not applied, and an error says so', async () => {
    const { keyspace, warnings } = await start([open, tight]);
    expect(keyspace).toMatchObject(open);
    expect(warnings).toMatchObject([
      { level: 50, keyspace: 'k', msg: expect.stringMatching(/not in force.*rules set k FILE/) },
    ]);
  });

  test('overwriteRules applies changed rules, but only if the file has "rules"', async () => {
    const rulesAfter = async (next) =>
      (await start([open, { ...next, overwriteRules: true }])).keyspace.rules ?? [];
    expect(await rulesAfter(tight)).toEqual(tight.rules);
    expect(await rulesAfter({ rules: [] })).toEqual([]);
    expect(await rulesAfter({})).toEqual(open.rules);
  });

  test('rules that the existing keyspace rejects are reported as not in force', async () => {
    const { warnings } = await start([
      { conflicts: 'LAST_WRITE_WINS' },
      { rules: [{ keys: '**', allow: ['CREATE'] }], overwriteRules: true },
    ]);
    expect(warnings).toMatchObject([
      { level: 50, msg: expect.stringContaining('not in force'), reason: expect.any(String) },
    ]);
  });

  test('a restart with the same configuration logs nothing', async () => {
    const raised: Overrides = { defaultReadLevel: 'ONE', minimumReadLevel: 'QUORUM' };
    for (const overrides of [everything, raised, open, tight, { rules: [] }]) {
      expect((await start([overrides, overrides])).warnings).toEqual([]);
    }
  });
});
