import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { decodeValues } from '../../src/api/query-runner/decode-values.ts';
import { recordTypeOf } from '../../src/data/models/record-type.ts';
import { impliedFilters } from '../../src/data/queries/implied-filter.ts';
import { matches } from '../../src/data/queries/matches.ts';
import { planQuery } from '../../src/data/queries/plan.ts';
import { adviseOwnerIndex, planWithRules } from '../../src/data/queries/rule-plan.ts';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { compile } from '../graphql/models/support.ts';
import { and, contains, eq, orderOf } from './filters.ts';

/** Each index is named after its fields, as `owner_rank`. */
function modelWith(indexes = '') {
  const directives = (indexes.match(/\w+/g) ?? []).map(
    (name) => `@index(name: "${name}", fields: ${JSON.stringify(name.split('_'))})`,
  );
  return compile(`type Note @model ${directives.join(' ')} {
    id: ID! owner: ID team: String! @default(value: "a") mail: String @caseInsensitive
    members: [ID] isPublic: Boolean @default(value: true) rank: Int price: Decimal at: DateTime
  }`).models[0];
}

const rulesOf = (conditions, keys = '**') =>
  compileRules(
    conditions.map((when) => ({ keys, allow: ['READ'], when })),
    { isLww: false },
  );

const { constantFrom: from, tuple } = fc;
const text = from('a', 'A', 'b', null);
const field = from(
  ...'owner team mail members isPublic rank price at'.split(' ').map((name) => `value.${name}`),
  "value['owner']",
);
const operand = from('auth.x', 'auth.x', 'auth.y', 'auth.y.a', "'a'", '1', 'true', 'null');
const atom = fc.oneof(
  tuple(field, from('==', '==', '!='), operand).map((parts) => parts.join(' ')),
  tuple(operand, from('==', 'in'), field).map((parts) => parts.join(' ')),
  tuple(field, from('auth.x', "['a', auth.y]")).map((parts) => parts.join(' in ')),
  from(
    ...['value.isPublic', 'key == auth.x', 'has(auth.x)', "auth.y == 'a'", 'has(value.team)'],
    ...["exists('Team', 'a')", "now > timestamp('2020-01-01T00:00:00Z')", 'value.rank > 0'],
    'value.owner == value.team',
  ),
);
const nested = (part) =>
  fc.oneof(
    part,
    tuple(part, from('&&', '||'), part).map((parts) => `(${parts.join(' ')})`),
    part.map((one) => `!(${one})`),
    tuple(part, part, part).map(([a, b, c]) => `(${a} ? ${b} : ${c})`),
  );
const claim = fc.oneof(
  text,
  from(1, 1.5, '1.50', true, [], ['a', 'b'], ['a', 1], { a: 'a' }, '2027-01-01T01:00:00+01:00'),
);
const record = fc.record(
  {
    ...{ owner: text, team: text, mail: text, members: fc.array(text, { maxLength: 2 }) },
    ...{ isPublic: from(true, false, null), rank: from(0, 1), price: from('1.5', '1') },
    at: from('2027-01-01T00:00:00.000Z'),
  },
  { requiredKeys: [] },
);

/** Returns the visible records that a filter loses, and the number of hidden ones that it leaves out. */
function explore(derive, numRuns) {
  const { shape } = modelWith();
  const cases = tuple(
    fc.array(nested(nested(atom)), { minLength: 1, maxLength: 2 }),
    fc.record({ x: claim, y: claim }, { requiredKeys: [] }),
  );
  const rows = fc.sample(record, { seed: 1, numRuns: 30 }).map((one, at) => {
    const input = new JsonInput(JSON.stringify(one));
    return { id: 'ab'[at % 2], input, values: decodeValues(shape, input.text) };
  });
  const world = { nowMs: 2e12, recordType: recordTypeOf(shape), lookup: () => ({ exists: true }) };
  const found = { lost: [], skipped: 0 };
  for (const [conditions, claims] of fc.sample(cases, { seed: 2, numRuns })) {
    const rules = rulesOf(conditions);
    const filters = Object.values(derive(rules, shape, claims) ?? {});
    for (const row of rows.filter((one) => filters.some((filter) => !matches(filter, one)))) {
      const access = { operation: 'READ', key: row.id, values: [row.input] };
      if (decide(rules, { ...world, claims }, access) !== 'ALLOW') found.skipped += 1;
      else found.lost.push({ conditions, claims, record: row.input.text });
    }
  }
  return found;
}

test('every record that the rules allow matches the filters that they imply', () => {
  const { lost, skipped } = explore(impliedFilters, 1_500);
  expect(lost.slice(0, 3)).toEqual([]);
  expect(skipped).toBeGreaterThan(3_000);
});

test('control: a filter from only the first rule loses records', () => {
  const { lost } = explore((rules, ...rest) => impliedFilters(rules.slice(0, 1), ...rest), 100);
  expect(lost).not.toEqual([]);
});

const mine = 'value.owner == auth.sub';
const claims = { sub: 'ada', teams: ['a', 'b'], isAdmin: true };

// prettier-ignore
test.each([
  [mine, 'owner', {}, 'owner(ada)'],
  [`${mine} || auth.role == 'admin'`, 'owner', {}, 'owner(ada)'],
  [`${mine} || auth.isAdmin`, 'owner', {}, 'own'],
  [`${mine} || auth.sub in value.members || value.isPublic`, 'owner members isPublic', {}, 'owner(ada) members(ada) isPublic(true)'],
  [`${mine} || value.isPublic`, 'owner', {}, 'own'],
  ['value.team in auth.teams', 'team', {}, 'team(a) team(b)'],
  ['key == auth.sub', '', {}, 'keys'],
  ['value.owner == auth.missing', '', {}, ''],
  // These can be FORBIDDEN, which only a scan reports.
  ['has(auth.missing) && value.owner == auth.missing', 'owner', {}, 'own'],
  ["key == auth.sub && exists('Team', 'a')", '', {}, 'own'],
  [mine, 'owner', { filter: eq('owner', 'ada') }, 'own'],
  [mine, 'owner', { filter: eq('id', 'n') }, 'own'],
  [mine, 'owner', { filter: contains('mail', 'x') }, 'owner(ada)?'],
  [`${mine} && !value.isPublic`, 'rank owner_rank isPublic_team_rank', { filter: eq('rank', 1) }, 'owner_rank(ada,1)'],
  [`${mine} && value.isPublic`, 'rank owner_isPublic', { filter: and(eq('rank', 1), contains('mail', 'x')) }, 'own'],
  [mine, 'rank owner_rank', { order: 'rank' }, 'owner_rank(ada)'],
  [mine, 'rank rank_owner_team', { filter: eq('rank', 1) }, 'own'],
  [mine, 'owner_rank', {}, 'owner_rank(ada) sorts 500'],
  ['value.isPublic', 'isPublic_rank', {}, 'own'],
])('%s, with the indexes "%s", plans %j as "%s"', (when, indexes, { filter = and(), order }, expected) => {
  const model = modelWith(indexes);
  const query = { filter, order: orderOf(order) };
  const implied = impliedFilters(rulesOf([when]), model.shape, claims);
  const ruled = implied && planWithRules(model, { query, plan: planQuery(model, query) }, implied, {});
  const scans = ruled?.plan.scans.map(({ source: { kind, index, conditions }, isExact }) =>
    (index ? `${index}(${conditions.equal.join().replaceAll('"', '')})` : kind) + (isExact ? '' : '?'));
  expect((scans?.join(' ') ?? 'own') + (ruled?.maxSorted ? ` sorts ${ruled.maxSorted}` : '')).toBe(expected);
});

test('rules on parts of the keys imply nothing', () => {
  const rules = [...rulesOf([mine]), ...rulesOf(['user == auth.sub'], '{user}/**')];
  expect(impliedFilters(rules, modelWith().shape, claims)).toBeUndefined();
});

test('the advice for an index includes the owner', () => {
  const model = modelWith('rank');
  const query = { filter: eq('rank', 1), order: [] };
  const implied = impliedFilters(rulesOf([mine]), model.shape, claims);
  const advice = adviseOwnerIndex(model, { query, plan: planQuery(model, query) }, implied);
  expect(advice).toContain('["owner", "rank"]');
});
