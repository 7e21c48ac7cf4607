import { describe, expect, jest, test } from '@jest/globals';
import { executeSync, getIntrospectionQuery, parse } from 'graphql';
import { createModelSchema } from '../../../src/graphql/models/model-schema.ts';
import { createExecutableSchema } from '../../../src/graphql/schema.ts';
import { Admission } from '../../../src/quotas/admission.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../../src/quotas/gateway-budget.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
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
    ['LIMIT_EXCEEDED', { answerBytes: 1_000_000 }, amplifying],
    ['OVERLOADED', { bytes: 1_000_000 }, [aliases(200, 'sizes')]],
  ])('ends with one %s, and a plain one is complete', async (code, limits, selections) => {
    const { ask, budget } = await start(limits, changes);
    for (const selection of selections) {
      const { errors, text } = await ask('a', `{ order(id: "1") { ${selection} } }`);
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
