import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { sdl as boards, until, useGateways } from '../../client/models/support.ts';
import { runAt } from '../../support/command.ts';
import { mustSend, userToken } from '../../support/user-requests.ts';
import { temporaryFiles } from '../rules/files.ts';
import { intercepting, revert as revertAt } from './revert-support.ts';

const childOf = (parent, action) =>
  `parentId: ID parent: ${parent} @belongsTo(field: "parentId", onDelete: ${action})`;
const byParent = '@model @index(name: "byParent", fields: ["parentId"])';
const sdl = `${boards}
  type Folder ${byParent} { id: ID! ${childOf('Folder', 'CASCADE')} }
  type Sheet ${byParent} { id: ID! text: String ${childOf('Folder', 'CASCADE')} }
  type Pin ${byParent} { id: ID! text: String ${childOf('Folder', 'SET_NULL')} }
  type Mate ${byParent} { id: ID! parentId: ID! parent: Mate @belongsTo(field: "parentId", onDelete: CASCADE) }
  type Peer @model { id: ID! peerId: ID peer: Peer @belongsTo(field: "peerId", mustExist: true) }
  type Star @model { id: ID! @generated(from: ["peerId"]) peerId: ID! @immutable peer: Peer @belongsTo(field: "peerId", mustExist: true) }
  type Handle @model { id: ID! name: String @unique code: Int @unique }
  type Post @model @allow(to: [READ, CREATE, UPDATE, DELETE], when: "has(auth.sub)") {
    id: ID! @generated
    author: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String!
    likes: Int! @counter
    tags: [String!]! @set
  }
  type Note @model { id: ID! kind: String @immutable title: String! body: String }`;
const world = useGateways(sdl);
const { directory, save } = temporaryFiles();
let count = 0;

async function backUp() {
  const replicas = world.edge.cluster.replicas.map(({ id, url }) => ({ id, url }));
  const config = save(
    'quorate.json',
    JSON.stringify({
      replicas,
      signingKeys: ['a signing key for tests, long enough'],
      auth: { anonymousTenant: 'demo' },
    }),
  );
  const file = join(directory, `${++count}.backup`);
  await runAt(world.edge, ['backup', file, '--config', config]);
  return file;
}

const revert = (file, args, options) => revertAt(world.edge, file, args, options);
const reasonsOf = ({ lines }) =>
  Object.fromEntries(lines.flatMap(({ key, reason }) => (reason ? [[key, reason]] : [])));

/** Writes records in order. Null deletes one. */
async function write(keyspace, records) {
  for (const [key, value] of Object.entries(records))
    await world.admin(
      value
        ? 'mutation ($keyspace: String!, $key: String!, $value: JSON!) { put(keyspace: $keyspace, key: $key, value: $value, overwrite: true) { writeId } }'
        : 'mutation ($keyspace: String!, $key: String!) { delete(keyspace: $keyspace, key: $key) { writeId } }',
      { keyspace, key, value },
    );
}

async function read(keyspace, prefix = '') {
  const { range } = await world.admin(
    `{ range(keyspace: "${keyspace}", prefix: "${prefix}", first: 100) { nodes { key current { value } } } }`,
  );
  return Object.fromEntries(range.nodes.map(({ key, current }) => [key, current.value]));
}

test("a user's open list shows the rows again", async () => {
  const board = await world.board('abc');
  const column = (await world.open('ada')).column({ boardId: board.boardId });
  await column.shows('abc');
  const file = await backUp();
  await world.admin('mutation { deleteRange(keyspace: "Task") { deleted } }');
  await write('Task', {
    [board.id('x')]: { boardId: board.boardId, status: 'OPEN', title: 'x', rank: 99 },
  });
  await column.shows('x');
  await revert(file, '--keyspace Task --only-deleted');
  await column.shows('abcx');
  await board.update('b', { title: 'B' });
  await column.shows('aBcx');
  await revert(file, '--keyspace Task --accept-loss');
  await column.shows('abc');
});

test('records keep their generated ID, author and creation time, and counters and sets keep working', async () => {
  const token = await userToken(world.edge.url, { sub: 'ada' });
  const asAda = (query) =>
    mustSend(world.edge.url, `mutation { post: ${query} { id } }`, {}, token);
  const create = async () => (await asAda('createPost(input: { title: "a" })')).post.id;
  const like = (id, tag) =>
    asAda(`updatePost(id: "${id}", input: { likes: { increment: 2 }, tags: { add: ["${tag}"] } })`);
  const ids = [await create(), await create()];
  for (const id of ids) await like(id, 'a');
  const [saved, file] = [await read('Post'), await backUp()];
  await asAda(`deletePost(id: "${ids[0]}")`);
  await like(ids[1], 'b');
  await create();
  expect((await revert(file, '--keyspace Post --accept-loss')).counts).toEqual({
    restored: 1,
    replaced: 1,
    deleted: 1,
  });
  expect(await read('Post')).toEqual({
    ...saved,
    [ids[1]]: { ...saved[ids[1]], updatedAt: expect.any(String) },
  });
  expect((await revert(file, '--keyspace Post')).counts).toEqual({ unchanged: 2 });
  for (const id of ids) await like(id, 'c');
  expect(Object.values(await read('Post'))).toMatchObject(
    ids.map(() => ({ author: 'ada', likes: 4, tags: ['a', 'c'] })),
  );
});

test('unique values are exchanged and passed on, but never taken from a key outside the revert', async () => {
  const handles = (names) =>
    Object.fromEntries(Object.entries(names).map(([key, name]) => [key, name && { name }]));
  const saved = {
    ...handles({ a1: '1', a2: '2', a3: '3', a4: '4', a5: '5', a6: '6', a7: '7' }),
    a8: { code: 8 },
  };
  saved.a1.code = 1;
  await until(() => write('Handle', saved));
  const file = await backUp();
  await world.admin('mutation { deleteRange(keyspace: "Handle") { deleted } }');
  // a1 to a3 form a cycle, which a8 joins through the other index. a4 waits for a5, and a5 for the new a9.
  await write('Handle', {
    ...handles({ a2: '3', a3: '1', a4: 'x', a5: '4', a9: '5', a7: '7', b: '6' }),
    a1: { name: '2', code: 8 },
    a8: { code: 1 },
  });
  const dry = await revert(file, '--keyspace Handle --prefix a --dry-run');
  const result = await revert(file, '--keyspace Handle --prefix a --accept-loss');
  expect([dry.counts, reasonsOf(dry)]).toEqual([result.counts, reasonsOf(result)]);
  expect(result).toMatchObject({
    code: 3,
    counts: { replaced: 6, deleted: 1, unchanged: 1, skipped: 1 },
  });
  expect(reasonsOf(result)).toEqual({
    a6: expect.stringContaining('Handle/b now has its value in unique index "byName"'),
  });
  expect(await read('Handle')).toEqual({ ...saved, a6: undefined, b: { name: '6' } });
  await expect(write('Handle', handles({ c: '2' }))).rejects.toThrow('UNIQUE_VIOLATION');
});

/** Waits until the cascades of all earlier deletions have run. */
async function settleCascades() {
  const id = `z${++count}`;
  await write('Folder', { [id]: {} });
  await write('Sheet', { [id]: { parentId: id } });
  await write('Folder', { [id]: null });
  await until(async () => expect(await read('Sheet', id)).toEqual({}));
}

test('a deleted parent comes back with its descendants and links, and no child without it', async () => {
  const folders = { a: {}, a1: { parentId: 'a' }, a2: { parentId: 'a1' }, aOther: {} };
  await write('Folder', folders);
  await write('Sheet', { a: { parentId: 'a2' }, aOther: { parentId: 'aOther' } });
  await write('Pin', { a: { parentId: 'a1', text: 'old' } });
  const file = await backUp();
  await write('Pin', { a: { parentId: 'a1', text: 'new' } });
  await write('Sheet', { aOther: null });
  await write('Folder', { a: null });
  await until(async () =>
    expect([await read('Sheet', 'a'), (await read('Pin')).a.parentId]).toEqual([{}, null]),
  );

  const orphan = await revert(file, '--keyspace Sheet --key a');
  expect(orphan).toMatchObject({ code: 3, counts: { skipped: 1 } });
  expect(reasonsOf(orphan).a).toMatch('Its parent Folder/a2 is deleted');

  const args = '--keyspace Folder --key a --with-children';
  for (const more of [' --dry-run', ''])
    expect((await revert(file, args + more)).counts).toEqual({ restored: 4, relinked: 1 });
  await settleCascades();
  expect([await read('Folder', 'a'), await read('Sheet', 'a'), await read('Pin', 'a')]).toEqual([
    folders,
    { a: { parentId: 'a2' } },
    { a: { parentId: 'a1', text: 'new' } },
  ]);
});

test('a new parent is deleted only after the revert has taken all its children from it', async () => {
  await write('Folder', { b: {} });
  await write('Sheet', { bMoved: { parentId: 'b' } });
  const file = await backUp();
  await write('Folder', { bEmptied: {}, bHeld: {}, bRaced: {} });
  await write('Sheet', { bMoved: { parentId: 'bEmptied' }, bNew: { parentId: 'bEmptied' } });
  await write('Pin', { outside: { parentId: 'bHeld' } });
  const args = '--keyspace Folder --keyspace Sheet --prefix b';
  const dry = await revert(file, `${args} --dry-run`);
  expect(dry.counts).toEqual({ replaced: 1, deleted: 3, unchanged: 1, skipped: 1 });
  expect(reasonsOf(dry)).toEqual({ bHeld: expect.stringContaining('Pin/outside') });

  const addChild = (send) => write('Sheet', { late: { parentId: 'bRaced' } }).then(send);
  const result = await intercepting(/page: find/, addChild, () =>
    revert(file, `${args} --accept-loss`),
  );
  expect(Object.keys(reasonsOf(result)).sort()).toEqual(['bHeld', 'bRaced']);
  await settleCascades();
  expect(await read('Folder', 'b')).toEqual({ b: {}, bHeld: {}, bRaced: {} });
  expect(await read('Sheet')).toMatchObject({
    bMoved: { parentId: 'b' },
    late: { parentId: 'bRaced' },
  });
});

test('records with mustExist come back after their parents, also in a cycle and with derived IDs', async () => {
  await write('Peer', { c: {}, b: { peerId: 'c' }, a: { peerId: 'b' } });
  await write('Peer', { c: { peerId: 'b' } });
  await world.admin('mutation { createStar(input: { peerId: "a" }) { __typename } }');
  const saved = [await read('Peer'), await read('Star')];
  const file = await backUp();
  for (const name of ['Peer', 'Star'])
    await world.admin(`mutation { deleteRange(keyspace: "${name}") { deleted } }`);
  for (const more of [' --dry-run', '']) {
    const partial = await revert(file, `--keyspace Peer --key a --key b${more}`);
    expect(reasonsOf(partial)).toEqual({
      a: expect.stringContaining('Peer/b is deleted'),
      b: expect.stringContaining('Peer/c is deleted'),
    });
    expect((await revert(file, `--keyspace Star --keyspace Peer${more}`)).counts).toEqual({
      restored: 4,
    });
  }
  expect([await read('Peer'), await read('Star')]).toEqual(saved);
});

/** The cascade of another record shows that the follower has passed every earlier write. */
async function outwaitCascades(model) {
  const id = `later${++count}`;
  await write(model, { [id]: { parentId: 'none' }, [`${id}child`]: { parentId: id } });
  await write(model, { [id]: null });
  await until(async () => expect(await read(model, id)).toEqual({}));
}

const thenOutwaitCascades = (model) => async (send) => {
  const response = await send();
  await outwaitCascades(model);
  return response;
};

test('deleted parents that refer to each other come back, without a moment in which a cascade could reach one', async () => {
  await write('Folder', { ring1: {}, ring2: { parentId: 'ring1' } });
  await write('Folder', { ring1: { parentId: 'ring2' } });
  await write('Sheet', { ring: { parentId: 'ring2' } });
  const readRing = () => Promise.all(['Folder', 'Sheet'].map((name) => read(name, 'ring')));
  const saved = await readRing();
  const file = await backUp();
  await write('Folder', { ring1: null });
  await until(async () => expect(await readRing()).toEqual([{}, {}]));
  const args = '--keyspace Folder --key ring1 --with-children';
  expect((await revert(file, `${args} --dry-run`)).counts).toEqual({ restored: 3 });
  const { counts } = await intercepting(/compareAndSet/, thenOutwaitCascades('Folder'), () =>
    revert(file, args),
  );
  expect([counts, await readRing()]).toEqual([{ restored: 3 }, saved]);
});

test.each(['', ' --allow-orphans'])(
  'a cycle of required references counts as restored only if it stays%s',
  async (option) => {
    const name = `ring${++count}`;
    const saved = Object.fromEntries(
      [0, 1, 2].map((at) => [name + at, { parentId: name + ((at + 1) % 3) }]),
    );
    await write('Mate', saved);
    const file = await backUp();
    await write('Mate', { [`${name}0`]: null });
    await until(async () => expect(await read('Mate', name)).toEqual({}));
    const revertRing = (more = '') =>
      revert(file, `--keyspace Mate --prefix ${name}${option}${more}`);
    expect((await revertRing(' --dry-run')).counts).toEqual({ restored: 3 });

    const overtaken = await intercepting(/compareAndSet/, thenOutwaitCascades('Mate'), revertRing);
    expect([overtaken.code, overtaken.counts]).toEqual([4, { conflicts: 3 }]);
    await until(async () => expect(await read('Mate', name)).toEqual({}));

    await until(async () => expect((await revertRing()).code).toBe(0));
    await outwaitCascades('Mate');
    expect(await read('Mate', name)).toEqual(saved);
  },
);

test('records are fitted to a model that has changed, or are reported', async () => {
  await write('Note', {
    fits: { title: 'a', body: 'b' },
    long: { title: 'long' },
    taken: { kind: 'old', title: 'a' },
  });
  const file = await backUp();
  await write('Note', { fits: null, long: null, taken: null });
  await write('Note', { taken: { kind: 'new', title: 'a' } });
  await world.push(
    sdl.replace(
      /type Note .*/,
      `type Memo @model @renamed(from: "Note") @index(name: "byRank", fields: ["rank"]) {
        id: ID! kind: String @immutable name: String! @renamed(from: "title") @check(maxLength: 2) rank: Int! @default(value: 5) }`,
    ),
  );
  const result = await revert(file, '--keyspace Memo');
  expect(result.counts).toEqual({ restored: 1, skipped: 2 });
  expect(reasonsOf(result)).toEqual({
    long: expect.stringContaining('2'),
    taken: expect.stringContaining('Another record has taken its ID'),
  });
  expect(await world.admin('{ memo(id: "fits") { name rank } }')).toEqual({
    memo: { name: 'a', rank: 5 },
  });
  expect((await revert(file, '--keyspace Memo --key fits')).counts).toEqual({ unchanged: 1 });
});

test('with --only-deleted, the logs supply the deleted records and links that the file lacks', async () => {
  await write('Folder', { young1: {} });
  const file = await backUp();
  await write('Folder', { young2: {}, youngKept: {} });
  await write('Sheet', { young1: { parentId: 'young1' }, young2: { parentId: 'young2' } });
  await write('Pin', { young1: { parentId: 'young1' } });
  const readAll = () =>
    world.admin(
      `{ ${['Folder', 'Sheet', 'Pin'].map(
        (name) =>
          `${name}: range(keyspace: "${name}", prefix: "young") { nodes { key current { value } } }`,
      )} }`,
    );
  const saved = await readAll();
  await write('Folder', { young1: null, young2: null });
  await until(async () =>
    expect(await readAll()).toMatchObject({
      Sheet: { nodes: [] },
      Pin: { nodes: [{ current: { value: { parentId: null } } }] },
    }),
  );
  const args = '--keyspace Folder --prefix young --only-deleted --with-children';
  expect(await revert(file, args)).toMatchObject({ code: 0, counts: { restored: 4, relinked: 1 } });
  expect(await readAll()).toEqual(saved);
  expect((await revert(file, args)).counts).toEqual({ unchanged: 5 });
});

test('a key that was deleted before the backup is named once, with that cause', async () => {
  await write('Folder', { earlier: {} });
  await write('Folder', { earlier: null });
  const result = await revert(await backUp(), '--keyspace Folder --key earlier --only-deleted');
  expect([result.code, result.counts, reasonsOf(result)]).toEqual([
    3,
    { skipped: 1 },
    { earlier: expect.stringContaining('is not in the backup') },
  ]);
});

test('a key that has expired in the file returns with the value that renewed it', async () => {
  await world.admin('mutation { createKeyspace(input: { name: "leases" }) { name } }');
  const put = (key, ttlSeconds) =>
    world.admin(
      `mutation { put(keyspace: "leases", key: "${key}", value: 1, overwrite: true, ttlSeconds: ${ttlSeconds}) { writeId } }`,
    );
  const list = () => world.admin('{ range(keyspace: "leases") { nodes { key } } }');
  for (const key of ['renewed', 'short']) await put(key, 3);
  const file = await backUp();
  await put('renewed', 3_600);
  await write('leases', { renewed: null });
  await until(async () => expect((await list()).range.nodes).toEqual([]));
  const { counts } = await revert(file, '--keyspace leases --only-deleted');
  expect([counts.restored, await list()]).toEqual([1, { range: { nodes: [{ key: 'renewed' }] } }]);
});
