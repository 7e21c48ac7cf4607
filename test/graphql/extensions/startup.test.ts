import { describe, expect, test } from '@jest/globals';
import { extendSchema, introspectionFromSchema, parse, printSchema } from 'graphql';
import {
  checkRootFields,
  usesCustomFields,
} from '../../../src/api/graphql/extensions/custom-fields.ts';
import { createExecutableSchema } from '../../../src/api/graphql/schema.ts';

const build = (typeDefs, resolvers?) =>
  createExecutableSchema({ extensions: { typeDefs, resolvers, source: 'server.ts' } });
const reader = '@access(role: READER)';
const hello = `type Query { hello: String ${reader} }`;
const resolve = () => 'hi';
const helloResolvers = { Query: { hello: resolve } };

function expectRefusal(message, typeDefs, resolvers?) {
  const attempt = () => build(typeDefs, resolvers);
  expect(attempt).toThrow(/^Invalid extensions in server\.ts: /);
  expect(attempt).toThrow(message);
}

describe('valid extensions', () => {
  test('without definitions, they leave the schema as it is', () => {
    expect(printSchema(build(undefined))).toBe(printSchema(createExecutableSchema()));
  });

  test('root types can be defined or extended, in several parts and resolver maps', () => {
    const schema = build(
      [hello, parse(`extend type Query { b: Int ${reader} }`), `type Query { c: Int ${reader} }`],
      [helloResolvers, { Query: { b: resolve, c: { resolve } } }],
    );
    expect(Object.keys(schema.getQueryType().getFields())).toEqual(
      expect.arrayContaining(['get', 'hello', 'b', 'c']),
    );
  });

  test('@access is absent from introspection, and other directives are kept', () => {
    const schema = build(`${hello} directive @cost on FIELD_DEFINITION`, helloResolvers);
    const names = introspectionFromSchema(schema).__schema.directives.map(({ name }) => name);
    expect(names).toContain('cost');
    expect(names).not.toContain('access');
  });
});

describe('invalid typeDefs are refused with their source', () => {
  test.each([
    ['typeDefs, line 2, column 5: Syntax Error', 'type A {\n  a String }'],
    ['typeDefs[1], line 1, column 1: Syntax Error', ['scalar A', 'tpye B']],
    ['typeDefs must be a string', { typeDefs: hello }],
    ['Type Entry is built in', 'type Entry { a: Int }'],
    ['Type JSON is built in', 'scalar JSON'],
    ['Field Query.get is built in', `type Query { get: Int ${reader} }`],
    ['Directive @consistency is built in', 'directive @consistency on FIELD'],
    ['Directive @access is built in', 'directive @access on FIELD'],
    ['Type Entry is built in and cannot be extended', 'extend type Entry { a: Int }'],
    ['Type Role is built in and cannot be extended', 'extend enum Role { OWNER }'],
    ['only one type named "A"', ['scalar A', 'scalar A']],
    ['"Query.hello" can only be defined once', [hello, hello]],
    ['Unknown type "string"', 'type A { a: string }'],
    ['Interface field I.a expected but A', 'interface I { a: Int } type A implements I { b: Int }'],
    ['kind SchemaDefinition', 'schema { query: A } type A { a: Int }'],
    ['kind OperationDefinition', '{ hello }'],
    ['Query cannot implement', 'interface I { a: Int } extend type Query implements I'],
    ['Type A uses the built-in type Entry', 'type A { a: [Entry!] }'],
    ['Type A uses the built-in type Mutation', 'type A { a: Mutation }'],
    ['Type A uses the built-in type Node', 'type A implements Node { id: ID! }'],
    ['Type A uses the built-in type Tenant', 'union A = Tenant'],
    ['"x" of "a" in A is not a valid Int', 'input A { a: Int = "x" }'],
    ['of "j" in A.a is not supported', 'type A { a(j: JSON = 1): Int }'],
    ['of "s" in A.a is not supported', 'scalar S type A { a(s: S = { b: 1 }): Int }'],
    ['Query.a does not say who may call it', 'type Query { a: Int }'],
    ['Mutation.a does not say who may call it', 'extend type Mutation { a: Int }'],
    ['Subscription.a does not say who may call it', 'type Subscription { a: Int }'],
    ['add "users: true"', 'type A { a: Int @access(role: USER) }'],
    ['@access on A.a is invalid', 'type A { a: Int @access(role: OWNER) }'],
    ['Unknown argument "user"', 'type A { a: Int @access(role: READER, user: true) }'],
    ['"role" of type "Role!" is required', 'type A { a: Int @access(users: true) }'],
    ['may not be used on OBJECT', `type A ${reader} { a: Int }`],
    ['no effect on the interface field I.a', `interface I { a: Int ${reader} }`],
  ])('%s', (message, typeDefs) => expectRefusal(message, typeDefs));
});

describe('invalid resolvers are refused with their source', () => {
  const types = 'type A { a: Int } enum E { X } union U = A scalar S input In { a: Int }';

  test.each([
    ['resolvers must be an object; got function', resolve],
    ['resolvers.A must be an object; got null', { A: null }],
    ['resolvers.B matches no type', { B: {} }],
    ['resolvers.Im matches no type. The closest name in typeDefs is In.', { Im: {} }],
    ['resolvers.A.b matches no field', { A: { b: resolve } }],
    ['resolvers.Query.get would replace a built-in field', { Query: { get: resolve } }],
    ['resolvers.Entry would change a built-in type', { Entry: { key: resolve } }],
    ['resolvers.String would change a built-in type', { String: { serialize: resolve } }],
    ['resolvers.A.a must be a function', { A: { a: undefined } }],
    ['resolvers.A.a must be a function', { A: { a: { subscribe: resolve } } }],
    ['resolvers.A.a is defined twice', [{ A: { a: resolve } }, { A: { a: resolve } }]],
    ['resolvers.E.Y matches no value', { E: { Y: 1 } }],
    ['resolvers.U.a is invalid', { U: { a: resolve } }],
    ['resolvers.S must be a GraphQLScalarType', { S: {} }],
    ['resolvers.In.a belongs to an input type', { In: { a: resolve } }],
  ])('%s', (message, resolvers) => expectRefusal(message, types, resolvers));

  test('a root field needs a resolver', () => expectRefusal('Query.hello has no resolver', hello));

  test.each([[resolve], [{ resolve }]])('a subscription needs subscribe', (ticks) => {
    const typeDefs = `type Subscription { ticks: Int ${reader} }`;
    expectRefusal('Subscription.ticks has no subscribe', typeDefs, { Subscription: { ticks } });
  });
});

describe('custom root fields', () => {
  const schema = build(hello, helloResolvers);

  test.each([
    ['{ a: hello }', true],
    ['{ ...F } fragment F on Query { ... { hello } ...F }', true],
    ['query A { tenant { name } } query B { hello }', true],
    ['{ hello: tenant { name } __typename __schema { description } }', false],
    ['{ unknown }', false],
  ])('usesCustomFields of %s is %s', (source, expected) => {
    expect(usesCustomFields(schema, parse(source))).toBe(expected);
  });

  test('a root field that a plugin adds is refused, but a copy of the schema is not', () => {
    const changed = (sdl) => () => checkRootFields(extendSchema(schema, parse(sdl)));
    expect(changed('extend type Mutation { open: Int }')).toThrow('Mutation.open');
    expect(changed('extend type Entry { open: Int }')).not.toThrow();
  });
});
