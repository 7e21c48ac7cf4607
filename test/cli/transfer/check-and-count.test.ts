import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/errors.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { targetFor } from '../../../src/service/schemas/model-state.ts';
import { fakeSchemas, pushedSchema } from '../../gateway/models/models-edge.ts';
import { servicesOf } from '../../graphql/models/support.ts';
import { runAt } from '../../support/command.ts';
import { principalOf } from '../../support/edge-users.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';

const sdl = `
  type Song @model {
    id: ID!  name: String! @check(maxLength: 5)  year: Int  plays: Int! @counter  tags: [String!]! @set
  }
  type Shop @model @renamed(from: "Store") { id: ID!  name: String @renamed(from: "title")  sites: [Site!] }
  type Site { town: String @renamed(from: "city") }
  type Note @model { id: ID!  authorId: ID! @createdBy  topic: String @immutable }`;
const assembled = openOverMemory({ requestMs: 20_000 });
let edge;
/** Returns the error of a key's write, or undefined to apply it. */
let errorOf;

beforeAll(async () => {
  const admin = principalOf('ADMIN');
  for (const model of pushedSchema(sdl).compiled.models)
    await assembled.store.createKeyspace(
      admin,
      model.name,
      targetFor(model, undefined, 3).settings,
    );
  await assembled.store.createKeyspace(admin, 'plain', {});
  const schemas = fakeSchemas();
  schemas.push('demo', sdl);
  const { store } = servicesOf({ assembled }).services;
  async function putMany(caller, input, options) {
    const errors = input.items.map(({ key }) => errorOf?.(key));
    const items = input.items.filter((_, index) => !errors[index]);
    if (items.length === 0 && errors[0].outcome === 'UNKNOWN')
      throw new StoreError('WRITE_UNCERTAIN', 'lost', { retryAfterMs: 1 });
    const { results, ...more } = await store.putMany(caller, { ...input, items }, options);
    const applied = results.values();
    const resultOf = ({ key }, index) =>
      errors[index] ? { key, error: errors[index] } : applied.next().value;
    return { results: input.items.map(resultOf), ...more };
  }
  const get = (_target, name) => (name === 'putMany' ? putMany : store[name]?.bind(store));
  const checkAccess = async (_caller, { keyspace, newValue }) => ({
    allowed: keyspace === 'Store' && newValue === '{"title":"A"}',
    rules: [],
  });
  edge = await startMemoryEdge({ store: new Proxy({}, { get }), schemas, rules: { checkAccess } });
});
afterEach(() => void (errorOf = undefined));
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

/** Imports through a pipe. Returns the printed counts, and the error's message if there is one. */
async function load(keyspace, input, options = [], clock = systemClock) {
  let counts;
  const at = { input, clock, onPrint: (text) => (counts = JSON.parse(text)) };
  const { message } = await runAt(edge, ['import', keyspace, ...options], at).catch(
    (error) => error,
  );
  return { counts, message };
}
const exported = async (...args) => (await runAt(edge, ['export', ...args])).out;
const countOf = async (keyspace, prefix) =>
  (await exported(keyspace, '--prefix', prefix)).split('\n').length - 1;
const linesOf = (count, lineAt) =>
  Array.from({ length: count }, (_, index) => `${lineAt(index)}\n`).join('');

test('a renamed model is imported by either name, and exported with the new ones', async () => {
  await load('Shop', '{"id":"a","name":"A","sites":[{"town":"Oslo"}]}\n');
  await load('Store', '{"id":"b","title":"A","sites":[{"city":"Oslo"}]}\n');
  const stored = await exported('Shop');
  expect(stored.match(/"title":"A"/g)).toHaveLength(2);
  const columns = await exported('Shop', '--columns');
  expect(columns.match(/"name":"A","sites":\[{"town":"Oslo"}]/g)).toHaveLength(2);
  for (const file of [stored, columns, await exported('Shop', '--columns', '--format', 'csv')])
    expect((await load('Shop', file)).counts).toMatchObject({ kept: 2, replaced: 0, written: 0 });
});

test('rules check sends the stored names of a model and its fields', async () => {
  const args = ['rules', 'check', 'Shop', 'create', 'c', '--new-value', '{"name":"A"}'];
  expect((await runAt(edge, args)).out).toMatch(/^Allowed/);
});

describe('the check before the first write', () => {
  test('lists each kind of problem in a pipe, and only the first few of one column', async () => {
    const good = linesOf(600, (index) => `a${index},ok,1979`);
    const bad = `${linesOf(9, (index) => `b${index},ok,Today`)}c,too long,\nd,,\na7,ok,\n`;
    const input = `id,name,year\n${good}${bad}`;
    const { message } = await load('Song', input, ['--duplicates', 'reject']);
    expect(message.split('\n')).toEqual(
      [
        ...[602, 603, 604].map((line) => `^Line ${line}: column "year": expected an integer`),
        '^Line 611: .*"name": Must have at most 5',
        '^Line 612: column "name": .*required',
        '^Line 613: key "a7" is also on line 9.*--key A,B',
        '^And 6 more problems',
        '^Nothing was written',
      ].map((pattern) => expect.stringMatching(pattern)),
    );
    expect(await countOf('Song', 'a')).toBe(0);
  });

  test('finds a missing author and a changed immutable field', async () => {
    await load('Note', 'id,authorId,topic\nold,ada,a\n');
    const { message } = await load('Note', 'id,authorId,topic\nn1,ada,a\nn2,,a\nold,,b\n');
    expect(message).toMatch(/^Line 3: .*"authorId" is required.*\nLine 4: .*"topic"/);
    expect(await countOf('Note', 'n')).toBe(0);
  });

  test('is all that --dry-run does', async () => {
    const input = 'id,name\ndry,one\ndry,two\n';
    const { counts } = await load('Song', input, ['--dry-run']);
    expect(counts).toEqual({ checked: 2, replaced: 1, skipped: 0 });
    expect(await countOf('Song', 'dry')).toBe(0);
  });
});

test('a table with counters and sets, and its exports, import again without a write', async () => {
  const table = 'id,name,plays,tags\ns1,1979,3,"{b,a}"\ns2,=1,,{}\n';
  expect((await load('Song', table)).counts).toMatchObject({ written: 2 });
  const files = ['csv', 'json'].flatMap((format) =>
    [[], ['--columns']].map((more) =>
      exported('Song', '--prefix', 's', '--format', format, ...more),
    ),
  );
  for (const file of [table, ...(await Promise.all(files))])
    expect(await load('Song', file)).toMatchObject({ counts: { written: 0, kept: 2 } });
});

describe.each([
  ['Song', []],
  ['plain', ['--key', 'id']],
])('the counts of a failed import into %s', (keyspace, options) => {
  const fileOf = (prefix, rows) => `id,name\n${linesOf(rows, (index) => `${prefix}${index},x`)}`;
  const violation = { code: 'UNIQUE_VIOLATION', message: 'taken', outcome: 'NONE' };

  test('include the rows beside a refused one', async () => {
    errorOf = (key) => (key === 'u550' || key === 'u560' ? violation : undefined);
    const { counts, message } = await load(keyspace, fileOf('u', 600), options);
    expect(message).toMatch(/^Line 552: .*UNIQUE_VIOLATION.*\nLine 562: /);
    expect(counts).toMatchObject({ written: 598, unwritten: 2 });
    expect(await countOf(keyspace, 'u')).toBe(598);
  });

  test('separate unknown outcomes from writes that certainly failed', async () => {
    const errors = {
      o1: { code: 'WRITE_UNCERTAIN', message: 'lost', outcome: 'UNKNOWN' },
      o2: { code: 'QUORUM_UNAVAILABLE', message: 'down', outcome: 'NONE' },
      o3: violation,
    };
    errorOf = (key) => errors[key];
    let nowMs = 0;
    const clock = { ...systemClock, monotonicMs: () => (nowMs += 30_000) };
    const { counts } = await load(keyspace, fileOf('o', 9), options, clock);
    expect(counts).toMatchObject({ written: 6, unknown: 1, unwritten: 2 });
    expect(await countOf(keyspace, 'o')).toBe(6);
  });
});
