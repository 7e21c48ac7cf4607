import { expect, test } from '@jest/globals';
import { strand } from '../feed/stranded.ts';
import { ada, admin, bob, follow, user, withAccess } from './support.ts';

const rules = [
  { keys: '**', allow: ['READ'], when: "auth.sub in get('boards', value.board).users" },
];
const arrivals = ['hint', 'read repair', 'anti-entropy'];

/** Each policy meets each arrival, age and start of the feed. */
const cases = ['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'].flatMap((conflicts, first) =>
  [
    { ageMs: 15_000, isFollowed: true },
    { ageMs: 15_000, isFollowed: false },
    { ageMs: 300_000, isFollowed: true },
    { ageMs: 300_000, isFollowed: false },
  ].map((rest, at) => ({ conflicts, arrival: arrivals[(first + at) % 3], ...rest })),
);

test.each(cases)(
  'a change of access that reaches a quorum late causes a gap only for those it affects: %j',
  ({ conflicts, arrival, ageMs, isFollowed }) =>
    withAccess(
      async ({ world, here }) => {
        await world.createKeyspace('t', 'boards', { conflicts });
        await here.put(admin, 'b', { users: ['bob', 'cy'] }, { keyspace: 'boards' });
        await here.put(admin, 't', { board: 'b' });
        if (isFollowed) await follow(here, ada, { key: 'other' });
        const value = { users: ['ada', 'cy'] };
        const write = await strand(world, { keyspace: 'boards', key: 'b', value });
        await world.sleep(ageMs);
        const users = [ada, bob, user('cy'), user('stranger')];
        const open = await Promise.all(users.map((one) => follow(here, one, {})));
        const heard = () => open.map((take) => [...new Set(take())].join());
        await world.sleep(5_000);
        expect(heard()).toEqual(['', '', '', '']);
        await write[arrival]();
        await write.arrived;
        await world.sleep(2_000);
        expect(heard()).toEqual(['gap', 'gap', '', '']);
      },
      { rules },
      {},
      { withoutHints: arrival !== 'hint' },
    ),
);
