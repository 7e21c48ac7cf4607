import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { parse } from 'graphql';
import { PendingEdits } from '../../../packages/client/src/models/data/edits.ts';
import { findUnused } from '../../../packages/client/src/sync/eviction.ts';
import { applyFirstPage } from '../../../packages/client/src/sync/pages.ts';
import { SyncData } from '../../../packages/client/src/sync/sync-data.ts';
import { ModelCatalog } from '../../../packages/client/src/models/schema/catalog.ts';
import { listSpecOf } from '../../../packages/client/src/models/schema/list-spec.ts';
import { typedFieldsOf } from '../../../packages/client/src/models/writes/pending-mutation.ts';
import { splitStorage } from '../../../packages/client/src/outbox/split-storage.ts';

const model = {
  name: 'Task',
  names: { one: 'task', many: 'tasks' },
  shape: { fields: [], objects: {} },
  indexes: [],
  relations: [],
};
const catalog = new ModelCatalog({ version: 1, models: [model] });
let data;
let edits;

beforeEach(() => {
  jest.useFakeTimers();
  edits = new PendingEdits(
    () => catalog,
    () => data,
  );
  data = new SyncData(edits, () => undefined);
});
afterEach(() => void jest.useRealTimers());

/** Reports a revision of a record, or its absence. Returns the revision that is then shown. */
function report(kind, revision, { id = 'a', startedAt = data.tick() } = {}) {
  const record = data.record('Task', id);
  if (revision === null) data.remove(record, { kind, startedAt });
  else data.accept(record, { id, _meta: { revision } }, { kind, startedAt });
  return record.value && record.revision;
}

test.each(['read', 'quorum', 'write', 'event'])(
  'a stale %s does not replace a newer record',
  (kind) => {
    report('event', '2');
    expect([report(kind, '1'), report(kind, '3')]).toEqual(['2', '3']);
  },
);

test('only a later read at QUORUM removes a record that a replica lacks', () => {
  const startedAt = data.tick();
  report('read', '1');
  expect([report('read', null), report('quorum', null, { startedAt })]).toEqual(['1', '1']);
  expect(data.doubted()).toHaveLength(1);
  expect(report('quorum', null)).toBeNull();
  jest.advanceTimersByTime(2_000);
  expect([report('quorum', null), data.doubted()]).toEqual([null, []]);
});

test('a read that hides or reveals a record is repeated, because a feed can miss a brief change of access', () => {
  const dueInMs = () => data.doubted().map(({ verifyAfterMs }) => verifyAfterMs - Date.now());
  report('read', '1');
  for (const revision of [null, '1', null]) {
    expect([report('quorum', revision), dueInMs()]).toEqual([revision, [2_000]]);
    jest.advanceTimersByTime(500);
    expect([report('quorum', revision), dueInMs()]).toEqual([revision, [1_500]]);
    jest.advanceTimersByTime(1_500);
  }
  expect([report('quorum', null), dueInMs()]).toEqual([null, []]);
});

test('a hidden record returns only after a majority has had time to see what hid it', () => {
  report('read', '1');
  report('event', null);
  expect([report('read', '1'), report('read', '2'), report('quorum', '1')]).toEqual([
    null,
    null,
    null,
  ]);
  expect(data.doubted()).toHaveLength(1);
  jest.advanceTimersByTime(2_000);
  expect(report('quorum', '1')).toBe('1');
  jest.advanceTimersByTime(2_000);
  expect([report('quorum', '1'), data.doubted()]).toEqual(['1', []]);
});

test('after a gap, a read at QUORUM may lower the revision', () => {
  report('event', '5');
  expect(report('quorum', '1')).toBe('5');
  data.noteGap('Task');
  expect([report('read', '1'), report('quorum', '1')]).toEqual(['5', '1']);
});

test.each(['noteGap', 'noteFeedStart'])(
  'a read of a lower revision is repeated if it overlaps %s of another feed',
  (note) => {
    report('read', '5');
    data[note]('Task');
    const startedAt = data.tick();
    data[note]('Task');
    expect([report('quorum', '1', { startedAt }), data.doubted().length]).toEqual(['5', 1]);
    expect([report('quorum', '1'), data.doubted()]).toEqual(['1', []]);
  },
);

test('eviction keeps the rows of watched lists, pending edits and recent records', () => {
  for (const id of 'abc') report('read', '1', { id });
  const list = data.list(listSpecOf(model, undefined, { first: 1 }));
  const rows = [{ id: 'a', position: { term: '', key: 'a' } }];
  applyFirstPage(data, list, { rows, hasMore: true, startedAt: data.tick() }, true);
  edits.replace([{ kind: 'delete', model: 'Task', id: 'b', input: {} }]);
  const demand = { records: new Set(), lists: new Set() };
  const unused = () => [...findUnused(data, demand).records].map(({ id }) => id);
  expect(unused()).toEqual([]);
  jest.advanceTimersByTime(121_000);
  expect(unused()).toEqual(['a', 'c']);
  demand.lists.add(list);
  expect([unused(), list.hasEvictions]).toEqual([['c'], true]);
});

test.each([
  ['createTask(input: {}) { task { id } }', true],
  ['deleteTask(id: 1) { id }', true],
  ['createKeyspace(input: {}) { id }', false],
  ['createOrder(input: {}) { total }', false],
  ['updateCart(id: 1, quantity: 2) { id }', false],
])('%s looks generated: %s', (field, expected) => {
  const unknown = { catalog: { root() {} }, source: { isCustom: () => false }, api: 'main' };
  expect(typedFieldsOf(unknown, { query: parse(`mutation { ${field} }`), variables: {} })[0]).toBe(
    expected,
  );
});

test("each part of a split storage gets its own writes, also from the other part's claim", async () => {
  const stored = [
    { id: 'mutation/1', user: 'ada' },
    { id: '2', user: 'ada' },
  ];
  const onPrefixed = jest.fn();
  const { prefixed, others } = splitStorage(
    { claim: async () => stored.splice(0) },
    'mutation/',
    onPrefixed,
  );
  expect(await others.claim('ada')).toMatchObject([{ id: '2' }]);
  expect(onPrefixed).toHaveBeenCalledTimes(1);
  expect(await prefixed.claim('bob')).toEqual([]);
  expect(await prefixed.claim('ada')).toMatchObject([{ id: 'mutation/1' }]);
});
