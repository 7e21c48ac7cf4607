import { expect, test } from '@jest/globals';
import { Api } from '../../../simulation/world/api.ts';
import { user } from '../support.ts';
import { admin, beforeStep, failure, withGateways } from './support.ts';

const index = (name) => `@index(name: "${name}", fields: ["a"])`;
const schema = (type, more = '') => `
  type Shop @model @allow(to: [READ]) { id: ID! n: Int items: ItemConnection! @hasMany(index: "byShop") }
  type Item @model @allow(to: [READ])
    @index(name: "byShop", fields: ["shopId", "a"]) ${type.includes('@unique') ? '' : index('byA')} ${more}
    { id: ID! shopId: ID! a: ${type} }`;

const indexesOf = async (gateway) =>
  (await gateway.keyspace('Item')).indexes.map(({ name, isReady }) => [name, isReady]).sort();

/** Stops every backfill on the replicas, until the returned function is called. */
function holdBuilds(gateways) {
  const { promise, resolve } = Promise.withResolvers();
  for (const { assembled } of gateways)
    for (const replica of assembled.cluster.replicas) {
      const real = replica.readTerms.bind(replica);
      replica.readTerms = (...args) => promise.then(() => real(...args));
    }
  return resolve;
}

/** Sends each kind of query to both gateways until `finish`, which returns the results that were ever seen. */
function keepAsking(world, apis, value) {
  const fields = [
    `itemsByA(a: ${value})`,
    `items(where: { a: { eq: ${value} } })`,
    `shop(id: "s") { items(a: { eq: ${value} })`,
  ];
  const seen = new Set();
  let isDone = false;
  const ask = async (api, principal, field) => {
    const document = `{ ${field} { nodes { id } } ${field.includes('shop(') ? '}' : ''} }`;
    for (; !isDone; await world.sleep(250)) {
      const { data, errors } = await api.execute({ principal, document, variables: {} });
      seen.add(errors?.[0].extensions.code ?? /\[.*\]/.exec(JSON.stringify(data))[0]);
    }
  };
  const loops = apis.flatMap((api, at) =>
    fields.map((field) => ask(api, at ? user('ada') : admin, field)),
  );
  return async () => {
    isDone = true;
    await Promise.all(loops);
    return [...seen];
  };
}

const changes = [
  ['Int', 'String', (n) => n],
  ['Float @unique', 'Decimal @unique', (n) => n + 0.5],
  ['String', 'String @caseInsensitive', (n) => `x${n}`],
  ['Int', 'Int @unique', (n) => n],
  ['Int', 'String @unique', (n) => n],
];

/** The limit on examined records is below their number, so a filter that loses its index gets a short page. */
const withItems = (from, valueOf, body) =>
  withGateways(async ({ world, here, there }) => {
    const apis = world.gateways.map(
      (gateway) =>
        new Api(world, gateway, { queryLimits: { scannedRecords: 10, pageBytes: 1_048_576 } }),
    );
    await here.push(schema(from));
    await here.put('Shop', 's', {});
    for (let n = 0; n < 30; n += 1) await here.put('Item', `i${n}`, { shopId: 's', a: valueOf(n) });
    await body({ world, here, there, apis, value: JSON.stringify(valueOf(7)) });
  });

test.each(changes)('queries and subscriptions continue while %s becomes %s', (from, to, valueOf) =>
  withItems(from, valueOf, async ({ world, here, there, apis, value }) => {
    const events = [];
    const ends = [
      `itemsByAChanged(a: ${value})`,
      `itemsChanged(where: { a: { eq: ${value} } })`,
    ].map((field) =>
      apis[1].subscribe(
        {
          principal: user('ada'),
          document: `subscription { e: ${field} { ... on ItemChanged { item { shopId } } } }`,
          variables: {},
        },
        (event) => events.push(event.errors ?? event.data.e.item?.shopId),
      ),
    );
    const finish = keepAsking(world, apis, value);
    const resume = holdBuilds([here, there]);
    const pushing = here.push(schema(to), { force: true });
    await world.sleep(7_000);
    expect((await there.schemas.reload('t')).version).toBe(1);
    resume();
    expect(await pushing).toMatchObject({ version: 2, applied: true });
    await world.sleep(6_000);
    expect(await finish()).toEqual(['[{"id":"i7"}]']);
    expect((await indexesOf(here)).filter(([name]) => name !== 'byA')).toEqual([['byShop', true]]);
    await here.put('Item', 'i7', { shopId: 'other', a: valueOf(7) });
    await world.sleep(2_000);
    for (const end of ends) end();
    expect(events.filter(Boolean)).toEqual(['other', 'other']);
  }),
);

test('control: an index that is built in place fails its queries', () =>
  withItems('Int', Number, async ({ world, here, there, apis, value }) => {
    await here.directory.changeCatalog(await here.keyspace('Item'), ({ version, indexes }) => ({
      version,
      indexes: indexes.map((index) => ({ ...index, isReady: false })),
    }));
    const finish = keepAsking(world, apis, value);
    const resume = holdBuilds([here, there]);
    await here.push(schema('String'), { force: true });
    resume();
    expect(await finish()).toEqual(expect.arrayContaining(['INDEX_BUILDING', '[]']));
  }));

test('a build that outlasts the request is finished in the background', () =>
  withItems('Int', Number, async ({ world, here, there }) => {
    const resume = holdBuilds([here, there]);
    const error = await failure(here.push(schema('BigInt'), { force: true }));
    expect(error).toMatchObject({ code: 'INDEX_BUILDING', outcome: 'UNKNOWN' });
    expect((await there.schemas.reload('t')).version).toBe(1);
    resume();
    await world.sleep(30_000);
    expect((await there.schemas.reload('t')).version).toBe(2);
    expect(await indexesOf(here)).toEqual([
      ['byA', true],
      ['byShop', true],
    ]);
  }));

test('pushing the published file again drops the successors, even at the limit on indexes', () =>
  withGateways(async ({ here, there }) => {
    const more = Array.from({ length: 14 }, (_, n) => index(`i${n}`));
    await here.push(schema('Int', more.join(' ')));
    await here.put('Item', 'x', { shopId: 's', a: 1 });
    const before = (await here.keyspace('Item')).indexes.map(({ id }) => id);
    const resume = holdBuilds([here, there]);
    await failure(here.push(schema('String', more.join(' ')), { force: true }));
    expect((await here.keyspace('Item')).indexes).toHaveLength(32);
    await there.push(schema('Int', more.join(' ')));
    expect((await here.keyspace('Item')).indexes.map(({ id }) => id)).toEqual(before);
    resume();
    await here.push(schema('String', more.join(' ')), { force: true });
    expect((await here.keyspace('Item')).indexes).toHaveLength(16);
  }));

test.each([
  ['gte: 9, lte: 10', [9, 10]],
  ['gte: 2, lte: 3', [2, 3]],
])(
  'the query %s starts again if its index is replaced between its plan and its read',
  (range, values) =>
    withItems('Int', Number, async ({ here, there, apis }) => {
      const { promise, resolve } = Promise.withResolvers();
      for (const kind of ['find', 'findEach']) {
        const real = there.store[kind];
        there.store[kind] = (...args) => promise.then(() => real(...args));
      }
      const document = `{ items(where: { a: { ${range} } }, orderBy: { a: ASC }, timeoutMs: 30000) { nodes { a } } }`;
      const asking = apis[1].execute({ principal: admin, document, variables: {} });
      const change = here.directory.changeForPush.bind(here.directory);
      here.directory.changeForPush = async (...args) => {
        const keyspace = await change(...args);
        if (keyspace.indexes?.some(({ name }) => name.startsWith('old_'))) {
          await there.keyspace('Item');
          resolve();
          await asking;
        }
        return keyspace;
      };
      await here.push(schema('String'), { force: true });
      expect(await asking).toEqual({ data: { items: { nodes: values.map((a) => ({ a })) } } });
    }),
);

test('a unique index is replaced with a replica down, and stays enforced throughout', () =>
  withItems('Int @unique', Number, async ({ world, here, there, apis, value }) => {
    world.servers[2].crash();
    await world.sleep(5_000);
    const finish = keepAsking(world, apis, value);
    expect(await here.push(schema('BigInt @unique'), { force: true })).toMatchObject({
      building: [{ keyspace: 'Item', name: 'byA' }],
    });
    const duplicate = () => failure(there.put('Item', 'x', { shopId: 's', a: '7' }));
    expect((await duplicate()).code).toBe('UNIQUE_VIOLATION');
    expect(await finish()).toEqual(['[{"id":"i7"}]']);
    world.servers[2].recover();
    await world.sleep(90_000);
    expect(await indexesOf(here)).toEqual([
      ['byA', true],
      ['byShop', true],
    ]);
    expect((await duplicate()).code).toBe('UNIQUE_VIOLATION');
  }));

test('a push is undone if a record that is written during the build does not fit', () =>
  withItems(
    'String @unique',
    (n) => `x${n}`,
    async ({ world, here, there }) => {
      const resume = holdBuilds([here, there]);
      await failure(here.push(schema('String @unique @caseInsensitive'), { force: true }));
      await there.put('Item', 'twin', { shopId: 's', a: 'X7' });
      resume();
      await world.sleep(60_000);
      expect((await there.schemas.reload('t')).version).toBe(1);
      expect(await indexesOf(here)).toEqual([
        ['byA', true],
        ['byShop', true],
      ]);
    },
  ));

test('a push that makes an index unique refuses duplicates afterward, or lowers the level again', () =>
  withItems('Int', Number, async ({ world, here, there }) => {
    const levelOf = async () => (await there.keyspace('Item')).minimumWriteLevel;
    const before = await levelOf();
    const resume = holdBuilds([here, there]);
    await failure(here.push(schema('Int @unique'), { force: true }));
    await there.put('Item', 'twin', { shopId: 's', a: 7 });
    resume();
    await world.sleep(60_000);
    expect([(await there.schemas.reload('t')).version, await levelOf()]).toEqual([1, before]);
    expect(await indexesOf(here)).toEqual([
      ['byA', true],
      ['byShop', true],
    ]);
    await there.put('Item', 'twin', { shopId: 's', a: 70 });
    await here.push(schema('Int @unique'), { force: true });
    await world.sleep(60_000);
    const { code } = await failure(there.put('Item', 'x', { shopId: 's', a: 7 }));
    expect([code, await levelOf()]).toEqual(['UNIQUE_VIOLATION', 'LINEARIZABLE']);
  }));

test.each(['String', 'String @unique'])(
  'a push of %s whose gateway dies at any step ends with the indexes of one schema',
  async (type) => {
    for (let [step, hasDied] = [1, true]; hasDied; step += 1)
      await withGateways(async ({ world, here, there }) => {
        await here.push(schema('Int'));
        await here.put('Item', 'x', { shopId: 's', a: 1 });
        const [dying] = world.gateways;
        beforeStep(here.assembled, step, () => (dying.kill(), new Promise(() => undefined)));
        await dying.ask(() => here.push(schema(type), { force: true })).catch(() => undefined);
        hasDied = !dying.process.alive;
        there.schemas.startFinishing();
        await world.sleep(30_000);
        const { version } = await there.schemas.reload('t');
        const { indexes, minimumWriteLevel } = await there.keyspace('Item');
        expect(minimumWriteLevel === 'LINEARIZABLE').toBe(
          version === 2 && type.includes('@unique'),
        );
        expect(indexes.map(({ name, conversions }) => [name, conversions ? 2 : 1]).sort()).toEqual([
          ['byA', version],
          ['byShop', version],
        ]);
      });
  },
);
