import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { buildSchema, extendSchema, parse, validateSchema } from 'graphql';
import { compileSchema } from '../../../src/api/compiler/compile-schema.ts';
import { compareShapes } from '../../../src/api/graphql/models/evolution/shape-changes.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { findStoredMisfit } from '../../../src/api/graphql/models/push/stored-misfit.ts';
import { usesModelEvolution } from '../../../src/data/metadata/keyspaces/settings-fence.ts';
import { admin, baseSchema, compile, user, withModels } from './support.ts';

const sdl = `
  scalar Date
  type Sale @model @index(name: "byShop", fields: ["shop", "price"]) @index(name: "byDay", fields: ["shop", "day"]) {
    id: ID!
    shop: String! @default(value: "s")
    price: Decimal @check(min: -100, max: "1e20")
    fee: Decimal! @default(value: 0.10)
    day: Date @check(min: "2000-01-01", message: "Too early.")
    serial: BigInt @immutable
    sizes: [Decimal!]! @set
    lines: [Line!]
  }
  type Coupon @model { id: ID!  rate: Decimal! @unique }
  type Line { amount: Decimal!  count: BigInt }`;

const create = (input) => `mutation { createSale(input: { ${input} }) { id } }`;
const idsOf = ({ data }) => data.list.nodes.map(({ id }) => id).join('');

test.each([false, true])('inputs get their stored form (compiled: %s)', (compiled) =>
  withModels(sdl, async ({ run }) => {
    const { data } = await run(
      `mutation ($line: LineInput!, $serial: BigInt) { createSale(input: {
        price: 12345678901234567890.10, serial: $serial, day: "2024-02-29", sizes: ["1.50", 1.5, 2.0], lines: [$line, { amount: "+.5e1", count: 1e3 }]
      }) { sale { price fee day serial sizes lines { amount count } } } }`,
      {
        compiled,
        variables: {
          line: { amount: JSON.rawJSON('0.10000000000000000001'), count: '-007' },
          serial: JSON.rawJSON('9007199254740993'),
        },
      },
    );
    expect(data.createSale.sale).toEqual({
      price: '12345678901234567890.10',
      fee: '0.10',
      day: '2024-02-29',
      serial: '9007199254740993',
      sizes: ['1.5', '2'],
      lines: [
        { amount: '0.10000000000000000001', count: '-7' },
        { amount: '5', count: '1000' },
      ],
    });
  }),
);

test('typed and generic writes refuse what does not fit', () =>
  withModels(sdl, async ({ run, put, store }) => {
    const typed = 'mutation ($input: CreateSaleInput!) { createSale(input: $input) { id } }';
    for (const [input, message] of [
      [{ day: '2023-02-29' }, 'Date must be'],
      [{ day: '2024-01-01T00:00:00Z' }, 'Date must be'],
      [{ day: '1999-12-31' }, 'Too early.'],
      [{ serial: 1.5 }, 'BigInt must be'],
      [{ price: '1,5' }, 'Decimal must be'],
      [{ price: true }, 'Decimal must be'],
      [{ price: '1e-101' }, 'at most 100 digits'],
      [{ price: '-100.01' }, 'at least -100.'],
      [{ price: '100000000000000000000.1' }, 'at most 100000000000000000000.'],
    ])
      expect((await run(typed, { variables: { input } })).errors[0].message).toContain(message);
    const fitting = { shop: 's', price: '9.0' };
    await put('Sale', 'a', fitting);
    for (const value of [{ price: 9 }, { price: '09' }, { serial: '1.0' }, { sizes: ['1.0'] }])
      await expect(put('Sale', 'b', { ...fitting, ...value })).rejects.toThrow('does not fit');
    for (const change of [
      { kind: 'add', path: '/sizes', value: '"1.0"' },
      { kind: 'increment', path: '/fee', value: '1' },
    ])
      await expect(
        store.update(admin, { keyspace: 'Sale', key: 'a', changes: [change] }, {}),
      ).rejects.toThrow('does not fit');
  }));

test('two spellings of a value are one value to a set and a unique index', () =>
  withModels(sdl, async ({ run, world }) => {
    await world.sleep(10_000);
    await run(create('id: "a", sizes: [1.5, 2]'));
    const change = '{ sizes: { remove: "1.50", add: "2.0" } }';
    const updated = await run(
      `mutation { updateSale(id: "a", input: ${change}) { sale { sizes } } }`,
    );
    expect(updated.data.updateSale.sale.sizes).toEqual(['2']);
    const coupon = (rate) => run(`mutation { createCoupon(input: { rate: ${rate} }) { id } }`);
    expect((await coupon('1.50')).errors).toBeUndefined();
    expect((await coupon('1.5')).errors).toHaveLength(1);
    expect((await run('{ couponByRate(rate: 1.500) { rate } }')).data.couponByRate.rate).toBe(
      '1.50',
    );
  }));

test('index arguments, subscriptions and sums go by value', () =>
  withModels(sdl, async ({ run, follow }) => {
    const feed = await follow(`subscription {
      salesChanged(where: { price: { gt: "9.5" } }) { __typename ... on SaleChanged { sale { id } } } }`);
    for (const [at, price] of ['9.50', '10', '-2', '0.1'].entries())
      await run(
        create(`id: "${at}", price: ${price}, serial: 9007199254740993, day: "2026-01-0${at + 1}"`),
      );
    expect((await feed.next()).event.sale.id).toBe('1');
    await feed.close();
    for (const [field, ids] of [
      ['salesByShop(shop: "s")', '2301'],
      ['salesByShop(shop: "s", price: { eq: 9.5 })', '0'],
      ['salesByShop(shop: "s", price: { from: 9, to: "10.01" })', '01'],
      ['salesByShop(shop: "s", price: { to: 10 }, where: { price: { gt: -2 } })', '30'],
      ['salesByDay(shop: "s", day: { from: "2026-01-03" })', '23'],
    ])
      expect(idsOf(await run(`{ list: ${field} { nodes { id } } }`))).toBe(ids);
    const { data } = await run('{ sales { aggregate { sum { price serial } avg { price } } } }');
    expect(data.sales.aggregate).toEqual({
      sum: { price: '17.60', serial: '36028797018963972' },
      avg: { price: '4.40000000000000000000' },
    });
  }));

test.each([
  ['Decimal @counter', '@counter cannot be used'],
  ['Decimal @caseInsensitive', '@caseInsensitive cannot be used'],
  ['Date @createdAt', 'Use DateTime!'],
  ['Date @check(pattern: "^2")', 'does not apply'],
  ['Date @check(min: 2000)', 'expected Date'],
  ['Date @default(value: "today")', 'Invalid default'],
  ['BigInt @check(min: 9007199254740993, max: 9007199254740992)', 'No value can pass'],
  ['Decimal @check(min: 9) @default(value: 8.99)', 'at least 9'],
  ['Int @check(min: "1")', 'without quotes'],
])('a push refuses %s', (field, text) => {
  const { problems } = compileSchema(`type T @model { id: ID! f: ${field} }`, baseSchema);
  expect(problems.map(({ message, hint }) => `${message} ${hint}`)).toEqual([
    expect.stringContaining(text),
  ]);
});

test.each([
  ['BigInt', 'Decimal', undefined],
  ['Decimal', 'String', undefined],
  ['Date', 'String', undefined],
  ['String', 'Decimal', { fits: '1.50', misfits: '1e3' }],
  ['String', 'Date', { fits: '2026-01-31', misfits: '31.01.2026' }],
  ['Decimal', 'BigInt', { fits: '15', misfits: '1.5' }],
  ['Int', 'BigInt', { fits: null, misfits: 1 }],
])('a change from %s to %s checks the records that may not fit', (from, to, values) => {
  const [before, after] = [from, to].map(
    (type) => compile(`type T @model { id: ID! f: ${type} }`).models[0].shape,
  );
  expect(compareShapes(before, after).reasons).toHaveLength(values ? 1 : 0);
  if (!values) return;
  expect(findStoredMisfit(after, { f: values.fits })).toBeUndefined();
  expect(findStoredMisfit(after, { f: values.misfits })).toBeDefined();
});

const withScalars = extendSchema(baseSchema, parse('scalar Date scalar Decimal scalar BigInt'));

test("a push refuses a scalar whose name an operator's extension has taken", () => {
  const { problems } = compileSchema('type T @model { id: ID! day: Date }', withScalars);
  expect(problems).toMatchObject([{ message: expect.stringContaining('an extension') }]);
});

/** The digests are those of the release before the three scalars. */
test.each([
  [
    `type T @model @index(name: "by", fields: ["n", "e"]) { id: ID! n: Int @check(min: 1) d: Date e: Decimal
       s: [Decimal!]! @set r: DateRange f: DateFilter i: BigIntSetInput b: BigInt @belongsTo(field: "bId") bId: ID }
     type Date { day: Int } enum Decimal { A } type BigInt @model { id: ID! n: Int }
     type DateRange { from: Int } type DateFilter { n: Int } type BigIntSetInput { n: Int }`,
    baseSchema,
    'a52b260e6ae9fd8c',
  ],
  [
    'type T @model { id: ID! at: DateTime n: Float @check(max: 1.5) }',
    withScalars,
    '03f8511ebd637785',
  ],
])('a schema that earlier releases accepted compiles as it did: %#', (text, base, digest) => {
  const compiled = compile(text, base);
  expect(createHash('sha256').update(JSON.stringify(compiled)).digest('hex').slice(0, 16)).toBe(
    digest,
  );
  createModelSchema(base, compiled);
});

test.each([
  ['uses all three', sdl],
  ['has its own Decimal', 'type T @model { id: ID! n: BigInt d: Decimal } type Decimal { n: Int }'],
  [
    'declares the names of generated inputs',
    `type T @model @index(name: "by", fields: ["n", "day"]) { id: ID! n: Int day: Date s: [Decimal!]! @set r: DateRange i: DecimalSetInput }
     type DateRange { from: Date } type DecimalSetInput { n: Int }`,
  ],
  ['has no Decimal', 'type T @model { id: ID! n: BigInt days: [Date] }'],
])('the API and the subgraph are valid if a schema %s', (_name, text) =>
  withModels(text, async ({ schema, run }) => {
    expect(validateSchema(schema)).toEqual([]);
    const { sdl: subgraph } = (await run('{ _service { sdl } }')).data._service;
    const plain = subgraph.replace(/^extend schema.*|@key\(.*?\)|@shareable/g, '');
    expect(validateSchema(buildSchema(plain))).toEqual([]);
  }),
);

const posts = `
  type Author @model @allow(to: [READ], when: "value.name != 'hidden'") { id: ID!  name: String! }
  type Post @model @allow(to: [READ]) {
    id: ID!
    authorId: ID!
    author: Author! @belongsTo(field: "authorId")
    editorIds: [ID!]!
    editors: [Author!]! @belongsTo(field: "editorIds")
  }`;

test.each([false, true])(
  'a required relation treats a missing and a hidden record alike (compiled: %s)',
  (compiled) =>
    withModels(posts, async ({ run, put }) => {
      await put('Author', 'a', { name: 'Ada' });
      await put('Post', '1', { authorId: 'a', editorIds: ['a', 'x'] });
      await put('Post', '2', { authorId: 'x', editorIds: ['a'] });
      // In one query, the order of the errors would depend on which read ends first.
      const readEach = () =>
        Promise.all(
          ['author', 'editors'].map((relation) =>
            run(`{ posts { nodes { ${relation} { id } } } }`, { as: user('ada'), compiled }),
          ),
        );
      const missing = await readEach();
      expect(missing.map(({ data }) => data.posts.nodes)).toEqual([
        [{ author: { id: 'a' } }, null],
        [{ editors: [{ id: 'a' }] }, { editors: [{ id: 'a' }] }],
      ]);
      expect(missing[1].errors).toBeUndefined();
      expect(missing[0].errors).toMatchObject([
        { extensions: { code: 'NOT_FOUND', key: 'x', relation: expect.any(String) } },
      ]);
      await put('Author', 'x', { name: 'hidden' });
      const hidden = await readEach();
      expect(hidden.map(({ text }) => text)).toEqual(missing.map(({ text }) => text));
    }),
);

test('a required relation locks older gateways out, and an optional one does not', () => {
  const schemas = [posts, posts.replaceAll('Author!', 'Author')];
  expect(schemas.map((text) => usesModelEvolution({ compiled: compile(text) }))).toEqual([
    true,
    false,
  ]);
});
