import { describe, expect, test } from '@jest/globals';
import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { derivedId } from '../../../../src/data/models/derived-id.ts';
import { crossingMs, geographyOf } from '../../../simulation/workloads/regions/geography.ts';
import { failure, withGateways } from '../push/support.ts';
import { admin, baseSchema, compile, user, withModels } from '../support.ts';

const [ada, bob] = [user('ada'), user('bob')];
const ownerRules = `
  @allow(to: [CREATE], when: "newValue.userId == auth.sub")
  @allow(to: [READ, UPDATE, DELETE], when: "value.userId == auth.sub")`;
const derived = '@generated(from: ["userId", "topic"])';
const mark = ({ id = derived, model = '', rules = ownerRules, more = '' } = {}) => `
  type Mark @model${model} ${rules} {
    id: ID! ${id}
    userId: ID! @createdBy
    topic: String! @immutable
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String! @check(maxLength: 5)
    color: String! @default(value: "none")
    note: String
    ${more}
  }`;
const fields = 'id userId createdAt updatedAt title color note _meta { expiresAt }';

async function upsert({ run }, input, { as = ada, args = '', more = '' } = {}) {
  const { data, code, errors } = await run(
    `mutation { upsertMark(${args} input: { ${input} }) { receipt { level } mark { ${fields} ${more} } } }`,
    { as },
  );
  return code
    ? { code, error: errors[0] }
    : { ...data.upsertMark.mark, ...data.upsertMark.receipt };
}

const base = 'topic: "t", title: "a"';
const siblings = '(conflicts: SIBLINGS)';

describe.each([
  ['a derived ID', {}, '', 'QUORUM'],
  ['a derived ID and a partition', { model: '(partitionBy: "userId")' }, '', 'QUORUM'],
  ['a derived ID and SIBLINGS', { model: siblings }, '', 'LINEARIZABLE'],
  ['a derived ID and a unique value', { more: 'code: ID @unique' }, '', 'LINEARIZABLE'],
  ['a chosen ID', { id: '' }, 'id: "m",', 'LINEARIZABLE'],
  ['a chosen ID and SIBLINGS', { id: '', model: siblings }, 'id: "m",', 'LINEARIZABLE'],
])('an upsert with %s', (_, options, args, level) => {
  test('creates, changes only what it names, and starts over after a deletion', () =>
    withModels(mark(options), async (models) => {
      const first = await upsert(models, `${base}, color: "red", note: "n"`, {
        args: `${args} ttlSeconds: 99,`,
      });
      expect(first).toMatchObject({
        userId: 'ada',
        color: 'red',
        level,
        _meta: { expiresAt: expect.any(String) },
      });
      await models.world.sleep(1_000);
      const second = await upsert(models, 'topic: "t", title: "b", note: null', { args });
      expect(second).toEqual({
        ...first,
        title: 'b',
        note: null,
        updatedAt: expect.not.stringMatching(first.updatedAt),
      });
      await models.run(`mutation { deleteMark(id: "${first.id}") { id } }`, { as: ada });
      const third = await upsert(models, base, { args });
      expect(third).toMatchObject({
        id: first.id,
        color: 'none',
        createdAt: third.updatedAt,
        _meta: { expiresAt: null },
      });
    }));

  test('keeps the fields of two devices, and does not apply a retry again', () =>
    withModels(mark(options), async (models) => {
      const paint = () =>
        upsert(models, `${base}, color: "red"`, { args: `${args} idempotencyKey: "k",` });
      await Promise.all([paint(), upsert(models.there, `${base}, note: "n"`, { args })]);
      expect(await upsert(models, base, { args })).toMatchObject({ color: 'red', note: 'n' });
      await upsert(models, `${base}, color: "blue"`, { args });
      expect(await paint()).toMatchObject({ color: 'blue' });
    }));

  test('refuses bad input', () =>
    withModels(mark(options), async (models) => {
      for (const [input, as, code, field] of [
        ['topic: "t", title: "too long"', ada, 'BAD_USER_INPUT', 'title'],
        [`${base}, color: null`, ada, 'BAD_USER_INPUT', 'color'],
        [`${base}, userId: "ada"`, ada, 'FORBIDDEN', 'userId'],
        [`${base}, userId: "ada"`, bob, 'FORBIDDEN'],
        [base, user(undefined), 'FORBIDDEN'],
        [base, admin, 'BAD_USER_INPUT', 'userId'],
      ])
        expect((await upsert(models, input, { args, as })).error.extensions).toMatchObject({
          code,
          ...(field && { field }),
        });
      expect((await models.run('{ marks { totalCount } }')).data.marks.totalCount).toBe(0);
    }));
});

test('a transaction applies its upserts together, and once', () =>
  withModels(
    mark({ model: '(minimumWriteLevel: LINEARIZABLE)', more: 'n: Int! @counter(max: 2)' }),
    async ({ run }) => {
      const field = (by, at) =>
        `m${at}: upsertMark(input: { topic: "${at}", title: "a", n: { increment: ${by} } }) { id }`;
      const codes = [];
      for (const amounts of [
        [1, 3],
        [1, 2],
        [1, 2],
        [1, 1],
        [1, 0],
      ])
        codes.push(
          (
            await run(
              `mutation @transaction(idempotencyKey: "${amounts}") { ${amounts.map(field)} }`,
              { as: ada },
            )
          ).code,
        );
      expect(codes).toEqual(['BAD_USER_INPUT', undefined, undefined, 'BAD_USER_INPUT', undefined]);
      expect((await run('{ marks { nodes { n } } }')).data.marks.nodes).toEqual([
        { n: 2 },
        { n: 2 },
      ]);
    },
  ));

test('an upsert cannot change an immutable field', () =>
  withModels(mark({ id: '' }), async (models) => {
    const args = 'id: "m",';
    await upsert(models, base, { args });
    const { error } = await upsert(models, 'topic: "other", title: "b"', { args });
    expect(error.extensions.fields).toMatchObject([{ path: 'topic' }]);
  }));

test.each([
  ['a chosen ID', '', 'FORBIDDEN'],
  ['a @generated ID', '@generated', 'NOT_FOUND'],
])('with %s, a user who cannot create a record does not learn whether it exists', (_, id, code) => {
  const rules = ownerRules.replace('newValue.userId', "'ada'");
  return withModels(mark({ id, rules, more: 'n: Int! @counter(min: 0)' }), async (models) => {
    const args = 'id: "m",';
    const inputs = [base, 'topic: "guess", title: "a"', `${base}, n: { increment: -1 }`];
    const probe = () =>
      Promise.all(inputs.map((input) => upsert(models, input, { args, as: bob })));
    const absent = await probe();
    await upsert(models, `${base}, userId: "ada"`, { args, as: admin });
    expect(await probe()).toEqual(absent);
    expect(absent).toMatchObject([{ code }, { code }, { code }]);
    expect(await upsert(models, `${base}, note: "n"`, { args })).toMatchObject({ note: 'n' });
  });
});

test('a bound holds for a new record too', () =>
  withModels(mark({ more: 'n: Int! @counter(min: 0, max: 3)' }), async (models) => {
    const results = [];
    for (const by of [-1, 4, 2, 2, -1]) {
      const { n, error } = await upsert(models, `${base}, n: { increment: ${by} }`, { more: 'n' });
      results.push(n ?? error.extensions.fields[0].path);
    }
    expect(results).toEqual(['n', 'n', 2, 'n', 1]);
  }));

test('every write of every role must use the derived ID', () =>
  withModels(mark(), async (models) => {
    const { run } = models;
    const create = (id, as) =>
      run(`mutation { createMark(input: { ${id} ${base} }) { id } }`, { as });
    const { id } = (await create('', ada)).data.createMark;
    expect([(await upsert(models, base)).id, (await create('', ada)).code]).toEqual([
      id,
      'CONFLICT',
    ]);
    await run(`mutation { deleteMark(id: "${id}") { id } }`);
    for (const [as, author] of [
      [bob, ''],
      [admin, 'userId: "bob",'],
    ]) {
      const put = await run(
        `mutation { put(keyspace: "Mark", key: "${id}", value: { ${author} ${base} }) { writeId } }`,
        { as },
      );
      for (const { errors } of [put, await create(`id: "${id}", ${author}`, as)])
        expect(errors[0].extensions).toMatchObject({ code: 'BAD_USER_INPUT', field: 'id' });
    }
  }));

test('the formula of a derived ID never changes', () => {
  const [{ shape }] = compile(mark()).models;
  expect(derivedId(shape, '{"topic":"\\u00e9","title":"x","userId":"ada"}')).toBe(
    '56014d7edc56652f189fd6efce612129',
  );
});

test('a filter on the fields of the ID reads only that ID, and stays live', () =>
  withModels(mark(), async (models) => {
    const { run, reads, follow } = models;
    const where = 'where: { userId: { eq: "ada" }, topic: { in: ["t", "u"] } }';
    const events = await follow(
      `subscription { marksChanged(${where}) { __typename ... on MarkChanged { mark { id } } } }`,
      { as: ada },
    );
    await upsert(models, 'topic: "v", title: "a"');
    const { id } = await upsert(models, base);
    expect((await events.next()).event.mark).toEqual({ id });
    await events.close();
    // The rules supply the user.
    for (const filter of [where, 'where: { topic: { eq: "t" } }']) {
      reads.length = 0;
      const { data } = await run(`{ marks(${filter}) { totalCount nodes { id } } }`, { as: ada });
      expect(data.marks).toEqual({ totalCount: 1, nodes: [{ id }] });
      expect(new Set(reads.map(({ method }) => method))).toEqual(new Set(['getMany']));
    }
  }));

describe('in two regions', () => {
  const regions = [
    { region: 'eu', copies: 3 },
    { region: 'us', copies: 2 },
  ];
  const inRegions = (sdl, body) =>
    withModels(sdl, (models) => body(models, models.there), {
      cluster: geographyOf({ eu: 3, us: 2 }),
      settingsOf: () => ({ regions, replicationFactor: 5 }),
    });
  const args = 'consistency: LOCAL_QUORUM,';
  const remove = async ({ run }, id) =>
    expect(
      (await run(`mutation { deleteMark(${args} id: "${id}") { id } }`, { as: ada })).errors,
    ).toBeUndefined();
  const cut = async ({ world }) => {
    await world.sleep(3_000);
    const heal = world.network.cutRegion('us', 'both');
    await world.sleep(20_000);
    return heal;
  };
  const merged = async ({ world, run }) => {
    await world.sleep(20_000);
    return (await run('{ marks(consistency: ALL) { nodes { title color note } } }')).data.marks
      .nodes;
  };

  test.each([
    ['LOCAL_QUORUM', 0],
    ['EACH_QUORUM', 40],
  ])('of 40 upserts at %s, after any pause, %d wait for the other region', (level, waiting) =>
    inRegions(mark(), async (eu, us) => {
      const { world, services } = eu;
      const durations = [];
      await Promise.all([upsert(eu, base), upsert(us, base)]);
      await world.sleep(3_000);
      for (let at = 0; at < 40; at++) {
        await world.sleep([0, 900, 4_500, 35_000][at % 4]);
        const startMs = services.clock.monotonicMs();
        const options = { args: `consistency: ${level}, idempotencyKey: "k${at}",` };
        const written = await upsert(at < 20 ? eu : us, `topic: "${at % 7}", title: "a"`, options);
        expect(written.level).toBe(level);
        durations.push(services.clock.monotonicMs() - startMs);
      }
      expect(durations.filter((ms) => ms >= 2 * crossingMs)).toHaveLength(waiting);
    }),
  );

  test('during a cut, upserts work on both sides, and outlive a deletion that has not seen them', () =>
    inRegions(mark(), async (eu, us) => {
      const { id } = await upsert(us, `${base}, color: "red"`);
      const heal = await cut(eu);
      expect((await upsert(us, base)).code).toBe('QUORUM_UNAVAILABLE');
      await remove(us, id);
      expect(await upsert(us, base, { args })).toMatchObject({ level: 'LOCAL_QUORUM' });
      await upsert(eu, 'topic: "t", title: "b", note: "n"', { args });
      await remove(us, id);
      heal();
      expect(await merged(eu)).toEqual([{ title: 'b', color: 'none', note: 'n' }]);
    }));

  test('during a cut, a user who may not create the record cannot undo its deletion', () =>
    inRegions(mark({ rules: ownerRules.replace('newValue.userId', "'bob'") }), async (eu, us) => {
      const { id } = await upsert(us, `${base}, userId: "ada"`, { as: admin });
      const heal = await cut(eu);
      expect((await upsert(us, base, { args })).error.message).toMatch(/This upsert must know/);
      await remove(us, id);
      expect(await upsert(eu, base)).toMatchObject({ level: 'LINEARIZABLE' });
      heal();
      expect(await merged(eu)).toEqual([]);
    }));
});

test.each([
  ['[]', 'a: ID', 'at least one field', '[]'],
  ['["b"]', 'a: ID', 'no such stored field', '"b"'],
  ['["a", "a"]', 'a: ID! @immutable', 'listed twice', '"a"]'],
  ['"a"', 'a: ID @immutable', 'can be null', '"a"'],
  ['"a"', 'a: ID!', 'it can change', '"a"'],
  ['"a"', 'a: Decimal! @immutable', 'its type is Decimal!', '"a"'],
  ['"a"', 'a: String! @immutable @caseInsensitive', 'each spelling', '"a"'],
  ['"a"', 'a: ID! @immutable by: ID! @createdBy', 'derived from "by" too', 'by:'],
])('@generated(from: %s) is refused for %s', (from, declared, message, at) => {
  const sdl = `type T @model { id: ID! @generated(from: ${from}) ${declared} }`;
  expect(compileSchema(sdl, baseSchema).problems).toEqual([
    {
      message: expect.stringContaining(message),
      hint: expect.any(String),
      line: 1,
      column: sdl.indexOf(at) + 1,
    },
  ]);
});

test.each([
  ['@generated', derived],
  [derived, '@generated'],
  [derived, '@generated(from: ["topic", "userId"])'],
])('a push cannot change %s to %s', (before, after) =>
  withGateways(async ({ here }) => {
    await here.push(mark({ id: before }));
    const { details } = await failure(here.push(mark({ id: after }), { force: true }));
    expect(details.problems[0].message).toContain('would need new IDs');
  }),
);

test('renaming a field keeps the IDs', () => {
  const renamed = mark()
    .replaceAll('topic', 'subject')
    .replace('@immutable', '@immutable @renamed(from: "topic")');
  return withModels(renamed, async (models) => {
    const id = derivedId(compile(mark()).models[0].shape, '{"userId":"ada","topic":"t"}');
    for (const name of ['subject', 'topic'])
      expect(await upsert(models, `${name}: "t", title: "a"`)).toMatchObject({ id });
    for (const input of ['', 'subject: null'])
      expect((await upsert(models, `${input} title: "a"`)).error.extensions).toMatchObject({
        code: 'BAD_USER_INPUT',
        field: 'subject',
      });
  });
});
