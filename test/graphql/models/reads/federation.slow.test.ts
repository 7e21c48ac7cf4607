import { composeServices } from '@apollo/composition';
import { expect, test } from '@jest/globals';
import { parse } from 'graphql';
import { admin, user, withModels } from '../support.ts';
import { task, withBoard } from './board.ts';

const reviews = (key) => `
  extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@key"])
  type Query { latestReview: Review }
  type Review { stars: Int!  task: Task }
  type Task @key(fields: "${key}") { ${key}: ID!  reviews: [Review!]! }
`;

test('Apollo composes the subgraph with another that extends a model', () =>
  withBoard(async ({ run }) => {
    const { sdl } = (await run('{ _service { sdl } }')).data._service;
    const compose = (other) =>
      composeServices([
        { name: 'quorate', typeDefs: parse(sdl) },
        { name: 'reviews', typeDefs: parse(other) },
      ]);
    const { errors, schema } = compose(reviews('id'));
    expect(errors).toBeUndefined();
    const api = schema.toAPISchema().toGraphQLJSSchema();
    expect(Object.keys(api.getType('Task').getFields())).toEqual(
      expect.arrayContaining(['title', 'board', 'reviews']),
    );
    expect(api.getMutationType().getFields()).toHaveProperty('createTask');
    expect(api.getMutationType().getFields()).not.toHaveProperty('dropKeyspace');
    expect(compose(reviews('slug')).errors).toBeDefined();
  }));

test('Apollo composes a subgraph whose model has checks and no update mutation', () =>
  withModels(
    `type Task @model { id: ID! @generated  by: ID! @createdBy
      code: String! @immutable @check(pattern: "^\\\\d+\\"$") }`,
    async ({ run }) => {
      const { sdl } = (await run('{ _service { sdl } }')).data._service;
      const { errors } = composeServices([
        { name: 'quorate', typeDefs: parse(sdl) },
        { name: 'reviews', typeDefs: parse(reviews('id')) },
      ]);
      expect(errors).toBeUndefined();
    },
  ));

test('_entities keeps the order, reads each model once, and fails items one by one', () =>
  withBoard(async ({ put, run, reads }) => {
    await put('Task', 't1', task());
    const references = ['Board b2', 'Task t1', 'Board b1', 'Task none', 'Entry x'];
    const list = references
      .map((one) => one.split(' '))
      .map(([__typename, id]) => ({ __typename, id }));
    const entities = (as) =>
      run(
        'query ($list: [_Any!]!) { _entities(representations: $list) { ... on Task { title } ... on Board { name } } }',
        { as, variables: { list } },
      );
    const { data, errors } = await entities(admin);
    expect(data._entities).toEqual([{ name: 'Two' }, { title: 'T' }, { name: 'One' }, null, null]);
    expect(errors).toMatchObject([
      { path: ['_entities', 4], extensions: { code: 'BAD_USER_INPUT' } },
    ]);
    expect(reads.map(({ method }) => method)).toEqual(['getMany', 'getMany']);
    expect((await entities(user('ada'))).data._entities.slice(0, 3)).toEqual([
      null,
      { title: 'T' },
      { name: 'One' },
    ]);
    const limited = await entities({ ...admin, keyspaces: ['Task'] });
    expect(limited.data._entities.slice(0, 3)).toEqual([null, { title: 'T' }, null]);
    expect(limited.code).toBe('FORBIDDEN');
  }));
