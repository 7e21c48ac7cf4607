import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parseExact } from '../../../../src/base/json/exact-values.ts';
import { hasGeneratedForm } from '../../../../src/data/models/protected-fields.ts';
import { admin, user, withModels } from '../support.ts';

/** The client's tests use the same vectors. */
const { sdl, vectors, partitioned } = JSON.parse(
  readFileSync(new URL('../../../fixtures/generated-ids.json', import.meta.url), 'utf8'),
);

function creation(alias) {
  const head = 'mutation ($input: CreateDocInput!, $key: String, $id: ID)';
  return alias
    ? `${head} @transaction(idempotencyKey: $key) {
        first: createDoc(input: {}) { id }
        ${alias}: createDoc(input: $input, expectedId: $id) { id } }`
    : `${head} { createDoc(input: $input, idempotencyKey: $key, expectedId: $id) { id } }`;
}

test.each([
  ['the schema', sdl],
  [
    'other defaults and another field order',
    sdl
      .replace(
        '"untitled")  ref: ID  count: Int',
        '"other")  count: Int @default(value: 3)  ref: ID',
      )
      .replace('value: 1)', 'value: 2)'),
  ],
])('every vector gives its ID with %s', (_, text) =>
  withModels(text, async ({ run }) => {
    for (const { name, claims, idempotencyKey: key, alias, input, id } of vectors) {
      const as = claims ? { ...user(claims.sub), claims } : admin;
      const variables = { input: parseExact(input), key, id };
      const { data, errors } = await run(creation(alias), { as, variables });
      expect([name, errors ?? data[alias ?? 'createDoc'].id]).toEqual([name, id]);
      expect(hasGeneratedForm(id)).toBe(true);
    }
  }),
);

test('every vector of a partitioned model gives its ID', () =>
  withModels(partitioned.sdl, async ({ run }) => {
    for (const {
      name,
      model,
      claims,
      idempotencyKey: key,
      alias,
      input,
      id,
    } of partitioned.vectors) {
      const as = claims ? { ...user(claims.sub), claims } : admin;
      const text = creation(alias)
        .replace(/first:.*/, '')
        .replaceAll('Doc', model);
      const { data, errors } = await run(text, {
        as,
        variables: { input: parseExact(input), key },
      });
      expect([name, errors ?? Object.values(data)]).toEqual([name, [{ id }]]);
      expect(hasGeneratedForm(id)).toBe(true);
    }
  }));

test.each([undefined, 'second'])('a wrong expectedId writes nothing (alias: %s)', (alias) =>
  withModels(sdl, async ({ run }) => {
    const send = (variables) =>
      run(creation(alias), { as: user('ada'), variables: { input: {}, ...variables } });
    const refusals = [];
    for (const more of [{ key: 'k' }, {}, { key: 'k', input: { id: 'wrong' } }])
      refusals.push((await send({ id: 'wrong', ...more })).errors[0]);
    const extensions = {
      code: 'BAD_USER_INPUT',
      outcome: 'NONE',
      field: 'expectedId',
      value: 'wrong',
    };
    expect(refusals).toMatchObject([
      { extensions: { ...extensions, user: '[null,"ada"]' } },
      { extensions, message: expect.stringContaining('needs an idempotencyKey') },
      { extensions, message: expect.stringContaining('cannot be combined') },
    ]);
    expect((await run('{ docs { nodes { id } } }')).data.docs.nodes).toEqual([]);

    const { generatedId: id } = refusals[0].extensions;
    expect((await send({ key: 'k', id })).data[alias ?? 'createDoc']).toEqual({ id });
  }),
);

test.each([undefined, 'second'])(
  'a creation whose key is older than any tombstone writes nothing (alias: %s)',
  (alias) =>
    withModels(sdl, async ({ run }) => {
      const variables = { input: {}, key: '0190a000-0000-7000-8000-000000000000' };
      const { errors } = await run(creation(alias), { as: user('ada'), variables });
      expect(errors).toMatchObject([
        {
          message: expect.stringContaining('dates from 2024-07-11'),
          extensions: { code: 'BAD_USER_INPUT', outcome: 'NONE', field: 'idempotencyKey' },
        },
      ]);
      expect((await run('{ docs { nodes { id } } }')).data.docs.nodes).toEqual([]);
    }),
);
