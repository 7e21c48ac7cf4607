import { hash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { parseExtension } from '../../../../src/api/graphql/derived/extension.ts';
import { admin, user, withModels } from '../support.ts';

const schemaOf = (settings, readRule) => `
  type Note @model(${settings})
    @allow(to: [READ], when: "${readRule}")
    @allow(to: [UPDATE, DELETE], when: "value.owner == auth.sub")
    @allow(to: [CREATE], when: "newValue.owner == auth.sub") { id: ID! owner: ID! @immutable text: String }`;

function seededId(seed) {
  const digest = hash('sha256', seed);
  return `01900000-0000-7000-8${digest.slice(0, 3)}-${digest.slice(3, 15)}`;
}

const [deleted, fresh] = ['deleted', 'fresh'].map(seededId);
const seeds = { [deleted]: 'deleted', [fresh]: 'fresh' };
const [byOwner, byAnyone] = ['value.owner == auth.sub', 'auth.sub != null'];

const input = (id) => `{ id: "${id}", owner: "ann" }`;
const key = (id) => `idempotencyKey: "late-${id}"`;
const creations = {
  create: (id) => `mutation { createNote(input: ${input(id)}, ${key(id)}) { id } }`,
  upsert: (id) =>
    `mutation { upsertNote(id: "${id}", input: { owner: "ann" }, ${key(id)}) { id } }`,
  thenUpdate: (id) => `mutation { createNote(input: ${input(id)}, ${key(id)}) { id }
    updateNote(id: "${id}", input: { text: "more" }, idempotencyKey: "more") { id } }`,
  batch: (id) =>
    `mutation { createNotes(inputs: [${input(id)}], ${key(id)}) { results { error { code message } } } }`,
  transaction: (id) => `mutation @transaction(${key(id)}) {
    a: createNote(input: ${input(id)}) { id } b: createNote(input: ${input(`${id}2`)}) { id } }`,
};

describe.each([
  ['conflicts: MERGE', ['create', 'upsert', 'thenUpdate', 'batch']],
  ['conflicts: SIBLINGS', ['create', 'upsert']],
  ['minimumWriteLevel: LINEARIZABLE', ['create', 'transaction']],
])('a late creation with %s', (settings, names) => {
  function withNotes(name, readRule, body) {
    return withModels(schemaOf(settings, readRule), async ({ run }) => {
      await run(
        `mutation { createNote(input: ${input(deleted)}) { id } deleteNote(id: "${deleted}") { id } }`,
      );
      async function send(id, as, proof?) {
        const preferences = { quorate: parseExtension({ unused: { Note: [id] }, seeds: proof }) };
        const { data, errors } = await run(creations[name](id), { as, preferences });
        const error = errors?.[0] ?? data.createNotes?.results[0].error;
        return error
          ? `${error.code ?? error.extensions.code} ${error.message.replace(id, '')}`
          : 'OK';
      }
      const exists = async (id) =>
        (await run(`{ note(id: "${id}", consistency: ALL) { id } }`)).data.note !== null;
      await body({ send, exists });
    });
  }

  describe.each(names)('by %s', (name) => {
    test.each([
      ['an admin', admin, byOwner, undefined],
      ['a user who may read any record', user('ann'), byAnyone, undefined],
      ['the user who made up the ID', user('ann'), byOwner, seeds],
    ])('lets %s take only an unused ID, and repeat that', (_, as, readRule, proof) =>
      withNotes(name, readRule, async ({ send, exists }) => {
        expect([await send(deleted, as, proof), await exists(deleted)]).toEqual([
          expect.stringMatching(/^CONFLICT .* its key has been used/),
          false,
        ]);
        const outcomes = [await send(fresh, as, proof), await send(fresh, as, proof)];
        expect([...outcomes, await exists(fresh)]).toEqual(['OK', 'OK', true]);
      }),
    );

    test.each([
      ['may not create the record', 'bob', seeds, /^FORBIDDEN/],
      ['has no seed', 'ann', undefined, /^CONFLICT .* rules hide/],
      ['guesses the seed', 'ann', { [deleted]: 'x', [fresh]: 'x' }, /^CONFLICT .* rules hide/],
    ])('shows no deletion to a user who %s', (_, sub, proof, message) =>
      withNotes(name, byOwner, async ({ send }) => {
        const refusal = await send(fresh, user(sub), proof);
        expect([refusal, await send(deleted, user(sub), proof)]).toEqual([
          expect.stringMatching(message),
          refusal,
        ]);
      }),
    );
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

test.each([
  [{ unused: { Note: [1] } }, 'a list of IDs'],
  [{ seeds: { a: 1 } }, 'a string for each ID'],
])('the extension %j is refused', (extension, message) => {
  expect(() => parseExtension(extension)).toThrow(message);
});
