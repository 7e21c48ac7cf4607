import { readFileSync } from 'node:fs';
import { gql } from '@apollo/client';
import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { parseExact } from '../../../packages/client/src/exact-json.ts';
import { subjectOf } from '../../../packages/client/src/identity/credential-owner.ts';
import { generatedId } from '../../../packages/client/src/models/writes/generated-id.ts';
import { partitionPrefix } from '../../../packages/client/src/models/writes/partition-prefix.ts';
import { partitionPrefix as storedPrefix } from '../../../src/data/models/partition.ts';
import { compile } from '../../graphql/models/support.ts';
import { tokenOf } from '../fake-network.ts';
import { memoryStorage } from '../typed-world.ts';
import { createWorld, finish, pass } from '../world.ts';

/** The gateway's tests use the same vectors. */
const { sdl, vectors, partitioned } = JSON.parse(
  readFileSync(new URL('../../fixtures/generated-ids.json', import.meta.url), 'utf8'),
);

test.each(vectors)('the vector of $name gives its ID', (vector) => {
  const { claims, idempotencyKey, alias, input, id } = vector;
  const user = subjectOf(claims ? tokenOf('any', claims) : 'an API key');
  const creation = { user, idempotencyKey, alias, input: parseExact(input) };
  expect(generatedId(compile(sdl).models[0], creation)).toBe(id);
});

test.each(partitioned.vectors)('the vector of $name gives its ID', (vector) => {
  const { claims, idempotencyKey, alias, input, id } = vector;
  const user = subjectOf(claims ? tokenOf('any', claims) : 'an API key');
  const model = compile(partitioned.sdl).models.find(({ name }) => name === vector.model);
  const creation = { user, idempotencyKey, alias, input: parseExact(input) };
  expect(generatedId({ ...model, shape: model.apiShape ?? model.shape }, creation)).toBe(id);
});

test('both sides compute the same prefix for any text', () => {
  const unit = fc.nat(0xffff).map((code) => String.fromCharCode(code));
  const values = fc.oneof(fc.string({ size: 'large' }), fc.string({ unit }), fc.constant('\ud800'));
  fc.assert(fc.property(values, (value) => partitionPrefix(value) === storedPrefix(value)));
});

const text = fc.string({ unit: 'grapheme', maxLength: 5 });
const bigNumber = fc
  .constantFrom('9007199254740993', '0.10000000000000000555', '1.0', '1E3', '-0')
  .map((digits) => JSON.rawJSON(digits));
const float = fc.oneof(fc.double({ noNaN: true, noDefaultInfinity: true }), bigNumber);
const { json } = fc.letrec((tie) => ({
  json: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(text, float, fc.boolean(), fc.constant(null)),
    fc.array(tie('json'), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom('b', 'a', 'B', '10', '9', 'é', '__typename'), tie('json')),
  ),
}));
const time = fc.oneof(
  fc.date({ min: new Date(0), max: new Date('9000-01-01'), noInvalidDate: true }),
  fc
    .tuple(
      fc.constantFrom('2030-01-31T23:59', '2030-01-31t00:00'),
      fc.constantFrom('', ':07', ':07.5', ':07.123999999', '.25'),
      fc.constantFrom('Z', 'z', '+02', '-0330', '+14:00', '-00:00'),
    )
    .map((parts) => parts.join('')),
);
const id = fc.oneof(text, fc.integer());
const listOf = (item) => fc.oneof(item, fc.array(item, { maxLength: 3 }));
const optional = (value) =>
  fc.oneof({ arbitrary: value, weight: 4 }, fc.constantFrom(null, undefined));
const place = fc.record(
  {
    __typename: fc.constant('Place'),
    since: optional(time),
    city: text,
    floor: optional(fc.nat(9)),
    extra: json,
  },
  { requiredKeys: ['city'] },
);
const fields = {
  title: ['String', optional(text)],
  ref: ['ID', optional(id)],
  count: ['Int', optional(fc.integer())],
  ratio: ['Float', optional(float)],
  due: ['DateTime', optional(time)],
  tags: ['[String!]', listOf(fc.constantFrom('a', 'b'))],
  refs: ['[ID]', optional(listOf(optional(id)))],
  extra: ['JSON', json],
  extras: ['[JSON]', listOf(json)],
  place: ['PlaceInput', optional(place)],
  stops: ['[PlaceInput!]', listOf(place)],
};
const inputs = fc.record(
  Object.fromEntries(Object.entries(fields).map(([name, [, value]]) => [name, value])),
  { requiredKeys: [] },
);

/** Returns undefined if GraphQL has no literal for the value. */
function literalOf(value) {
  if (typeof value !== 'object' || !value || value instanceof Date || JSON.isRawJSON(value))
    return JSON.stringify(value);
  const isList = Array.isArray(value);
  const members = Object.entries(value).map(([name, member]) => [name, literalOf(member)]);
  if (members.some(([name, literal]) => !literal || !(isList || /^[a-z]+$/i.test(name))))
    return undefined;
  const items = members.map(([name, literal]) => (isList ? literal : `${name}: ${literal}`));
  return isList ? `[${items.join()}]` : `{${items.join()}}`;
}

/** Passes the input as one variable, or each field as a variable, a literal or a variable's default. */
function requestOf(input, style, isTransaction) {
  const [definitions, members, variables] = [[], [], {}];
  for (const [name, value] of Object.entries(input)) {
    const literal = style !== 'variables' && literalOf(value);
    members.push(`${name}: ${style === 'literals' && literal ? literal : `$${name}`}`);
    if (style === 'literals' && literal) continue;
    definitions.push(`$${name}: ${fields[name][0]}${literal ? ` = ${literal}` : ''}`);
    if (!literal) variables[name] = value;
  }
  const isWhole = style === 'whole';
  const head = isWhole ? '$input: CreateDocInput!' : definitions.join();
  const mutation = gql(`mutation ${head && `(${head})`} ${isTransaction ? '@transaction' : ''} {
    made: createDoc(input: ${isWhole ? '$input' : `{ kind: B, ${members.join()} }`}) { id } }`);
  return { mutation, variables: isWhole ? { input: { __typename: 'Doc', ...input } } : variables };
}

test('a gateway accepts the ID of any input, however it is passed', async () => {
  const world = await createWorld([]);
  try {
    await finish(world.gateway.push('ann', sdl));
    world.network.restricted.add('ann');
    world.token = tokenOf('ann', { sub: 'zoë 100%' });
    const client = world.connect({ models: { storage: memoryStorage(), live: false } });
    await finish(client.query({ query: gql('{ doc(id: "none") { id } }') }));
    const styles = fc.constantFrom('whole', 'variables', 'literals', 'defaults');
    const property = fc.asyncProperty(inputs, styles, fc.boolean(), async (...args) => {
      const predicted = [];
      const context = { onRecordId: (one) => predicted.push(one) };
      const { data } = await finish(client.mutate({ ...requestOf(...args), context }));
      await pass(0);
      expect(predicted).toEqual([data.made.id]);
    });
    await fc.assert(property, { numRuns: 80 });
  } finally {
    await world.close();
  }
}, 60_000);
