import { expect, test } from '@jest/globals';
import { apiOf, compile } from './support.ts';

const api = apiOf(`
  type Post @model {
    id: ID! @generated
    topic: String! @immutable @check(maxLength: 1)
    by: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    "The headline." title: String! @check(minLength: 1, maxLength: 80, pattern: "^[A-Z]")
    stars: [Float!] @check(min: 0.5)
    seats: Int! @counter(min: 0, max: 9)
  }
  type Like @model { id: ID!  postId: ID! @immutable  at: DateTime! @updatedAt }`);
const fieldsOf = (type) => api.getType(type).getFields();

test('fields that a client cannot set are optional in a creation, and missing from an update', () => {
  const required = Object.values(fieldsOf('CreatePostInput')).filter(({ type }) =>
    String(type).endsWith('!'),
  );
  expect(required.map(({ name }) => name)).toEqual(['topic', 'title']);
  expect(Object.keys(fieldsOf('UpdatePostInput'))).toEqual(['title', 'stars', 'seats']);
});

test('a model with nothing to change has no update', () => {
  expect(api.getType('UpdateLikeInput')).toBeUndefined();
  const mutations = Object.keys(fieldsOf('Mutation')).filter((name) => name.endsWith('Like'));
  expect(mutations).toEqual(['createLike', 'deleteLike']);
});

test('only the creation of a @generated record takes expectedId', () => {
  const takers = Object.values(fieldsOf('Mutation')).filter(({ args }) =>
    args.some(({ name }) => name === 'expectedId'),
  );
  expect(takers.map(({ name }) => name)).toEqual(['createPost']);
});

test.each([
  ['CreatePostInput.id', 'A USER must leave it out. Other roles may give it.'],
  ['CreatePostInput.by', 'A USER must leave it out. Other roles must give it.'],
  ['CreatePostInput.createdAt', 'Other roles may give it.'],
  ['Post.updatedAt', 'The gateway sets it to the time of each write.'],
  ['Post.topic', 'It never changes. It must have at most 1 character.'],
  [
    'UpdatePostInput.title',
    'The headline. It must have from 1 to 80 characters and match `^[A-Z]`.',
  ],
  ['CreatePostInput.stars', 'Each element must be at least 0.5.'],
  ['UpdatePostInput.seats', 'It must be from 0 to 9. Changing it needs a majority.'],
])('the description of %s says "%s"', (path, text) => {
  const [type, field] = path.split('.');
  expect(fieldsOf(type)[field].description).toContain(text);
});

test('the order of arguments does not change the compiled schema', () => {
  const [a, b] = ['min: -1, max: 1', 'max: 1, min: -1'].map((limits) =>
    compile(`type A @model { id: ID!  n: Int @check(${limits})  m: Int! @counter(${limits}) }`),
  );
  expect(JSON.stringify(a)).toBe(JSON.stringify(b));
});
