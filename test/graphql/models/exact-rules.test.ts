import { expect, test } from '@jest/globals';
import { compileSchema } from '../../../src/api/compiler/compile-schema.ts';
import { recordTypeOf } from '../../../src/data/models/record-type.ts';
import { compileRules } from '../../../src/data/rules/compile.ts';
import { decide } from '../../../src/data/rules/decide.ts';
import { JsonInput } from '../../../src/data/rules/json-input.ts';
import { baseSchema, compile, user, withModels } from './support.ts';

const sdlOf = (when) => `
  type Sale @model @index(name: "byPrice", fields: ["price"]) @allow(to: [READ], when: "${when}") {
    id: ID!  price: Decimal!  total: Decimal  count: Int  serial: BigInt  day: Date  rates: [Decimal!]
  }`;
const recordType = recordTypeOf(compile(sdlOf('true')).models[0].shape);
const sale = {
  price: '10.10',
  total: '30.3',
  count: 3,
  serial: '9007199254740993',
  day: '2027-05-31',
  rates: ['0.50'],
};

function allows(when, { isModel = true } = {}) {
  const value = new JsonInput(JSON.stringify(sale));
  const requester = {
    claims: { sub: 'ada', limit: '9', text: 'soon' },
    nowMs: Date.UTC(2027, 5),
    lookup: () => ({ exists: true, value, recordType }),
    recordType: isModel ? recordType : undefined,
  };
  const rules = compileRules([{ keys: '**', allow: ['READ'], when }], { isLww: false });
  return decide(rules, requester, { operation: 'READ', key: 'k', values: [value] }) === 'ALLOW';
}

test.each([
  "value.price > '9' && '9' < value.price && value.price > 9 && value.price > auth.limit",
  "value.price == 10.1 && value.price == '10.100' && value.price in {'10.10': true}",
  'value.serial > 9007199254740992 && value.serial != 9007199254740992.0 && value.price < 1e300',
  'value.price * value.count == value.total && value.price + 0.2 - value.total == -20',
  "0.5 in value.rates && value.rates.all(rate, -rate < 0) && string(value.price) == '10.1'",
  'int(value.price) == 10 && double(value.price) / 2.0 == 5.05',
  "value.day < now && value.day + duration('24h') == now && value.day.getMonth() == 4",
  "value.day == '2027-05-31' && value.day < '2027-05-31T00:00:01Z'",
])('a push accepts %s, and it holds', (when) => {
  expect(compileSchema(sdlOf(when), baseSchema).warnings).toEqual([]);
  expect(allows(when)).toBe(true);
});

test.each([
  'value.price < auth.text',
  'value.day < auth.text',
  'value.serial * value.serial * 1e90 > 0',
])('%s is an error, so neither it nor its negation allows', (when) => {
  expect([allows(when), allows(`!(${when})`)]).toEqual([false, false]);
});

test.each([
  ["value.price < 'nine'", 'not a number'],
  ["value.price != '1,5'", 'not a number'],
  ["value.day < '2027-6-1'", 'not a date'],
  ['value.day > 2027', 'No such overload'],
  ['value.price / 2 > 1', 'Multiply the other side'],
  ["value.price.startsWith('1')", 'No such overload'],
])('a push refuses %s', (when, text) => {
  const { problems } = compileSchema(sdlOf(when), baseSchema);
  expect(problems.map(({ message, hint }) => message + hint)).toEqual([
    expect.stringContaining(text),
  ]);
});

test("a plain keyspace's rule compares a record that it looks up by value", () => {
  const whens = ["get('Sale', key).price < '9'", "get('Sale', key).price > '9'"];
  expect(whens.map((when) => allows(when, { isModel: false }))).toEqual([false, true]);
});

test.each([
  ["value.price == '1.5'", ['a', 'b']],
  ["string(value.price) == '1.50'", []],
])('under %s, an index query shows the same records for each spelling', (when, ids) =>
  withModels(sdlOf(when), async ({ run, put }) => {
    for (const [id, price] of Object.entries({ a: '1.5', b: '1.50', c: '15' }))
      await put('Sale', id, { price });
    for (const price of ['1.5', '1.50']) {
      const { data } = await run(`{ salesByPrice(price: ${price}) { nodes { id } } }`, {
        as: user('ada'),
      });
      expect(data?.salesByPrice.nodes.map(({ id }) => id) ?? []).toEqual(ids);
    }
  }),
);
