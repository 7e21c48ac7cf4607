import { describe, expect, test } from '@jest/globals';
import { extendSchema, GraphQLError, parse } from 'graphql';
import { noTracing } from '../../../src/base/runtime/tracing.ts';
import { useExtendedEdge } from './extended-edge.ts';

const typeDefs = `
  type Product { name: String, margin: Int @access(role: ADMIN), receipt: String }
  type Query {
    staff: Int @access(role: WRITER)
    members: Int @access(role: ADMIN, users: true)
    guests: Int @access(role: OPERATOR, visitors: true)
    everyone: Int @access(role: READER, users: true, visitors: true)
    product: Product @access(role: READER)
    counted(fail: Boolean): Int @access(role: READER)
  }
  type Mutation {
    rotate(secret: String, rules: Int, tenant: String): Int @access(role: ADMIN)
    redeem(secret: String): Int @access(role: WRITER)
    like: Int @access(role: WRITER)
  }`;
let calls = 0;
const count = () => ++calls;
const resolvers = {
  Query: {
    ...{ staff: count, members: count, guests: count, everyone: count },
    product: () => ({ name: 'mug', margin: 3, receipt: null }),
    counted(_, { fail }) {
      if (fail) throw new GraphQLError('No.', { extensions: { code: 'OUT_OF_STOCK' } });
      return 1;
    },
  },
  Mutation: {
    rotate: count,
    like: count,
    redeem(_, { secret }) {
      throw new GraphQLError(`Bad coupon ${secret}.`, {
        extensions: { code: 'FORBIDDEN', key: secret },
      });
    },
  },
};
const spans = [];
const tracing = {
  ...noTracing,
  isOn: true,
  span(name, _attributes, run) {
    spans.push(name);
    return run({ set() {}, fail() {} });
  },
};
const { call, edge, lines, auditRecords } = useExtendedEdge({ typeDefs, resolvers });
const traced = useExtendedEdge({ typeDefs, resolvers }, { tracing });
const callers = ['visitor', 'ada', 'READER', 'WRITER', 'ADMIN', 'OPERATOR'];

describe('@access', () => {
  test.each([
    ['staff', ['WRITER', 'ADMIN', 'OPERATOR']],
    ['members', ['ada', 'ADMIN', 'OPERATOR']],
    ['guests', ['visitor', 'OPERATOR']],
    ['everyone', callers],
  ])('the resolver of %s runs only for %j', async (field, allowed) => {
    for (const caller of callers) {
      const before = calls;
      const { code = 'OK' } = await call(caller, `{ ${field} }`);
      const expected = allowed.includes(caller) ? ['OK', 1] : ['FORBIDDEN', 0];
      expect([caller, code, calls - before]).toEqual([caller, ...expected]);
    }
  });

  test('it applies to a document that also uses introspection', async () => {
    const query = '{ members __schema { description } }';
    expect((await call('ada', query)).code).toBeUndefined();
    expect((await call('visitor', query)).errors[0].message).toContain('Sign in');
    expect((await call('WRITER', query)).code).toBe('FORBIDDEN');
  });

  test('introspection shows a field only to the roles that can use it', async () => {
    const query = '{ __type(name: "Query") { fields { name } } }';
    expect((await call('WRITER', query)).text).toContain('"staff"');
    expect((await call('READER', query)).text).not.toContain('"staff"');
  });

  test('it guards a nested field', async () => {
    const query = '{ product { name margin } }';
    expect((await call('ADMIN', query)).data).toEqual({ product: { name: 'mug', margin: 3 } });
    expect(await call('READER', query)).toMatchObject({
      data: { product: { name: 'mug', margin: null } },
      code: 'FORBIDDEN',
    });
  });
});

describe("introspection does not skip a plugin's resolver wrapper", () => {
  const replaceSchema = {
    onSchemaChange({ schema, replaceSchema: replace }) {
      if (schema.getDirective('wrapped')) return;
      const copy = extendSchema(schema, parse('directive @wrapped on FIELD'));
      const field = copy.getQueryType().getFields().staff;
      const { resolve } = field;
      field.resolve = async (...args) => -(await resolve(...args));
      replace(copy);
    },
  };
  const wrapped = useExtendedEdge({ typeDefs, resolvers, plugins: [replaceSchema] });

  test.each(['{ staff }', '{ staff __schema { description } }'])('%s', async (query) => {
    expect((await wrapped.call('WRITER', query)).data.staff).toBeLessThan(0);
    expect((await call('WRITER', query)).data.staff).toBeGreaterThan(0);
    expect((await wrapped.call('READER', query)).code).toBe('FORBIDDEN');
  });
});

describe('observability of custom fields', () => {
  test('metrics count them by code', async () => {
    await call('READER', '{ a: counted b: counted(fail: true) }');
    const { values } = await edge().metrics.requests.get();
    const counts = values.filter(({ labels }) => labels.field === 'counted');
    expect(Object.fromEntries(counts.map(({ labels, value }) => [labels.code, value]))).toEqual({
      OK: 1,
      OUT_OF_STOCK: 1,
    });
  });

  test('they get a span, whatever their result calls a receipt', async () => {
    const reply = await traced.call('READER', '{ product { receipt } }');
    expect(reply.data).toEqual({ product: { receipt: null } });
    expect(spans).toContain('Query.product');
  });

  test('an ADMIN mutation is audited with only the names of its arguments', async () => {
    await call('ADMIN', 'mutation { like rotate(secret: "hunter2", rules: 1, tenant: "x") }');
    const records = await auditRecords('Mutation.rotate');
    expect(records.map(({ target, outcome }) => ({ target, outcome }))).toEqual([
      { target: { arguments: 'secret,rules,tenant' }, outcome: 'OK' },
    ]);
    expect(await auditRecords('Mutation.like')).toEqual([]);
    expect(JSON.stringify(lines)).not.toContain('hunter2');
  });

  test("a refusal is audited without the resolver's message", async () => {
    const reply = await call('WRITER', 'mutation { a: redeem(secret: "swordfish") }');
    expect(reply.text).toContain('swordfish');
    const records = await auditRecords('Mutation.redeem');
    expect(records).toMatchObject([{ outcome: 'FORBIDDEN' }]);
    expect(JSON.stringify([records, lines])).not.toContain('swordfish');
  });
});
