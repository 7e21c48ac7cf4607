import { readFileSync } from 'node:fs';
import { gql } from '@apollo/client';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { fieldErrors } from '../../../packages/client/src/errors.ts';
import { checkInput } from '../../../packages/client/src/models/schema/checks.ts';
import { matchesPattern } from '../../../packages/client/src/models/schema/pattern.ts';
import { compilePattern } from '../../../src/data/models/validation/pattern.ts';
import { createTypedWorld, idsOf, mutations, sdl } from '../typed-world.ts';
import { createWorld, finish, pass } from '../world.ts';

const { schema, cases } = JSON.parse(
  readFileSync(new URL('../../fixtures/checks.json', import.meta.url), 'utf8'),
);

describe('the client and the gateway give the same error', () => {
  const queries = {
    create: 'mutation ($input: CreateThingInput!) { createThing(input: $input) { id } }',
    update: 'mutation ($input: UpdateThingInput!) { updateThing(id: "a", input: $input) { id } }',
  };
  let world;
  beforeAll(async () => {
    world = await createWorld([]);
    await finish(world.gateway.push('ann', schema.join('\n')));
    await world.run('ann', queries.create, { input: { id: 'a' } });
  });
  afterAll(() => world.close());

  // A case's `input` is for both kinds of write.
  const writes = cases
    .flatMap((one) =>
      Object.keys(queries).map((kind) => [kind, one[kind] ?? one.input, one.fields]),
    )
    .filter(([, input]) => input);

  test.each(writes)('%s %j', async (kind, input, fields) => {
    const request = { query: queries[kind], variables: { input } };
    const { errors = [] } = await finish(world.gateway.execute('ann', request));
    const predicted = checkInput(world.gateway.catalogs.get('ann')[0], kind, input);
    const failed = errors.flatMap(({ extensions }) => extensions.fields);
    expect(failed.map(({ path, message }) => `${path}: ${message}`)).toEqual(fields);
    expect(errors).toMatchObject(predicted ? [predicted] : []);
  });
});

describe('a mutation that fails a known check', () => {
  let world, client, page;
  beforeEach(async () => {
    world = await createTypedWorld(['ann'], 1, sdl.replace('due: Int!', '$& @check(min: 1)'));
    client = world.connect();
    page = world.query(client, '{ tasks { nodes { id } } }');
    await pass(5_000);
  });
  afterEach(() => world.close());
  const variables = { input: { id: 'x', projectId: 'p', due: 0 } };
  const both = (directive) =>
    `mutation ($input: CreateTaskInput!) ${directive} { deleteTask(id: "a") { id } createTask(input: $input) { id } }`;
  const byField = { due: 'Must be at least 1.' };

  test.each([
    ['fails at once', mutations.create, byField, 'abcde'],
    ['fails at once in a transaction', both('@transaction'), byField, 'abcde'],
    ['waits if an earlier field is valid', both(''), undefined, 'bcde'],
  ])('%s while offline, and later ones are saved', async (_, text, early, ids) => {
    world.network.cut();
    let errors;
    client
      .mutate({ mutation: gql(text), variables })
      .catch((error) => (errors = fieldErrors(error)));
    void world.mutate(client, mutations.remove, { id: 'f' });
    await pass(20);
    expect(errors).toEqual(early);
    world.network.isDown = false;
    await pass(30_000);
    expect([errors, idsOf(page.now.data.tasks)]).toEqual([byField, ids]);
  });

  test.each([
    ['responds', {}],
    ['is slow', { responseMs: 5_000 }],
    ['lacks replicas', { code: 'QUORUM_UNAVAILABLE' }],
  ])('is saved, in order, if the check is gone and the gateway %s', async (_, fate) => {
    await finish(world.gateway.push('ann', sdl));
    world.network.fate = () => fate;
    const outcomes = [
      world.mutate(client, mutations.create, variables),
      world.mutate(client, mutations.update, { id: 'x', input: { title: 'Later' } }),
    ];
    await pass(1_100);
    expect(idsOf(page.now.data.tasks)).toBe('abcdefx');
    world.network.fate = () => ({});
    expect(await finish(Promise.all(outcomes))).toEqual(['OK', 'OK']);
  });
});

describe('a pattern', () => {
  const joined = (parts, maxLength) =>
    fc.array(fc.constantFrom(...parts), { maxLength }).map((all) => all.join(''));
  const syntax =
    String.raw`a b a - . ^ $ | ( ) (?: (?i) * + ? {2} {1,2} {0,} {,2} {01} { } [ [^ ] [a-b] [^a\s] [\s-a] [\w-]
    (a|b-) (a*) () \s \S \d \W \. \- \\ \n \b \pL \z [[:alpha:]] 😀`.split(/\s+/);

  test('has the result of RE2, or none', () => {
    let decided = 0;
    const texts = fc.array(joined([...'aaabbA-1.]\\ \n\r\v\u00a0😀'], 4), { minLength: 10 });
    const property = fc.property(joined(syntax, 6), texts, (source, all) => {
      const { pattern } = compilePattern(source);
      if (!pattern || matchesPattern(source, '') === undefined) return;
      decided++;
      expect(all.map((text) => matchesPattern(source, text))).toEqual(all.map(pattern.test));
    });
    fc.assert(property, { numRuns: 3_000 });
    expect(decided).toBeGreaterThan(500);
  });

  test.each([
    ['^(a+)+$', `${'a'.repeat(100)}!`, false],
    ['.*\\S', ' '.repeat(20_000), false],
    ['a{900}b', 'a'.repeat(20_000), undefined],
  ])('%s takes a bounded number of steps', (pattern, text, expected) => {
    expect(matchesPattern(pattern, text)).toBe(expected);
  });
});
