import { describe, expect, jest, test } from '@jest/globals';
import { Timetable } from '../../src/security/access/feed/timetable.ts';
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

test.each([
  [member, ''],
  [`value.owner == auth.sub || has(auth.sub) && ${member}`, ''],
  // Here the missing board ends her access, because an error is not negated.
  [`!(${member})`, 'gap'],
])('with the rule %s, the deletion of a board without her causes "%s"', async (when, heard) => {
  const steps = ({ there }) => there.delete(admin, 'b', { keyspace: 'members' });
  expect(await afterSteps({ when }, steps)).toEqual([heard]);
});

describe('access that only a merge of concurrent writes grants', () => {
  const both = (value) => `size(${value}) == 3`;
  const onRow = { when: both('value'), keyspace: 'app', key: 't' };
  const onLookup = { when: both("get('docs', value.kind)"), keyspace: 'docs', key: 'task' };

  /**
   * Two replicas get a write and then its successor, and the third gets a concurrent one. A read can merge the first
   * and the concurrent write, although no replica ever stores that state. Returns what Ada heard.
   */
  async function afterMerge(
    { when, keyspace, key },
    { args = {}, isOld = false, last = { shared: 1 }, caller = ada, resumes = false },
  ) {
    let heard;
    const body = async ({ world, here }) => {
      await world.createKeyspace('t', 'docs', { conflicts: 'MERGE' });
      await here.index('byKind', ['/kind']);
      if (keyspace === 'docs') await here.put(admin, 't', { kind: 'task' });
      const { cluster, directory, deps } = world.gateways[1].assembled;
      const found = await directory.reload('t', keyspace);
      const { ref, targets, convergence } = cluster.placeKey(found, key);
      const written = (actor, members, past = new Map()) => {
        const counter = deps.hybridClock.tick();
        const value = JSON.stringify({ kind: 'task', ...members });
        const version = {
          dot: { actor, counter },
          writeId: `w${counter}`,
          writtenAtUs: counter,
          value,
        };
        return { siblings: [{ ...version, past }], context: new Map([...past, [actor, counter]]) };
      };
      const store = async (places, next) => {
        for (const { replica } of places.map((place) => targets[place])) {
          const options = { deadlineMs: deps.clock.monotonicMs() + 1_000 };
          const { digest } = await replica.read(ref, options);
          await replica.swap(ref, { expected: digest, next }, options);
        }
        await world.sleep(50);
      };
      const created = written('one', {});
      await store([0, 1, 2], created);
      let first = written('one', { open: 1 }, created.context);
      const earlier = resumes && (await follow(here, caller, args));
      if (resumes) await world.sleep(70_000);
      if (resumes) first = written('one', { open: 1 }, created.context);
      if (isOld) await store([0, 1], first);
      await world.sleep(70_000);
      const take = await follow(here, caller, {
        ...args,
        after: earlier ? earlier.cursor : undefined,
      });
      await world.sleep(5_000);
      if (!isOld) await store([0, 1], (first = written('one', { open: 1 }, created.context)));
      const successor = written('one', {}, first.context);
      const concurrent = written('two', last, created.context);
      await store([0], successor);
      await store([2], concurrent);
      await store([0, 1, 2], convergence.join(successor, concurrent));
      await world.sleep(3_000);
      heard = [...new Set(take())].join();
    };
    await withAccess(body, { rules: rulesOf(when), conflicts: 'MERGE' });
    return heard;
  }
  const query = { index: 'byKind', equal: ['"task"'] };

  test.each([
    ['a lookup', onLookup, {}, 'gap'],
    ['a row of a range', onRow, {}, 'gap'],
    ['a named key', onRow, { keys: ['t'] }, 'gap'],
    ['a row of a query', onRow, query, 'left t'],
  ])('is noticed for %s', async (_title, rule, args, event) => {
    expect(await afterMerge(rule, { args })).toBe(event);
    expect(await afterMerge(rule, { args, isOld: true })).toMatch(/gap|left t/);
    expect(await afterMerge(rule, { args, last: {} })).toBe('');
  });

  test('is noticed if the merge is too long for one step', async () => {
    const last = { shared: 'x'.repeat(10_000) };
    expect(await afterMerge(onRow, { args: query, last })).toBe('left t');
  });

  test('causes a gap if one of the writes is from before a resume', async () => {
    const args = { reportsSkipped: true };
    expect(await afterMerge(onRow, { args, caller: admin, isOld: true, resumes: true })).toMatch(
      /gap/,
    );
  });
});

test('a view that is replaced without a gap still follows the board of a deleted task', () =>
  withAccess(
    async ({ world, here }) => {
      await here.put(admin, 't', { board: 'b' });
      await world.sleep(3_000);
      const take = await follow(here, ada, {});
      await here.delete(admin, 't');
      await world.sleep(12_000);
      const hasEnded = jest.spyOn(Timetable.prototype, 'hasEnded', 'get').mockReturnValueOnce(true);
      await world.sleep(3_000);
      hasEnded.mockRestore();
      expect(take()).toEqual([]);
      await here.put(admin, 'b', { users: ['ada'] }, { keyspace: 'members' });
      await world.sleep(2_000);
      expect(take()).toEqual(['gap']);
    },
    { rules: rulesOf(`${member} || timestamp(value.opensAt) <= now`) },
  ));
