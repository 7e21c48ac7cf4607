import { rmSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { loadLocalReplicas } from '../../src/app/local-cluster/data-directory.ts';
import { createQuorate } from '../../src/app/server/server.ts';
import { makeDataDirectory } from '../support/data-directory.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts as timeouts } from '../support/timeouts.ts';
import * as tracker from './tracker.ts';

const directory = makeDataDirectory('quorate-models-');
const tokens = {};
let quorate;
let models;

function post(
  query,
  { token = undefined, variables = {}, extensions = {}, path = '/graphql', accept = '*/*' } = {},
) {
  const authorization = token && { authorization: `Bearer ${token}` };
  return quorate.yoga.fetch(`http://localhost${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept, ...authorization },
    body: JSON.stringify({ query, variables, extensions }),
  });
}
const ask = async (...args) => JSON.parse(await (await post(...args)).text());
const outcome = ({ data, errors }) => errors?.[0].extensions.code ?? Object.values(data)[0];
const push = (sdl, token) =>
  ask('mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }', {
    variables: { sdl },
    token,
  });

beforeAll(async () => {
  quorate = await createQuorate({ embedded: { replicas: 1, directory }, timeouts, ...tracker });
  ({ models } = quorate.store);
  const query = 'mutation ($claims: JSON) { createUserToken(claims: $claims) { token } }';
  for (const sub of ['ada', 'eve'])
    tokens[sub] = outcome(await ask(query, { variables: { claims: { sub } } })).token;
  await models.Issue.create({ id: 'a', title: 'First', ownerId: 'ada', secret: 'hush' });
}, 180_000);
afterAll(async () => {
  await quorate?.close();
  rmSync(directory, { recursive: true, force: true });
});

describe.each(['/graphql', '/app/graphql'])('custom fields at %s', (path) => {
  const issue = { title: 'First', url: '/issues/a', secret: null };
  const fields = '{ title url secret }';
  test.each([
    ['ada', `{ issue(id: "a") ${fields} }`, issue],
    [
      'ada',
      '{ issue(id: "a") { urgency sameOwner { id } } }',
      { urgency: 'LOW', sameOwner: [{ id: 'a' }] },
    ],
    ['ada', `{ anyIssue(id: "a") ${fields} }`, issue],
    ['ada', `{ forged(id: "a") ${fields} }`, issue],
    [
      'ada',
      `{ found(id: "a") { __typename ... on Issue ${fields} } }`,
      { __typename: 'Issue', ...issue },
    ],
    [
      'ada',
      '{ requiredIssue(id: "a") { comments { totalCount } } }',
      { comments: { totalCount: 0 } },
    ],
    ['ada', '{ countIssues(where: { priority: { eq: LOW }, id: { eq: "a" } }) }', 1],
    ['ada', '{ countIssues(where: { secret: { eq: "hush" } }) }', 'BAD_USER_INPUT'],
    ['ada', `mutation { closeIssue(id: "a") { open secret } }`, { open: false, secret: null }],
    ['eve', `{ anyIssue(id: "a") ${fields} }`, null],
    ['eve', `{ forged(id: "a") ${fields} }`, null],
    ['eve', '{ found(id: "a") { __typename } }', null],
    ['eve', '{ requiredIssue(id: "a") { id } }', 'NOT_FOUND'],
    ['eve', '{ requiredIssue(id: "missing") { id } }', 'NOT_FOUND'],
    ['eve', '{ countIssues(where: { id: { eq: "a" } }) }', 0],
    ['eve', 'mutation { closeIssue(id: "a") { id } }', 'NOT_FOUND'],
    [
      'eve',
      'mutation { fileIssue(input: { title: "t", commentedAt: "2030-01-01T00:00:00Z" }) { note } }',
      'FORBIDDEN',
    ],
    [
      'eve',
      'mutation { fileIssue(input: { title: "a title that is too long" }) { note } }',
      'BAD_USER_INPUT',
    ],
    [
      'eve',
      'mutation { fileIssue(input: { title: "t", priority: HIGH, cost: "1.10", due: "2030-01-01T01:00:00+01:00", extra: { a: [1] }, place: { city: "Oslo" } }) { issue { ownerId open urgency cost due extra place { city } } } }',
      {
        issue: {
          ownerId: 'eve',
          open: true,
          urgency: 'HIGH',
          cost: expect.stringMatching(/^1\.10?$/),
          due: '2030-01-01T00:00:00.000Z',
          extra: { a: [1] },
          place: { city: 'Oslo' },
        },
      },
    ],
    ['operator', `{ anyIssue(id: "a") ${fields} }`, { ...issue, secret: 'hush' }],
  ])('%s: %s', async (user, query, expected) => {
    expect(outcome(await ask(query, { token: tokens[user], path }))).toEqual(expected);
  });

  test.each([
    ['ada', { id: 'a', link: '/issues/a', sameOwner: [{ id: 'a' }] }],
    ['eve', null],
  ])("the client reads %s's computed fields as a part of a query", async (user, expected) => {
    const query = `query ($all: Boolean = true) { issues { nodes { ...Row } } }
      fragment Row on Issue { link: url sameOwner @include(if: $all) { ...Id } } fragment Id on Issue { id }`;
    const read = [{ kind: 'record', path: ['issues', 'nodes'], id: 'a', computed: true }];
    const extensions = { quorate: { read, records: true, catalog: { version: 0 } } };
    const response = await ask(query, { token: tokens[user], path, extensions });
    expect(response).toMatchObject({ data: { p0: expected } });
    expect(response.extensions.quorate.catalog.models[0].computedFields).toContainEqual({
      name: 'url',
      isRequired: true,
      empty: '',
    });
  });

  test.each([
    [20, undefined],
    [100, expect.stringContaining('limit 131072 characters')],
  ])('%i parts with their own variables each get a copy of the fields', async (length, message) => {
    const query = `query ($on: Boolean!) { issues { nodes { ${'u'.repeat(2_000)}: url @include(if: $on) } } }`;
    const part = { kind: 'record', path: ['issues', 'nodes'], id: 'a', computed: true };
    const read = Array.from({ length }, (_, at) => ({ ...part, variables: { on: true, at } }));
    const request = { variables: { on: true }, extensions: { quorate: { read } } };
    const { errors } = await ask(query, { token: tokens.ada, path, ...request });
    expect(errors?.[0].message).toEqual(message);
  });

  test('the parent of a field lacks what its caller may not read', async () => {
    const seen = async (token) =>
      outcome(await ask('{ issue(id: "a") { seen } }', { token, path })).seen;
    expect(JSON.parse(await seen(tokens.ada))).toMatchObject({ id: 'a', secret: null });
    expect(JSON.parse(await seen(undefined))).toMatchObject({ id: 'a', secret: 'hush' });
  });

  test.each([
    ['ada', { title: 'First', secret: null }],
    ['eve', null],
  ])('a subscription applies the rules for %s', async (user, expected) => {
    const options = { token: tokens[user], path, accept: 'text/event-stream' };
    const text = await (
      await post('subscription { issueOnce(id: "a") { title secret } }', options)
    ).text();
    expect(outcome(JSON.parse(/data: (\{.*)/.exec(text)[1]))).toEqual(expected);
  });
});

describe('models', () => {
  const codeOf = (promise) =>
    promise.then(
      () => 'OK',
      ({ code }) => code,
    );

  test('has the generated writes', async () => {
    const options = { idempotencyKey: 'once' };
    const comment = await models.Comment.create({ issueId: 'none', tags: ['x'] }, options);
    expect(comment).toEqual({ id: expect.any(String), issueId: 'none', likes: 0, tags: ['x'] });
    expect((await models.Comment.create({ issueId: 'none', tags: ['x'] }, options)).id).toBe(
      comment.id,
    );
    const change = { likes: { increment: 2 }, tags: { add: ['y'], remove: ['x'] } };
    const updated = await models.Comment.update(comment.id, change, { consistency: 'ONE' });
    expect([updated.likes, updated.tags, updated._meta.receipt.level]).toEqual([2, ['y'], 'ONE']);
    expect(
      await codeOf(models.Comment.delete(comment.id, { context: comment._meta.context })),
    ).toBe('CONFLICT');
    await models.Comment.delete(comment.id, { context: updated._meta.context });
    expect(await models.Comment.get(comment.id)).toBeNull();
    expect((await models.Issue.upsert('u', { title: 'New', ownerId: 'bob' })).open).toBe(true);
  });

  test('has batches and pages', async () => {
    const created = await models.Comment.createMany([1, 2, 3].map(() => ({ issueId: 'many' })));
    const where = { issueId: { eq: 'many' } };
    const updated = await models.Comment.updateMany({ where }, { likes: { increment: 1 } });
    const first = await models.Comment.list({ where, first: 2 });
    const rest = await models.Comment.list({ where, after: first.pageInfo.endCursor });
    expect([created.count, updated.count]).toEqual([3, 3]);
    expect([...first.nodes, ...rest.nodes].map(({ likes }) => likes)).toEqual([1, 1, 1]);
    expect(await codeOf(models.Comment.deleteMany({ where }, { atMost: 2 }))).not.toBe('OK');
    await models.Comment.deleteMany({ ids: first.nodes.map(({ id }) => id) });
    expect(await models.Comment.count({ where })).toBe(1);
  });

  test('applies a transaction completely or not at all', async () => {
    const move = (id) =>
      models.transaction(({ Issue }) => {
        Issue.create({ id: 't', title: 'Both', ownerId: 'bob' });
        Issue.update(id, { priority: 'HIGH' });
      });
    expect([await codeOf(move('missing')), await models.Issue.get('t')]).toEqual([
      'NOT_FOUND',
      null,
    ]);
    expect(await move('u')).toMatchObject([{ id: 't' }, { id: 'u', priority: 'HIGH' }]);
  });

  test.each([
    [() => models.Isue.get('a'), 'no model "Isue"'],
    [() => models.Issue.create({ titel: 't' }), 'titel'],
    [() => models.Issue.update('a', { priority: 'URGENT' }), 'priority'],
    [() => models.Issue.get('a', { consistancy: 'ONE' }), 'consistancy'],
    [() => models.Issue.deleteMany({}), '{ where: {} }'],
    [() => models.Issue.deleteMany({ where: { ownerId: { eq: undefined } } }), 'ownerId'],
    [() => models.Issue.deleteMany({ where: { ownerId: undefined } }), 'ownerId'],
  ])('refuses %s', async (call, text) => {
    await expect(call()).rejects.toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining(text),
    });
  });
});

test("a trigger fills a field that users cannot write, after a user's write", async () => {
  await models.Issue.create({ id: 'c', title: 'Commented', ownerId: 'bob' });
  await ask('mutation { createComment(input: { issueId: "c" }) { id } }', { token: tokens.eve });
  await eventually(
    async () => expect((await models.Issue.get('c')).commentedAt).not.toBeNull(),
    60_000,
  );
});

describe('a push', () => {
  test.each([
    [
      'takes the name of a field',
      tracker.schema.replace('extra: JSON', 'url: String'),
      "Line 4, column 8: The server's field Issue.url",
    ],
    [
      'removes a model',
      tracker.schema.replace(/type Comment[^]*/, '').replace(/comments:.*/, ''),
      'trigger Comment',
    ],
  ])('that %s is refused, even with force', async (_name, sdl, text) => {
    expect(JSON.stringify((await push(sdl)).errors)).toContain(text);
  });

  test('of another application works without the fields', async () => {
    await ask('mutation { createTenant(input: { name: "other" }) { name } }');
    const { secret: token } = outcome(
      await ask('mutation { createApiKey(tenant: "other", role: ADMIN) { secret } }'),
    );
    expect(outcome(await push('type Note @model { id: ID! text: String }', token))).toEqual({
      version: 1,
    });
    expect(outcome(await ask('{ anyIssue(id: "a") { id } }', { token }))).toBe(
      'GRAPHQL_VALIDATION_FAILED',
    );
  });
});

describe('the schema option', () => {
  const others = [];
  afterEach(() => Promise.all(others.splice(0).map((other) => other.close())));
  async function connect(settings) {
    const other = await createQuorate({
      ...{ replicas: loadLocalReplicas(directory), signingKeys: ['k'.repeat(32)], timeouts },
      ...{ auth: { anonymousTenant: 'demo' }, tenant: 'fresh', logLevel: 'silent', ...settings },
    });
    others.push(other);
    return other;
  }
  const note = (more) => `type Note @model { id: ID! text: String ${more} }`;

  test.each([
    [{ schema: 'missing.graphql' }, 'missing.graphql'],
    [{ schema: note('size: Nmber') }, 'schema:1:'],
    [{ schema: note(''), triggers: { Nott() {} } }, 'trigger Nott needs the model Nott'],
    [
      {
        schema: note(''),
        typeDefs: 'extend type Nott { a: Int }',
        resolvers: { Nott: { a: () => 1 } },
      },
      'field Nott.a',
    ],
    [{ triggers: { Note: 'later' } }, 'triggers.Note: must be a function'],
  ])('rejects %j', async (settings, text) => {
    await expect(connect(settings)).rejects.toThrow(text);
  });

  test('is pushed by instances that start together, and never undone by an older one', async () => {
    await Promise.all([connect({ schema: note('') }), connect({ schema: note('') })]);
    await connect({ schema: note('mood: String') });
    const { store } = await connect({ schema: note('') });
    expect((await store.models.Note.create({ mood: 'fine' })).mood).toBe('fine');
    await expect(connect({ schema: note('size: Int') })).rejects.toThrow('quorate push --force');
  });
});
