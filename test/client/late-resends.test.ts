import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { gql } from '@apollo/client';
import { useEntry, useOutbox } from '../../packages/client/src/react.ts';
import { createTypedWorld, mutations, outboxOf, sdl } from './typed-world.ts';
import { createWorld, finish, keyspaces, pass } from './world.ts';

let world;
afterEach(() => world.close());

const isWrite = ({ query }) => query.startsWith('mutation');
const unknown = expect.stringMatching(/It may have been applied/);

const clockErrors = [
  ['right', 0],
  ['ahead', 3_600_000],
  ['behind', -3_600_000],
];

/** Moves the device's clock or the cluster's forward, so that neither goes back. */
function misadjustClock(errorMs) {
  if (errorMs > 0) jest.setSystemTime(Date.now() + errorMs);
  world.gateway.clock.aheadMs = -errorMs;
}

/** An older gateway ignores the request for the time. */
function hideClusterTime() {
  const { execute } = world.gateway;
  world.gateway.execute = (tenant, request, ...rest) =>
    execute(
      tenant,
      request.extensions?.quorate?.time ? { ...request, extensions: {} } : request,
      ...rest,
    );
}

/** Lets a gateway apply a write whose response is lost, and then goes offline. */
async function loseResponse(write) {
  world.network.fate = (request) => isWrite(request) && { responseMs: 500 };
  const outcome = write();
  await pass(300);
  world.network.cut();
  await pass(500);
  world.network.fate = () => ({});
  return { outcome };
}

/** Like `loseResponse`, but no subscription reports the write either. */
function loseResponseAndEvents(write) {
  world.network.socketDelayMs = 1_000;
  return loseResponse(write);
}

/** Sends a write into a network that has only just failed, so that the client cannot know that it did not arrive. */
async function loseRequest(write) {
  world.network.isDown = true;
  const outcome = write();
  await pass(300);
  world.network.cut();
  return { outcome };
}

/** Sends a write to a proxy that reaches no gateway for eleven minutes. */
async function failAtProxy(write) {
  world.network.fate = () => ({ status: 502 });
  const outcome = write();
  await pass(11 * 60_000);
  world.network.cut();
  world.network.fate = () => ({});
  return { outcome };
}

/** Writes after the socket has closed. */
async function writeOffline(write) {
  world.network.cut();
  await pass(5_000);
  return { outcome: write() };
}

async function reconnectAfterAnHour({ outcome }) {
  jest.setSystemTime(Date.now() + 3_600_000);
  await pass(20_000);
  world.network.isDown = false;
  return finish(outcome);
}

describe('a typed mutation that is resent after an hour', () => {
  const schema = `${sdl} type Note @model { id: ID! @generated  text: String }`;
  const list = '{ tasks { nodes { id title } } }';
  const edit = (id, title) => [mutations.update, { id, input: { title } }];
  const create = [mutations.create, { input: { id: 'x', projectId: 'p', due: 1, title: 'mine' } }];
  const remove = (id) => [mutations.remove, { id }];
  const vote = (id) => [mutations.update, { id, input: { votes: { increment: 1 } } }];
  const upsert = [mutations.upsert, { id: 'x', input: { projectId: 'p', due: 1, title: 'mine' } }];
  const createA = [mutations.create, { input: { id: 'a', projectId: 'p', due: 1, title: 'new' } }];
  const twoFields = [
    `mutation { one: createTask(input: { id: "x", projectId: "p", due: 1, title: "mine" }) { id }
      two: updateTask(id: "a", input: { title: "mine" }) { id } }`,
  ];
  const titleOf = async (id) =>
    (await world.run('ann', `{ task(id: "${id}") { title } }`)).task?.title;

  async function start(options?, isLive = true) {
    world = await createTypedWorld(['ann'], 1, schema);
    world.network.restricted.add('ann');
    const client = world.connect(options);
    if (isLive) world.query(client, list);
    await world.writeFirst(client);
    await pass();
    return client;
  }

  test.each([
    ['replaces no newer value', loseResponse, edit('a', 'mine'), edit('a', 'new'), 'a', 'new'],
    ['does not undo an undo', loseResponse, edit('a', 'mine'), edit('a', null), 'a', null],
    ['replaces no created record', loseResponse, create, edit('x', 'new'), 'x', 'new'],
    [
      'yields to a change that may be an undo',
      loseRequest,
      edit('a', 'mine'),
      vote('a'),
      'a',
      null,
    ],
    ['is not applied again', loseResponse, edit('a', 'mine'), vote('b'), 'a', 'mine'],
    ['counts no vote twice', loseResponse, vote('a'), edit('a', 'new'), 'a', 'new'],
    [
      'yields to a change of its field',
      loseRequest,
      edit('a', 'mine'),
      edit('a', 'new'),
      'a',
      'new',
    ],
    ['deletes no new record', loseResponse, remove('a'), createA, 'a', 'new'],
  ])('%s', async (_name, fault, mine, theirs, id, title) => {
    const client = await start();
    const outbox = world.show(client, useOutbox);
    const pending = await fault(() => world.mutate(client, ...mine));
    await world.run('ann', ...theirs);
    const sent = world.network.requests.filter(isWrite).length;
    expect([await reconnectAfterAnHour(pending), await titleOf(id)]).toEqual([unknown, title]);
    expect(world.network.requests.filter(isWrite)).toHaveLength(sent);
    await pass();
    const { unsaved } = outbox.now.denied.find(({ key }) => key === id);
    if (mine[1]) expect(unsaved).toEqual(mine[1].input);
  });

  const createMany = [mutations.createMany, { inputs: [create[1].input] }];

  test.each([
    ['an update', edit('a', 'mine'), edit('a', null), 'a', null],
    ['a creation', create, remove('x'), 'x', undefined],
    ['an upsert', upsert, remove('x'), 'x', undefined],
    ['two fields', twoFields, remove('x'), 'x', undefined],
    ['a batch', createMany, remove('x'), 'x', undefined],
  ])('does not repeat %s that was undone unseen', async (_name, mine, theirs, id, title) => {
    const client = await start();
    const outbox = world.show(client, useOutbox);
    const pending = await loseResponseAndEvents(() => world.mutate(client, ...mine));
    expect(await titleOf(id)).toBe('mine');
    // A write after this long removes the idempotency record.
    await pass(20 * 60_000);
    await world.run('ann', ...theirs);
    await reconnectAfterAnHour(pending);
    await pass();
    expect(await titleOf(id)).toBe(title);
    expect(outbox.now.denied.find(({ key }) => key === id)).toMatchObject({
      unsaved: { title: 'mine' },
      error: { message: unknown },
    });
  });

  test('creates nothing after the tombstone of a deletion may have been purged', async () => {
    const client = await start();
    const pending = await loseRequest(() => world.mutate(client, ...create));
    jest.setSystemTime(Date.now() + 3_600_000);
    expect([await reconnectAfterAnHour(pending), await titleOf('x')]).toEqual([unknown, undefined]);
  });

  test('replaces no newer value after the clock was set back', async () => {
    const client = await start();
    const { outcome } = await loseResponse(() => world.mutate(client, ...edit('a', 'mine')));
    await world.run('ann', ...edit('a', 'new'));
    await pass(20 * 60_000);
    jest.setSystemTime(Date.now() - 18 * 60_000);
    world.gateway.clock.aheadMs = 18 * 60_000;
    world.network.isDown = false;
    expect([await finish(outcome), await titleOf('a')]).toEqual([unknown, 'new']);
  });

  test.each([
    ['an update of an unchanged record', loseRequest, edit('a', 'mine'), vote('b'), 'a', 'mine'],
    ['a deletion of an unchanged record', loseRequest, remove('a'), vote('b'), 'a', undefined],
    ['a creation that never arrived', loseRequest, create, vote('a'), 'x', 'mine'],
    ['a creation that a proxy failed', failAtProxy, create, vote('a'), 'x', 'mine'],
    ['an upsert that never arrived', loseRequest, upsert, vote('a'), 'x', 'mine'],
    ['two fields that never arrived', loseRequest, twoFields, vote('b'), 'x', 'mine'],
    [
      'an update that was made offline',
      writeOffline,
      edit('a', 'mine'),
      edit('a', 'new'),
      'a',
      'mine',
    ],
    ['a creation that was made offline', writeOffline, create, vote('a'), 'x', 'mine'],
  ])('is applied if it is %s', async (_name, fault, mine, theirs, id, title) => {
    const client = await start();
    const pending = await fault(() => world.mutate(client, ...mine));
    await world.run('ann', ...theirs);
    expect([await reconnectAfterAnHour(pending), await titleOf(id)]).toEqual(['OK', title]);
  });

  test.each([loseRequest, loseResponse])('keeps the edits of a creation: %p', async (fault) => {
    const client = await start();
    await fault(() => world.mutate(client, ...create));
    const outcome = world.mutate(client, ...edit('x', 'edited'));
    expect([await reconnectAfterAnHour({ outcome }), await titleOf('x')]).toEqual(['OK', 'edited']);
  });

  test('creates a record whose ID the client chose', async () => {
    const client = await start();
    const input = { projectId: 'p', due: 1, title: 'mine' };
    const pending = await loseRequest(() => world.mutate(client, mutations.create, { input }));
    expect(await reconnectAfterAnHour(pending)).toBe('OK');
    expect((await world.run('ann', list)).tasks.nodes).toHaveLength(7);
  });

  describe.each(clockErrors)('without a cached record, if the clock is %s,', (_clock, errorMs) => {
    test.each([
      ['is applied if the record is older', loseRequest, vote('b'), 'OK', 'mine'],
      ['is not applied again', loseResponse, vote('a'), unknown, 'mine'],
      ['replaces no newer value', loseResponse, edit('a', 'new'), unknown, 'new'],
    ])('%s', async (_name, fault, theirs, result, title) => {
      const client = await start({}, false);
      await pass(120_000);
      misadjustClock(errorMs);
      const pending = await fault(() => world.mutate(client, ...edit('a', 'mine')));
      await world.run('ann', ...theirs);
      expect([await reconnectAfterAnHour(pending), await titleOf('a')]).toEqual([result, title]);
    });
  });

  test('is applied if it was made after a query had failed', async () => {
    const client = await start({}, false);
    world.network.cut();
    await finish(client.query({ query: gql(list) }).catch(() => undefined));
    const outcome = world.mutate(client, ...edit('a', 'mine'));
    await pass();
    await world.run('ann', ...edit('a', 'new'));
    expect([await reconnectAfterAnHour({ outcome }), await titleOf('a')]).toEqual(['OK', 'mine']);
  });

  test.each([loseRequest, loseResponse])('creates a @generated record once: %p', async (fault) => {
    const client = await start();
    const note = 'mutation { createNote(input: { text: "mine" }) { id } }';
    expect(await reconnectAfterAnHour(await fault(() => world.mutate(client, note)))).toBe('OK');
    expect((await world.run('ann', '{ notes { nodes { id } } }')).notes.nodes).toHaveLength(1);
  });

  test('is applied if a gateway refused all its attempts before the first field', async () => {
    const client = await start();
    world.network.fate = (request) => isWrite(request) && { code: 'QUORUM_UNAVAILABLE' };
    const outcome = world.mutate(client, ...twoFields);
    await pass(10 * 60_000);
    world.network.fate = () => ({});
    expect([await finish(outcome), await titleOf('x')]).toEqual(['OK', 'mine']);
  });

  test('relies on a gateway to run no field after one that fails', async () => {
    const client = await start();
    await world.run('ann', ...create);
    expect(await finish(world.mutate(client, ...twoFields))).toBe('CONFLICT');
    expect(await titleOf('a')).toBeNull();
  });

  test('is not resent by a device that fell asleep between two quick attempts', async () => {
    const client = await start({ retry: { firstDelayMs: 4_000 } });
    world.network.fate = (request) => isWrite(request) && { isLost: true };
    const outcome = world.mutate(client, ...edit('a', 'mine'));
    await pass(300);
    world.network.fate = () => ({});
    await world.run('ann', ...edit('a', 'new'));
    expect([await reconnectAfterAnHour({ outcome }), await titleOf('a')]).toEqual([unknown, 'new']);
  });

  describe.each([
    ['set back', -18 * 60_000, true],
    ['set back to before the write', -3_600_000, true],
    ['set back, and the write has no cluster time', -18 * 60_000, false],
  ])('after 20 minutes without a page, if the clock was %s,', (_clock, shiftMs, isDated) => {
    test.each([
      ['counts no vote twice', loseResponseAndEvents, 2],
      ['counts a vote that never arrived', loseRequest, 1],
    ])('%s', async (_name, fault, votes) => {
      const [rows, tab] = [new Map(), { isClosed: false }];
      const credential = () => (tab.isClosed ? undefined : world.token);
      const client = await start({ credential, outbox: outboxOf(rows, tab) });
      await finish(world.mutate(client, ...edit('b', 'first')));
      await fault(() => world.mutate(client, ...vote('a')));
      tab.isClosed = true;
      client.stop();
      if (!isDated)
        for (const row of rows.values()) row.text = row.text.replace('SinceOnCluster', 'Other');
      await pass(20 * 60_000);
      // A write after this long removes the idempotency record.
      if (fault !== loseRequest) await world.run('ann', ...vote('a'));
      jest.setSystemTime(Date.now() + shiftMs);
      world.gateway.clock.aheadMs = -shiftMs;
      world.network.isDown = false;
      const next = world.connect({ outbox: outboxOf(rows, {}) });
      await finish(world.mutate(next, ...edit('b', 'next')));
      await pass();
      const { task } = await world.run('ann', '{ task(id: "a") { votes } }');
      expect([task.votes, rows.size]).toEqual([votes, 0]);
    });
  });

  /** Each gets the stored text, and returns whether the next page reaches an older gateway. */
  const undated = {
    'an older gateway responds': (text) => [text, true],
    'no gateway had reported the time': (text) => [text.replace(/(?<=SinceOnCluster":)\d+/, '0')],
    'an earlier release stored it': (text) => [
      text.replaceAll(/SinceOnCluster|(?<=")revision/g, 'Other'),
    ],
  };

  describe.each([
    ['an older gateway responds', 20],
    ['no gateway had reported the time', 20],
    ['an earlier release stored it', 40],
  ])('after a fast clock was corrected without a page, if %s,', (cause, minutes) => {
    test.each([
      ['resends no vote that was counted', loseResponseAndEvents, 0],
      ['resends a vote that never arrived', loseRequest, 1],
    ])('%s', async (_name, fault, resent) => {
      const [rows, tab] = [new Map(), { isClosed: false }];
      const credential = () => (tab.isClosed ? undefined : world.token);
      const client = await start({ credential, outbox: outboxOf(rows, tab) });
      misadjustClock(18 * 60_000);
      await finish(world.mutate(client, ...edit('b', 'first')));
      await fault(() => world.mutate(client, ...vote('a')));
      tab.isClosed = true;
      client.stop();
      const [row] = rows.values();
      const [text, isOlder] = undated[cause](row.text);
      row.text = text;
      await pass(minutes * 60_000);
      jest.setSystemTime(Date.now() - 18 * 60_000);
      world.gateway.clock.aheadMs = 0;
      if (isOlder) hideClusterTime();
      world.network.isDown = false;
      const sent = world.network.requests.length;
      await finish(
        world.mutate(world.connect({ outbox: outboxOf(rows, {}) }), ...edit('b', 'next')),
      );
      await pass();
      const { task } = await world.run('ann', '{ task(id: "a") { votes } }');
      const writes = world.network.requests.slice(sent).filter(isWrite);
      expect([task.votes, rows.size, writes.length - 1]).toEqual([1, 0, resent]);
    });
  });

  test.each([false, true])(
    'replaces no newer value if the clock was set back while the device slept (older gateway: %s)',
    async (isOlder) => {
      const client = await start();
      if (isOlder) hideClusterTime();
      const { outcome } = await loseResponse(() => world.mutate(client, ...edit('a', 'mine')));
      // The device's clock shows one minute of the twenty, and its monotonic clock none.
      jest.setSystemTime(Date.now() + 60_000);
      world.gateway.clock.aheadMs = 19 * 60_000;
      await world.run('ann', ...edit('a', 'new'));
      world.network.isDown = false;
      expect([await finish(outcome), await titleOf('a')]).toEqual([unknown, 'new']);
    },
  );

  test.each([
    ['is applied by a page that shows nothing', (text) => text, 'mine'],
    [
      'fails if an earlier release stored it',
      (text) => text.replaceAll(/"revision"/g, '"x"'),
      null,
    ],
  ])('after a reload %s', async (_name, rewrite, title) => {
    const [rows, tab] = [new Map(), { isClosed: false }];
    const credential = () => (tab.isClosed ? undefined : world.token);
    const client = await start({ credential, outbox: outboxOf(rows, tab) });
    await loseRequest(() => world.mutate(client, ...edit('a', 'mine')));
    tab.isClosed = true;
    client.stop();
    for (const row of rows.values()) row.text = rewrite(row.text);
    await reconnectAfterAnHour({ outcome: Promise.resolve() });
    await finish(world.mutate(world.connect({ outbox: outboxOf(rows, {}) }), ...edit('b', 'next')));
    await pass();
    expect([await titleOf('a'), rows.size]).toEqual([title, 0]);
  });
});

describe.each(Object.keys(keyspaces))('%s: a set that is resent after an hour', (keyspace) => {
  let outbox;

  async function start(key = 'k') {
    world = await createWorld([keyspace]);
    const client = world.connect();
    const first = await world.open(client, () => useEntry(keyspace, 'k'));
    // The first write also reads the keyspace's settings, and would wait for them instead of being sent.
    await finish(first.now.set({ by: 'nobody' }));
    outbox = world.show(client, useOutbox);
    const page = await world.open(client, () => useEntry(keyspace, key));
    return () => page.now.set({ by: 'me' });
  }

  test.each([
    ['replaces no newer value', () => world.put(keyspace, 'k', { by: 'them' }), [{ by: 'them' }]],
    ['brings back no deleted key', () => world.delete(keyspace, 'k'), []],
  ])('%s', async (_name, change, versions) => {
    const pending = await loseResponse(await start());
    await change();
    expect(await reconnectAfterAnHour(pending)).toBe(false);
    expect(await world.versions(keyspace, 'k')).toEqual(versions);
    await pass();
    expect(outbox.now.denied).toMatchObject([{ key: 'k', unsaved: { by: 'me' } }]);
  });

  test('brings back no new key that was deleted', async () => {
    const pending = await loseResponse(await start('new'));
    await pass(20 * 60_000);
    await world.delete(keyspace, 'new');
    expect(await reconnectAfterAnHour(pending)).toBe(false);
    expect(await world.versions(keyspace, 'new')).toEqual([]);
  });

  test.each(['k', 'new'])('is applied if the key "%s" is unchanged', async (key) => {
    expect(await reconnectAfterAnHour(await loseRequest(await start(key)))).toBe(true);
    expect(await world.versions(keyspace, key)).toEqual([{ by: 'me' }]);
  });
});

test.each([
  ['siblings', loseRequest, { a: 2, b: 0 }, false, [{ a: 2, b: 0 }]],
  ['siblings', loseResponse, undefined, false, [{ a: 1, b: 0 }]],
  ['newest', loseResponse, undefined, false, [{ a: 1, b: 0 }]],
  ['newest', loseRequest, { a: 2, b: 0 }, false, [{ a: 2, b: 0 }]],
  ['merge', loseRequest, { a: 0, b: 2 }, false, [{ a: 0, b: 2 }]],
  ['merge', loseResponse, undefined, false, [{ a: 1, b: 0 }]],
])(
  '%s: a late set after %p and the write %j',
  async (keyspace, fault, theirs, isSaved, versions) => {
    world = await createWorld([keyspace]);
    const page = await world.open(world.connect(), () => useEntry(keyspace, 'k'));
    await finish(page.now.set({ a: 0, b: 0 }));
    const pending = await fault(() => page.now.set({ a: 1, b: 0 }));
    if (theirs && keyspace === 'merge')
      await world.update(keyspace, 'k', [{ set: { path: '/b', value: theirs.b } }]);
    else if (theirs) await world.put(keyspace, 'k', theirs);
    expect(await reconnectAfterAnHour(pending)).toBe(isSaved);
    expect((await world.versions(keyspace, 'k')).toSorted((x, y) => x.a - y.a)).toEqual(versions);
  },
);

test('a key that was created offline is saved after an hour', async () => {
  world = await createWorld(['newest']);
  const client = world.connect();
  const page = await world.open(client, () => useEntry('newest', 'k'));
  await finish(page.now.set('online'));
  const added = await world.open(client, () => useEntry('newest', 'new'));
  expect(await reconnectAfterAnHour(await writeOffline(() => added.now.set('mine')))).toBe(true);
});

test.each([
  ['this release', (text) => text, 1],
  ['an earlier release', (text) => text.replace('SinceOnCluster', 'Other'), 0],
])('a late increment of an unread key that %s stored', async (_name, rewrite, added) => {
  world = await createWorld(['merge']);
  await world.put('merge', 'k', { n: 0 });
  await pass(120_000);
  const [rows, tab] = [new Map(), { isClosed: false }];
  const credential = () => (tab.isClosed ? undefined : world.token);
  const client = world.connect({ credential, outbox: outboxOf(rows, tab) });
  const page = await world.open(client, () => useEntry('merge', 'k'));
  const other = await world.open(client, () => useEntry('merge', 'other'));
  await finish(other.now.set(1));
  await loseRequest(() => page.now.update({ increment: { path: '/n', by: 1 } }));
  tab.isClosed = true;
  client.stop();
  for (const row of rows.values()) row.text = rewrite(row.text).replaceAll('"revision"', '"x"');
  await reconnectAfterAnHour({ outcome: Promise.resolve() });
  await world.open(world.connect({ outbox: outboxOf(rows, {}) }), () => useEntry('merge', 'other'));
  await pass(5_000);
  expect([await world.versions('merge', 'k'), rows.size]).toEqual([[{ n: added }], 0]);
});
