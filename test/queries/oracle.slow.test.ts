// Random schemas, records and queries go to Quorate through GraphQL, and to a plain Postgres as SQL.
// QUORATE_TEST_SCHEMAS sets the number of schemas for each property.

import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { createModelSchema } from '../../src/api/graphql/models/model-schema.ts';
import { keyspaceFor } from '../../src/data/models/model-keyspace.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import {
  admin,
  baseSchema,
  clientOf,
  compile,
  user,
  withModels,
} from '../graphql/models/support.ts';
import { withOverrides } from '../simulation/controls/stores.ts';
import { startTestCluster } from '../support/cluster.ts';
import { runSeed } from '../support/seed.ts';
import { countQuery, randomQuery, searchQuery } from './oracle/queries.ts';
import { differences, isWalkOf, maxParents, observe } from './oracle/requests.ts';
import { pagingOf, readPage, walk } from './oracle/requests.ts';
import { diceOf, randomRecords, randomSchema, sdlOf } from './oracle/schemas.ts';
import { expectedOf, load } from './oracle/sql.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

const schemaCount = Number(process.env['QUORATE_TEST_SCHEMAS'] ?? 3);
/** A generator for each query of a schema. */
const aimed = [searchQuery, searchQuery, countQuery, countQuery];
const mixed = [...Array(14).fill(randomQuery), ...aimed];
const seeds = Array.from({ length: schemaCount }, (_, n) => runSeed + n);
/** Each shows Ada the records whose `access` is "ada". An index can decide the first, and the last needs a lookup. */
const rules = [
  'value.access == auth.sub',
  "value.access != 'eve'",
  "auth.sub in get('Grant', value.access).members",
];

let cluster, postgres;
beforeAll(async () => {
  cluster = await startTestCluster({ shared: true, replicas: 1 });
  postgres = new pg.Client({ connectionString: cluster.replicas[0].url });
  await postgres.connect();
});
afterAll(async () => {
  await postgres?.end();
  await cluster?.stop();
});

/** Postgres goes first, because Quorate then runs in virtual time. Most queries without a match are left out. */
async function randomCases(dice, models, records, generators) {
  await load(postgres, models, records);
  const cases = [];
  while (cases.length < generators.length) {
    const query = generators[cases.length](dice, models);
    const expected = await expectedOf(postgres, query, maxParents);
    if (expected.length > 0 && (expected.some(({ ids }) => ids.length > 1) || dice.chance(0.25)))
      cases.push({ query, expected, paging: pagingOf(query, expected) });
  }
  return cases;
}

/** Returns a function that runs an operation. `defect` replaces methods of the store, for the controls. */
function connect({ services }, schema, { as = admin, scannedRecords = 50_000, defect }) {
  const queryLimits = { ...services.admission.queryLimits, scannedRecords };
  const { run } = clientOf(schema, {
    ...services,
    admission: new Admission({ clock: services.clock, quotaOf: () => ({}), queryLimits }),
    store: defect
      ? throughShorthands(withOverrides(services.store, defect(services.store)))
      : services.store,
  });
  return (text, options) => run(text, { ...options, as });
}

async function putAll({ put }, { name }, records, options) {
  await Promise.all(records.map(({ key, value }) => put(name, key, value, options)));
}

async function deleteAll({ store }, { name }, records) {
  await Promise.all(records.map(({ key }) => store.delete(admin, { keyspace: name, key }, {})));
}

/** Leaves tombstones, replaced values and, in a SIBLINGS model, older siblings that an index still lists. */
async function fill(world, dice, model, records) {
  const earlier = randomRecords(dice, model, 0.3);
  const keys = new Set(records.map(({ key }) => key));
  await putAll(world, model, earlier);
  await deleteAll(
    world,
    model,
    earlier.filter(({ key }) => !keys.has(key)),
  );
  await putAll(world, model, records, { overwrite: model.conflicts !== 'SIBLINGS' });
}

/** Returns the new schema once the indexes are built. */
async function addIndexes({ world, store }, sdl) {
  const compiled = compile(sdl);
  for (const model of compiled.models)
    for (const index of keyspaceFor(model).indexes.filter(({ name }) => /Choice|:words/.test(name)))
      await store.createIndex(admin, model.name, index);
  await world.sleep(10_000);
  return createModelSchema(baseSchema, compiled);
}

function describe(problem, { model, relation, parentId, where, orderBy, offset }, details) {
  const query = { model: model.name, relation: relation?.name, parentId, where, orderBy, offset };
  const lines = Object.entries({ query, ...details }).map(
    ([name, value]) => `${name}: ${JSON.stringify(value)}`,
  );
  return [problem, ...lines].join('\n').replaceAll(/a{1000,}/gi, (run) => `${run[0]}…`);
}

/** Returns the observations, and adds what is wrong with them to `problems`. */
async function check(problems, setting, run, { query, expected, paging }) {
  const observed = await observe(run, query, paging);
  for (const name of differences(observed, query, expected, /limit/.test(setting))) {
    const part = /count|summary/.test(name) ? 'summary' : 'ids';
    const details = { paging, quorate: observed[name], postgres: expected.map((one) => one[part]) };
    problems.push(describe(`${name} differs ${setting}`, query, details));
  }
  return observed;
}

async function compareWithPostgres(seed, defect?, generators = mixed) {
  const dice = diceOf(seededRandom(seed));
  const models = randomSchema(dice);
  const records = models.map((model) => randomRecords(dice, model, 0.85));
  const cases = await randomCases(dice, models, records, generators);
  const sdl = sdlOf(models, { hasIndexes: true });
  const problems = [];
  await withModels(sdlOf(models, { hasIndexes: false }), async (world) => {
    for (const [at, model] of models.entries()) await fill(world, dice, model, records[at]);
    const plain = connect(world, world.schema, { defect });
    const firstPages = [];
    for (const one of cases) {
      await check(problems, 'without indexes', plain, one);
      firstPages.push((await readPage(plain, one.query, 2)).pages?.[one.paging.at]);
    }
    const schema = await addIndexes(world, sdl);
    const indexed = connect(world, schema, { defect });
    for (const [n, one] of cases.entries()) {
      await check(problems, 'with indexes', indexed, one);
      const scannedRecords = Math.ceil(records[1].length * dice.pick([0.3, 0.6, 1.5]));
      const limited = connect(world, schema, { scannedRecords, defect });
      await check(problems, `with a limit of ${scannedRecords}`, limited, one);
      if (!firstPages[n]?.hasMore) continue;
      const { at, size } = one.paging;
      const rest = await walk(indexed, one.query, size, { at, cursor: firstPages[n].cursor });
      if (rest.error || !isWalkOf(one.expected[at].ids.slice(2), size, rest.steps))
        problems.push(describe('a cursor from before the indexes differs', one.query, { rest }));
    }
  });
  return { problems, sdl };
}

/** Reads as Ada while Eve has no records, then some, and then others. */
async function varyHiddenRecords(seed, defect?, generators = mixed) {
  const dice = diceOf(seededRandom(seed));
  const models = randomSchema(dice, rules);
  const ownedBy = (access, records) =>
    records.map(({ key, value }) => ({ key, value: { ...value, access } }));
  const visible = models.map((model) => ownedBy('ada', randomRecords(dice, model, 0.6)));
  const cases = await randomCases(dice, models, visible, generators);
  const sdl = sdlOf(models, { hasIndexes: true });
  const problems = [];
  await withModels(sdl, async (world) => {
    for (const sub of ['ada', 'eve']) await world.put('Grant', sub, { members: [sub] });
    for (const [at, model] of models.entries()) await putAll(world, model, visible[at]);
    const ada = { as: user('ada'), defect };
    const scannedRecords = Math.max(5, Math.ceil(visible[1].length * 0.7));
    const whole = connect(world, world.schema, ada);
    const limited = connect(world, world.schema, { ...ada, scannedRecords });
    const baseline = new Map();
    for (const round of [0, 1, 2]) {
      for (const [at, model] of round > 0 ? models.entries() : []) {
        const free = model.ids.filter((id) => visible[at].every(({ key }) => key !== id));
        await deleteAll(
          world,
          model,
          free.map((key) => ({ key })),
        );
        await putAll(world, model, ownedBy('eve', randomRecords(dice, model, 0.8, free)));
      }
      for (const [n, one] of cases.entries()) {
        const observed = await (n % 2 === 0
          ? check(problems, 'for a USER', whole, one)
          : check(problems, `for a USER with a limit of ${scannedRecords}`, limited, one));
        if (round === 0) baseline.set(one, observed);
        for (const [name, before] of Object.entries(baseline.get(one)))
          if (!isDeepStrictEqual(observed[name], before))
            problems.push(
              describe(`hidden records change ${name}`, one.query, {
                before,
                after: observed[name],
              }),
            );
      }
    }
  });
  return { problems, sdl };
}

function expectNoProblem(seed, { problems, sdl }) {
  if (problems.length === 0) return;
  const again = `Reproduce it with QUORATE_TEST_SEED=${seed} QUORATE_TEST_SCHEMAS=1.`;
  throw new Error([again, ...problems.slice(0, 3), sdl].join('\n\n'));
}

test.each(seeds)(
  'results equal those of Postgres, with and without indexes: schema %i',
  async (seed) => {
    expectNoProblem(seed, await compareWithPostgres(seed));
  },
);

test.each(seeds)("hidden records change no part of a USER's results: schema %i", async (seed) => {
  expectNoProblem(seed, await varyHiddenRecords(seed));
});

test('control: an index that misses a record is caught', async () => {
  const { problems } = await compareWithPostgres(1, (store) => ({
    // Without the replicas' counts, every count reads the index.
    count: async () => undefined,
    async find(caller, args, options, scope) {
      const page = await store.find(caller, args, options, scope);
      // The first and last edges stay, because the next read continues from one of them.
      const spoil = (rows) => (rows?.length > 2 ? rows.toSpliced(1, 1) : rows);
      if (!/Choice/.test(args.index)) return page;
      return { ...page, edges: spoil(page.edges) };
    },
  }));
  for (const name of ['forward', 'backward', 'skipForward', 'count', 'summary'])
    expect(problems).toContainEqual(expect.stringMatching(`^${name} differs with indexes`));
  expect(problems).not.toContainEqual(expect.stringMatching(/^\w+ differs without indexes/));
});

test('control: a count that skips the rules is caught', async () => {
  const unchecked = (store, method) => (caller, args, options, scope) =>
    store[method](
      args.omitValues ? admin : caller,
      args,
      { ...options, session: undefined },
      scope,
    );
  const { problems } = await varyHiddenRecords(1, (store) =>
    Object.fromEntries(['find', 'findEach', 'range'].map((name) => [name, unchecked(store, name)])),
  );
  expect(problems).toContainEqual(expect.stringMatching(/^hidden records change count/));
});

/** Spoils the part of each count that the replicas have made, and none that was read. */
const miscounting = (spoil) => (store) => ({
  count(caller, args, options, scope) {
    const add = (at, counted) => args.add(at, { ...counted, ...spoil(counted) });
    return store.count(caller, { ...args, add }, options, scope);
  },
});

const withoutWords = (store) => ({
  async find(caller, args, options, scope) {
    const page = await store.find(caller, args, options, scope);
    return args.index.endsWith(':words') ? { ...page, edges: page.edges.slice(-1) } : page;
  },
});

// These also show that the generated queries take each path.
test.each([
  ['word index', withoutWords, searchQuery, ['forward', 'backward', 'summary']],
  ['count by replicas', miscounting(() => ({ count: 0 })), countQuery, ['count', 'countUpTo']],
  ['group by replicas', miscounting(() => ({ groups: new Map() })), countQuery, ['summary']],
])('control: a wrong %s is caught', async (_path, defect, generator, names) => {
  const { problems } = await compareWithPostgres(1, defect, Array(4).fill(generator));
  for (const name of names)
    expect(problems).toContainEqual(expect.stringMatching(`^${name} differs with indexes`));
});
