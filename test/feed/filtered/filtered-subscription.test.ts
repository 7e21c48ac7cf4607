import { expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { subscribeFiltered } from '../../../src/data/feed/filtered/filtered-subscription.ts';
import { EventQueue } from '../../../src/data/feed/subscription/event-queue.ts';
import { simulated } from '../simulated.ts';

const entry = (key, value) => ({ key, live: [{ value }] });
const changed = (key, value) => ({ __typename: 'EntryChanged', entry: entry(key, value) });
const skipped = (key, value) => ({ __typename: 'EntryLeft', key, skipped: entry(key, value) });
const limits = { maxKeys: 4, maxSeedKeys: 2, maxSpareDepartures: 2 };
const unavailable = new StoreError('QUORUM_UNAVAILABLE', 'No quorum.');

/** The value `yes` matches, and `unread` cannot be decided. Each seed is a list of keys or an error. */
async function run(seeds, events) {
  const lines = [];
  await simulated(async (world) => {
    const source = new EventQueue({ maxLength: 100, maxSize: Infinity }, () =>
      lines.push('closed'),
    );
    const push = (event) => source.push({ create: () => ({ ...event, cursor: 'c' }), size: 0 });
    const filter = {
      id: 'filter',
      sources: [{ id: 'source', open: async () => source }],
      related: [],
      matches: async ({ live }) => ({ yes: true, no: false })[live[0].value],
      linkOf: () => '',
      async *readMatches() {
        const keys = seeds.shift() ?? [];
        if (keys instanceof Error) throw keys;
        for (const key of keys) yield { entries: [entry(key, 'yes')], isLast: false };
        yield { entries: [], isLast: true };
      },
    };
    push({ __typename: 'FeedBookmark' });
    const { clock } = world.gateways[0].assembled.deps;
    const filtered = await subscribeFiltered({ clock, limits, currentFilter: () => filter });
    const collect = async () => {
      for await (const { __typename, key, entry: sent } of filtered)
        if (__typename === 'FeedGap') lines.push('gap');
        else if (__typename !== 'FeedBookmark') lines.push(sent ? `+${sent.key}` : `-${key}`);
    };
    void collect();
    for (const event of events) {
      push(event);
      await world.sleep(10);
    }
    await filtered.return();
  });
  expect(lines.pop()).toBe('closed');
  return lines.join(' ');
}

const each = (keys, value) => [...keys].map((key) => changed(key, value));

test.each([
  ['a seeded key leaves once', [['b']], each('abb', 'no'), '-b'],
  [
    'keys after an incomplete seed may be held',
    [['b', 'd', 'f']],
    each('acdeffg', 'no'),
    '-d -e -f -g',
  ],
  [
    'past the memory bound, every key may be held',
    [[]],
    [...each('abcde', 'yes'), ...each('az', 'no')],
    '+a +b +c +d +e -a -z',
  ],
  [
    'a failed seed is repeated with a gap',
    [unavailable, ['d']],
    each('abcd', 'no'),
    '-a -b gap -d',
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
