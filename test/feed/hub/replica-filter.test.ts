import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { SubscriberRegistry } from '../../../src/data/feed/hub/registry.ts';
import { ReplicaFilter } from '../../../src/data/feed/hub/replica-filter.ts';
import { WakePolicy } from '../../../src/data/feed/hub/wake-policy.ts';
import { matchesKey, parseSelector } from '../../../src/data/feed/selector.ts';
import {
  decodeNotices,
  encodeNotices,
  noticeOf,
} from '../../../src/replication/replica/write-notice.ts';

const keyspace = { tenant: 't', storageName: 'k' };
const createFilter = () => new ReplicaFilter(() => new Uint8Array(1));

test('a range is read only while it has a subscriber', () => {
  const filter = createFilter();
  const ofPrefix = parseSelector(keyspace, { prefix: 'a' });
  filter.add(parseSelector(keyspace, { key: 'a' }));
  filter.add(ofPrefix);
  expect(filter.forRead().ranges).toEqual([{ ...keyspace, from: 'a', to: 'b' }]);
  expect(filter.forRead().keyFilter.keyspaces).toMatchObject([keyspace]);
  filter.remove(ofPrefix);
  expect(filter.forRead()).toMatchObject({ ranges: [], keyFilter: { keyspaces: [keyspace] } });
  filter.add(ofPrefix);
  filter.remove(parseSelector(keyspace, { key: 'a' }));
  expect(filter.forRead()).toMatchObject({ ranges: [keyspace], keyFilter: { keyspaces: [] } });
});

test.each([
  ['one prefix', () => 'a', 1],
  ['200 prefixes', (n) => `${n % 200}/`, 200],
  ['a prefix each', (n) => `${n}/`, 1],
])('5,000 subscribers of %s neither lengthen the filter nor rebuild it', (_, prefixOf, length) => {
  const filter = createFilter();
  const add = (n) => filter.add(parseSelector(keyspace, { prefix: prefixOf(n) }));
  for (let n = 0; n < 5_000; n++) add(n);
  const { ranges } = filter.forRead();
  add(5_000);
  expect(ranges).toHaveLength(length);
  expect(filter.forRead().ranges).toBe(ranges);
});

test('the notice of a followed key is never ignored', () => {
  const unit = fc.constantFrom('a', 'aaaaaaa', 'b', '\uffff', '😀', '😁');
  const text = fc.string({ unit, minLength: 1, maxLength: 4 });
  const selection = fc.oneof(
    fc.record({ key: text }),
    fc.record({ keys: fc.array(text, { minLength: 1 }) }),
    fc.record({ prefix: text }),
    fc.tuple(text, text).map(([from, rest]) => ({ from, to: from + rest })),
  );
  const property = fc.property(selection, text, (args, rest) => {
    const selector = parseSelector(keyspace, args);
    const registry = new SubscriberRegistry();
    const filter = new ReplicaFilter(() => registry.bloomFilter);
    registry.add({ selector });
    filter.add(selector);
    const keys = [selector.from, selector.from + rest].filter((key) => matchesKey(selector, key));
    const payload = encodeNotices(keys.map((key) => noticeOf({ ...keyspace, key })));
    return decodeNotices(payload).every((notice) => filter.mayFollow(notice));
  });
  fc.assert(property, { numRuns: 500 });
});

test.each(['', '2:later-format', undefined])('the payload %j wakes every tail', (payload) => {
  expect(decodeNotices(payload)).toBeUndefined();
});

test('only a flood of irrelevant writes makes a tail poll, and it then checks again', () => {
  const ignoresAll = (perSecond) => {
    const policy = new WakePolicy();
    const ticks = Array.from({ length: 300 }, (_, tick) => tick * 10);
    return ticks.every((atMs) => policy.mayIgnore(atMs, perSecond / 100));
  };
  expect([300, 1_000].map(ignoresAll)).toEqual([true, false]);
  const policy = new WakePolicy();
  const read = (_, tick) =>
    policy.onRead({ atMs: tick * 25, logAdvanced: true, foundChanges: false });
  const switches = Array.from({ length: 410 }, read).filter((listens) => listens !== undefined);
  expect(switches).toEqual([false, true]);
});
