import { describe, expect, test } from '@jest/globals';
import { ada, admin, follow, withAccess } from './support.ts';

const member = "auth.sub in get('members', value.board).users";
const rulesOf = (when) => [{ keys: '**', allow: ['READ'], when }];

/** Ada follows one task. Runs `steps` at four points between two polls, and returns what she heard. */
async function afterSteps({ when = member, boards = {}, settings, waitMs = 5_000 }, steps) {
  const heard = [];
  for (let offsetMs = 0; offsetMs < 400; offsetMs += 100)
    await withAccess(
      async ({ world, here, there }) => {
        let edits = 0;
        const set = async (key, users) => {
          const args = { keyspace: 'members', overwrite: true, level: 'QUORUM' };
          await there.put(admin, key, { users, edits: edits++ }, args);
          await world.sleep(20);
        };
        if (settings) await there.store.updateKeyspace(admin, 'members', settings);
        for (const [key, users] of Object.entries({ b: [], ...boards })) await set(key, users);
        await there.put(admin, 't', { board: 'b' });
        await world.sleep(3_000);
        const take = await follow(here, ada, {});
        await world.sleep(waitMs && waitMs + offsetMs);
        await steps({ set, there });
        await world.sleep(2_000);
        heard.push([...new Set(take())].join());
      },
      { rules: rulesOf(when) },
    );
  return [...new Set(heard)];
}

const briefly = (during, after) => async (tools) => {
  await tools.set('b', during);
  await tools.set('b', after);
};

describe('a subscriber gets a gap for access that lasts less than a poll', () => {
  test.each([
    ['a membership', {}, briefly(['ada'], ['bob'])],
    ['a removal', { boards: { b: ['ada'] } }, briefly([], ['bob', 'ada'])],
    ['a membership just after subscribing', { waitMs: 0 }, briefly(['ada'], [])],
    [
      'a membership in a keyspace without a feed',
      { settings: { minimumReadLevel: 'LINEARIZABLE' } },
      briefly(['ada'], []),
    ],
    [
      'a move between two teams',
      { when: `${member} || auth.sub in get('members', 'c').users`, boards: { b: ['ada'], c: [] } },
      async ({ set }) => {
        await set('b', []);
        await set('c', ['ada']);
      },
    ],
    [
      'a membership whose only task is deleted',
      {},
      async ({ set, there }) => {
        await set('b', ['ada']);
        await there.delete(admin, 't');
      },
    ],
    [
      'a rule',
      {},
      async ({ there }) => {
        for (const when of ['true', member])
          await there.store.updateKeyspace(admin, 'app', { rules: rulesOf(when) });
      },
    ],
  ])('%s', async (_title, setting, steps) => {
    expect(await afterSteps(setting, steps)).toEqual(['gap']);
  });
});

test.each([
  ['a stranger', {}, briefly(['bob'], [])],
  ['a member', { boards: { b: ['ada'] } }, briefly(['bob', 'ada'], ['ada'])],
  ['a new subscriber', { waitMs: 0 }, briefly(['bob'], [])],
  [
    'a stranger who could own a task',
    { when: `value.owner == auth.sub || ${member}` },
    briefly(['bob'], []),
  ],
])('%s hears nothing of the brief memberships of others', async (_title, setting, steps) => {
  expect(await afterSteps(setting, steps)).toEqual(['']);
});
