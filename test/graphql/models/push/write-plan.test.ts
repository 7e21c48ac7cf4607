import { describe, expect, test } from '@jest/globals';
import { formatResult } from '../../../../src/app/cli/schema/format.ts';
import { targetFor } from '../../../../src/data/schemas/pushes/model-state.ts';
import { planWrites } from '../../../../src/data/schemas/pushes/write-plan.ts';
import { admin, compile, user, withModels } from '../support.ts';
import { withGateways } from './support.ts';

const allow = (to, when) => `@allow(to: [${to}]${when ? `, when: "${when}"` : ''})`;
const signedIn = 'has(auth.sub)';
const open = allow('READ, CREATE', signedIn);
const change = (when) => allow('UPDATE, DELETE', when);
const everything = allow('READ, CREATE, UPDATE, DELETE', signedIn);
const isOwner = 'value.owner == auth.sub';
const isOpen = "value.status == 'open'";
const task = (rules, { model = '', id = '@generated', fixed = '@immutable', more = '' } = {}) =>
  `type Task @model${model} ${rules} { id: ID! ${id} owner: ID ${fixed} status: String ${more} }`;
const plain = { id: '', fixed: '' };
const planOf = (sdl, changes = {}, regions = []) => {
  const { models } = compile(sdl);
  const settingsOf = (model) => ({
    ...targetFor(model, undefined, { defaultFactor: 3, defaultRegions: regions }).settings,
    ...changes[model.name],
  });
  return planWrites(models, new Map(models.map((model) => [model.name, settingsOf(model)])));
};

/** Each row has the levels of create, update and delete: Any, miXed or Majority. */
const table = [
  ['an owner rule', task(open + change(isOwner)), 'AAA'],
  [
    'a rule for both records',
    task(open + change('(newValue == null ? value : newValue).owner == auth.sub')),
    'AAA',
  ],
  ['a lookup', task(open + change("!exists('Task', value.owner) && 'owner' in value")), 'AAA'],
  ['a mutable field', task(open + change(isOpen)), 'AMM', /because rule 2 reads `status`/],
  [
    'a mutable field of both records',
    task(open + change("(newValue == null ? value : newValue)['status'] == 'open'")),
    'AMM',
  ],
  [
    'a test that a deletion skips',
    task(open + change("newValue == null || newValue.status == 'open'")),
    'AMA',
  ],
  ['the whole record', task(open + change('size(value) > 0')), 'AMM', /reads the whole record/],
  [
    'two rules',
    task(open + change(isOwner) + change(isOpen)),
    'AXX',
    /any level under rule 2; .* rule 3 reads `status`/,
  ],
  ['alternatives in one rule', task(open + change(`${isOpen} || ${isOwner}`)), 'AXX'],
  ['both tests in one rule', task(open + change(`${isOpen} && ${isOwner}`)), 'AMM'],
  ['a conditional', task(open + change(`auth.sub == 'ada' ? true : ${isOpen}`)), 'AXX'],
  [
    'a mutable field in READ',
    task(allow('READ', isOpen) + allow('CREATE', signedIn) + change(isOwner)),
    'AAA',
  ],
  ['a visitor', task(allow('READ, CREATE') + change(signedIn)), 'XAA', /visitor/],
  [
    'a bounded counter',
    task(everything, { more: 'seats: Int! @counter(max: 9)' }),
    'AXA',
    /bounded counter `seats`/,
  ],
  [
    'a bounded set',
    task(everything, { more: 'tags: [ID!]! @set @check(maxItems: 9)' }),
    'AXA',
    /bounded set `tags`/,
  ],
  [
    'a reference with onDelete',
    task(`${everything} @index(name: "byNext", fields: ["nextId"])`, {
      more: 'nextId: ID next: Task @belongsTo(field: "nextId", onDelete: SET_NULL)',
    }),
    'AXA',
    /sets a reference with onDelete \(`nextId`\)/,
  ],
  [
    'a unique value',
    task(everything, { more: 'code: ID @unique' }),
    'MMM',
    /`code` must be unique/,
  ],
  [
    'a minimum level',
    task(everything, { model: '(minimumWriteLevel: QUORUM)' }),
    'MMM',
    /minimumWriteLevel is QUORUM/,
  ],
  ['SIBLINGS', task(everything, { ...plain, model: '(conflicts: SIBLINGS)' }), 'XMA', /SIBLINGS/],
  [
    'SIBLINGS with an owner rule',
    task(open + change(isOwner), { model: '(conflicts: SIBLINGS)' }),
    'MMM',
  ],
  ['LAST_WRITE_WINS', task(everything, { ...plain, model: '(conflicts: LAST_WRITE_WINS)' }), 'XAA'],
  [
    'no @generated',
    task(open + change(isOwner), plain),
    'MMM',
    /rule 2 reads `owner`, and the ID is not @generated/,
  ],
  [
    'no @generated, and rules that read nothing',
    task(everything, plain),
    'XAA',
    /the client chooses the ID/,
  ],
  ['no @generated, and an immutable field', task(everything, { id: '' }), 'MAA'],
  [
    'no @generated, and a stricter READ',
    task(allow('READ', isOwner) + allow('CREATE, UPDATE, DELETE', signedIn), plain),
    'XMM',
  ],
  [
    'no @generated, and a rule for one user',
    task(
      allow('READ, CREATE, UPDATE, DELETE', "auth.sub == 'ada'") +
        allow('READ, UPDATE, DELETE', isOpen),
      plain,
    ),
    'XXX',
  ],
  [
    'a preparation',
    task(open + change(isOwner)),
    'MMM',
    /still being prepared/,
    { fixedFields: undefined },
  ],
  [
    'a field that is being prepared',
    task(open + change(isOwner)),
    'AMM',
    /still being prepared/,
    { fixedFields: [] },
  ],
];

const letters = { ANY_LEVEL: 'A', MIXED: 'X', MAJORITY: 'M' };

/** Tries each operation at ONE, for several authors and inputs, and classifies the receipts of those that succeed. */
async function observe({ run }, sdl) {
  const mutate = async (as, field) => {
    const { data, code } = await run(
      `mutation { result: ${field} { id receipt { level required } } }`,
      { as },
    );
    // Only a minimum level refuses ONE.
    if (code === 'LEVEL_NOT_ALLOWED') return { isRaised: true };
    return data?.result && { id: data.result.id, isRaised: data.result.receipt.required > 1 };
  };
  const fields = 'owner: "ada", status: "open"';
  const seen = [new Set(), new Set(), new Set()];
  const updates = [sdl.includes('LAST_WRITE_WINS') ? fields : 'status: "open"'];
  if (sdl.includes('seats')) updates.push('seats: { increment: 1 }');
  if (sdl.includes('onDelete')) updates.push('nextId: "other"');
  if (sdl.includes('tags: [ID!]! @set')) updates.push('tags: { add: ["a"] }');
  for (const [index, as] of [
    user('ada'),
    user('bob'),
    { ...user(), claims: undefined },
  ].entries()) {
    const attempt = async (operation, field) =>
      seen[operation].add((await mutate(as, field))?.isRaised);
    for (const id of ['', `id: "own-${index}",`])
      await attempt(0, `createTask(input: { ${id} ${fields} }, consistency: ONE)`);
    const { id } = await mutate(admin, `createTask(input: { ${fields} })`);
    for (const input of updates)
      await attempt(1, `updateTask(id: "${id}", input: { ${input} }, consistency: ONE)`);
    await attempt(2, `deleteTask(id: "${id}", consistency: ONE)`);
  }
  return seen
    .map((raised) =>
      raised.has(true) ? (raised.has(false) ? 'X' : 'M') : raised.has(false) ? 'A' : '-',
    )
    .join('');
}

describe('the plan agrees with the receipts', () => {
  test.each(table.map(([name, ...row]) => [name, row]))(
    'for %s',
    async (_, [sdl, expected, reason = /./, changes]) => {
      const { writes } = planOf(sdl, { Task: changes });
      expect(writes.map(({ level }) => letters[level]).join('')).toBe(expected);
      expect(writes.map(({ summary }) => summary).join('\n')).toMatch(reason);
      await withModels(sdl, async (models) => {
        for (const { assembled } of changes ? models.world.gateways : [])
          await assembled.directory.changeForPush('t', 'Task', (record) => ({
            ...record,
            settings: { ...record.settings, ...changes },
          }));
        expect(await observe(models, sdl)).toBe(expected);
      });
    },
  );
});

const like = (rules, options) =>
  task(rules, { id: '@generated(from: "owner")', fixed: '! @immutable', ...options });
const creates = allow('CREATE', 'newValue.owner == auth.sub');
const parent = 'nextId: ID next: Task @belongsTo(field: "nextId", onDelete: SET_NULL)';

test.each([
  ['a chosen ID', task(everything, plain), 'M'],
  ['LAST_WRITE_WINS', task(everything, { ...plain, model: '(conflicts: LAST_WRITE_WINS)' }), 'A'],
  ['a derived ID', like(everything), 'A'],
  ['an owner rule', like(creates + allow('READ, UPDATE', isOwner)), 'A'],
  ['no rule for READ', like(creates + change(isOwner)), 'A'],
  ['no rule for UPDATE', like(open), 'M'],
  ['a wider rule for CREATE', like(open + change(isOwner)), 'X'],
  ['an author', like(open + change(isOwner), { fixed: '! @createdBy' }), 'A'],
  ['a mutable field', like(open + change(isOpen)), 'M'],
  ['SIBLINGS', like(everything, { model: '(conflicts: SIBLINGS)' }), 'M'],
  ['a bound', like(everything, { more: 'seats: Int! @counter(max: 9)' }), 'M'],
  [
    'a parent',
    like(`${everything} @index(name: "byNext", fields: ["nextId"])`, { more: parent }),
    'M',
  ],
])("an upsert's plan agrees with its receipts for %s", (_, sdl, expected) =>
  withModels(sdl, async ({ run }) => {
    const id = sdl.includes('from:') ? '' : 'id: "a",';
    const owner = sdl.includes('@createdBy') ? '' : 'owner: "ada",';
    const seen = new Set();
    for (const name of ['bob', 'ada', 'ada', 'bob']) {
      const { data } = await run(
        `mutation { upsertTask(${id} input: { ${owner} status: "open" }, consistency: ONE) { receipt { required } } }`,
        { as: user(name) },
      );
      if (data) seen.add(data.upsertTask.receipt.required > 1 ? 'M' : 'A');
    }
    const observed = seen.size > 1 ? 'X' : [...seen][0];
    expect([letters[planOf(sdl).upserts[0].level], observed]).toEqual([expected, expected]);
  }),
);

test('a lookup works in a cut-off region only if it reads local copies', () => {
  const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
  const sdl = `${task(allow('READ', "exists('Board', value.owner)"))} type Board @model { id: ID! name: String }`;
  const problems = (Board, all = regions) =>
    planOf(sdl, { Board }, all)
      .cutOffLookups.map(({ summary }) => summary)
      .join();
  const local = { defaultReadLevel: 'LOCAL_QUORUM' };
  expect(problems({})).toMatch(/looking up Board .* defaultReadLevel is QUORUM$/);
  expect(problems({ ...local, regions: regions.slice(0, 1) })).toMatch(
    /because it has no copies in us$/,
  );
  expect([problems(local), problems({}, [])]).toEqual(['', '']);
});

test('the text groups models with the same plan, and gives each fix once', () => {
  const models = Array.from({ length: 30 }, (_, index) =>
    task(open + change(index < 28 ? isOwner : isOpen)).replace('Task', `T${index}`),
  );
  const text = formatResult(
    'f',
    { version: 1, changes: [], ...planOf(models.join('\n')) },
    { isDryRun: true },
  );
  expect(text.replace(/T0, .*, T27/, 'T0 to T27').split('\n')).toEqual([
    'Writes, alone or in a batch:',
    '  T0 to T27',
    '    create, update, delete: any level',
    '    upsert: needs a majority, because the ID has no @generated(from:)',
    '  T28, T29',
    '    create: any level',
    '    update, delete: needs a majority, because rule 2 reads `status` [1]',
    '    upsert: needs a majority, because the ID has no @generated(from:)',
    '  [1] Make `status` @immutable if it never changes.',
    'The schema is up to date (version 1).',
    '',
  ]);
});

test('a dry run, a push and the pushed schema return the plan', () =>
  withGateways(async ({ here }) => {
    const fields = 'writes { operation level summary } cutOffLookups { model } preparing';
    const push = (sdl, dryRun) =>
      here.run(
        `mutation ($sdl: String!) { pushSchema(sdl: $sdl, dryRun: ${dryRun}, force: true) { ${fields} } }`,
        { sdl },
      );
    const rules = open + change(isOwner);
    expect((await push(task(rules), true)).writes.map(({ level }) => level)).toEqual(
      Array(3).fill('ANY_LEVEL'),
    );
    await push(task(rules, plain), false);
    const planned = await push(task(rules), true);
    expect(planned).toMatchObject({
      preparing: ['Task'],
      writes: Array(3).fill({ level: 'MAJORITY' }),
    });
    expect(await push(task(rules), false)).toEqual(planned);
    expect(await here.run(`{ pushedSchema { ${fields} } }`)).toEqual(planned);
  }));

test('does not suggest @generated for an ID that must be that of the user', () => {
  const fixFor = (when) =>
    planOf(`type Account @model ${allow('READ, CREATE', when)} { id: ID! name: String }`).writes[0]
      .fix;
  expect(fixFor('id == auth.sub')).toBeNull();
  expect(fixFor(signedIn)).toContain('@generated');
});

test('does not suggest @generated for an ID that only API keys choose', () => {
  const [create] = planOf(task(allow('READ'), plain)).writes;
  expect(create).toMatchObject({ level: 'MIXED', fix: null });
});
