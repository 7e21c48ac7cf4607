import { describe, expect, test } from '@jest/globals';
import { Mirrors } from '../../../src/app/assembly/mirrors.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { baseSchema, clientOf, compile, servicesOf } from '../../graphql/models/support.ts';
import { me } from '../../support/bench.ts';
import { hold } from '../../support/intents.ts';
import { RegionBench } from '../../support/region-bench.ts';

const ownerRules = `
  @allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub")
  @allow(to: [CREATE], when: "newValue.ownerId == auth.sub")`;
const compiled = compile(`
  type Task @model(minimumWriteLevel: LINEARIZABLE) ${ownerRules} { id: ID! ownerId: ID! }
  type Handle @model ${ownerRules} { id: ID! name: String! @unique ownerId: ID! }`);
const schema = createModelSchema(baseSchema, compiled);

const admin = { ...me, role: 'ADMIN' };
const user = (sub) => ({ ...me, role: 'USER', claims: { sub } });

const createTask = (id) => `createTask(input: { id: "${id}", ownerId: "ada" }) { id }`;
const putTask = (id) => `{ put: { keyspace: "Task", key: "${id}", value: { ownerId: "ada" } } }`;
const createHandle = (id, name = id) =>
  `createHandle(input: { id: "${id}", name: "${name}", ownerId: "ada" }) { id }`;

/** The gateway is in a region without replicas, so every call to a replica is one round trip. */
async function open() {
  const bench = new RegionBench({ eu: 3 });
  const home = bench.gateways.get('eu');
  for (const model of compiled.models) {
    const { settings, rules, indexes } = keyspaceFor(model);
    await bench.keyspace(model.name, { ...settings, rules, model: model.shape });
    for (const index of indexes) await bench.run(home.store.createIndex(me, model.name, index));
  }
  const assembled = bench.createGateway('us');
  await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const pushed = { version: 1, compiled };
  const { services } = servicesOf({ assembled }, { schemas: { getFresh: () => pushed } });
  const { run } = clientOf(schema, services);
  const send = async (as, operation) => {
    const { result, crossings } = await bench.timed(() => run(`mutation ${operation}`, { as }));
    await bench.clock.advance(300);
    return result.errors?.[0].extensions.code ?? crossings;
  };
  // The first transaction also loads the keyspaces and registers the gateway's proposer number.
  await send(admin, `@transaction { ${createTask('first')} ${createHandle('first')} }`);
  return { bench, send };
}

describe.each([
  ['an admin', admin],
  ['a USER', user('ada')],
])('round trips to a distant majority, for %s', (_, as) => {
  test('a transaction takes three, and four with a unique value', async () => {
    const { send } = await open();
    const transact = (first, second, args = '') =>
      `{ transact(writes: [${putTask(first)}, ${putTask(second)}] ${args}) { applied } }`;
    const rename = '{ updateHandle(id: "g", input: { name: "new" }) { id } }';
    expect({
      transact: await send(as, transact('a', 'b')),
      withIdempotencyKey: await send(as, transact('c', 'd', 'idempotencyKey: "once"')),
      typed: await send(as, `@transaction { a: ${createTask('e')} b: ${createTask('f')} }`),
      uniqueCreation: await send(as, `{ ${createHandle('g')} }`),
      uniqueChange: await send(as, rename),
      uniqueDeletion: await send(as, '{ deleteHandle(id: "g") { id } }'),
      typedUnique: await send(as, `@transaction { ${createTask('h')} ${createHandle('h')} }`),
    }).toEqual({
      transact: 3,
      withIdempotencyKey: 3,
      typed: 3,
      uniqueCreation: 4,
      uniqueChange: 4,
      uniqueDeletion: 4,
      typedUnique: 4,
    });
  });
});

test.each([
  ['committed', 'new'],
  ['aborted', 'old'],
])('a transaction finishes a %s intent in the round that locks its key', async (stage, name) => {
  const { bench, send } = await open();
  const home = bench.gateways.get('eu');
  const keyspace = await bench.run(home.store.keyspace(me, 'Task'));
  const at = { keyspace: 'Task', key: 'held' };
  await bench.run(home.store.put(me, { ...at, value: '{"ownerId":"old"}' }, {}));
  await bench.run(hold(home, keyspace, stage, { held: { ownerId: 'new' } }));
  await bench.clock.advance(100);
  const check = `{ keyspace: "Task", key: "held", expect: { value: { ownerId: "${name}" } } }`;
  const transact = `{ transact(checks: [${check}], writes: [${putTask('a')}]) { applied } }`;
  // One round trip finds the intent, one reads its record, two lock the key, and one commits.
  expect(await send(admin, transact)).toBe(5);
  const { entry } = await bench.run(home.store.get(me, at, { level: 'ONE' }));
  expect(entry.live.map(({ value }) => JSON.parse(value).ownerId)).toEqual([name]);
});

test('a denied write touches no claim, whether its value is taken or free', async () => {
  const { bench, send } = await open();
  const callsOnClaims = () =>
    bench.replicas
      .flatMap((replica) => replica.calls('prepare'))
      .filter(({ key }) => key?.includes('/Handle')).length;
  const before = callsOnClaims();
  for (const name of ['first', 'free']) {
    const creation = createHandle('mine', name);
    expect(await send(user('bob'), `{ ${creation} }`)).toBe('FORBIDDEN');
    expect(await send(user('bob'), `@transaction { ${creation} ${createTask('x')} }`)).toBe(
      'FORBIDDEN',
    );
  }
  expect(callsOnClaims()).toBe(before);
  expect(await send(user('ada'), `{ ${createHandle('mine', 'first')} }`)).toBe('UNIQUE_VIOLATION');
  expect(callsOnClaims()).toBeGreaterThan(before);
});
