import { readFileSync } from 'node:fs';
import { composeServices } from '@apollo/composition';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { buildClientSchema, getIntrospectionQuery, parse, validate } from 'graphql';
import { recordMutation } from '../../../console/src/grid/edit/record-mutation.ts';
import { publicSchemas } from '../../graphql/models/public-schemas.ts';
import { bearer } from '../../support/edge-users.ts';
import { send } from '../../support/edge.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { connectSocket } from '../../support/socket.ts';
import { eventually } from '../../support/store.ts';
import { userToken } from '../../support/user-requests.ts';

const open = '@allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)")';
const sdl = `
  type Receipt @model ${open} { id: ID!  role: Role  tenantId: ID  tenant: Tenant @belongsTo(field: "tenantId") }
  type Tenant @model ${open} { id: ID!  name: String }
  type Session @model { id: ID!  secret: String }
  enum Role { GUEST }`;

let main, app;
beforeAll(async () => {
  main = await startRealEdge({ limits: { operationsPerRequest: 2 } }, { shared: true });
  const moved = (url) => url.replace('/graphql', '/app/graphql');
  app = { ...main, url: moved(main.url), socketUrl: moved(main.socketUrl) };
});
afterAll(() => main.close());

async function must(edge, query, options) {
  const { data, errors } = await send(edge, query, options);
  expect([query, errors]).toEqual([query, undefined]);
  return data;
}

const push = (text) =>
  must(main, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }', {
    variables: { sdl: text },
  });

const post = (body, headers) =>
  fetch(app.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });

test('a tenant without models learns how to push some', async () => {
  for (const query of ['{ tasks { nodes { id } } }', getIntrospectionQuery()])
    expect((await send(app, query)).errors[0].message).toContain('quorate push schema.graphql');
  expect(await must(app, '{ _models { version } }')).toEqual({ _models: { version: 0 } });
});

test('both endpoints serve the same records, each under its own names', async () => {
  await push(sdl);
  const created = await must(
    app,
    `mutation { createTenant(input: { id: "t", name: "Acme" }) { id }
      createReceipt(input: { id: "r", role: GUEST, tenantId: "t" }) { writeId receipt { role } receipt_ { level } }
      createSession(input: { id: "s" }) { session { id } session_ } }`,
  );
  expect(created).toMatchObject({
    createReceipt: { receipt: { role: 'GUEST' }, receipt_: { level: 'LINEARIZABLE' } },
    createSession: { session: { id: 's' }, session_: expect.any(String) },
  });
  const { writeId } = created.createReceipt;
  expect(
    await must(
      app,
      `mutation { resolveWrite(keyspace: "Receipt", key: "r", writeId: "${writeId}") }`,
    ),
  ).toEqual({ resolveWrite: 'APPLIED' });
  const update = `mutation ($role: AppRole) { updateAppReceipt(id: "r", input: { role: $role }) {
    receipt { level } appReceipt { tenant { __typename name } } } }`;
  expect((await must(main, update, { variables: { role: 'GUEST' } })).updateAppReceipt).toEqual({
    receipt: { level: expect.any(String) },
    appReceipt: { tenant: { __typename: 'AppTenant', name: 'Acme' } },
  });
  const entity = (type) =>
    `{ _entities(representations: { __typename: "${type}", id: "t" }) { __typename } }`;
  expect((await must(app, entity('Tenant')))._entities).toEqual([{ __typename: 'Tenant' }]);
  expect((await must(main, entity('AppTenant')))._entities).toEqual([{ __typename: 'AppTenant' }]);
  // A cached result of validation or a cached plan must not cross over.
  for (const [query, valid, invalid] of [
    ['{ tenant { name } }', main, app],
    ['{ tenant(id: "t") { name } }', app, main],
    ['{ get(keyspace: "Tenant", key: "t") { entry { key } } }', main, app],
  ]) {
    await must(valid, query);
    expect((await send(invalid, query)).code).toBe('GRAPHQL_VALIDATION_FAILED');
  }
});

test('a USER reaches the models over every transport, within the access rules', async () => {
  const headers = bearer(await userToken(main.url, { sub: 'ada' }));
  const query = '{ tenant(id: "t") { name } }';
  const expected = { data: { tenant: { name: 'Acme' } } };
  const got = await fetch(`${app.url}?${new URLSearchParams({ query })}`, { headers });
  expect(await got.json()).toMatchObject(expected);
  expect(await (await post({ query }, headers)).json()).toMatchObject(expected);
  expect(await (await post([{ query }], headers)).json()).toMatchObject([expected]);
  expect((await send(app, '{ session(id: "s") { id } }', { headers })).code).toBe('FORBIDDEN');
  expect((await post({ query }, bearer('wrong'))).status).toBe(401);
  const origin = 'http://localhost:5173';
  const preflight = await fetch(app.url, { method: 'OPTIONS', headers: { origin } });
  expect(preflight.headers.get('access-control-allow-origin')).toBe(origin);

  const feed = `subscription { receiptChanged(id: "r", snapshot: true) { ... on ReceiptChanged { receipt { role } } } }`;
  const event = '{"receiptChanged":{"receipt":{"role":"GUEST"}}}';
  const stream = await post({ query: feed }, { ...headers, accept: 'text/event-stream' });
  let text = '';
  for await (const chunk of stream.body) if ((text += Buffer.from(chunk)).includes(event)) break;
  expect(text).toContain(event);
  const socket = await connectSocket(app, headers);
  socket.send({ type: 'subscribe', id: '1', payload: { query: feed } });
  while (JSON.stringify((await socket.next()).payload.data) !== event);
  socket.close();
});

test('the console writes a model that has a prefix, and knows it by its keyspace', async () => {
  const { models } = (await must(main, '{ models { models } }')).models;
  const model = models.find(({ name }) => name === 'Receipt');
  const edit = { key: 'edited', changes: new Map([['/role', '"GUEST"']]) };
  const { document, variables } = recordMutation(model, false, edit);
  const parsed = { inputJson: JSON.parse(variables.inputJson) };
  expect(await must(main, String(document), { variables: parsed })).toEqual({
    record: { id: 'edited' },
  });
});

test('the subgraph composes with the usual PageInfo, unlike that of /graphql', async () => {
  const other = `extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@key", "@shareable"])
    type Query { page: PageInfo }  type Session @key(fields: "id") { id: ID!  device: String }
    type PageInfo @shareable { hasNextPage: Boolean!  hasPreviousPage: Boolean!  startCursor: String  endCursor: String }`;
  const errorsAt = async (edge) =>
    composeServices([
      { name: 'quorate', typeDefs: parse((await must(edge, '{ _service { sdl } }'))._service.sdl) },
      { name: 'other', typeDefs: parse(other) },
    ]).errors;
  expect(await errorsAt(app)).toBeUndefined();
  expect(await errorsAt(main)).toBeDefined();
});

test("the manual's getDataID gives Relay one entry for each record, and none for a payload", async () => {
  const manual = readFileSync(
    new URL('../../../docs/guides/app-endpoint.md', import.meta.url),
    'utf8',
  );
  const [, source] = /const getDataID = ([^;]+);/.exec(manual);
  const { getDataID } = await import(
    `data:text/javascript,export const getDataID = ${encodeURIComponent(source)}`
  );
  const { a, b } = await must(
    app,
    `mutation { a: createTenant(input: { id: "same" }) { __typename id tenant { __typename id } }
      b: createSession(input: { id: "same" }) { __typename id session { __typename id } } }`,
  );
  const objects = [a, a.tenant, b, b.session];
  // Relay's default is the ID alone.
  expect(new Set(objects.map(({ id }) => id)).size).toBe(1);
  expect(objects.map((object) => getDataID(object, object.__typename))).toEqual([
    undefined,
    'Tenant:same',
    undefined,
    'Session:same',
  ]);
});

test.each(Object.entries(publicSchemas))(
  '%s is accepted, and its examples run',
  async (_, text) => {
    // The keyspaces of the earlier schemas hold records of other shapes.
    await push('');
    for (const { name } of (await must(main, '{ keyspaces { name } }')).keyspaces)
      if (/^[A-Z]/.test(name)) await must(main, `mutation { dropKeyspace(name: "${name}") }`);
    await push(text);
    const schema = buildClientSchema(await must(app, getIntrospectionQuery()));
    const { examples } = (await must(app, '{ _models { examples } }'))._models;
    expect(examples).toHaveLength(text.match(/@model/g).length);
    for (const query of examples) {
      expect(validate(schema, parse(query))).toEqual([]);
      const [list, create] = parse(query).definitions.map(({ name }) => name.value);
      const run = async (operationName) => {
        const { data, errors } = await (await post({ query, operationName })).json();
        expect([operationName, errors]).toEqual([operationName, undefined]);
        return Object.values(data)[0];
      };
      await eventually(() => run(create));
      expect((await run(list)).nodes).toHaveLength(1);
    }
  },
);

test('renamed models keep their transactions and cascades, also after a return to the first file', async () => {
  const strict = '@model(minimumWriteLevel: LINEARIZABLE)';
  const file = ([list, item, field], from = () => '') => `
    type ${list} ${strict} ${from('Shelf')} { id: ID!  name: String }
    type ${item} ${strict} ${from('Book')} @index(name: "byParent", fields: ["${field}"]) {
      id: ID!
      ${field}: ID! ${from('shelfId')}
      parent: ${list}! @belongsTo(field: "${field}", onDelete: CASCADE)
    }`;
  const first = file(['Shelf', 'Book', 'shelfId']);
  await push(first);
  await push(file(['Rack', 'Entry', 'rackId'], (old) => `@renamed(from: "${old}")`));
  await must(
    app,
    `mutation @transaction {
      a: createShelf(input: { id: "a" }) { id }
      b: createRack(input: { id: "b" }) { id }
      x: createEntry(input: { id: "x", rackId: "a" }) { id }
      y: createBook(input: { id: "y", shelfId: "b" }) { id }
    }`,
  );
  await must(app, 'mutation { deleteRack(id: "a") { id } }');
  const left = { nodes: [{ id: 'y', parent: { id: 'b' } }] };
  const list = async (field) =>
    (await send(app, `{ list: ${field} { nodes { id parent { id } } } }`)).data?.list;
  await eventually(async () => expect(await list('entries')).toEqual(left));
  await push(first);
  await eventually(async () => expect(await list('entries')).toBeUndefined());
  expect(await list('books')).toEqual(left);
});
