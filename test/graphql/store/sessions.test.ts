import { expect, test } from '@jest/globals';
import { resolveCall } from '../../../src/api/graphql/consistency-options.ts';
import { verifySession } from '../../../src/data/service/sessions/session-token.ts';
import { ada, codeOf } from '../../access/support.ts';
import { app, withStore, writer } from './support.ts';

const levels = { read: 'SESSION', write: 'SESSION' };

const keysIn = (signer, token) =>
  [...verifySession(signer, 't', token).floors.values()].map(({ key }) => key).toSorted();

/** Runs a write that only the first replica receives, and then replaces that replica with the other two. */
async function writeToLostReplica(world, write) {
  const [first, ...others] = world.servers;
  for (const server of others) server.crash();
  const result = await write();
  await world.sleep(100);
  first.crash();
  for (const server of others) server.recover();
  await world.sleep(5_000);
  return result;
}

test.each([
  ['store', (context) => context.store],
  ['asTenant', (context) => context.asTenant()],
])('a user never misses a write through %s, in this operation or the next', (_name, storeOf) =>
  withStore(async ({ start, world }) => {
    const first = start(ada, levels);
    const key = app('users/ada/order');
    await writeToLostReplica(world, () => storeOf(first).put({ ...key, value: 1 }));
    const next = start(ada, { ...levels, session: first.token() });
    for (const store of [first.store, first.asTenant(), next.store])
      expect(await codeOf(store.get(key))).toBe('SESSION_UNSATISFIED');
    expect((await start(ada, levels).store.get(key)).entry.exists).toBe(false);
  }),
);

test("a user's token lists no key of asTenant, but still covers its writes", () =>
  withStore(async ({ start, signer, world }) => {
    const { store, asTenant, token } = start(ada, levels);
    await store.put(app('users/ada/a', { value: 1 }));
    const [lagging, lost] = world.servers;
    lagging.crash();
    const written = await asTenant().put(app('secret', { value: 1 }));
    expect(written.session).toBe(token());
    expect(token()).toMatch(/^e\./);
    expect(keysIn(signer, token())).toEqual(['users/ada/a']);
    lost.crash();
    lagging.recover();
    await world.sleep(5_000);
    const read = (session) =>
      start(ada, { ...levels, session })
        .asTenant()
        .get(app('secret'));
    expect(await read(token())).toMatchObject({ entry: { value: 1 }, receipt: { required: 2 } });
    expect((await read(undefined)).receipt.required).toBe(1);
  }));

test("a user's token does not show whether a hidden key exists", () =>
  withStore(async ({ start }) => {
    await start(writer).store.put(app('coupons/real', { value: 1 }));
    const tokenAfter = async (principal, key) => {
      const { asTenant, token } = start(principal, { read: 'CAUSAL' });
      await asTenant().get(app(key));
      return token();
    };
    expect(await tokenAfter(ada, 'coupons/real')).toBe(await tokenAfter(ada, 'coupons/fake'));
    expect(await tokenAfter(writer, 'coupons/real')).not.toBe(
      await tokenAfter(writer, 'coupons/fake'),
    );
  }));

test('the token of a write without a quorum is still encrypted', () =>
  withStore(async ({ start, world }) => {
    const { asTenant, token } = start(ada, levels);
    await writeToLostReplica(world, () => asTenant().put(app('secret', { value: 1 })));
    expect(token()).toMatch(/^e\.[^,]+$/);
  }));

test('many concurrent writes leave a few tokens that cover all of them', () =>
  withStore(async ({ start, signer }) => {
    const { store, request, token } = start(writer, levels);
    const keys = Array.from({ length: 50 }, (_, index) => `k${index}`).toSorted();
    await Promise.all(keys.map((key) => store.put(app(key, { value: 1 }))));
    expect(request.outgoing.sessions.length).toBeLessThanOrEqual(8);
    expect(keysIn(signer, token())).toEqual(keys);
    await store.get(app('absent'));
    expect(request.outgoing.sessions).toHaveLength(1);
  }));

test('the tokens of the header, the directive and the call all add to the session', () =>
  withStore(async ({ start, signer }) => {
    const tokenOf = async (key) =>
      (await start(writer, levels).store.put(app(key, { value: 1 }))).session;
    const operation = `mutation @consistency(session: "${await tokenOf('directive')}")`;
    const { store, token } = start(writer, { operation, session: await tokenOf('header') });
    await store.get(app('absent', { session: await tokenOf('call') }));
    expect(keysIn(signer, token())).toEqual(['call', 'directive', 'header']);
  }));

test("a built-in mutation field continues from a plugin's write and from the directive", () =>
  withStore(async ({ start, signer }) => {
    const { session } = await start(writer, levels).store.put(app('directive', { value: 1 }));
    const { store, request, infoOf } = start(writer, { ...levels, operation: null });
    await store.put(app('plugin', { value: 1 }));
    const info = infoOf(`mutation @consistency(session: "${session}")`);
    const { options } = resolveCall('write', {}, { context: request, info });
    expect(keysIn(signer, options.session)).toEqual(['directive', 'plugin']);
  }));
