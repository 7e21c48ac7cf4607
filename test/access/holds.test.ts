import { describe, expect, test } from '@jest/globals';
import { ada, admin, bob } from './support.ts';
import { equals, put, ref, valuesIn, withTransactions } from './transaction-support.ts';

const patient = { timeoutMs: 20_000 };

function hold({ store }, caller, names, ticket?) {
  const keys = names.map(ref);
  return store.snapshot(caller, { keys, hold: keys, ticket }, patient);
}

/** Adds 1 to each key, if the keys are as the snapshot found them. */
function addOne({ transact }, caller, names, snapshot) {
  const values = valuesIn(snapshot);
  const checks = names.map((name, at) => equals(name, values[at]));
  const writes = names.map((name, at) => put(name, values[at] + 1));
  return transact(caller, { checks, writes, ticket: snapshot.ticket }, patient);
}

const withKeys = (body) =>
  withTransactions(async (gateways) => {
    const { here, world } = gateways;
    await here.transact(admin, { writes: ['a', 'b', 'c'].map((name) => put(name, 0)) });
    /** Lets the work in the background finish, long before a hold would expire. */
    const isHeld = (name) => world.sleep(200).then(() => here.isLocked(name));
    await body({ ...gateways, isHeld });
  });

describe.each([
  ['two keys', ['a', 'b']],
  ['one key', ['a']],
])('a hold on %s', (_, names) => {
  test.each(['here', 'there'])('lets its commit (%s) pass a writer who came first', (side) =>
    withKeys(async (gateways) => {
      const { here, world, isHeld } = gateways;
      const held = await hold(here, admin, names);
      const rival = addOne(here, admin, names, { ...held, ticket: undefined });
      await world.sleep(50);
      expect((await addOne(gateways[side], admin, names, held)).applied).toBe(true);
      expect((await rival).applied).toBe(false);
      expect(await isHeld('a')).toBe(false);
    }),
  );

  test.each(['here', 'there'])('is released by a snapshot (%s) with its ticket', (side) =>
    withKeys(async (gateways) => {
      const { ticket } = await hold(gateways.here, admin, names);
      expect(await gateways.isHeld('a')).toBe(true);
      await gateways[side].store.snapshot(admin, { keys: names.map(ref), ticket }, {});
      expect(await gateways.isHeld('a')).toBe(false);
    }),
  );

  test('ends by itself, and its commit is then checked like any other', () =>
    withKeys(async ({ here, there, world, isHeld }) => {
      const held = await hold(here, admin, names);
      await world.sleep(1_000);
      expect(await isHeld('a')).toBe(false);
      await there.put(admin, 'a', 7, { overwrite: true });
      expect((await addOne(here, admin, names, held)).applied).toBe(false);
    }));
});

test('clients that hold and commit through any gateway all get their turn', () =>
  withKeys(async ({ here, there, world }) => {
    const random = world.randomFor('routing');
    const any = () => (random.next() < 0.5 ? here : there);
    const clients = Array.from({ length: 12 }, async (_, client) => {
      const names = ['a', 'b', 'c'].toSpliced(client % 3, 1);
      let held;
      for (let attempts = 1; ; attempts += 1) {
        held = await hold(any(), admin, names, held?.ticket);
        await world.sleep(client === 0 ? 200 : 10);
        if ((await addOne(any(), admin, names, held)).applied) return attempts;
      }
    });
    expect(Math.max(...(await Promise.all(clients)))).toBeLessThanOrEqual(3);
    expect(await here.stored('a', 'b', 'c')).toEqual([8, 8, 8]);
  }));

describe('a ticket', () => {
  const intentOn = async ({ store }, name) =>
    (await store.copies(admin, ref(name), {}))
      .map(({ cell }) => cell.siblings[0].intent)
      .find(Boolean);

  /** Returns the age of a hold that presents the ticket, and releases it. */
  async function ageWith(gateway, earlier) {
    const { ticket } = await hold(gateway, admin, ['a'], earlier);
    const { startedUs } = await intentOn(gateway, 'a');
    await gateway.store.snapshot(admin, { keys: [ref('a')], ticket }, {});
    return startedUs;
  }

  test('passes on the age of a hold that another writer broke, once', () =>
    withKeys(async ({ here, there, world }) => {
      const { ticket } = await hold(here, admin, ['a']);
      const intent = await intentOn(here, 'a');
      const { intents, cluster, directory } = world.gateways[1].assembled;
      const key = cluster.placeClientKey(await directory.require('t', 'app', Infinity), 'a');
      const startMs = intents.coordinator.clock.monotonicMs();
      await intents.finish(key, intent, {
        plan: { startMs, deadlineMs: startMs + 500 },
        abort: true,
      });
      expect(await ageWith(there, ticket)).toBe(intent.startedUs);
      expect(await ageWith(here, ticket)).toBeGreaterThan(intent.startedUs);
    }));

  test.each(['here', 'there'])('gains nothing (%s) after its commit', (side) =>
    withKeys(async (gateways) => {
      const { here } = gateways;
      const used = await hold(here, admin, ['a', 'b']);
      const { startedUs } = await intentOn(here, 'a');
      await addOne(here, admin, ['a', 'b'], used);
      // The rival's hold and the replay share a clock, so only the ticket could make the replay the older one.
      const next = await hold(gateways[side], admin, ['a', 'b']);
      const replay = addOne(gateways[side], admin, ['a', 'b'], { ...next, ticket: used.ticket });
      await gateways.world.sleep(200);
      expect((await addOne(gateways[side], admin, ['a', 'b'], next)).applied).toBe(true);
      expect((await replay).applied).toBe(false);
      expect(await ageWith(here, used.ticket)).toBeGreaterThan(startedUs);
    }),
  );

  test('is refused if it was changed, or belongs to another user', () =>
    withKeys(async ({ here }) => {
      const { ticket } = await hold(here, ada, ['users/ada/x']);
      for (const [caller, sent] of [
        [bob, ticket],
        [ada, ticket.replace('e.', 'e.AAAA')],
      ])
        await expect(
          here.transact(caller, { writes: [put('inbox/1', 1)], ticket: sent }),
        ).rejects.toMatchObject({ code: 'BAD_USER_INPUT', details: { field: 'ticket' } });
    }));
});

test('a USER holds only keys that they may write, one hold at a time, and a READER none', () =>
  withKeys(async ({ here, isHeld }) => {
    const posts = {
      own: { owner: 'ada' },
      open: { owner: 'bob', public: true },
      hidden: { owner: 'bob' },
    };
    for (const [id, post] of Object.entries(posts)) await here.put(admin, `posts/${id}`, post);
    expect((await hold(here, { ...admin, role: 'READER' }, ['a'])).ticket).toBeUndefined();
    for (const id of ['open', 'hidden', 'absent'])
      expect((await hold(here, ada, [`posts/${id}`])).ticket).toBeUndefined();

    const names = ['posts/own', 'users/ada/new', 'posts/open', 'posts/hidden'];
    const held = await hold(here, ada, names);
    expect(valuesIn(held)).toEqual([posts.own, null, posts.open, null]);
    expect(await Promise.all(names.map(isHeld))).toEqual([true, true, false, false]);
    expect((await hold(here, ada, ['users/ada/other'])).ticket).toBeUndefined();
    expect((await hold(here, bob, ['users/bob/other'])).ticket).toBeDefined();

    await here.transact(ada, { writes: [put('users/ada/new', 1)], ticket: held.ticket });
    expect(await isHeld('posts/own')).toBe(false);
    expect((await hold(here, ada, ['users/ada/other'])).ticket).toBeDefined();
  }));
