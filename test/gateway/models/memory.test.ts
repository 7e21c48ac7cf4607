import { describe, expect, jest, test } from '@jest/globals';
import { compileInSteps } from '../../../src/api/compiler/compile-schema.ts';
import { isCompiled } from '../../../src/data/models/validation/pattern.ts';
import { inTurn } from '../../../src/data/service/records/validation-turns.ts';
import { baseSchema } from '../../graphql/models/support.ts';
import { executeSync, getIntrospectionQuery, parse } from 'graphql';
import { validateDocument } from '../../../src/api/graphql/documents/documents.ts';
import { examplesOf } from '../../../src/api/graphql/models/endpoints/examples.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { decodeValues } from '../../../src/api/query-runner/decode-values.ts';
import { createExecutableSchema } from '../../../src/api/graphql/schema.ts';
import { TenantSchema } from '../../../src/api/graphql/tenant-schemas/tenant-schema.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../../src/security/quotas/gateway-budget.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { finish } from '../../../src/base/runtime/time-slices.ts';
import { defaultLimits } from '../../support/edge.ts';
import { until } from '../../support/socket.ts';
import { pushedSchema, startModels } from './support.ts';

const sdl = `
  type Line { n: Int }
  type Order @model { id: ID! note: String lines: [Line!] sizes: [Int!] }`;
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));
const aliases = (count, field) => times(count, (n) => `a${n}: ${field}`).join(' ');
const order = {
  note: 'x'.repeat(100_000),
  lines: times(5_000, (n) => ({ n })),
  sizes: times(20_000, () => 1),
};

async function start(limits, changes = {}) {
  const budget = new GatewayBudget({ ...defaultBudgetLimits, ...limits });
  const admission = new Admission({ clock: systemClock, budget, quotaOf: () => undefined });
  const world = await startModels({ a: sdl }, { admission, ...changes });
  await world.put('a', 'Order', '1', order);
  return { ...world, budget };
}

const amplifying = [
  aliases(200, 'note'),
  aliases(200, 'sizes'),
  `lines { ${aliases(200, 'n')} }`,
  `lines { ${'a'.repeat(5_000)}: n }`,
];

describe.each([
  ['the compiled executor', {}],
  ['graphql-js', { fastLane: false }],
  ['a plugin', { extensions: { plugins: [{}] } }],
])('with %s, a result that repeats a stored value', (_name, changes) => {
  test.each([
    ['LIMIT_EXCEEDED', 'too large', { answerBytes: 1_000_000 }, amplifying],
    ['LIMIT_EXCEEDED', 'above the budget', { bytes: 1_000_000 }, [aliases(200, 'sizes')]],
    ['OVERLOADED', 'crowded out', { bytes: 50_000_000, held: 49_000_000 }, [aliases(20, 'sizes')]],
  ])('ends with one %s if %s, and a plain one is complete', async (code, _, limits, selections) => {
    const { ask, budget } = await start(limits, changes);
    for (const selection of selections) {
      const other = budget.reserve();
      other.force(limits.held ?? 0);
      const { errors, text } = await ask('a', `{ order(id: "1") { ${selection} } }`);
      other.release();
      expect(errors.map(({ extensions }) => extensions.code)).toEqual([code]);
      expect(text.length).toBeLessThan(10_000);
      await until(() => budget.bytes === 0);
    }
    const { data } = await ask('a', '{ order(id: "1") { note lines { n } sizes } }');
    expect(data).toEqual({ order });
  });

  test('is not reported as a mutation that did nothing', async () => {
    const { ask } = await start({ answerBytes: 1_000_000 }, changes);
    const { errors } = await ask(
      'a',
      `mutation($v: JSON!) { put(keyspace: "Order", key: "2", value: $v) {
        entry { current { ${aliases(200, 'value')} } } } }`,
      { v: order },
    );
    expect(errors).toMatchObject([
      { extensions: { code: 'LIMIT_EXCEEDED', outcome: 'UNKNOWN', retryable: false } },
    ]);
  });
});

test.each([
  ['repeat too many bytes', 'JSON', `[${times(100, () => '$v')}]`, 'x'.repeat(20_000)],
  ['have too many input objects', 'CreateOrderInput', '', { lines: times(100_000, () => ({})) }],
])('variables that %s are refused before anything runs', async (problem, type, value, v) => {
  const { ask } = await start({ bytes: 4_000_000 });
  const field = value
    ? `put(keyspace: "Order", key: "2", value: ${value}) { writeId }`
    : 'createOrder(input: $v) { id }';
  const { errors } = await ask('a', `mutation($v: ${type}!) { ${field} }`, { v });
  expect(errors).toMatchObject([
    { message: expect.stringContaining(problem), extensions: { outcome: 'NONE' } },
  ]);
});

test('the errors that are cached with a document keep no stack, and many lines are not counted', async () => {
  const schema = createExecutableSchema({});
  const [error] = validateDocument(schema, parse('{ unknown }'));
  expect(error.stack).not.toContain(' at ');
  const { ask } = await start({});
  const [near, far] = await Promise.all(
    [10, 5_000].map((lines) => ask('a', `${'\n'.repeat(lines)}{ unknown }`)),
  );
  expect(near.errors[0].locations).toEqual([{ line: 11, column: 3 }]);
  expect([far.code, far.errors[0].locations]).toEqual(['GRAPHQL_VALIDATION_FAILED', undefined]);
});

test.each([
  [{ answerBytes: 400_000 }, 2, [false, false]],
  [{ answerBytes: 100_000 }, 1, [false, false]],
  [{ bytes: 800_000 }, 3, [false, true]],
])('the decoded size of a record counts only as memory: %j', async (limits, count, refused) => {
  const { ask, put } = await start(limits);
  await put('a', 'Order', 'o0', { note: 'x'.repeat(150_000) });
  await put('a', 'Order', 'o1', { lines: times(50_000, () => ({})) });
  for (const [id, isRefused] of refused.entries()) {
    const { code, errors } = await ask('a', `{ ${aliases(count, `order(id: "o${id}") { id }`)} }`);
    expect(code).toBe(isRefused ? 'LIMIT_EXCEEDED' : undefined);
    if (isRefused) expect(errors[0].message).toContain('whichever fields are selected');
  }
});

test('an embedded value takes no memory for the fields that it lacks', async () => {
  const fields = times(100, (n) => `f${n}: Int`).join(' ');
  const wide = `type Wide { ${fields} size: Int! @default(value: 3) name: String! }
    type Box @model { id: ID! items: [Wide] }`;
  const { shape } = pushedSchema(wide).compiled.models[0];
  const { items } = decodeValues(
    shape,
    JSON.stringify({ items: [{ name: 'a', f1: 1, other: 2 }] }),
  );
  expect(Object.keys(items[0])).toEqual(['name', 'f1']);
  expect([items[0].f1, items[0].f2, items[0].size]).toEqual([1, null, 3]);
  expect(() => decodeValues(shape, '{"items":[{}]}')).toThrow('is required');
});

test('a large schema is built in slices, once for concurrent requests', async () => {
  const fields = times(10, (n) => `f${n}: Int`).join(' ');
  const large = times(50, (n) => `type M${n}x @model { id: ID! ${fields} }`).join('\n');
  const { ask } = await startModels({ a: large }, { mode: 'production' });
  const build = jest.spyOn(TenantSchema, 'build');
  const queries = ['{ m1x(id: "1") { id } }', '{ __type(name: "M1x") { name } }', '{ m1x }'];
  const replies = await Promise.all(queries.map((query) => ask('a', query)));
  expect(replies.map(({ code }) => code)).toEqual([
    undefined,
    undefined,
    'GRAPHQL_VALIDATION_FAILED',
  ]);
  expect(build).toHaveBeenCalledTimes(1);
  const [source, options] = build.mock.calls[0];
  build.mockRestore();
  expect([...TenantSchema.build(source, options)].length).toBeGreaterThan(500);
});

test('patterns are compiled one at a time, for a push and for the first write', async () => {
  const patterns = (name) => times(30, (n) => `^${name}{${n}}$`);
  const sdlOf = (name) =>
    `type P @model { id: ID! ${patterns(name)
      .map((one, n) => `f${n}: ID @check(pattern: "${one}")`)
      .join(' ')} }`;
  const compiled = (name) => patterns(name).filter(isCompiled).length;
  const counts = Array.from(compileInSteps(sdlOf('x'), baseSchema), () => compiled('x'));
  expect(new Set(counts).size).toBe(31);

  const { shape } = pushedSchema(sdlOf('x')).compiled.models[0];
  const model = JSON.parse(JSON.stringify(shape).replaceAll('^x{', '^y{'));
  let nowMs = 0;
  const turns = [];
  const clock = {
    monotonicMs: () => (nowMs += 100),
    endOfTick: (resume) => setImmediate(() => (turns.push(compiled('y')), resume())),
  };
  expect(await inTurn(clock, { model }, () => compiled('y'))).toBe(30);
  expect(new Set(turns).size).toBe(30);
});

test('examples compile one pattern at a time, and nested objects cannot multiply their size', () => {
  const patterns = times(30, (n) => `^z{${n}}$`);
  const fields = patterns.map((one, n) => `f${n}: ID! @check(pattern: "${one.replace('z', 'x')}")`);
  const { models } = pushedSchema(`type P @model { id: ID! ${fields.join(' ')} }`).compiled;
  const uncompiled = JSON.parse(JSON.stringify(models).replaceAll('^x{', '^z{'));
  const counts = Array.from(examplesOf(uncompiled, true), () => patterns.filter(isCompiled).length);
  expect(new Set(counts).size).toBe(30);

  const level = (n) =>
    `type L${n} { ${times(10, (f) => `f${f}: ${n < 4 ? `L${n + 1}` : 'Int'}!`)} }`;
  const nested = pushedSchema(`type N @model { id: ID! top: L0! } ${times(5, level).join(' ')}`);
  const [example] = finish(examplesOf(nested.compiled.models, true));
  expect(parse(example).tokenCount).toBeLessThan(5_000);
});

test('a schema that is larger than its cache takes the excess from requests', async () => {
  const { ask, budget } = await start(
    { bytes: 2_000_000 },
    { limits: { ...defaultLimits, schemaCacheBytes: 1 } },
  );
  const before = budget.maxWorkBytes;
  expect((await ask('a', '{ order(id: "1") { id } }')).code).toBeUndefined();
  expect(budget.maxWorkBytes).toBeLessThan(before);
  await until(() => budget.bytes === 0);
});

describe('an event of a subscription', () => {
  const follow = (selection) =>
    `subscription { orderChanged(id: "1") { ... on OrderChanged { order { ${selection} } } } }`;

  test('has the same limit', async () => {
    const { connect, put } = await start({ answerBytes: 1_000_000 });
    for (const selection of amplifying) {
      const socket = await connect('a');
      await socket.ask(follow(selection));
      await put('a', 'Order', '1', order);
      expect((await socket.next()).payload.errors[0].extensions.code).toBe('LIMIT_EXCEEDED');
    }
  });

  test('waits for memory', async () => {
    const { connect, put, budget } = await start({ bytes: 1_000_000 });
    const socket = await connect('a');
    await socket.ask(follow('note'));
    const other = budget.reserve();
    other.grow(1_000_000);
    await put('a', 'Order', '1', order);
    await until(() => budget.shed.bytes > 0);
    other.release();
    expect((await socket.next()).payload.data.orderChanged.order.note).toBe(order.note);
  });
});

describe('introspection', () => {
  const full = getIntrospectionQuery({ inputValueDeprecation: true, specifiedByUrl: true });

  test.each([
    [full],
    [
      '{ a: __type(name: "Order") { __typename name } __typename b: __type(name: "None") { name } }',
    ],
    [
      `query($name: String!, $no: Boolean = false) { ...Root __type(name: $name) { kind } }
      fragment Root on Query { __schema @include(if: $no) { description }
        __type(name: $name) { fields { name @skip(if: true) args { name } } fields { type { kind } } } }`,
    ],
  ])('has the result of graphql-js: %#', async (query) => {
    const { ask } = await start({});
    const schema = createModelSchema(createExecutableSchema({}), pushedSchema(sdl).compiled);
    for (const name of ['Order', 'Line']) {
      const variableValues = { name };
      const expected = executeSync({ schema, document: parse(query), variableValues });
      expect((await ask('a', query, variableValues)).text).toBe(JSON.stringify(expected));
    }
  });

  test('is computed once for each schema and role', async () => {
    const { ask, schemas, budget } = await start({}, { mode: 'production' });
    const computations = jest.spyOn(budget, 'openWorkspace');
    const textsOf = async (callers) =>
      new Set(await Promise.all(callers.map(async (as) => (await ask(as, full)).text)));
    expect((await textsOf(['a', 'a', 'a:READER', 'a', 'a:READER'])).size).toBe(2);
    await textsOf(['a', 'a:READER']);
    expect(computations).toHaveBeenCalledTimes(2);
    schemas.push('a', sdl.replace('note:', 'remark:'));
    expect((await ask('a', full)).text).toContain('"remark"');
  });

  test('is refused if aliases make it too large', async () => {
    const { ask, budget } = await start({ bytes: 1_000_000 });
    const { errors } = await ask(
      'a',
      `{ __schema { ${aliases(100, 'types { ...T }')} } }
      fragment T on __Type { fields { name description args { name description } } }`,
    );
    expect(errors).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED', limit: 1_500_000 } }]);
    await until(() => budget.bytes === 0);
  });
});
