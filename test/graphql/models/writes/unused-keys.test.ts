import { describe, expect, test } from '@jest/globals';
import { parseExtension } from '../../../../src/api/graphql/derived/extension.ts';
import { admin, user, withModels } from '../support.ts';

const schemaOf = (settings) => `
  type Note @model(${settings})
    @allow(to: [READ, UPDATE, DELETE], when: "value.owner == auth.sub")
    @allow(to: [CREATE], when: "newValue.owner == auth.sub") { id: ID! owner: ID! @immutable text: String }`;

const input = (id) => `{ id: "${id}", owner: "ann" }`;
const key = (id) => `idempotencyKey: "late-${id}"`;
const creations = {
  create: (id) => `mutation { createNote(input: ${input(id)}, ${key(id)}) { id } }`,
  upsert: (id) =>
    `mutation { upsertNote(id: "${id}", input: { owner: "ann" }, ${key(id)}) { id } }`,
  thenUpdate: (id) => `mutation { createNote(input: ${input(id)}, ${key(id)}) { id }
    updateNote(id: "${id}", input: { text: "more" }, idempotencyKey: "more") { id } }`,
  transaction: (id) => `mutation @transaction(${key(id)}) {
    a: createNote(input: ${input(id)}) { id } b: createNote(input: ${input(`${id}2`)}) { id } }`,
};

describe.each([
  ['conflicts: MERGE', ['create', 'upsert', 'thenUpdate']],
  ['conflicts: SIBLINGS', ['create', 'upsert']],
  ['minimumWriteLevel: LINEARIZABLE', ['create', 'transaction']],
])('a late creation with %s', (settings, names) => {
  function withNotes(name, body) {
    return withModels(schemaOf(settings), async ({ run }) => {
      await run(
        `mutation { createNote(input: ${input('deleted')}) { id } deleteNote(id: "deleted") { id } }`,
      );
      async function send(id, as) {
        const preferences = { quorate: parseExtension({ unused: { Note: [id] } }) };
        const { errors } = await run(creations[name](id), { as, preferences });
        return errors ? `${errors[0].extensions.code} ${errors[0].extensions.field}` : 'OK';
      }
      const exists = async (id) =>
        (await run(`{ note(id: "${id}", consistency: ALL) { id } }`)).data.note !== null;
      await body({ send, exists });
    });
  }

  describe.each(names)('by %s', (name) => {
    test.each([
      ['an admin', admin],
      ['a user', user('ann')],
    ])('lets %s take only an unused ID, and repeat that', (_, as) =>
      withNotes(name, async ({ send, exists }) => {
        expect([await send('deleted', as), await exists('deleted')]).toEqual([
          'CONFLICT unused',
          false,
        ]);
        expect([await send('new', as), await send('new', as), await exists('new')]).toEqual([
          'OK',
          'OK',
          true,
        ]);
      }),
    );

    test('shows no deletion to a user who may not create the record', () =>
      withNotes(name, async ({ send }) => {
        const refusal = await send('new', user('bob'));
        expect([refusal, await send('deleted', user('bob'))]).toEqual([
          expect.stringMatching(/^FORBIDDEN/),
          refusal,
        ]);
      }));
  });
});

test.each(['MERGE', 'SIBLINGS', 'LAST_WRITE_WINS'])(
  'a late put with %s needs an unused key',
  (conflicts) =>
    withModels(
      `type Note @model(conflicts: ${conflicts}) { id: ID! text: String }`,
      async ({ run }) => {
        await run(
          'mutation { createNote(input: { id: "deleted" }) { id } deleteNote(id: "deleted") { id } }',
        );
        const preferences = { quorate: parseExtension({ unused: { Note: ['deleted', 'new'] } }) };
        const codes = [];
        for (const id of ['deleted', 'new']) {
          const put = `put(keyspace: "Note", key: "${id}", value: {}, consistency: ONE, ${key(id)})`;
          const { errors } = await run(`mutation { ${put} { writeId } }`, { preferences });
          codes.push(errors?.[0].extensions.code);
        }
        expect(codes).toEqual(['CONFLICT', undefined]);
      },
    ),
);

test.each([
  ['a deletion', 'Note', `delete(keyspace: "Note", key: "a", ${key('a')}) { writeId }`, undefined],
  [
    'another keyspace',
    'Other',
    `upsertNote(id: "a", input: { owner: "ann" }, ${key('a')}) { id }`,
    undefined,
  ],
  [
    'a write without a key',
    'Note',
    'put(keyspace: "Note", key: "a", value: { owner: "ann" }) { writeId }',
    'BAD_USER_INPUT',
  ],
])('"unused" reports no CONFLICT for %s', (_, keyspace, field, code) =>
  withModels('type Note @model { id: ID! owner: ID! }', async ({ run }) => {
    await run(`mutation { createNote(input: ${input('a')}) { id } }`);
    const preferences = { quorate: parseExtension({ unused: { [keyspace]: ['a'] } }) };
    const { errors } = await run(`mutation { ${field} }`, { preferences });
    expect(errors?.[0].extensions.code).toBe(code);
  }),
);

test('"unused" must have lists of keys', () => {
  expect(() => parseExtension({ unused: { Note: [1] } })).toThrow('a list of keys');
});
