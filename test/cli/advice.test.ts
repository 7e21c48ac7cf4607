import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compileSchema } from '../../src/api/compiler/compile-schema.ts';
import { formatEntry } from '../../src/app/cli/server/dev-log.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { withArticle } from '../../src/base/runtime/plural.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { baseSchema, compile } from '../compiler/support.ts';
import { runAt } from '../support/command.ts';
import { startMemoryEdge } from '../support/edge.ts';

let edge;
beforeAll(async () => {
  edge = await startMemoryEdge();
});
afterAll(() => edge.close());

test('"tenant create" suggests a push before a keyspace', async () => {
  const { out } = await runAt(edge, ['tenant', 'create', 'shop']);
  expect(out).toMatch(/"quorate push schema.graphql" to add models, or "quorate keyspace create/);
});

test.each([
  ['Issue', 'To add a model, declare it in the schema file and run "quorate push".'],
  ['issues', 'Create it with "quorate keyspace create issues".'],
])('an import into the unknown %s gets advice that fits the name', async (name, advice) => {
  await expect(runAt(edge, ['import', name], { input: '' })).rejects.toThrow(advice);
});

test('a command without a credential names the variable, and no header', async () => {
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys: [] });
  const closed = await startMemoryEdge({ authenticator });
  try {
    for (const line of ['get app a', 'put app a 1', 'watch app', 'schema', 'tenant list'])
      await expect(runAt(closed, line.split(' '))).rejects.toThrow(
        /^Authentication is required. Set QUORATE_API_KEY to an API key, or pass --api-key. \(UNAUTHENTICATED\)$/,
      );
  } finally {
    await closed.close();
  }
});

test('only the push that introduces a taken name warns of it', () => {
  const plain = 'type Member @model { id: ID! name: String }';
  const taken = 'type Member @model { id: ID! role: Role } enum Role { OWNER }';
  const warningsAfter = (previous) =>
    compileSchema(taken, baseSchema, { previous: previous && compile(previous) }).warnings;
  const warning = [{ message: expect.stringContaining('Role') }];
  expect([undefined, plain, taken].map(warningsAfter)).toMatchObject([warning, warning, []]);
});

test.each([
  [{ level: 40, model: 'Issue', msg: 'Add an index.' }, 'Warning: Add an index. (model: Issue)\n'],
  [{ level: 40, ids: [1], msg: 'Slow.' }, 'Warning: Slow. (ids: [1])\n'],
  [
    { level: 50, msg: 'Failed.', err: { stack: 'Error: a\nat b' } },
    'Error: Failed.\n  Error: a\n  at b\n',
  ],
  [{ level: 50, msg: 'Failed.', err: 'timeout' }, 'Error: Failed.\n  timeout\n'],
])('"quorate dev" logs %j as plain text', (entry, text) => {
  expect(formatEntry(JSON.stringify({ time: 1, ...entry }))).toBe(text);
});

test.each([
  ...['an Issue', 'an Order', 'an Upload', 'an Update', 'an Hour', 'an Event', 'an UnreadCount'],
  ...['a Task', 'a User', 'a Unit', 'a Url', 'a Euro', 'a OneTimeCode', 'a House'],
])('a description says "%s"', (text) => {
  expect(withArticle(text.split(' ')[1])).toBe(text);
});

test('the generated API has the right article everywhere', () => {
  const { typeDefs } = compile('type Issue @model { id: ID! title: String @unique }');
  expect(typeDefs).toContain('an Issue');
  expect(typeDefs).not.toMatch(/\ba `?Issue/i);
});
