import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { SubscriberRegistry } from '../../../src/data/feed/hub/registry.ts';
import { matchesKey, parseSelector } from '../../../src/data/feed/selector.ts';
import { compareKeys } from '../../../src/replication/placement/key-order.ts';

const keyspace = { tenant: 't', storageName: 'k' };
const keyspaces = [keyspace, { ...keyspace, storageName: 'other' }, { ...keyspace, tenant: 'u' }];

/** Few characters, so that ranges overlap and share bounds. The last three sort differently in UTF-8 and UTF-16. */
const unit = fc.constantFrom('a', 'b', '/', '\uffff', '😀', '\u{10ffff}');
const anyKey = fc.string({ unit, minLength: 1, maxLength: 3 });
const anyKeyspace = fc.oneof(fc.constant(keyspace), fc.constantFrom(...keyspaces));
const anySelection = fc.oneof(
  { weight: 3, arbitrary: fc.record({ key: anyKey }) },
  { weight: 12, arbitrary: fc.record({ prefix: anyKey }) },
  {
    weight: 6,
    arbitrary: fc
      .uniqueArray(anyKey, { minLength: 2, maxLength: 2 })
      .map((bounds) => bounds.toSorted(compareKeys))
      .map(([from, to]) => ({ from, to })),
  },
  { weight: 1, arbitrary: fc.record({ from: anyKey, to: fc.constant(undefined) }) },
  { weight: 1, arbitrary: fc.oneof(fc.record({ to: anyKey }), fc.constant({ prefix: '' })) },
);
const anyStep = fc.record({
  where: anyKeyspace,
  add: fc.option(anySelection, { freq: 3 }),
  removeAt: fc.nat(),
  keys: fc.array(anyKey, { minLength: 2, maxLength: 2 }),
});

/** The reference: tests every subscription, and lists those of single keys first. */
function scan(members, changed) {
  const matching = members.filter(
    ({ selector }) =>
      selector.tenant === changed.tenant &&
      selector.storageName === changed.storageName &&
      matchesKey(selector, changed.key),
  );
  const isSingle = ({ selector }) => selector.key !== undefined;
  return [...matching.filter(isSingle), ...matching.filter((member) => !isSingle(member))];
}

function checkAgainstScan(createRegistry) {
  const idsOf = (members) => members.map(({ id }) => id).join();
  const property = fc.property(fc.array(anyStep, { maxLength: 120, size: 'max' }), (steps) => {
    const registry = createRegistry();
    const members = [];
    return steps.every(({ where, add, removeAt, keys }, id) => {
      if (add) {
        members.push({ id, selector: parseSelector(where, add) });
        registry.add(members.at(-1));
      } else if (members.length > 0) {
        registry.remove(members.splice(removeAt % members.length, 1)[0]);
      }
      return keys.every((key) => {
        const changed = { ...where, key };
        const expected = scan(members, changed);
        return (
          idsOf(registry.subscribersOf(changed)) === idsOf(expected) &&
          registry.has(changed) === expected.length > 0 &&
          registry.size === members.length
        );
      });
    });
  });
  fc.assert(property, { seed: 1, numRuns: 150, endOnFailure: true });
}

describe('results', () => {
  test('match a scan of all subscriptions, in the same order, as they come and go', () => {
    expect(() => checkAgainstScan(() => new SubscriberRegistry())).not.toThrow();
  });

  test('control: the comparison detects results in key order', () => {
    class Sorted extends SubscriberRegistry {
      subscribersOf(changed) {
        const byStart = (a, b) => compareKeys(a.selector.from, b.selector.from);
        return super.subscribersOf(changed).toSorted(byStart);
      }
    }
    expect(() => checkAgainstScan(() => new Sorted())).toThrow('Property failed');
  });
});

describe('with 4,096 subscribers on their own prefixes', () => {
  const count = 4_096;
  const prefixOf = (user) => `users/${String(user).padStart(4, '0')}/`;

  /** Creates members that count how often their bounds are read. */
  function countingMembers(userAt) {
    let reads = 0;
    const members = Array.from({ length: count }, (_, index) => {
      const { from, to } = parseSelector(keyspace, { prefix: prefixOf(userAt(index)) });
      const selector = {
        ...keyspace,
        get from() {
          reads += 1;
          return from;
        },
        get to() {
          reads += 1;
          return to;
        },
      };
      return { selector };
    });
    const maxReads = (items, action) =>
      items.reduce((max, item) => {
        reads = 0;
        action(item);
        return Math.max(max, reads);
      }, 0);
    return { members, maxReads };
  }

  const changes = Array.from({ length: 66 }, (_, index) => ({
    ...keyspace,
    key: `${prefixOf(index * 65)}note`,
  }));

  test.each([
    ['ascending', (index) => index],
    ['descending', (index) => count - 1 - index],
    ['alternating', (index) => (index % 2 === 0 ? index / 2 : count - (index + 1) / 2)],
    ['scattered', (index) => (index * 1_237) % count],
  ])('added in %s order, no operation reads more than 100 bounds', (_, userAt) => {
    const { members, maxReads } = countingMembers(userAt);
    const registry = new SubscriberRegistry();
    expect(maxReads(members, (member) => registry.add(member))).toBeLessThan(100);
    expect(maxReads(changes, (changed) => registry.has(changed))).toBeLessThan(100);
    expect(maxReads(changes, (changed) => registry.subscribersOf(changed))).toBeLessThan(100);
    // The last two changes belong to users without a subscription.
    expect(changes.flatMap((changed) => registry.subscribersOf(changed))).toHaveLength(64);
    expect(maxReads(members, (member) => registry.remove(member))).toBeLessThan(100);
  });

  test('control: a scan reads the bounds of every subscriber', () => {
    const { members, maxReads } = countingMembers((index) => index);
    expect(maxReads([changes[0]], (changed) => scan(members, changed))).toBeGreaterThan(count);
  });
});
