import { describe, expect, test } from '@jest/globals';
import { createEngine } from '../../../../src/api/graphql/engine.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { stringifyResult } from '../../../../src/base/json/raw.ts';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import {
  defaultBudgetLimits,
  GatewayBudget,
} from '../../../../src/security/quotas/gateway-budget.ts';
import { limitStore } from '../../../../src/security/quotas/limited-store.ts';
import { admin, withModels } from '../support.ts';

const tasks = 'type Task @model { id: ID! title: String! }';
const limits = { documentBytes: 100_000, tokens: 10_000, depth: 15, cost: 5_000 };
const times = (length, make) => Array.from({ length }, (_, at) => make(at));

/** The tenant counts as having 30 keys. `ask` adds the cost that it was charged to the reply. */
function withEngine({ compiled = true, quota = {}, pageBytes = undefined, ...budgetLimits }, body) {
  return withModels(tasks, (app) => {
    const budget = new GatewayBudget({ ...defaultBudgetLimits, ...budgetLimits });
    const admission = new Admission({ budget, clock: app.services.clock, quotaOf: () => quota });
    if (pageBytes) admission.queryLimits = { ...admission.queryLimits, pageBytes };
    const sizes = {
      upperBound: () => ({ keys: 30, bytes: 0 }),
      refresh() {},
      addGrowth: () => () => {},
      msUntilRecount: () => 0,
    };
    const services = {
      ...app.services,
      admission,
      schemas: { ...app.services.schemas, reload: async () => app.services.schemas.getFresh() },
      store: limitStore({ store: app.store, admission, sizes }),
    };
    const engine = createEngine(services, limits, {
      introspection: 'by role',
      policy: { trusted: 'off' },
      compiled,
    });
    const ask = async (query, variables = {}) => {
      const document = engine.parse(query);
      const models = await engine.selectSchema(document, admin);
      const context = createRequestContext(services, {
        principal: admin,
        transport: 'http',
        preferences: {},
        variablesSource() {},
      });
      const { totals } = admission.of('t');
      const before = totals.cost;
      const reply = JSON.parse(
        stringifyResult(await engine.execute({ document, models, variables, context })),
      );
      expect(admission.budget.bytes).toBe(0);
      return { ...reply.data, error: reply.errors?.[0].extensions, cost: totals.cost - before };
    };
    return body({
      ...app,
      ask,
      write: (field) => ask(`mutation { it: ${field} { count results { task { title } } } }`),
    });
  });
}

const creation = (count) => `createTasks(inputs: [${'{ title: "a" }'.repeat(count)}])`;
const rename = (title) => `updateTasks(where: {}, input: { title: "${title}" })`;

describe.each([true, false])('compiled: %s', (compiled) => {
  test('each input, ID and match costs 1', () =>
    withEngine({ compiled }, async ({ write }) => {
      expect(await write(creation(30))).toMatchObject({ it: { count: 30 }, cost: 31 });
      expect((await write(`deleteTasks(ids: [${times(20, String).join()}])`)).cost).toBe(21);
      expect((await write('deleteTasks(ids: 900)')).cost).toBe(1);
      expect(await write(rename('b'))).toMatchObject({ it: { count: 30 }, cost: 30 });
    }));

  test('a variable of the wrong type is reported by position and field', () =>
    withEngine({ compiled }, async ({ ask }) => {
      const inputs = [{ title: 'a' }, {}];
      const create =
        'mutation ($inputs: [CreateTaskInput!]!) { createTasks(inputs: $inputs) { count } }';
      const fields = [{ path: 'title' }];
      expect((await ask(create, { inputs })).error).toMatchObject({ index: 1, fields });
      const upsert = 'mutation ($t: String!) { upsertTask(id: "a", input: { title: $t }) { id } }';
      expect((await ask(upsert)).error).toMatchObject({ fields });
    }));
});

test.each([
  [{ documentCost: 20 }, rename('b'), creation(5)],
  [{ keys: 40 }, creation(11), rename('b')],
  [{ storedBytes: 10_000 }, rename('b'.repeat(500)), rename('b')],
  [{ valueBytes: 100 }, rename('b'.repeat(500)), rename('b')],
])('the quota %j counts each record, before any is written', (quota, refused, allowed) =>
  withEngine({ quota }, async ({ run, write }) => {
    await run(`mutation { ${creation(30)} { count } }`);
    expect((await write(refused)).error).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'NONE' });
    expect((await run('{ tasks { nodes { title } } }')).data.tasks.nodes).toEqual(
      times(30, () => ({ title: 'a' })),
    );
    expect((await write(allowed)).it.count).toBeGreaterThan(0);
  }),
);

test('one input counts toward memory once for each record', () =>
  withEngine({}, async ({ ask }) => {
    const query =
      'mutation ($ids: [ID!], $t: String) { updateTasks(ids: $ids, input: { title: $t }) { count } }';
    const send = (count) => ask(query, { ids: times(count, String), t: 'a'.repeat(200_000) });
    expect((await send(1_000)).error).toMatchObject({ code: 'LIMIT_EXCEEDED', retryable: false });
    expect((await send(2)).error).toBeUndefined();
  }));

test('the matches of a filter can span short pages', () =>
  withEngine({ pageBytes: 50 }, async ({ write }) => {
    await write(creation(30));
    expect((await write('deleteTasks(where: {}, atMost: 29)')).error.field).toBe('atMost');
    expect((await write('deleteTasks(where: {}, atMost: 30)')).it.count).toBe(30);
  }));

test.each([true, false])(
  'a record beyond the response limit is an error, but counts as written (compiled: %s)',
  (compiled) =>
    withEngine({ compiled, answerBytes: 100 }, async ({ ask }) => {
      const create = (fields) =>
        ask(`mutation { it: ${creation(30)} { count results { error { code } ${fields} } } }`);
      const { it, error } = await create('task { title }');
      expect(error).toMatchObject({ code: 'LIMIT_EXCEEDED', retryable: false });
      expect([it.count, it.results[0].task, it.results[29]]).toEqual([
        30,
        { title: 'a' },
        { error: null, task: null },
      ]);
      expect((await create('id')).error).toBeUndefined();
    }),
);
