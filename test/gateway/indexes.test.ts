import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { authenticatorByName, bearer, principalOf } from '../support/edge-users.ts';
import { send, startMemoryEdge } from '../support/edge.ts';
import { memoryAudit } from '../support/memory-records.ts';
import { openOverMemory } from '../support/over-memory.ts';

let assembled, compiled, interpreted;
const audit = memoryAudit();
const as = (name, query, variables?, edge = compiled) =>
  send(edge, query, { headers: bearer(name), variables });
const createIndex = (input) =>
  `mutation { createIndex(keyspace: "tasks", input: ${input}) { name } }`;
const find = (args, selection = 'nodes { key }') =>
  `find(keyspace: "tasks", index: "byOwner" ${args}) { ${selection} }`;
const keysOf = ({ data, errors }) => errors ?? data.find.nodes.map(({ key }) => key);

/** `limited` is an ADMIN of another keyspace. */
const authenticator = {
  ...authenticatorByName,
  authenticate: async (header) =>
    header === 'Bearer limited'
      ? { ...principalOf('ADMIN'), keyspaces: ['other'] }
      : authenticatorByName.authenticate(header),
};

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 10_000 });
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const { store, rules } = assembleAccess({ assembled, store: signed });
  const deps = { store, rules, authenticator, audit, mode: 'serve' };
  compiled = await startMemoryEdge({ ...deps, fastLane: true });
  interpreted = await startMemoryEdge({ ...deps, fastLane: false });
  const rule = '{ keys: "**", allow: [READ], when: "value.owner == auth.sub" }';
  const { errors } = await as(
    'ADMIN',
    `mutation {
      createKeyspace(input: { name: "tasks", rules: [${rule}] }) { name }
      createIndex(keyspace: "tasks", input: { name: "byOwner", fields: ["/owner", "/n"] }) { name }
      putMany(keyspace: "tasks", consistency: ALL, items: [
        { key: "even", value: { owner: "ada", n: 9007199254740992 } }
        { key: "odd", value: { owner: "ada", n: 9007199254740993 } }
        { key: "nobody", value: { n: 1 } }
        { key: "object", value: { owner: {} } }
      ]) { session }
    }`,
  );
  expect(errors).toBeUndefined();
});
afterAll(async () => {
  await compiled.close();
  await interpreted.close();
  await assembled.close();
});

test.each([
  [
    '{ find(keyspace: "tasks", index: "byDue") { session } }',
    'index',
    /no index "byDue".*"byOwner"/,
  ],
  [`{ ${find('equal: [1, 2, 3]')} }`, 'equal', /has 3 values, but index "byOwner" has only 2/],
  [`{ ${find('from: { a: 1 }')} }`, 'from', /"from" must be a string.*got an object/],
  [`{ ${find('equal: [[1]]')} }`, 'equal', /got a list/],
  [createIndex('{ name: "byDue", fields: ["due"] }'), 'fields', /"due".*starts with "\/"/],
  [createIndex('{ name: "byOwner", fields: ["/due"] }'), 'name', /"byOwner"/],
])('%s is BAD_USER_INPUT', async (query, field, message) => {
  const { errors } = await as('ADMIN', query);
  expect(errors).toMatchObject([
    { message: expect.stringMatching(message), extensions: { code: 'BAD_USER_INPUT', field } },
  ]);
});

test.each([
  ['', 'equal: ["ada", 9007199254740993]', '{}', ['odd']],
  ['', 'equal: [null, 1.0]', '{}', ['nobody']],
  ['', 'equal: "ada"', '{}', ['even', 'odd']],
  ['($e: [JSON])', 'equal: $e', '{"e": ["ada", 9007199254740993]}', ['odd']],
  ['($e: [JSON])', 'equal: $e', '{"e": [null, 1e0]}', ['nobody']],
  ['($e: [JSON])', 'equal: $e', '{"e": "ada"}', ['even', 'odd']],
  ['($e: [JSON])', 'equal: $e', '{"e": null}', ['nobody', 'even', 'odd']],
  ['($n: JSON)', 'equal: ["ada", $n]', '{"n": 9007199254740993}', ['odd']],
  ['($o: JSON)', 'equal: [$o]', '{}', ['nobody']],
  ['($n: JSON)', 'equal: ["ada"], to: $n', '{"n": 9007199254740993}', ['even']],
])('both executors accept %s %s with %s', async (declared, args, variables, expected) => {
  const query = `query ${declared} { ${find(args)} }`;
  // A document is compiled once it has been seen before.
  for (const edge of [interpreted, compiled, compiled, compiled])
    expect(keysOf(await as('READER', query, variables, edge))).toEqual(expected);
});

test('find returns values only if they are selected, and passes on its session', async () => {
  const { data, headers } = await as(
    'WRITER',
    `mutation @consistency(read: SESSION, write: SESSION) {
      put(keyspace: "tasks", key: "new", value: { owner: "eve" }) { writeId }
      keys: ${find('equal: ["eve"]', 'nodes { key current { exists } }')}
      find: ${find('equal: ["eve"]', 'edges { node { current { value } } } session')}
      delete(keyspace: "tasks", key: "new") { writeId }
      last: ${find('equal: ["eve"]', 'nodes { key } session')}
    }`,
  );
  expect(data.keys.nodes).toEqual([{ key: 'new', current: { exists: true } }]);
  expect(data.find.edges).toEqual([{ node: { current: { value: { owner: 'eve' } } } }]);
  expect(data.last).toEqual({ nodes: [], session: headers.get('quorate-session') });
});

describe('roles', () => {
  const indexes = (selection) => `{ keyspace(name: "tasks") { indexes { ${selection} } } }`;
  const administration = [
    '{ skippedKeys(keyspace: "tasks", index: "byOwner") { hasNextPage } }',
    '{ verifyIndex(keyspace: "tasks", index: "byOwner") { checked } }',
    'mutation { dropIndex(keyspace: "tasks", name: "none") }',
  ];

  test('a USER finds their own entries, and sees the definition but no statistics', async () => {
    expect(keysOf(await as('ada', `{ ${find('')} }`))).toEqual(['even', 'odd']);
    expect(keysOf(await as('bob', `{ ${find('equal: ["ada"]')} }`))).toEqual([]);
    expect((await as('bob', indexes('name fields state'))).data.keyspace.indexes).toEqual([
      { name: 'byOwner', fields: ['/owner', '/n'], state: 'READY' },
    ]);
    for (const selection of ['progress', 'skipped { keys }']) {
      expect((await as('bob', indexes(selection))).code).toBe('FORBIDDEN');
      expect((await as('READER', indexes(selection))).code).toBeUndefined();
    }
  });

  test("a USER's schema has no index statistics or administration", async () => {
    const query = '{ __schema { types { name fields { name } } } }';
    const hidden = /"(progress|SkippedCount|skippedKeys|verifyIndex|createIndex|dropIndex)"/g;
    const [forUser, forAdmin] = [await as('bob', query), await as('ADMIN', query)];
    expect(forUser.text).toMatch(/"find"/);
    expect(forUser.text.match(hidden)).toBeNull();
    expect(new Set(forAdmin.text.match(hidden)).size).toBe(6);
  });

  test('administration needs an ADMIN of the keyspace', async () => {
    for (const query of administration) {
      const replies = await Promise.all(
        ['WRITER', 'limited', 'ADMIN'].map((name) => as(name, query)),
      );
      expect(replies.map(({ code }) => code)).toEqual(['FORBIDDEN', 'FORBIDDEN', undefined]);
    }
    for (const query of [`{ ${find('')} }`, createIndex('{ name: "x", fields: ["/x"] }')])
      expect((await as('limited', query)).code).toBe('FORBIDDEN');
  });
});

test('creating and dropping an index are audited, for the ADMINs of its keyspace', async () => {
  await as('ADMIN', createIndex('{ name: "audited", fields: ["/a", "/b"] }'));
  await as('ADMIN', 'mutation { dropIndex(keyspace: "tasks", name: "audited") }');
  await audit.flush();
  const query = '{ auditLog { nodes { action outcome target { value } } } }';
  const recordsFor = async (name) =>
    (await as(name, query)).data.auditLog.nodes
      .map(({ action, outcome, target }) => [action, outcome, ...target.map(({ value }) => value)])
      .filter((record) => record.includes('audited'));
  expect((await recordsFor('ADMIN')).toSorted()).toEqual([
    ['Mutation.createIndex', 'OK', 'tasks', 'audited', '/a,/b', 'false'],
    ['Mutation.dropIndex', 'OK', 'tasks', 'audited'],
  ]);
  expect(await recordsFor('limited')).toEqual([]);
});
