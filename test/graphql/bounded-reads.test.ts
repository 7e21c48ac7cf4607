import { expect, test } from '@jest/globals';
import { parsePreferences } from '../../src/api/graphql/preferences.ts';
import { checkRequestedLevel } from '../../src/security/quotas/allowed-levels.ts';
import { keyspaceDefaults } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { withModels } from './models/support.ts';

const sdl = (settings = '') =>
  `type Note @model${settings} @index(name: "byText", fields: ["text"]) { id: ID!  text: String }`;

/** Runs the query before and after a write through another gateway, and returns whether it missed the write. */
async function isStale({ run, there, put }, query) {
  await put('Note', 'n', { text: 'old' });
  expect((await run(query)).errors).toBeUndefined();
  const write = 'mutation { updateNote(id: "n", input: { text: "new" }) { __typename } }';
  expect((await there.run(write)).errors).toBeUndefined();
  return JSON.stringify(await run(query)).includes('old');
}

const get = (args = '') =>
  `get(keyspace: "Note", key: "n" ${args}) { entry { current { value } } }`;
const nodes = '{ nodes { current { value } } }';
const bound = 'maxStalenessMs: 60000';

test('a bound comes from the field or from the directive', () =>
  withModels(sdl(), async (world) => {
    for (const [query, expected] of [
      [`{ ${get()} }`, false],
      [`{ ${get(bound)} }`, true],
      [`{ range(keyspace: "Note", ${bound}) ${nodes} }`, true],
      [`mutation { find(keyspace: "Note", index: "byText", ${bound}) ${nodes} }`, true],
      [`{ notes(${bound}) { nodes { text } } }`, true],
      [`{ notesByText(${bound}) { nodes { text } } }`, true],
      [`query @consistency(${bound}) { note(id: "n") { text } }`, true],
      [`query @consistency(${bound}) { ${get('consistency: QUORUM')} }`, false],
      [`query @consistency(read: LINEARIZABLE) { ${get(bound)} }`, true],
    ])
      expect([query, await isStale(world, query)]).toEqual([query, expected]);
  }));

test("a model's default bound applies unless the request opts out", () =>
  withModels(sdl('(defaultMaxStalenessMs: 60000)'), async (world) => {
    expect(await isStale(world, `{ ${get()} }`)).toBe(true);
    expect(await isStale(world, `{ ${get('maxStalenessMs: 0')} }`)).toBe(false);
    expect(await isStale(world, `query @consistency(read: QUORUM) { ${get()} }`)).toBe(false);
    expect(parsePreferences((name) => ({ 'cache-control': 'no-cache' })[name], {}).isNoCache).toBe(
      true,
    );
  }));

test('a bound does not give a tenant a quorum read that its quota forbids', () => {
  const target = { keyspace: keyspaceDefaults, side: 'read' };
  const check = (allowed) => () =>
    checkRequestedLevel(allowed, { options: { maxStalenessMs: 1 } }, target);
  expect(check(['ONE'])).toThrow('does not allow QUORUM');
  expect(check(['QUORUM'])).toThrow('does not allow ONE');
  expect(check(['ONE', 'QUORUM'])).not.toThrow();
});
