import { expect, test } from '@jest/globals';
import { compileSchema } from '../../src/api/compiler/compile-schema.ts';
import { usesModelEvolution } from '../../src/data/metadata/keyspaces/settings-fence.ts';
import { baseSchema } from '../graphql/models/support.ts';

const owned = '@allow(to: [CREATE]) @allow(to: [DELETE], when: "value.owner == auth.sub")';
const creatable = (when) =>
  `@model @allow(to: [CREATE], when: "${when}") @allow(to: [DELETE], when: "value.owner == auth.sub")`;

function compile({
  parent = '@model',
  id = 'ID!',
  child = '@model',
  fields = '["boardId"]',
  boardId = 'ID',
  type = 'Board',
  onDelete = ', onDelete: CASCADE',
  more = '',
}) {
  const sdl = `
    type Board ${parent} { id: ${id} owner: ID }
    type Card ${child} @index(name: "byBoard", fields: ${fields}) {
      id: ID! boardId: ${boardId} tags: [String!] ${more}
      board: ${type} @belongsTo(field: "boardId"${onDelete})
    }`;
  return compileSchema(sdl, baseSchema);
}

const setNull = ', onDelete: SET_NULL';

test.each([
  [
    { fields: '["tags"]' },
    /no index that starts with "boardId"/,
    /@index\(name: "byBoard", fields: \["boardId"\]\)/,
  ],
  [{ fields: '["boardId", "tags"]' }, /has no list field/, /Add @index/],
  [{ boardId: '[ID!]!', type: '[Board]!' }, /is a list/, /separate model/],
  [{ boardId: 'ID!', onDelete: setNull }, /is required/, /"boardId: ID"/],
  [{ boardId: 'ID @immutable', onDelete: setNull }, /cannot change/, /CASCADE/],
  [{ parent: '@model(conflicts: LAST_WRITE_WINS)' }, /Board has conflicts/, /MERGE/],
  [{ child: '@model(conflicts: LAST_WRITE_WINS)' }, /Card has conflicts/, /MERGE/],
  [{ child: '@model(minimumReadLevel: LINEARIZABLE)' }, /minimumReadLevel/, /Lower/],
  [{ parent: `@model ${owned}` }, /a user could create a Board/, /@generated/],
  ...['id == auth.sub || has(auth.sub)', 'id != auth.sub', 'id == newValue.owner'].map((when) => [
    { parent: creatable(when) },
    /a user could create a Board/,
    /id == auth.sub/,
  ]),
  [
    { more: 'other: Board @belongsTo(field: "boardId", onDelete: SET_NULL)' },
    /another relation/,
    /only one/,
  ],
  [
    { parent: '@model @allow(to: [DELETE], when: "value == null || value.owner == auth.sub")' },
    /does not exist/,
    /null/,
  ],
  [{ onDelete: ', onDelete: RESTRICT' }, /Invalid value for "onDelete"/, /CASCADE, SET_NULL/],
])('refuses %j', (options, message, hint) => {
  expect(compile(options).problems).toMatchObject([
    { message: expect.stringMatching(message), hint: expect.stringMatching(hint) },
  ]);
});

test.each([
  {},
  { parent: '@model @allow(to: [DELETE], when: "value != null && value.owner == auth.sub")' },
  { parent: `@model ${owned}`, id: 'ID! @generated' },
  { parent: creatable('id == auth.sub') },
  { parent: creatable("newValue.owner != '' && (auth.sub == id || id == auth.team)") },
  { parent: '@model @allow(to: [CREATE]) @allow(to: [DELETE], when: "id == auth.sub")' },
  { parent: `@model ${owned}`, child: '@model @allow(to: [DELETE])' },
  { parent: `@model @allow(to: [CREATE, DELETE], when: "has(auth.role) && auth.role == 'admin'")` },
])('accepts %j', (options) => {
  const { compiled, problems } = compile(options);
  expect(problems).toBeUndefined();
  expect(compiled.models[1].shape.cascades).toEqual([
    { field: 'boardId', parent: 'Board', action: 'CASCADE', index: 'byBoard' },
  ]);
  expect(usesModelEvolution({ compiled })).toBe(true);
});

test('a relation without onDelete needs nothing new', () => {
  const { compiled } = compile({ onDelete: '' });
  expect(JSON.stringify(compiled)).not.toContain('cascades');
  expect(usesModelEvolution({ compiled })).toBe(false);
});
