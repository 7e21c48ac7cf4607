import { gql } from '@apollo/client';
import { useMutation, useQuery } from '@apollo/client/react';
import { expect, test } from '@jest/globals';
import { useEntry } from '../../../packages/client/src/react.ts';
import { renderHook } from '../../support/react.ts';
import { sdl, until, useGateways } from './support.ts';

const open = '@allow(to: [READ, CREATE, UPDATE, DELETE], when: "has(auth.sub)")';
const names = ['Tenant', 'Revision', 'Cursor', 'Session', 'Entry', 'Model', 'Note'];
const taken = [
  'NoteChanged',
  'NoteConnection',
  'NoteMeta',
  'PageInfo',
  'ConsistencyLevel',
  'FeedGap',
];
const world = useGateways(`${sdl}
  ${names.map((name) => `type ${name} @model ${open} { id: ID! @generated  text: String  role: Role }`).join('\n')}
  type Other @model { id: ID! ${taken.map((name, at) => `f${at}: ${name}`).join(' ')} }
  ${taken.map((name) => `enum ${name} { A }`).join('\n')}
  enum Role { GUEST }`);

const app = { path: '/app/graphql' };

function documentsOf(type, list) {
  return {
    list: gql`query { list: ${list}(where: { role: { eq: GUEST } }) { nodes { id text } } }`,
    create: gql`mutation ($text: String) { write: create${type}(input: { text: $text, role: GUEST }) { id } }`,
    remove: gql`mutation ($id: ID!) { delete${type}(id: $id) { id } }`,
  };
}

function render({ client }, documents) {
  const page = renderHook(client, () => ({
    rows: useQuery(documents.list).data?.list.nodes,
    create: useMutation(documents.create)[0],
    remove: useMutation(documents.remove)[0],
  }));
  const shows = (...texts) =>
    until(() => expect(page.now.rows?.map(({ text }) => text)).toEqual(texts));
  return { page, shows };
}

test.each([
  ['Tenant', 'tenants', 'AppTenant', 'appTenants'],
  ['Revision', 'revisions', 'AppRevision', 'appRevisions'],
  ['Cursor', 'cursors', 'AppCursor', 'appCursors'],
  ['Entry', 'entries', 'AppEntry', 'appEntries'],
  ['Model', 'models', 'AppModel', 'appModels'],
  ['Session', 'sessions', 'Session', 'sessions'],
  ['Note', 'notes', 'Note', 'notes'],
])('%s is live and queues writes at both endpoints', async (type, list, mainType, mainList) => {
  const [ada, bob] = [await world.open('ada', app), await world.open('bob')];
  const views = [
    render(ada, documentsOf(type, list)),
    render(bob, documentsOf(mainType, mainList)),
  ];
  for (const view of views) await view.shows();
  for (const [at, tab] of [ada, bob].entries()) {
    const [own, other] = [views[at], views[1 - at]];
    tab.device.disconnect();
    const creating = own.page.now.create({ variables: { text: 'a' } });
    await own.shows('a');
    const [{ id }] = own.page.now.rows;
    tab.device.isDown = false;
    expect((await creating).data.write.id).toBe(id);
    await other.shows('a');
    await other.page.now.remove({ variables: { id } });
    for (const view of views) await view.shows();
  }
});

test.each([
  ['Note', 'notes', 'Note', 'notes'],
  ['AppTenant', 'appTenants', 'Tenant', 'tenants'],
])('a queued %s survives the move to /app/graphql', async (type, list, appType, appList) => {
  const before = await world.open('ada');
  const old = render(before, documentsOf(type, list));
  await old.shows();
  before.device.disconnect();
  old.page.now.create({ variables: { text: 'queued' } }).catch(() => undefined);
  await until(() => expect(before.device.rows.size).toBe(1));
  before.close();
  before.device.isDown = false;
  const after = await world.open('ada', app, before.device);
  await render(after, documentsOf(appType, appList)).shows('queued');
  await until(() => expect(before.device.rows.size).toBe(0));
  expect((await world.admin(`{ list: ${list} { totalCount } }`)).list.totalCount).toBe(1);
});

test('the hooks for keys and values work beside /app/graphql', async () => {
  const { boardId } = await world.board();
  const { client } = await world.open('ada', app);
  const page = renderHook(client, () => useEntry('Board', boardId));
  await until(() => expect(page.now.value).toMatchObject({ name: 'Plans' }));
});
