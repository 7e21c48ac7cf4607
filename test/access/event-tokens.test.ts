import { expect, test } from '@jest/globals';
import { verifySession } from '../../src/data/service/sessions/session-token.ts';
import { ada, admin, follow, withAccess } from './support.ts';

const rules = [{ keys: '**', allow: ['READ'], when: 'value.owner == auth.sub' }];

/** Writes the key "a" from twelve full sessions. The body gets the keys that those have written before. */
function withSiblings(owner, body) {
  const run = async (setup) => {
    const { world, here } = setup;
    const dependencies = [];
    const put = (key, session) =>
      here.call('put')(
        admin,
        { key, value: JSON.stringify({ owner }) },
        { level: 'CAUSAL', session },
      );
    for (let writer = 0; writer < 12; writer += 1) {
      let session;
      for (let at = 0; at < 8; at += 1) {
        dependencies.push(`${writer}-${at}-`.padEnd(500, 'x'));
        ({ session } = await put(dependencies.at(-1), session));
      }
      await put('a', session);
    }
    await world.sleep(1_000);
    await body({ ...setup, dependencies });
  };
  return withAccess(run, { rules, conflicts: 'SIBLINGS' });
}

const snapshot = { key: 'a', snapshot: true };

async function firstChange({ feed }, caller) {
  for await (const event of await feed.subscribe(caller, { keyspace: 'app', ...snapshot }))
    if (event.__typename !== 'FeedBookmark') return event;
}

test.each([admin, ada])(
  'an event for $role has a token that fits, and covers all siblings',
  (caller) =>
    withSiblings('ada', async ({ world, here, there, dependencies }) => {
      const { session, entry } = await firstChange(here, caller);
      expect(entry.live).toHaveLength(12);
      expect(session.length).toBeLessThanOrEqual(8_194);
      expect(session.startsWith('e.')).toBe(caller === ada);
      const { isPartial, floors } = verifySession(world.gateways[0].assembled.signer, 't', session);
      expect([isPartial, [...floors.values()].at(-1).key]).toEqual([true, 'a']);
      const { receipt } = await there.get(caller, dependencies[0], { level: 'SESSION', session });
      expect(receipt.required).toBe(2);
    }),
);

test('subscribers share the reads that make a token fit', () =>
  withSiblings('ada', async ({ world, here, dependencies }) => {
    const { session } = await firstChange(here, admin);
    world.network.isBlocked = (_process, key) => dependencies.includes(key);
    expect((await firstChange(here, admin)).session).toBe(session);
  }));

test.each([
  ['a gap replaces the event', 'ada', ['gap', '+b'], ['+a', '+b']],
  ['a hidden key causes no gap', 'bob', ['+b'], ['+b']],
])('while the dependencies are out of reach, %s', (_name, owner, during, after) =>
  withSiblings(owner, async ({ world, here, dependencies }) => {
    const take = await follow(here, ada, { from: 'a' });
    const observe = async () => {
      await world.sleep(10_000);
      take();
      for (const [key, name] of Object.entries({ a: owner, b: 'ada' })) {
        await here.put(admin, key, { owner: name }, { level: 'ONE' });
        await world.sleep(5_000);
      }
      return [...new Set(take())];
    };
    world.network.isBlocked = (_process, key) => dependencies.includes(key);
    expect(await observe()).toEqual(during);
    world.network.isBlocked = () => false;
    expect(await observe()).toEqual(after);
  }),
);
