import { describe, expect, test } from '@jest/globals';
import { bootstrap } from '../../src/app/assembly/bootstrap.ts';
import { completeConfig } from '../../src/app/cli/config-file.ts';
import { parseConfig } from '../../src/base/config/config.ts';
import { memoryReplicas, openSite } from '../cli/backup/cluster.ts';
import { capturedLog } from '../support/captured-log.ts';
import { memoryTenants } from '../support/memory-records.ts';

/** The first index is on line 7, and starts in column 9. */
function load(...indexes) {
  const text = `replicas: [{ id: a, url: 'postgres://u:p@a.example/db' }]
signingKeys: [${'k'.repeat(32)}]
keyspaces:
  - tenant: shop
    name: tasks
    indexes:${indexes.map((index) => `\n      - ${index}`).join('') || ' []'}
`;
  return completeConfig(parseConfig(text, 'q.yaml', {}), { text, file: 'q.yaml' });
}

const byDue = '{ name: byDue, fields: [/due] }';
const byTag = '{ name: byTag, fields: [/tags/*] }';
const many = (count) => Array.from({ length: count }, (_, n) => `{ name: i${n}, fields: [/a] }`);

test.each([
  [['{ name: a, fields: [/a, b] }'], ':7:33: keyspaces[0].indexes[0].fields[1]: Invalid field "b"'],
  [['{ name: a, fields: [/a/*, /b/*] }'], ':7:35: keyspaces[0].indexes[0].fields[1]: Invalid'],
  [['{ name: a, fields: [] }'], ':7:20: keyspaces[0].indexes[0].fields: Index "a" must have 1 to'],
  [[byDue, '{ name: a b, fields: [/a] }'], ':8:11: keyspaces[0].indexes[1].name: Invalid index'],
  [[byDue, byDue], ':8:11: keyspaces[0].indexes[1].name: Index "byDue" is listed twice.'],
  [['{ name: a, fields: [/a], unique: true }'], ': keyspaces[0].indexes: has a unique index'],
  [many(17), ':6:5: keyspaces[0].indexes: Too many indexes: 17 (limit 16).'],
  [['{ name: a, fields: /a }'], ': keyspaces[0].indexes[0].fields: must be a list; got a string'],
])('invalid indexes are reported where they are (%#)', (indexes, message) => {
  expect(() => load(...indexes)).toThrow(`q.yaml${message}`);
});

describe('at gateway startup', () => {
  /** Each step is a list of configurations, whose gateways start concurrently. */
  async function start(...steps) {
    const replicas = memoryReplicas();
    const { log, lines } = capturedLog();
    const gateways = [];
    for (const configs of steps) {
      const starts = configs.map((config) => {
        const { assembled } = openSite(replicas);
        gateways.push(assembled);
        const deps = { ...assembled.deps, log };
        return bootstrap({ ...assembled, deps }, memoryTenants(assembled.store), config);
      });
      for (const started of await Promise.all(starts)) expect(started.isComplete()).toBe(true);
    }
    const { indexes } = await gateways[0].directory.reload('shop', 'tasks');
    await Promise.all(gateways.map((gateway) => gateway.close()));
    return { indexes: indexes.map(({ name, fields }) => `${name} ${fields}`), lines };
  }

  test('concurrent gateways create each index once, and log nothing', async () => {
    expect(await start(Array(3).fill(load(byDue, byTag)))).toEqual({
      indexes: ['byDue /due', 'byTag /tags/*'],
      lines: [],
    });
  });

  test('an existing keyspace gains new indexes and keeps those that are no longer listed', async () => {
    expect(await start([load()], [load(byDue)], [load(byTag)], [load()])).toEqual({
      indexes: ['byDue /due', 'byTag /tags/*'],
      lines: [],
    });
  });

  test('an index with other fields is kept, with a warning', async () => {
    const changed = load('{ name: byDue, fields: [/deadline] }');
    expect(await start([load(byDue)], [changed])).toMatchObject({
      indexes: ['byDue /due'],
      lines: [{ level: 40, index: 'byDue', configured: ['/deadline'], stored: ['/due'] }],
    });
  });

  test('a unique index is created, and an error is logged if the stored one is not unique', async () => {
    const configure = (unique) =>
      load(`{ name: a, fields: [/a], unique: ${unique} }\n    minimumWriteLevel: LINEARIZABLE`);
    expect(await start([configure(true)], [configure(true)])).toEqual({
      indexes: ['a /a'],
      lines: [],
    });
    expect((await start([configure(false)], [configure(true)])).lines).toMatchObject([
      { level: 50, index: 'a', configured: true, stored: false },
    ]);
  });

  test('an index that the keyspace has no capacity for is logged, and the gateway starts', async () => {
    const { indexes, lines } = await start([load(...many(16))], [load(byDue)]);
    expect(indexes).toHaveLength(16);
    expect(lines).toMatchObject([
      { level: 50, index: 'byDue', reason: expect.stringMatching(/16/) },
    ]);
  });
});
