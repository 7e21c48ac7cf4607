import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  getNamedType,
  getNullableType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
  type GraphQLArgument,
  type GraphQLType,
} from 'graphql';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { assembleSchemas } from '../../src/app/assembly/schemas.ts';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { createExecutableSchema } from '../../src/api/graphql/schema.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { openOverMemory } from '../support/over-memory.ts';

/**
 * Sends unusual, empty, huge and missing values for every root field argument and input field: as variables to the
 * compiled executor, and as literals to graphql-js. Cases are derived from the schema, so new arguments are covered
 * automatically.
 */
let assembled: AssembledStore;
let fast: MemoryEdge;
let slow: MemoryEdge;
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 2_000 });
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const { store, rules } = assembleAccess({ assembled, store: signed });
  const schemas = assembleSchemas(assembled);
  fast = await startMemoryEdge({ store, rules, schemas, fastLane: true });
  slow = await startMemoryEdge({ store, rules, schemas, fastLane: false });
  await send(fast, 'mutation { createKeyspace(input: { name: "demo" }) { id } }');
  const settings =
    'conflicts: MERGE, minimumWriteLevel: LINEARIZABLE, defaultWriteLevel: LINEARIZABLE';
  await send(fast, `mutation { createKeyspace(input: { name: "bank", ${settings} }) { id } }`);
  const index = '{ name: "byA", fields: ["/a", "/b/*"] }';
  await send(fast, `mutation { createIndex(keyspace: "demo", input: ${index}) { name } }`);
});
afterAll(async () => {
  await fast.close();
  await slow.close();
  await assembled.close();
});

/** JSON text, because JavaScript cannot represent some of these values. */
const unusual = [
  'null',
  '""',
  '"\\u0000"',
  '"\\ud800"',
  `"${'x'.repeat(3_000)}"`,
  '-1',
  '2147483648',
  '1e400',
  '[]',
  '[null]',
  '{}',
];

/** Valid values for the arguments that are not under test, by input type or by name. */
const usual: Readonly<Record<string, string>> = {
  minutes: '60',
  index: '"byA"',
  IndexInput: '{"name":"fresh","fields":["/a"]}',
  KeyInput: '{"keyspace":"bank","key":"k"}',
  TransactionCheck: '{"keyspace":"bank","key":"k","expect":{"absent":true}}',
  TransactionWrite: '{}',
  keyspace: '"demo"',
  key: '"k"',
  keys: '["k"]',
  value: '1',
  items: '{"key":"k","value":1}',
  expect: '{}',
  id: '"x"',
  name: '"demo"',
  input: '{"name":"fresh"}',
  writeId: '"x"',
  replace: '{"old":"replica-1","new":"replica-4"}',
  plan: '"x"',
  consistency: '"QUORUM"',
  tenant: '"x"',
  role: '"READER"',
  path: '"/a"',
  by: '1',
  changes: '{"increment":{"path":"/a","by":1}}',
  at: '"m"',
  from: '"m"',
  to: '["replica-1"]',
  prefix: '"qk_000000000000"',
  operation: '"READ"',
  claims: '{"sub":"ada"}',
  sdl: '"type Todo @model { id: ID! title: String! }"',
  rules: '{"keys":"**","allow":["READ"],"when":"true"}',
};

const usualOf = ({ name, type }) => usual[getNamedType(type).name] ?? usual[name];

const schema = createExecutableSchema();
const fields = [schema.getQueryType(), schema.getMutationType()].flatMap((root) =>
  Object.values(root?.getFields() ?? {}).map((field) => ({ root: root!.name, field })),
);
const fieldsWithArguments = fields
  .filter(({ field }) => field.args.length > 0)
  .map(({ root, field }) => [`${root}.${field.name}`, root.toLowerCase(), field] as const);

test.each(fieldsWithArguments)(
  '%s handles unusual arguments without an internal error',
  async (_, root, field) => {
    const selection = isObjectType(getNamedType(field.type)) ? '{ __typename }' : '';
    const failures: string[] = [];
    for (const { name, text } of field.args.flatMap(cases)) {
      const all = field.args.filter((arg) => arg.name === name || isNonNullType(arg.type));
      const valueOf = (arg: GraphQLArgument) => (arg.name === name ? text : usualOf(arg));
      const list = (part: (arg: GraphQLArgument) => string) => all.map(part).join(', ');
      const byVariable = `${root}(${list((arg) => `$${arg.name}: ${String(arg.type)}`)}) { ${field.name}(${list((arg) => `${arg.name}: $${arg.name}`)}) ${selection} }`;
      const variables = `{${list((arg) => `"${arg.name}": ${valueOf(arg)}`)}}`;
      const byLiteral = `${root} { ${field.name}(${list((arg) => `${arg.name}: ${literal(valueOf(arg), arg.type)}`)}) ${selection} }`;
      for (const reply of await Promise.all([
        send(fast, byVariable, { variables }),
        send(slow, byLiteral),
      ]))
        if (reply.text.includes('INTERNAL_SERVER_ERROR') || reply.status >= 500)
          failures.push(`${field.name}: ${variables.slice(0, 200)} → ${reply.text.slice(0, 300)}`);
    }
    expect(failures).toEqual([]);
  },
);

test.each([
  ['put', 'value ttlSeconds keepExpiry overwrite', { value: '1' }],
  ['update', 'changes ttlSeconds keepExpiry', { changes: '{"unset":{"path":"/a"}}' }],
  ['delete', '', {}],
])(
  'a %s in a transaction handles unusual fields without an internal error',
  async (kind, names, own) => {
    const query =
      'mutation($w: [TransactionWrite!]) { transact(writes: $w, timeoutMs: 30000) { applied } }';
    const transact = (change) => {
      const members = Object.entries({ keyspace: '"bank"', key: `"${kind}"`, ...own, ...change });
      const write = members.map(([name, text]) => `"${name}":${text}`).join();
      const other = '{"delete":{"keyspace":"bank","key":"other"}}';
      return send(fast, query, { variables: `{"w":[{"${kind}":{${write}}},${other}]}` });
    };
    expect((await transact({})).data).toEqual({ transact: { applied: true } });
    const codes = new Set();
    for (const name of `keyspace key ${names}`.trim().split(' '))
      for (const text of unusual) codes.add((await transact({ [name]: text })).code);
    expect([...codes].filter((code) => code && code !== 'KEYSPACE_NOT_FOUND')).toEqual([
      'BAD_USER_INPUT',
    ]);
  },
);

/** Returns each unusual value for the whole argument, and for each of its input fields. */
function cases({ name, type }: GraphQLArgument): { name: string; text: string }[] {
  const whole = unusual.map((text) => ({ name, text }));
  const inner = getNamedType(type);
  if (!isInputObjectType(inner)) return whole;
  const isList = isListType(getNullableType(type));
  const example = JSON.parse(usualOf({ name, type })) as Record<string, unknown>;
  const members = Object.keys(inner.getFields()).flatMap((member) => {
    const others = Object.entries(example).filter(([one]) => one !== member);
    const parts = others.map(([one, value]) => `"${one}":${JSON.stringify(value)}`);
    // The last case omits the field.
    const own = [...unusual.map((text) => [`"${member}":${text}`]), []];
    return own.map((part) => `{${[...parts, ...part].join(',')}}`);
  });
  return [...whole, ...members.map((text) => ({ name, text: isList ? `[${text}]` : text }))];
}

/** Converts JSON to a GraphQL literal by unquoting enum values and field names. */
function literal(text: string, type: GraphQLType): string {
  const isWord = /Level|Role|Operation/.test(getNamedType(type as never).toString());
  return (isWord ? text.replace(/"(\w+)"/, '$1') : text).replace(/"(\w+)":/g, '$1:');
}
