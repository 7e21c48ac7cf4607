import { expect, test } from '@jest/globals';
import { recordTypeOf } from '../../../src/data/models/record-type.ts';
import { compileRules } from '../../../src/data/rules/compile.ts';
import { decide } from '../../../src/data/rules/decide.ts';
import { JsonInput } from '../../../src/data/rules/json-input.ts';
import { admin, compile, user, withModels } from './support.ts';

const [docType, laterType] = compile(`
    type Doc @model {
      id: ID!  at: DateTime  n: Int  part: Part  parts: [Part!]  json: JSON  level: String @default(value: "secret")
    }
    type Part { at: DateTime  part: Leaf }
    type Leaf { n: Int }
    type Later @model {
      id: ID!  rank: Int! @default(value: 2)  note: String @default(value: "none")
      at: DateTime! @default(value: "2027-01-01T00:00:00Z")  tags: [String!]! @default(value: ["a"])
      box: Box @default(value: { size: 3 })  boxes: [Box!]
    }
    type Box { size: Int! @default(value: 1) }`).models.map(({ shape }) => recordTypeOf(shape));

/** Decides an update of the record to itself. Looking up "doc" finds it too. */
function allows(when, record, recordType = docType) {
  const value = new JsonInput(JSON.stringify(record));
  const lookup = (_model, key) => ({
    exists: true,
    value: key === 'doc' ? value : null,
    recordType,
  });
  const requester = { claims: { sub: 'ada' }, nowMs: Date.UTC(2027, 5), lookup, recordType };
  const rules = compileRules([{ keys: '**', allow: ['UPDATE'], when }], { isLww: false });
  const access = { operation: 'UPDATE', key: 'k', values: [value], newValue: value };
  return decide(rules, requester, access) === 'ALLOW';
}

test.each([
  ['value', (object) => object],
  ['newValue', (object) => object],
  ["get('Doc', 'doc')", (object) => object],
  ['value.part', (part) => ({ part })],
  ['value.parts[0]', (part) => ({ parts: [part] })],
])('in %s, null and missing fields behave alike', (it, wrap) => {
  const truths = [
    `!has(${it}.at) && !('at' in ${it}) && !has(${it}.part.n) && !has(${it}.part.part.n)`,
    `${it}.at == null && null == ${it}['at'] && ${it}.at != now && ${it}.at in [null]`,
    `size(${it}) == 0 && ${it}.all(name, false) && ${it} == {} && ${it} == {'at': null}`,
  ];
  const errors = [`${it}.at < now`, `!(${it}.at < now)`, `${it}.part.n == null`];
  for (const record of [wrap({}), wrap({ at: null, part: null })]) {
    expect(truths.filter((when) => !allows(when, record))).toEqual([]);
    expect(errors.filter((when) => allows(when, record))).toEqual([]);
  }
  const filled = wrap({ at: '2027-01-01T00:00:00.000Z', part: { n: 1 } });
  expect(truths.filter((when) => allows(when, filled))).toEqual([]);
});

test.each([
  ['!(auth.sub in value.json) && !has(value.json.ada) && !has(value.json.ada.x)', true],
  ['value.json[auth.sub] == null && value.json.ada == null', true],
  ['value.json[auth.sub] != null', false],
  ["value.json[auth.sub] != 'guest'", false],
])('%s is %s whether a member of a JSON field is null or missing', (when, expected) => {
  const results = [{}, { ada: null }].map((json) => allows(when, { json }));
  expect(results).toEqual([expected, expected]);
});

test('an absent record, a missing claim and an unstored default are not taken for null', () => {
  const conditions = ["get('Doc', 'gone').at == null", 'auth.x == null', "value.level != 'secret'"];
  expect(conditions.filter((when) => allows(when, {}))).toEqual([]);
  expect(allows('value.level == null', { level: null })).toBe(true);
});

test.each([
  ["value.rank == 2 && newValue['rank'] == 2 && get('Later', 'doc').rank == 2", {}, true],
  ["value.at < now && 'a' in value.tags && value.tags.all(tag, tag == 'a')", {}, true],
  ['value.box.size == 3 && value.boxes.all(box, box.size == 1)', { boxes: [{}] }, true],
  ['value.box.size == 1 && value.rank == 5', { box: {}, rank: 5 }, true],
  ['value.rank == 2 && value.note == null', { rank: null, note: null }, true],
  ['value.note == null', {}, false],
  ["get('Later', 'gone').rank == 2", {}, false],
  // Earlier releases accepted these for records that lack the field, so their results must not change.
  ["has(value.rank) || 'rank' in value || size(value) > 0 || has(value.box.size)", {}, false],
  ['has(value.rank) && value.rank == 2', {}, false],
  ['has(newValue.rank) || value.rank == 2', {}, false],
  ["has(get('Later', 'doc').rank) || get('Later', 'doc').rank == 2", {}, false],
  ["!has(value.rank) && value.note == 'none' && get('Later', 'doc').rank == 2", {}, true],
])('with defaults, %s for %j is %s', (when, record, expected) => {
  expect(allows(when, record, laterType)).toBe(expected);
});

test.each([
  "value.at < now && now > value.part.at && get('Doc', 'doc').at <= newValue.at",
  "value.at + duration('24h') < now && now - value.at > duration('1h') && value.at.getMonth() == 2",
  'value.parts.all(p, p.at < now) && (true ? value.at : now) < now && int(value.at) > 0',
  "value.at == timestamp('2027-03-01T00:00:00Z') && value.at in ['2027-03-01T01:00:00+01:00']",
  'value.n % 2 == 1 && value.n / 2 == 1.5 && key.substring(value.n - 3) == key',
  // These worked when a DateTime was only a string.
  "timestamp(value.at) < now && value.at > '2027-02' && value.at.startsWith('2027-03')",
  "string(value.at) == '2027-03-01T00:00:00.000Z' && value.at + '' == value.at && size(value.at) == 24",
  "type(value.at) == string && value.at in value.json && value.json[value.at] && exists('Doc', value.at)",
])('%s allows', (when) => {
  const at = '2027-03-01T00:00:00.000Z';
  const record = { at, n: 3, part: { at }, parts: [{ at }], json: { [at]: true } };
  expect(allows(when, record)).toBe(true);
});

const blog = `
  type Post @model(minimumWriteLevel: LINEARIZABLE) @index(name: "byTopic", fields: ["topic"])
    @allow(to: [READ, UPDATE], when: "has(value.publishedAt)") {
    id: ID!  topic: String!  publishedAt: DateTime
  }
  type Comment @model @allow(to: [READ], when: "get('Post', value.postId).publishedAt < now")
    @allow(to: [CREATE], when: "has(get('Post', newValue.postId).publishedAt)") { id: ID!  postId: ID! }`;

test('clearing a field ends the access that it gave, on every path', () =>
  withModels(blog, async ({ run, follow, put, services, world }) => {
    const as = user('bob');
    await put('Post', 'p', { topic: 't', publishedAt: '1970-01-01T00:00:00.000Z' });
    await put('Comment', 'c', { postId: 'p' });
    const rules = [{ keys: '**', allow: ['READ'], when: "has(get('Post', 'p').publishedAt)" }];
    await world.createKeyspace('t', 'plain', { rules });
    const explain = async (keyspace) => {
      const question = { keyspace, key: 'p', operation: 'READ', claims: as.claims };
      return (await services.rules.checkAccess(admin, question)).allowed;
    };
    const update = 'updatePost(id: "p", input: { topic: "t" }) { id }';
    const operations = [
      '{ post(id: "p") { id } }',
      '{ posts { nodes { id } } }',
      '{ postsByTopic(topic: "t") { nodes { id } } }',
      '{ get(keyspace: "Post", key: "p") { entry { current { value } } } }',
      '{ comment(id: "c") { postId } }',
      'mutation { createComment(input: { postId: "p" }) { comment { postId } id } }',
      `mutation { ${update} }`,
      `mutation @transaction { ${update} }`,
    ];
    const allowed = async () => {
      const found = [];
      for (const operation of operations) {
        const { data, errors } = await run(operation, { as });
        if (!errors && /"p"|"topic"|"id"/.test(JSON.stringify(data))) found.push(operation);
      }
      return found;
    };
    expect([await allowed(), await explain('Post')]).toEqual([operations, true]);
    const events = await follow('subscription { postChanged(id: "p") { __typename } }', { as });
    await run('mutation { updatePost(id: "p", input: { publishedAt: null }) { id } }');
    expect((await events.next()).event).toEqual({ __typename: 'PostLeft' });
    await events.close();
    // Virtual time, in which the cached lookups expire.
    await world.sleep(2_000);
    expect([await allowed(), await explain('Post')]).toEqual([[], false]);
    expect(await explain('plain')).toBe(true);
  }));
