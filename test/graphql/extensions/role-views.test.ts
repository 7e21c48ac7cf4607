import { describe, expect, test } from '@jest/globals';
import { execute, extendSchema, parse, printSchema, validate, validateSchema } from 'graphql';
import { createRoleSchema } from '../../../src/api/graphql/role-schema.ts';
import { createExecutableSchema } from '../../../src/api/graphql/schema.ts';
import { createVisibleSchemas } from '../../../src/api/graphql/visible-schema.ts';

const typeDefs = `
  interface Priced { id: ID, margin: Int }
  type Product implements Priced { id: ID, margin: Int @access(role: ADMIN), costs: Costs }
  type Costs { supplier: Int @access(role: ADMIN) }
  union OnlyCosts = Costs
  input PayrollFilter { year: Int }
  type Payroll { total: Int }
  type Query {
    priced: Priced @access(role: READER, users: true)
    onlyCosts: OnlyCosts @access(role: READER)
    payroll(filter: PayrollFilter): Payroll @access(role: ADMIN)
  }`;
const none = () => null;
const resolvers = { Query: { priced: none, onlyCosts: none, payroll: none } };
const build = () => createExecutableSchema({ extensions: { typeDefs, resolvers } });
const schema = build();

describe('role views of custom types', () => {
  test.each(['USER', 'READER', 'WRITER', 'ADMIN', 'OPERATOR'])('the %s view is valid', (role) => {
    expect(validateSchema(createRoleSchema(schema, role))).toEqual([]);
  });

  test.each(['payroll', 'Payroll', 'PayrollFilter', 'margin', 'Costs', 'costs', 'onlyCosts'])(
    'only an ADMIN sees %s',
    (name) => {
      const declaration = new RegExp(`^(type |input |  )${name}[ (:]`, 'm');
      expect(printSchema(createRoleSchema(schema, 'ADMIN'))).toMatch(declaration);
      expect(printSchema(createRoleSchema(schema, 'WRITER'))).not.toMatch(declaration);
    },
  );

  test('a USER sees the implementations of an interface that it can reach', () => {
    const product = createRoleSchema(schema, 'USER').getType('Product');
    expect(Object.keys(product.getFields())).toEqual(['id']);
  });

  test('suggestions name only visible fields', () => {
    const document = parse('{ payrol { total } }');
    const messageFor = (role) =>
      createVisibleSchemas('by role').errorsFor(
        schema,
        document,
        role,
        validate(schema, document),
      )[0].message;
    expect(messageFor('ADMIN')).toContain('"payroll"');
    expect(messageFor('READER')).not.toContain('"payroll"');
  });
});

describe('role views follow the live schema', () => {
  const document = parse('{ __schema { description } priced { __typename } }');

  test('a resolver that is wrapped in place runs, even if the view already exists', async () => {
    const live = build();
    const view = createVisibleSchemas('by role').schemaFor(live, document, 'READER');
    live.getQueryType().getFields().priced.resolve = () => ({ __typename: 'Product' });
    expect(view).not.toBe(live);
    expect((await execute({ schema: view, document })).data.priced).toEqual({
      __typename: 'Product',
    });
  });

  test('a replaced schema gets its own views', () => {
    const visible = createVisibleSchemas('by role');
    const replaced = extendSchema(schema, parse('directive @added on FIELD'));
    expect(visible.schemaFor(schema, document, 'READER').getDirective('added')).toBeUndefined();
    expect(visible.schemaFor(replaced, document, 'READER').getDirective('added')).toBeDefined();
  });
});
