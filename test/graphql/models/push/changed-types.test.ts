import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { Api } from '../../../simulation/world/api.ts';
import { baseSchema, clientOf, servicesOf, user } from '../support.ts';
import { admin, withGateways } from './support.ts';
import { reviewSchema } from '../../../../src/api/graphql/models/push/review.ts';
import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';

/** `tenantOf` returns a client of a gateway's engine. Its `ask` returns the first field, or the error's code and message. */
const withTenants = (body) =>
  withGateways(({ world, here, there }) => {
    const api = new Api(world, world.gateways[0]);
    const tenantOf = (tenant) => {
      const ask = async (document, variables = {}, as = admin) => {
        const { data, errors } = await api.execute({
          principal: { ...as, tenant },
          document,
          variables,
        });
        return errors
          ? `${errors[0].extensions.code}: ${errors[0].message}`
          : Object.values(data)[0];
      };
      const tryPush = (sdl, force = true) =>
        ask(
          `mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: ${force}) { changes { description } } }`,
          { sdl },
        );
      return {
        ask,
        tryPush,
        push: async (...args) => expect(await tryPush(...args)).toHaveProperty('changes'),
      };
    };
    return body({ world, here, there, api, tenantOf, ...tenantOf('t') });
  });

const item = (fields, directives = '') => `type Item @model ${directives} { id: ID! ${fields} }\n`;
const read = (when) => `@allow(to: [READ], when: "${when}")`;
const index = (...fields) =>
  `@index(name: "by_${fields.at(-1)}", fields: ${JSON.stringify(fields)})`;
const create =
  'mutation ($input: CreateItemInput!, $key: String) { createItem(input: $input, idempotencyKey: $key) { id } }';
const update =
  'mutation ($id: ID!, $input: UpdateItemInput!) { updateItem(id: $id, input: $input) { id } }';
const states = (first) => `enum State { ${first} DONE WAITING }`;
const renamed = states('TO_DO @renamed(from: "TODO")');
const ints = [9, 10, -3, 0, 2147483647];
const days = ['2027-01-31', '1969-12-31', '2027-02-01'];

/** `old` and `same` are the same values in both types. Only the new type has `more`. */
const changes = [
  {
    from: 'Int',
    to: 'BigInt',
    old: ints,
    same: ints.map(String),
    more: ['9007199254740993', '9007199254740992', '1' + '0'.repeat(30)],
  },
  { from: 'Int', to: 'Decimal', old: ints, same: ints.map(String), more: ['9.0', '9.5'] },
  { from: 'Int', to: 'Float', old: ints, same: ints, more: [9.5] },
  {
    from: 'Int',
    to: 'String',
    old: ints,
    same: ints.map(String),
    more: ['09', '', '1e3', '-0', '9.5', '12345678901234567000'],
  },
  {
    from: 'Float',
    to: 'Decimal',
    old: [9.5, 0.1 + 0.2, 1e-7, 10],
    same: ['9.5', '0.30000000000000004', '0.0000001', '10'],
    more: ['9.50', '0.300000000000000041'],
  },
  {
    from: 'DateTime',
    to: 'Date',
    old: days.map((day) => `${day}T01:00:00+01:00`),
    same: days,
    more: ['2030-01-01'],
  },
  {
    from: 'State',
    to: 'State',
    old: ['TODO', 'DONE', 'WAITING'],
    same: ['TO_DO', 'DONE', 'WAITING'],
    more: [],
  },
];

describe.each(changes)('from $from to $to', ({ from, to, old, same, more }) => {
  const schema = (type, [first], enums) => {
    const literal = JSON.stringify(first);
    const rule = read(
      `value.a == X || X in value.set || value.box.b == X`.replaceAll(
        'X',
        literal.replaceAll('"', "'"),
      ),
    );
    const fields = `a: ${type} one: ${type} @unique set: [${type}!]! @set box: Box fixed: ${type} @immutable d: ${type}! @default(value: ${literal})`;
    return `${item(fields, index('a') + index('set') + index('d', 'fixed') + rule)} type Box { b: ${type} } ${enums}`;
  };
  const [before, after] = [schema(from, old, states('TODO')), schema(to, same, renamed)];
  const nodes = 'nodes { id a one set box { b } fixed d }';
  const sums = ['BigInt', 'Decimal', 'Float'].includes(to) ? 'sum { a }' : '';
  const wheres = [
    'a: { eq: $v }',
    'set: { has: $v }',
    'box: { b: { ne: $v } }',
    ...(to === 'State' ? [] : ['a: { lt: $v }']),
  ];
  const queries = [
    ...wheres.map(
      (where) =>
        `items(where: { ${where} }, orderBy: { a: DESC }, first: 4) { totalCount ${nodes} }`,
    ),
    'itemByOne(one: $v) { id }',
    `itemsBy_fixed(d: $v, fixed: ${to === 'State' ? '$v' : '{ from: $v }'}) { nodes { id } }`,
    `items(where: { d: { eq: $v } }) { aggregate { ${sums} max { ${to === 'State' ? 'id' : 'a'} } } }`,
  ];
  const write = ({ ask }, values, [id, ...picks]) => {
    const [a, one, b, add, remove] = picks.map((pick) => values[pick % values.length]);
    const input = { a, box: { b }, ...(id % 3 === 0 && { one }) };
    const key = `i${id % 8}`;
    return ask(create, { input: { ...input, id: key, fixed: b, set: [add, remove] } })
      .then((made) =>
        made.id
          ? made
          : ask(update, { id: key, input: { ...input, set: { add: [add], remove: [remove] } } }),
      )
      .then((result) => result.id ?? result.split(':')[0]);
  };

  /** Compares a tenant whose type changes with one that has always had the new type. */
  const compare = (alter = (record) => record) =>
    withTenants(async ({ here, tenantOf }) => {
      const change = here.directory.changeForPush.bind(here.directory);
      here.directory.changeForPush = (tenant, name, modify) =>
        change(tenant, name, (record) => alter(modify(record)));
      const [changed, twin] = [tenantOf('t'), tenantOf('u')];
      const writeBoth = async (given, current, offset) => {
        const seed = Number(process.env.QUORATE_TEST_SEED ?? 1) + offset;
        const picks = fc.noBias(fc.array(fc.nat(999), { minLength: 6, maxLength: 6 }));
        for (const one of fc.sample(picks, { seed, numRuns: 8 }))
          expect(await write(changed, given, one)).toBe(await write(twin, current, one));
      };
      const check = async (
        document,
        variables,
        twinDocument = document,
        twinVariables = variables,
      ) => {
        for (const as of [admin, user('ada')]) {
          const expected = await twin.ask(twinDocument, twinVariables, as);
          expect(expected).not.toEqual(expect.any(String));
          expect([document, variables, sorted(await changed.ask(document, variables, as))]).toEqual(
            [document, variables, sorted(expected)],
          );
        }
      };
      await changed.push(before);
      await twin.push(schema(to, same, states('TO_DO')));
      await writeBoth(old, same, 0);
      const original = await changed.ask(`{ items { ${nodes} } }`);
      await changed.push(after);
      await changed.push(before);
      expect(await changed.ask(`{ items { ${nodes} } }`)).toEqual(original);
      await changed.push(after);
      await writeBoth(old, same, 1);
      for (const query of queries)
        for (const [at, v] of old.entries())
          await check(
            `query ($v: ${from}!) { ${query} }`,
            { v },
            `query ($v: ${to}!) { ${query} }`,
            { v: same[at] },
          );
      const all = [...same, ...more];
      await writeBoth(all, all, 2);
      for (const query of queries)
        for (const v of all) await check(`query ($v: ${to}!) { ${query} }`, { v });
      await check('{ items { groups(by: [a]) { key { a } count } } }', {});
      expect(await changed.tryPush(after)).toEqual({ changes: [] });
    });

  test('old and new operations give the results of a model that never changed', () => compare());

  if (to === 'String')
    test('control: the rules do not know the former type', async () => {
      const alter = (record) =>
        JSON.parse(JSON.stringify(record), (name, value) =>
          name === 'formerTypes' ? undefined : value,
        );
      await expect(compare(alter)).rejects.toThrow('totalCount');
    });
});

/** A set has no order. */
const sorted = (result) =>
  JSON.parse(JSON.stringify(result), (name, value) => (name === 'set' ? value.sort() : value));

test.each([
  ['query ($f: IntFilter) { items(where: { a: $f }) { totalCount } }', { f: { in: [1] } }],
  ['query ($f: ItemFilter) { items(where: $f) { totalCount } }', { f: { or: [{ a: { eq: 1 } }] } }],
  ['query ($r: IntRange) { itemsBy_a(b: 1, a: $r) { totalCount } }', { r: { eq: 1 } }],
  [
    'query ($n: Int = 1) { items(first: $n, where: { a: { eq: $n }, b: { eq: $n } }) { totalCount } }',
    {},
  ],
  [
    'query ($n: Int!) { ...F } fragment F on Query { items(first: $n, where: { a: { eq: $n }, b: { in: [$n] } }) { totalCount } }',
    { n: 1 },
  ],
  ['{ items(where: { a: { eq: 1 }, b: { eq: 1 } }) { totalCount } }', {}],
])('an old document keeps working: %s', (document, variables) =>
  withTenants(async ({ push, ask }) => {
    await push(item('a: Int b: Int c: String', index('b', 'a')));
    for (const a of [1, 2]) await ask(create, { input: { a, b: a } });
    await push(item('a: String b: BigInt c: String', index('b', 'a')));
    expect(await ask(document, variables)).toEqual({ totalCount: 1 });
    expect(await ask(create, { input: { c: 1 } })).toMatch(/^BAD_USER_INPUT/);
  }),
);

test('an old bound with a time of day selects the same dates', () =>
  withTenants(async ({ world, api, push, ask }) => {
    await push(item('b: Int a: DateTime', index('b', 'a')));
    for (const day of [4, 5, 6])
      await ask(create, { input: { id: `${day}`, b: 1, a: `2027-01-0${day}T00:00:00Z` } });
    const filters = ['lt', 'lte', 'gt', 'gte'].map(
      (name) => `items(where: { a: { ${name}: $t } })`,
    );
    const fields = [
      ...filters,
      'itemsBy_a(b: 1, a: { from: $t })',
      'itemsBy_a(b: 1, a: { to: $t })',
    ];
    const selections = fields.map((field, at) => `f${at}: ${field} { nodes { id } }`);
    const request = { principal: admin, variables: { t: '2027-01-05T12:00:00Z' } };
    const all = () =>
      api.execute({ ...request, document: `query ($t: DateTime) { ${selections.join()} }` });
    const before = await all();
    const seen = [];
    const document =
      'subscription ($t: DateTime) { e: itemsChanged(where: { a: { lt: $t } }) { ... on ItemChanged { item { a } } } }';
    const end = api.subscribe({ ...request, document }, (event) =>
      seen.push(event.errors ?? event.data.e.item),
    );
    await world.sleep(1_000);
    await push(item('b: Int a: Date', index('b', 'a')));
    expect(await all()).toEqual({ data: before.data });
    await world.sleep(5_000);
    seen.length = 0;
    for (const a of ['2027-01-06', '2027-01-05']) await ask(create, { input: { a } });
    await world.sleep(2_000);
    end();
    expect(seen.filter(Boolean)).toEqual([{ a: '2027-01-05' }]);
  }));

test.each(['', '@generated'])('a creation %s is applied once if it is retried after a push', (id) =>
  withTenants(async ({ push, ask }) => {
    const schema = (type, rank) =>
      item(`${id} a: ${type} s: State rank: Int @default(value: ${rank})`);
    const variables = { input: { a: 12, s: 'TODO' }, key: 'k' };
    await push(schema('Int', 1) + states('TODO'));
    const first = await ask(create, variables);
    await push(schema('String', 2) + renamed);
    expect(await ask(create, variables)).toEqual(first);
    expect(await ask('{ items { nodes { a s rank } } }')).toEqual({
      nodes: [{ a: '12', s: 'TO_DO', rank: 1 }],
    });
  }),
);

test('an open subscription continues, and a cursor of the old order is refused', () =>
  withTenants(async ({ world, api, push, ask }) => {
    await push(item('a: Int'));
    await ask(create, { input: { a: 1 } });
    const page =
      'query ($c: Cursor) { items(orderBy: { a: ASC }, after: $c) { pageInfo { endCursor } } }';
    const c = (await ask(page)).pageInfo.endCursor;
    const seen = [];
    const document =
      'subscription ($a: Int) { e: itemsChanged(where: { a: { eq: $a } }) { ... on ItemChanged { item { a } } } }';
    const end = api.subscribe({ principal: admin, document, variables: { a: 7 } }, (event) =>
      seen.push(event.errors ?? event.data.e.item),
    );
    await world.sleep(1_000);
    await push(item('a: String'));
    await world.sleep(5_000);
    for (const a of ['07', '7']) await ask(create, { input: { a } });
    await world.sleep(2_000);
    end();
    expect(seen.filter(Boolean)).toEqual([{ a: '7' }]);
    expect(await ask(page, { c })).toContain('is not a cursor');
  }));

test.each([
  ['Int', 'String', '12', '"12"'],
  ['Int', 'BigInt', '12', '"12"'],
  ['BigInt', 'Int', '"12"', '12'],
  ['DateTime', 'Date', '"2027-01-31T00:00:00.000Z"', '"2027-01-31"'],
])(
  'a gateway that still has %s shares records and unique values with one that has %s',
  (from, to, old, same) =>
    withTenants(async ({ world, here, push, ask }) => {
      for (const type of ['Int', from]) await push(item(`a: ${type} @unique`));
      const pushed = await here.schemas.reload('t');
      const schemas = { getFresh: () => pushed, cachedVersion: () => undefined };
      const { run } = clientOf(
        createModelSchema(baseSchema, pushed.compiled),
        servicesOf(world.gateways[1], { schemas }).services,
      );
      await run('{ items { totalCount } }');
      await push(item(`a: ${to} @unique`));
      await ask(create, { input: { a: JSON.parse(same) } });
      expect((await run(`mutation { createItem(input: { a: ${old} }) { id } }`)).code).toBe(
        'UNIQUE_VIOLATION',
      );
      for (const field of [`itemsByA(a: ${old})`, `items(where: { a: { gte: ${old} } })`])
        expect((await run(`{ all: ${field} { nodes { a } } }`)).text).toBe(
          `{"data":{"all":{"nodes":[{"a":${old}}]}}}`,
        );
    }),
);

test('no step of a push lets a rule compare a looked-up string with a number', () =>
  withTenants(async ({ here, push, ask }) => {
    const schema = (type, value) =>
      `${item(`a: ${type}`)} type Note @model ${read(`get('Item', id).a != ${value}`)} { id: ID! t: ID }`;
    await push(schema('Int', 1));
    await here.put('Item', 'x', { a: 1 });
    await here.put('Note', 'x', {});
    const seen = new Set();
    const change = here.directory.changeForPush.bind(here.directory);
    here.directory.changeForPush = async (...args) => {
      seen.add(await ask('{ note(id: "x") { id } }', {}, user('ada')));
      return change(...args);
    };
    await push(schema('String', "'1'"));
    expect([...seen].filter((note) => note?.id)).toEqual([]);
  }));

test('the generic API takes both forms, checks them, and returns the stored one', () =>
  withTenants(async ({ here, push, ask }) => {
    await push(item('a: Int @immutable b: Int'));
    await here.put('Item', 'x', { a: 12 });
    await push(item('a: BigInt @immutable b: BigInt @check(min: 5)'));
    await here.put('Item', 'x', { a: '12', b: '9007199254740993' });
    expect(await here.value('Item', 'x')).toEqual({ a: 12, b: '9007199254740993' });
    for (const b of ['4', '"4"', '5.5', '9007199254740993'])
      expect(
        await ask(
          `mutation { put(keyspace: "Item", key: "y", value: { b: ${b} }) { __typename } }`,
        ),
      ).toMatch(/^BAD_USER_INPUT/);
  }));

test('records keep the default that they read as, in queries, indexes and rules', () =>
  withTenants(async ({ push, ask }) => {
    const schema = (value) => {
      const given = value ? `@default(value: ${value})` : '';
      return `${item(`t: ID a: Int ${given} box: Box @default(value: {})`, index('a') + read('value.a == 1'))} type Box { b: Int ${given} }`;
    };
    await push(item('t: ID'));
    await ask(create, { input: { id: '0' } });
    for (const value of [1, 2, null, 3]) {
      await push(schema(value), false);
      await ask(create, { input: { id: String(value) } });
    }
    const { nodes } = await ask('{ items { nodes { a box { b } } } }');
    expect(nodes).toEqual([1, 1, 2, 3, null].map((a) => ({ a, box: { b: a } })));
    expect(await ask('{ itemsBy_a(a: 1) { totalCount } }', {}, user('ada'))).toEqual({
      totalCount: 2,
    });
  }));

test('renaming an enum value needs force, because responses change', () =>
  withTenants(async ({ push, tryPush }) => {
    await push(item('a: State') + states('TODO'));
    expect(await tryPush(item('a: State') + renamed, false)).toContain(
      'TO_DO instead of State.TODO',
    );
  }));

test('a default can name a renamed field and a renamed value', () =>
  withTenants(async ({ push, ask }) => {
    await push(
      `${item('box: Box @default(value: { a: "TODO" })')} type Box { a: State } ${states('TODO')}`,
    );
    await push(
      `${item('box: Box @default(value: { b: "TO_DO" })')} type Box { b: State @renamed(from: "a") } ${renamed}`,
    );
    await ask(create, { input: { id: 'x' } });
    expect(await ask('{ item(id: "x") { box { b } } }')).toEqual({ box: { b: 'TO_DO' } });
  }));

test('with a derived ID, an index has the default, and a change waits until all records store the field', () =>
  withTenants(async ({ push, tryPush, ask }) => {
    const schema = (value) =>
      item(
        `@generated(from: ["k"]) k: ID! @immutable a: Int! @default(value: ${value})`,
        index('a'),
      );
    await push(schema(1));
    const { id } = await ask(create, { input: { k: 'x' } });
    expect(await ask('{ itemsBy_a(a: 1) { nodes { id } } }')).toEqual({ nodes: [{ id }] });
    expect(await tryPush(schema(2))).toContain('"a" is not stored');
    await ask(update, { id, input: { a: 1 } });
    await push(schema(2));
    await ask(create, { input: { k: 'y' } });
    expect(
      await ask('{ items(where: { a: { gt: 0 } }, orderBy: { a: ASC }) { nodes { k a } } }'),
    ).toEqual({
      nodes: [
        { k: 'x', a: 1 },
        { k: 'y', a: 2 },
      ],
    });
  }));

test.each([
  'has(value.a)',
  "'a' in value",
  'size(value) == 2',
  "value == {'a': 1, 'box': {'b': 2}}",
  "value.exists(name, name == 'a')",
  'has(value.box.b)',
  "has(get('Item', id).a)",
])('the rule %s sees a default that is not stored', (when) =>
  withTenants(async ({ here, push, ask }) => {
    await push(item('t: ID'));
    await here.put('Item', 'lacks', {});
    await push(
      `${item('a: Int @default(value: 1) box: Box @default(value: {})', read(when))} type Box { b: Int @default(value: 2) }`,
    );
    await here.put('Item', 'cleared', { a: null, box: null });
    expect(await ask('{ items { nodes { id } } }', {}, user('ada'))).toEqual({
      nodes: [{ id: 'lacks' }],
    });
  }),
);

test('the rules of an earlier release see defaults only after a forced change of rules', () => {
  const sdl = item('a: Int @default(value: 1)', read('has(value.a)'));
  const after = (text, previous?) => compileSchema(text, baseSchema, { previous }).compiled;
  const stored = JSON.parse(JSON.stringify(after(sdl)), (name, value) =>
    name === 'showsDefaults' ? undefined : value,
  );
  expect(after(sdl, stored)).toEqual(stored);
  const next = after(sdl.replace('READ', 'READ, DELETE'), stored);
  expect(reviewSchema(stored, next).breakingChanges).toEqual([
    expect.stringContaining('has, in and size'),
  ]);
  expect(reviewSchema(next, next).breakingChanges).toEqual([]);
});

test("a subgraph's shared inputs have a prefix, and operations can use either name", () =>
  withTenants(async ({ push, ask }) => {
    await push(item('a: String n: Int! @counter s: State', index('n', 'a')) + states('TODO'));
    const sharedIn = async (field) =>
      (await ask(`{ _service { ${field} } }`)).sdl
        .match(/(?<=^(input|enum) )\w+/gm)
        .filter((name) => !/^Quorate|Item|State/.test(name));
    expect(await sharedIn('sdl')).toEqual([]);
    expect(await sharedIn('sdl(prefixed: false)')).toContain('StringFilter');
    for (const prefix of ['', 'Quorate']) {
      const document = `query ($f: ${prefix}StringFilter, $d: ${prefix}SortDirection) { items(where: { a: $f }, orderBy: { a: $d }) { totalCount } }`;
      expect(await ask(document, { f: { eq: 'x' }, d: 'ASC' })).toEqual({ totalCount: 0 });
    }
  }));

const a = (type, directives) => item(`z: ID a: ${type}`, directives);
const todo = [a('State') + states('TODO'), { a: 'TODO' }];

test.each([
  ['a time of day', [a('DateTime'), { a: '2027-01-31T10:00:00Z' }, a('Date')], /midnight in UTC/],
  ['a huge Float', [a('Float'), { a: 1e200 }, a('Decimal')], /do not fit/],
  ['back with a wide value', [a('Int'), a('BigInt'), { a: '5000000000' }, a('Int')], /do not fit/],
  ['a String to Int', [a('String'), { a: '1' }, a('Int')], /field with another name/],
  ['a chain', [a('Int'), { a: 1 }, a('BigInt'), a('Decimal'), a('String')], /^"1"$/],
  ['a counter', [a('Int! @counter'), { a: 1 }, a('Float! @counter'), a('Decimal!')], /^"1"$/],
  ['a BigInt counter', [a('Int! @counter'), a('BigInt! @counter')], /@counter/],
  ['on to JSON', [a('Int'), a('BigInt'), a('JSON')], /cannot become JSON/],
  ['on to String', [a('DateTime'), a('Date'), a('String')], /cannot become String/],
  ['a reference', [a('Int'), a('String p: Item @belongsTo(field: "a")')], /ID/],
  [
    'a part of an ID',
    ['Int', 'String'].map((type) => item(`@generated(from: ["a"]) a: ${type}! @immutable`)),
    /part of one/,
  ],
  [
    'a restored field',
    [a('Int'), { a: 1 }, a('String'), item('z: ID'), a('String @renamed(from: "a")')],
    /^"1"$/,
  ],
  [
    'merged types',
    [
      `${a('A b: B')} type A { x: Int } type B { x: String }`,
      `${a('A b: A')} type A { x: String }`,
    ],
    /two stored forms/,
  ],
  ['no more @renamed', [...todo, a('State') + renamed, a('State') + states('TO_DO')], /^"TO_DO"$/],
  [
    'a second rename',
    [...todo, a('State') + renamed, a('State') + states('NEW @renamed(from: "TO_DO")')],
    /^"NEW"$/,
  ],
  [
    'a rename back',
    [...todo, a('State') + renamed, a('State') + states('TODO @renamed(from: "TO_DO")')],
    /^"TODO"$/,
  ],
  [
    'a reused name',
    [...todo, a('State') + renamed, a('State') + states('TO_DO TODO')],
    /still stored as/,
  ],
  ['a name in use', [a('State') + states('A @renamed(from: "DONE")')], /in use/],
  [
    'a renamed enum',
    [...todo, a('State') + renamed, `${a('S')} enum S { TO_DO TODO }`],
    /stores TO_DO as/,
  ],
  ['an enum to String', [...todo, a('State') + renamed, a('String')], /cannot become String/],
  ...[
    'value.a != auth.state',
    "value.a.startsWith('TO_')",
    "[value.a].all(x, x != 'TO_DO')",
    "{'TO_DO': true}[value.a]",
    "value != {'a': 'TO_DO'}",
  ].map((when) => [when, [a('State', read(when)) + renamed], /A rule cannot use/]),
])('%s', (_title, steps, expected) =>
  withTenants(async ({ push, tryPush, ask }) => {
    for (const step of steps.slice(0, -1))
      await (typeof step === 'string' ? push(step) : ask(create, { input: { id: 'x', ...step } }));
    const last = await tryPush(steps.at(-1));
    expect(last.changes ? JSON.stringify((await ask('{ item(id: "x") { a } }'))?.a) : last).toMatch(
      expected,
    );
  }),
);
