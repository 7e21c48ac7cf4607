import { expect, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { EventQueue } from '../../src/data/feed/subscription/event-queue.ts';
import { simulated } from '../feed/simulated.ts';
import { admin } from './support.ts';

const entry = (key, value) => ({ key, cell: { siblings: [] }, live: [{ value }] });
const changed = (key, value) => ({ __typename: 'EntryChanged', entry: entry(key, value) });
const skipped = (key, value) => ({ __typename: 'EntryLeft', key, skipped: entry(key, value) });
const unavailable = new StoreError('QUORUM_UNAVAILABLE', 'No quorum.');

/** The value `yes` matches, and `unread` cannot be decided. Each seed is a list of keys, of which two are read, or an error. */
async function run(seeds, events) {
  const lines = [];
  await simulated(async (world) => {
    const source = new EventQueue({ maxLength: Infinity, maxSize: Infinity }, () =>
      lines.push('closed'),
    );
    const push = (event) => source.push({ create: () => ({ ...event, cursor: 'c' }), size: 0 });
    const filter = {
      id: 'filter',
      sources: [{ part: {} }],
      related: [],
      matches: async ({ live }) => ({ yes: true, no: false })[live[0].value],
      async *readMatches() {
        const keys = seeds.shift() ?? [];
        if (keys instanceof Error) throw keys;
        for (const key of keys.slice(0, 2)) yield { entries: [entry(key, 'yes')], isLast: false };
        yield { entries: [], isLast: keys.length <= 2 };
      },
    };
    push({ __typename: 'FeedBookmark' });
    const { assembled } = world.gateways[0];
    const filtered = await assembleAccess({ assembled, store: assembled.store })
      .protectFeed({ subscribe: async () => source })
      .subscribe(admin, { keyspace: 'app', filter: () => filter });
    const collect = async () => {
      for await (const { __typename, key, entry: sent } of filtered)
        if (__typename === 'FeedGap') lines.push('gap');
        else if (__typename !== 'FeedBookmark') lines.push(sent ? `+${sent.key}` : `-${key}`);
    };
    void collect();
    for (const event of events) {
      [event].flat().forEach(push);
      await world.sleep(10);
    }
    await filtered.return();
  });
  expect(lines.pop()).toBe('closed');
  return lines.join(' ');
}

const each = (keys, value) => [...keys].map((key) => changed(key, value));
const many = (count) => Array.from({ length: count }, (_, n) => `k${n}`);

test.each([
  ['a seeded key leaves once', [['b']], each('abb', 'no'), '-b'],
  [
    'keys after an incomplete seed may be held',
    [['b', 'd', 'f']],
    each('acdeffg', 'no'),
    '-d -e -f -g',
  ],
  [
    'past the memory bound, every key may be held until the next seed',
    [[], ['b']],
    [each(many(10_001), 'yes'), each(['a', ...many(99)], 'no'), ...each('bz', 'no')],
    `+${many(10_001).join(' +')} -a -${many(99).join(' -')} gap -b`,
  ],
  [
    'a failed seed is repeated with a gap',
    [unavailable, ['d']],
    [each(many(100), 'no'), ...each('cd', 'no')],
    `-${many(100).join(' -')} gap -d`,
  ],
  [
    'a gap of the source seeds again',
    [['a'], ['b']],
    [{ __typename: 'FeedGap' }, ...each('ab', 'no')],
    'gap -b',
  ],
  ['an undecided record causes a gap', [[]], each('a', 'unread'), 'gap'],
  [
    'a skipped match leaves',
    [[]],
    [changed('a', 'no'), skipped('a', 'no'), skipped('a', 'yes')],
    '-a',
  ],
  [
    'a skipped match stays if its successor matches',
    [[]],
    [changed('a', 'yes'), skipped('a', 'yes')],
    '+a',
  ],
  ['a skipped match of an unknown key causes a gap', [unavailable], [skipped('a', 'yes')], 'gap'],
])('%s', async (_title, seeds, events, expected) => {
  expect(await run(seeds, events)).toBe(expected);
});
