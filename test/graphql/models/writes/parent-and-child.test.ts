import { expect, test } from '@jest/globals';
import { user, withModels } from '../support.ts';

const sdl = `
  type Board @model(minimumWriteLevel: LINEARIZABLE) @renamed(from: "Wall")
    @allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub")
    @allow(to: [CREATE]) {
    id: ID!
    ownerId: ID @createdBy
    isOpen: Boolean! @default(value: true)
    members: [ID!]! @set @renamed(from: "people")
  }
  type Task @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [READ, UPDATE, DELETE], when: "auth.sub in get('Board', value.boardId).members")
    @allow(to: [CREATE], when: """get('Board', newValue.boardId).isOpen &&
      get('Board', newValue.boardId).ownerId == auth.sub && auth.sub in get('Board', newValue.boardId).members""") {
    id: ID!
    boardId: ID!
    title: String
  }
  type Club @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [READ], when: "exists('Board', id)") @allow(to: [CREATE]) { id: ID!  name: String }`;

const [ada, bob] = [{ as: user('ada') }, { as: user('bob') }];
const board = (id, more = 'members: ["ada"]') =>
  `${id}: createBoard(input: { id: "${id}", ${more} }) { board { id } }`;
const task = (id, boardId) =>
  `${id}: createTask(input: { id: "${id}", boardId: "${boardId}" }) { task { id } }`;
const change = (id, input) => `${id}: updateBoard(id: "${id}", input: { ${input} }) { id }`;
const [join, leave] = ['add', 'remove'].map(
  (edit) => (id) => change(id, `members: { ${edit}: ["ada"] }`),
);
const edit = 'old: updateTask(id: "old", input: { title: "x" }) { id }';
const together = (...fields) => `mutation @transaction { ${fields.join(' ')} }`;

test.each([
  ['a board and its task', [board('b'), task('t', 'b')], undefined],
  ['a task before its board', [task('t', 'b'), board('b')], 'FORBIDDEN t'],
  [
    'a closed board',
    [board('b', 'members: ["ada"], isOpen: false'), task('t', 'b')],
    'FORBIDDEN t',
  ],
  ['an added member', [join('empty'), task('t', 'empty')], undefined],
  [
    'an update that adds none',
    [change('empty', 'isOpen: true'), task('t', 'empty')],
    'FORBIDDEN t',
  ],
  ['the ID of a hidden board', [board('bobs'), task('t', 'bobs')], 'CONFLICT bobs'],
  ['joining a hidden board', [join('bobs'), task('t', 'bobs')], 'NOT_FOUND bobs'],
  ['a second task elsewhere', [board('b'), task('t', 'b'), task('u', 'bobs')], 'FORBIDDEN u'],
  ['a task whose ID is taken', [board('b'), task('old', 'b')], 'CONFLICT old'],
  ['leaving and then editing', [leave('mine'), edit], undefined],
  [
    'deleting from the top',
    ['deleteBoard(id: "mine") { id } deleteTask(id: "old") { id }'],
    undefined,
  ],
  ['a mix of both states', [leave('mine'), join('empty'), edit, task('t', 'empty')], 'FORBIDDEN t'],
])('%s', (_, fields, failure) =>
  withModels(sdl, async ({ run }) => {
    await run(
      `mutation { ${board('mine')} ${board('empty', 'members: []')} ${task('old', 'mine')} }`,
      ada,
    );
    await run(`mutation { ${board('bobs')} }`, bob);
    const { errors, code } = await run(together(...fields), ada);
    expect(errors && `${code} ${errors[0].extensions.failedField}`).toBe(failure);
  }),
);

test('the creator reads all records in the payload, and immediately on any gateway', () =>
  withModels(sdl, async ({ run, there, put }) => {
    await put('Task', 'orphan', { boardId: 'b' });
    const query = '{ task(id: "t") { id } orphan: task(id: "orphan") { id } }';
    // Both gateways now cache that the board is missing.
    for (const read of [run, there.run]) await read(query, ada);
    const club = 'c: createClub(input: { id: "b" }) { club { id } }';
    expect((await run(together(club, board('b'), task('t', 'b')), ada)).data).toEqual({
      c: { club: { id: 'b' } },
      b: { board: { id: 'b' } },
      t: { task: { id: 't' } },
    });
    for (const read of [run, there.run])
      expect((await read(query, ada)).data.task).toEqual({ id: 't' });
  }));
