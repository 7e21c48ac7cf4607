import { expect, test } from '@jest/globals';
import { QueryFields } from '../../src/security/access/query-fields.ts';
import { UserRequest } from '../../src/security/access/user-request.ts';
import { positionIn, select } from '../../src/replication/indexing/selection.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { ada } from './support.ts';

const scalar = (name) => ({ kind: 'scalar', name });
const model = {
  name: 'Doc',
  fields: [
    { name: 'owner', type: scalar('ID'), isRequired: true },
    { name: 'n', type: scalar('Float'), isRequired: false },
    { name: 'price', type: scalar('Decimal'), isRequired: false },
    { name: 'at', type: scalar('DateTime'), isRequired: false },
    { name: 'state', type: scalar('String'), isRequired: false, defaultValue: '"open"' },
    { name: 'tags', type: { kind: 'list', item: scalar('ID') }, isRequired: false },
  ],
  enums: {},
  objects: {},
};

const long = 'x'.repeat(1_100);
/** JSON texts. Each list has values that an index takes for equal, or nearly so. */
const texts = {
  owner: ['"ada"', '"\\u0061da"', '"bob"', 'null', `"${long}a"`, `"${long}b"`],
  n: ['1', '1.0', '10e-1', '0', '-0', '1e999', '1.00000000000000000001', '"1"', 'null'],
  at: ['"2027-01-01T00:00:00.000Z"', '"2027-01-01T01:00:00+01:00"', '"soon"', 'null'],
  price: ['"1.5"', '"1.50"', '1.5', '"15e-1"', '"10"', 'null'],
  state: ['"open"', 'true', 'null'],
  tags: ['["ada"]', '["bob","ada"]', '["bob"]', '[]', '[null]', '"ada"', '{"ada":1}', 'null'],
};
const indexes = [
  ['/owner', '/n'],
  ['/n', '/at'],
  ['/at', '/owner'],
  ['/owner', '/state'],
  ['/tags/*', '/n'],
  ['/state', '/tags/*'],
  ['/price', '/owner'],
  ['/0'],
  [''],
];
const conditions = [
  ...['value.owner == auth.sub', "value.owner.endsWith('a')", 'value.owner == null'],
  ...['value.n == 1', '1.0 / value.n > 0.0', 'value.n == null', 'has(value.n)', "'n' in value"],
  ...["value.at < timestamp('2028-01-01T00:00:00Z')", "value.at.endsWith('Z')", 'value.at == null'],
  ...["value.price < '9'", "string(value.price) == '1.50'"],
  ...["value.state == 'open'", 'value.state == null', 'value.state', 'size(value) == 1'],
  ...['auth.sub in value.tags', 'null in value.tags', 'size(value.tags) == 1'],
  ...['value.tags.all(tag, tag == auth.sub)', "value['0'] == auth.sub", 'type(value) == map'],
];

function open({ when, fields, equal, isModel }) {
  const index = { id: '1', name: 'i', fields, decimalFields: ['/price'] };
  const rules = [{ keys: '**', allow: ['READ'], when }];
  const keyspace = { conflicts: 'MERGE', rules, indexes: [index], ...(isModel && { model }) };
  const request = new UserRequest({}, ada, keyspace);
  const verdictOn = (text) =>
    request.decide({ operation: 'READ', key: 'k', values: [new JsonInput(text)] });
  const query = new QueryFields(request, { index: 'i', equal });
  return { index, keyspace, query, verdictOn };
}

/** Counts the matching values whose own verdict `plan` predicts, and returns those that it gets wrong. */
function compare(plan) {
  const random = seededRandom(1);
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  const documents = Array.from({ length: 120 }, () => {
    const present = Object.entries(texts).filter(() => random.next() < 0.8);
    return `{${present.map(([name, all]) => `"${name}":${pick(all)}`).join()}}`;
  }).concat('["ada"]', '{"0":"ada"}', '"ada"', 'null');
  const [counts, wrong] = [{ ALLOW: 0, DENY: 0 }, []];
  for (let round = 0; round < 600; round++) {
    const fields = pick(indexes);
    const equal = fields
      .slice(0, pick([1, 2]))
      .map((path) => pick(texts[path.slice(1)] ?? ['"ada"', 'null']));
    const term = () => `${pick(['', '', '!'])}(${pick(conditions)})`;
    const when = pick([term(), `${term()} || ${term()}`, `${term()} && ${term()}`]);
    const opened = open({ when, fields, equal, isModel: round % 2 === 0 });
    const verdict = plan(opened, { fields, equal });
    if (verdict === 'UNDECIDED') continue;
    const selection = select(opened.index, { equal });
    for (const text of documents.filter((one) => positionIn(selection, 'k', [one]))) {
      counts[verdict] += 1;
      if (opened.verdictOn(text) !== verdict) wrong.push({ when, fields, equal, text });
    }
  }
  return { counts, wrong };
}

test('a verdict from the query is the verdict on every value that matches it', () => {
  const { counts, wrong } = compare(({ query }) => query.decide());
  expect(wrong.slice(0, 3)).toEqual([]);
  expect(Math.min(counts.ALLOW, counts.DENY)).toBeGreaterThan(100);
});

test('control: the values in "equal" cannot stand for the whole record', () => {
  const { wrong } = compare(({ verdictOn }, { fields, equal }) =>
    verdictOn(`{${equal.map((text, at) => `"${fields[at].slice(1)}":${text}`).join()}}`),
  );
  expect(wrong).not.toEqual([]);
});

test.each([
  ['value.owner == auth.sub', ['/owner'], ['"ada"'], 'ALLOW'],
  ['value.owner == auth.sub', ['/owner'], ['"bob"'], 'DENY'],
  ['value.owner == auth.sub', ['/n', '/owner'], ['1'], 'UNDECIDED'],
  ['value.state || value.owner == auth.sub', ['/owner'], ['"ada"'], 'ALLOW'],
  ["value.owner == auth.sub && key != 'k'", ['/owner'], ['"ada"'], 'UNDECIDED'],
  ['auth.sub in value.tags', ['/tags/*'], ['"ada"'], 'ALLOW'],
  ['auth.sub in value.tags', ['/tags/*'], ['"bob"'], 'UNDECIDED'],
  ['value.n == 1', ['/n'], ['10e-1'], 'ALLOW'],
  ['1.0 / value.n > 0.0', ['/n'], ['0'], 'UNDECIDED'],
  ["value['0'] == auth.sub", ['/0'], ['"ada"'], 'UNDECIDED'],
  ['value.at == null', ['/owner', '/at'], ['"ada"', 'null'], 'ALLOW'],
  ['value.at == null', ['/at'], ['null'], 'UNDECIDED'],
  ['value.state == null', ['/owner', '/state'], ['"ada"', 'null'], 'UNDECIDED'],
])('in a model, %s with %j equal to %j is %s', (when, fields, equal, verdict) => {
  expect(open({ when, fields, equal, isModel: true }).query.decide()).toBe(verdict);
});

test('a row is checked for the fixed values, and for the index that it was found in', () => {
  const fields = ['/owner', '/tags/*'];
  const { query, keyspace, index } = open({ when: 'true', fields, equal: ['"ada"', '1'] });
  const areIn = (...values) => query.areIn({ keyspace, live: values.map((value) => ({ value })) });
  expect(areIn('{"owner":"ada","tags":[2,1.0]}')).toBe(true);
  for (const text of ['{"owner":"bob","tags":[1]}', '{"owner":"ada","tags":1}', '"ada"'])
    expect(areIn(text)).toBe(false);
  expect(areIn()).toBe(false);
  const replaced = { ...keyspace, indexes: [{ ...index, id: '2' }] };
  expect([keyspace, replaced].map((one) => query.isSameIndex({ keyspace: one }))).toEqual([
    true,
    false,
  ]);
});
