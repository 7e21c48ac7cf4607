import { expect, test } from '@jest/globals';
import { admin, failure, withGateways } from '../push/support.ts';
import { withModels } from '../support.ts';
import { schemaAdvice } from '../../../../src/data/service/health/schema-advice.ts';
import { follow as followKeys } from '../../../feed/simulated.ts';

const long = '0.10000000000000000001';
const index = '@index(name: "byN", fields: ["group", "n"])';
const model = (name, head, type) => `type ${name} @model ${head} { id: ID! group: ID n: ${type} }`;
const time = '"2026-01-01T10:00:00.000Z"';

test.each([
  ['Float', ['0.1', '0'], [long, '0.1', '0.09999999999999999999', '1e-400', '-0', '{}', 'null']],
  ['Int', ['1'], ['1.00000000000000000001', '1', '10e-1', '0.99999999999999999999', '[1]', '"1"']],
  ['DateTime', [time], ['"2026-01-01T11:00+01"', time, '"2026-01-01T10:00:00Z"', '"soon"']],
  ['Decimal', ['"100"'], ['"1e2"', '"100.0"', '"101"', '{}']],
])('an index and a filter agree on every stored spelling of %s', (type, operands, values) =>
  withModels(
    model('Plain', '', type) + model('Item', index, type),
    async ({ world, compiled, put, run }) => {
      const { directory, indexBuilder } = world.gateways[0].assembled;
      for (const { name, shape } of compiled.models) {
        for (const [at, n] of values.entries()) await put(name, `k${at}`, `{"group":"g","n":${n}}`);
        await directory.changeForPush('t', name, (record) => ({
          ...record,
          version: record.version + 1,
          settings: { ...record.settings, model: shape, modelIndexes: ['byN'] },
        }));
      }
      const conditions = operands.flatMap((value) =>
        ['eq', 'lt', 'lte', 'gt', 'gte'].map((operator) => `n: { ${operator}: ${value} }`),
      );
      const resultsOf = async (field) => {
        const lists = ['', 'n: { isNull: true }', ...conditions].map(
          (condition, at) =>
            `q${at}: ${field}(where: { group: { eq: "g" } ${condition} }, orderBy: { n: ASC }) { totalCount nodes { id } }`,
        );
        return (await run(`{ ${lists.join(' ')} }`)).data;
      };
      const expected = await resultsOf('plains');
      expect(expected.q0.totalCount).toBe(values.length);
      // The control: until the sweep, the index is as an earlier release built it.
      expect(await resultsOf('items')).not.toEqual(expected);
      await indexBuilder.sweep();
      await world.sleep(5_000);
      expect(await resultsOf('items')).toEqual(expected);
    },
    { validatesWrites: false },
  ),
);

test.each([false, true])(
  'a subscription follows the conversion of its index (a replica is down: %s)',
  (isDown) =>
    withModels(
      model('Item', index, 'Float'),
      async ({ world, compiled, put, follow }) => {
        const { directory, indexBuilder } = world.gateways[0].assembled;
        await put('Item', 'a', `{"group":"g","n":${long}}`);
        const events = await follow(
          'subscription { itemsChanged(where: { group: { eq: "g" }, n: { eq: 0.1 } }) { __typename } }',
        );
        const query = { keyspace: 'Item', index: 'byN', equal: ['"g"', long] };
        const { cursor } = await followKeys(world.gateways[0], query);
        const next = async () => (await events.next()).event.__typename;
        await directory.changeForPush('t', 'Item', (record) => ({
          ...record,
          version: record.version + 1,
          settings: { ...record.settings, model: compiled.models[0].shape, modelIndexes: ['byN'] },
        }));
        if (isDown) world.servers[0].crash();
        await indexBuilder.sweep();
        expect(await next()).toBe('FeedGap');
        expect(schemaAdvice([], await directory.list('t'))).toHaveLength(Number(isDown));
        if (isDown) {
          world.servers[0].recover();
          await world.sleep(10_000);
          await indexBuilder.sweep();
          expect(await next()).toBe('FeedGap');
        }
        await world.sleep(30_000);
        expect(schemaAdvice([], await directory.list('t'))).toEqual([]);
        await put('Item', 'a', { group: 'g', n: 7 });
        expect(await next()).toBe('ItemLeft');
        await events.close();
        for (let [after, gaps] = [cursor, 1]; gaps >= 0; gaps--) {
          const resumed = await followKeys(world.gateways[0], { ...query, after });
          await world.sleep(1_000);
          expect(resumed.lines).toEqual(Array(gaps).fill(expect.stringMatching(/^gap: The index/)));
          after = resumed.cursor;
        }
      },
      { validatesWrites: false },
    ),
);

const found = async ({ run }, n) =>
  (await run(`{ find(keyspace: "Item", index: "byN", equal: [null, ${n}]) { nodes { key } } }`))
    .nodes;

test('a counter is indexed as it reads, although its exact total has more digits', () =>
  withGateways(async ({ here }) => {
    await here.push(model('Item', index, 'Float! @counter'));
    await here.put('Item', 'a', { n: 100 });
    await here.run(`mutation {
      update(keyspace: "Item", key: "a", changes: [{ increment: { path: "/n", by: ${1 / 3} } }]) { __typename }
    }`);
    for (const n of [(await here.value('Item', 'a')).n, '100.3333333333333333'])
      expect(await found(here, n)).toEqual([{ key: 'a' }]);
  }));

test('beside an older gateway, an index keeps its terms, and writes round its numbers', () =>
  withGateways(async ({ here }) => {
    for (const { identityStore } of here.assembled.cluster.members)
      Object.assign(identityStore, {
        connectedLevels: async () => [11],
        excludeLegacyGateways: async () => undefined,
      });
    await here.push(model('Item', index, 'Float seats: [Int!] @unique'));
    await here.assembled.indexBuilder.sweep();
    expect((await here.keyspace('Item')).indexes[0].decodings).toBeUndefined();
    const put = (key, value) => here.store.put(admin, { keyspace: 'Item', key, value }, {});
    await put('a', `{ "n": ${long}, "seats": [1] }`);
    await put('b', '{}');
    await here.run(`mutation {
      update(keyspace: "Item", key: "b", changes: [{ set: { path: "/n", value: ${long} } }]) { __typename }
    }`);
    expect(await found(here, 0.1)).toEqual([{ key: 'a' }, { key: 'b' }]);
    const duplicate = put('c', '{"seats":[2, 1.00000000000000000001]}');
    expect((await failure(duplicate)).code).toBe('UNIQUE_VIOLATION');
  }));

test.each([
  ['a new model', undefined, 'Float', false],
  ['a new model with a counter', undefined, 'Float! @counter', true],
  ['a model that had no index', '', 'Float', true],
  ['an unchanged model', index, 'Float', false],
])('a push of %s locks older gateways out only if its index needs that', (_, head, type, locks) =>
  withGateways(async ({ here }) => {
    for (const { identityStore } of here.assembled.cluster.members)
      identityStore.excludeLegacyGateways = async (level) => {
        // A store without this method counts as having locked out every older release.
        if (level === 12) identityStore.excludeLegacyGateways = undefined;
      };
    const push = (more) => here.push(model('Item', `(partitioner: CONSISTENT_HASH) ${more}`, type));
    if (head !== undefined) await push(head);
    await push(index);
    const keyspace = await here.keyspace('Item');
    expect(keyspace.indexes[0].decodings !== undefined).toBe(locks);
    expect(JSON.stringify(schemaAdvice([], [keyspace])).includes('--finalize')).toBe(!locks);
  }),
);

test('an index and a filter agree on half of an emoji', () =>
  withModels(
    model('Plain', '', 'String') + model('Item', index, 'String'),
    async ({ put, run }) => {
      const texts = ['\ud83e', '😀', '\udc00', '\ufffd', '\ufffdz', '\uffff'];
      for (const name of ['Plain', 'Item'])
        for (const [at, n] of texts.entries()) await put(name, `k${at}`, { group: 'g', n });
      for (const n of texts.flatMap((text) => [{ lt: text }, { gt: text }, { startsWith: text }])) {
        const list =
          '(where: { group: { eq: "g" }, n: $n }, orderBy: { n: ASC }, first: 3) { totalCount nodes { id } }';
        const { data } = await run(`query ($n: StringFilter) { plains${list} items${list} }`, {
          variables: { n },
        });
        expect([n, data.items]).toEqual([n, data.plains]);
      }
    },
  ));
