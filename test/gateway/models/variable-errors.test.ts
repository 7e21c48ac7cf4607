import { expect, test } from '@jest/globals';
import { startModels } from './support.ts';

const sdl = `
  type Plant @model { id: ID!  name: String!  sown: Date  height: Int  tags: [String!]  stops: [Stop!] }
  type Stop { zip: Int! }`;
const create = 'mutation ($input: CreatePlantInput!) { createPlant(input: $input) { id } }';
const required = 'A value is required.';
const notAnInt = expect.stringContaining('Int cannot represent');

test('a variable of the wrong type is reported by field', async () => {
  const { ask } = await startModels({ a: sdl });
  for (const [input, expected] of [
    [{}, { name: required }],
    [
      { name: null, height: 1.5 },
      { name: required, height: notAnInt },
    ],
    [{ name: 'a', sown: '' }, { sown: expect.stringMatching(/^Date must be/) }],
    [{ name: 'a', tags: ['b', null] }, { 'tags[1]': required }],
    [
      { name: 'a', stops: [{}, { zip: 'x' }] },
      { 'stops[0].zip': required, 'stops[1].zip': notAnInt },
    ],
    [{ name: 'a', height: ' at "input.name"; ' }, { height: notAnInt }],
    [' at "input.name"', {}],
  ]) {
    const { errors } = await ask('a', create, { input });
    const fields = errors.flatMap(({ extensions }) => extensions.fields ?? []);
    expect(new Set(errors.map(({ extensions }) => extensions.code))).toEqual(
      new Set(['BAD_USER_INPUT']),
    );
    expect(Object.fromEntries(fields.map(({ path, message }) => [path, message]))).toEqual(
      expected,
    );
  }
});

test.each(['1e999', '-1e999', '9'.repeat(310)])(
  'Float literal %# is out of range',
  async (size) => {
    const { ask } = await startModels({ a: 'type Item @model { id: ID!  size: Float }' });
    for (const document of [
      `mutation { updateItem(id: "i", input: { size: ${size} }) { id } }`,
      `mutation ($size: Float = ${size}) { createItem(input: { size: $size }) { id } }`,
      `{ items(where: { size: { in: [${size}] } }) { totalCount } }`,
    ])
      expect((await ask('a', document)).errors).toMatchObject([
        {
          message: expect.stringContaining('Float cannot'),
          extensions: { code: 'BAD_USER_INPUT' },
        },
      ]);
  },
);
