import { describe, expect, test } from '@jest/globals';
import { isInConflict } from '../../src/data/service/entry.ts';
import { verifyContext } from '../../src/data/service/signing/signed-values.ts';
import { servicesOf } from '../graphql/models/support.ts';
import { admin, withGateways } from '../graphql/models/push/support.ts';
import { ada, codeOf } from './support.ts';

const keyspace = 'Profile';
const ref = { keyspace, key: 'a' };
const visible = { name: 'Ada', home: { city: 'Oslo' }, trips: [{ city: 'Rome' }], free: { x: 1 } };
const stored = {
  ...visible,
  email: 'secret',
  home: { city: 'Oslo', code: 'secret' },
  trips: [{ city: 'Rome', code: 'secret' }],
};

const schemaOf = ({ settings = '', when = 'true', home = '' }, more = () => '') => `
  type Profile @model(minimumWriteLevel: LINEARIZABLE ${settings})
    @index(name: "byName", fields: ["name"])
    @allow(to: [READ, CREATE, UPDATE], when: "${when}") {
    id: ID! name: String! home: Place ${home} trips: [Place!] free: JSON ${more('email')}
  }
  type Place { city: String ${more('code')} }`;

/** Stores a record, and runs the body with a function that removes `email` and `code` from its model. */
function withProfile(model, body) {
  return withGateways(async ({ world, here }) => {
    await here.push(schemaOf(model, (name) => `${name}: String`));
    await here.put(keyspace, 'a', stored);
    const { store, changes } = servicesOf(world.gateways[1]).services;
    const remove = async () => {
      await here.push(schemaOf(model), { force: true });
      await world.sleep(1_000);
    };
    await body({ here, store, changes, remove });
  });
}

const valuesOf = (entry) => entry.live.map(({ value }) => JSON.parse(value));
const value = JSON.stringify(visible);

describe.each([
  ['an open model', {}],
  ['a rule on the value', { when: "value.name == 'Ada'" }],
  ['siblings', { settings: 'conflicts: SIBLINGS' }],
  ['an immutable object', { home: '@immutable' }],
])('with %s', (_title, model) => {
  test('a user reads only the declared members, and an API key reads all', () =>
    withProfile(model, async ({ here, store, remove }) => {
      await remove();
      const first = ({ entry, entries, edges, pages }) =>
        entry ?? entries?.[0] ?? (edges ?? pages[0].edges)[0].entry;
      const absent = { absent: true };
      const requests = {
        get: ref,
        getMany: { keyspace, keys: ['a'] },
        snapshot: { keys: [ref] },
        range: { keyspace },
        find: { keyspace, index: 'byName', equal: ['"Ada"'] },
        findEach: { keyspace, index: 'byName', queries: [{}] },
        compareAndSet: { ...ref, expect: absent, value },
        transact: { checks: [{ ...ref, expect: absent }], writes: [] },
      };
      for (const [kind, args] of Object.entries(requests))
        expect([kind, valuesOf(first(await store[kind](ada, args, {})))]).toEqual([
          kind,
          [visible],
        ]);
      const [each] = await store.getEach(ada, { keyspace, keys: ['a'] }, {});
      expect(valuesOf(each.entry)).toEqual([visible]);
      expect(await here.value(keyspace, 'a')).toEqual(stored);
    }));

  test('a user can write back what was read, and cannot test a guess', () =>
    withProfile(model, async ({ store, remove }) => {
      await remove();
      const check = (guess) => ({ ...ref, expect: { value: JSON.stringify(guess) } });
      const holds = async (caller, guess) =>
        (await store.transact(caller, { checks: [check(guess)], writes: [] }, {})).applied;
      expect([await holds(ada, stored), await holds(ada, visible)]).toEqual([false, true]);
      expect([await holds(admin, stored), await holds(admin, visible)]).toEqual([true, false]);
      const guessed = await store.compareAndSet(ada, { ...check(stored), value }, {});
      expect(guessed.applied).toBe(false);
      const changed = { ...visible, free: 2 };
      const context = store.contextOf(guessed.entry, ada);
      const put = await store.put(ada, { ...ref, context, value: JSON.stringify(changed) }, {});
      expect(valuesOf(put.entry)).toEqual([changed]);
    }));
});

test('events and snapshots have only the declared members, also in a subscription from before the push', () =>
  withProfile({}, async ({ store, changes, remove }) => {
    const nextValues = async (events) => {
      const { entry } = (await events.next()).value;
      return entry ? valuesOf(entry) : nextValues(events);
    };
    const early = await changes.subscribe(ada, { keyspace });
    await remove();
    const late = await changes.subscribe(ada, { keyspace, index: 'byName', snapshot: true });
    expect(await nextValues(late)).toEqual([visible]);
    const edit = { kind: 'set', path: '/home/city', value: '"Bonn"' };
    const { entry } = await store.update(ada, { ...ref, changes: [edit] }, {});
    for (const values of [valuesOf(entry), await nextValues(early), await nextValues(late)])
      expect(values).toEqual([{ ...visible, home: { city: 'Bonn' } }]);
    await Promise.all([early.return(), late.return()]);
  }));

test('a user cannot test a removed member with an index or an edit', () =>
  withProfile({}, async ({ here, store, changes, remove }) => {
    await here.store.createIndex(admin, keyspace, { name: 'byCode', fields: ['/home/code'] });
    const query = { keyspace, index: 'byCode', equal: ['"secret"'] };
    const open = await changes.subscribe(ada, query);
    await remove();
    const update = (kind, path, given) =>
      store.update(ada, { ...ref, changes: [{ kind, path, value: JSON.stringify(given) }] }, {});
    const attempts = [
      () => store.find(ada, query, {}),
      () => store.findEach(ada, { ...query, queries: [query] }, {}),
      () => changes.subscribe(ada, query),
      () => Array.fromAsync(open),
      () => update('remove', '/trips', stored.trips[0]),
      () => update('unset', '/email/x', null),
    ];
    for (const attempt of attempts)
      await expect(attempt()).rejects.toThrow('model Profile does not declare');
    expect((await store.find(admin, query, {})).edges).toHaveLength(1);
    expect(await codeOf(update('unset', '/email', null))).toBe('OK');
  }));

/** Stores one record for each of the removed values, and runs the body once `old` is removed. */
function withRemoved(settings, olds, body) {
  const sdlOf = (old) => `
    type Note @model(maxValueBytes: 1000 ${settings}) @allow(to: [READ, UPDATE], when: "true") {
      id: ID! text: String place: Place ${old}
    }
    type Place { city: String ${old} }`;
  return withGateways(async ({ world, here }) => {
    await here.push(sdlOf('old: JSON'));
    for (const [at, old] of olds.entries())
      await here.put('Note', `n${at}`, { text: '', old, place: { old } });
    await here.push(sdlOf(''), { force: true });
    await world.sleep(1_000);
    const { store } = servicesOf(world.gateways[1]).services;
    const refs = olds.map((_, at) => ({ keyspace: 'Note', key: `n${at}` }));
    const record = { action: 'update', shape: (await here.keyspace('Note')).model };
    const setText = (ref, text) => {
      const changes = [{ kind: 'set', path: '/text', value: JSON.stringify(text) }];
      return store.update(ada, { ...ref, changes, record }, {});
    };
    await body({ here, store, refs, setText });
  });
}

test.each(['', 'conflicts: SIBLINGS'])(
  'removed members take no room from a record (%s)',
  (settings) =>
    withRemoved(settings, [undefined, 'x'.repeat(450)], async ({ here, refs, setText }) => {
      const room = 1_000 - '{"text":"","place":{}}'.length;
      for (const ref of refs) {
        await setText(ref, 'y'.repeat(room));
        await expect(setText(ref, 'y'.repeat(room + 1))).rejects.toMatchObject({
          message: expect.stringContaining('1001 bytes'),
          details: { limit: 1_000, value: 1_001 },
        });
      }
      expect((await here.value('Note', 'n1')).old).toHaveLength(450);
    }),
);

test('the length of a context does not depend on removed members, and a put with it drops them', () =>
  withRemoved('', [undefined, true, { a: 1, b: { c: 2 } }], async ({ here, store, refs }) => {
    const summaries = new Set();
    for (const ref of refs) {
      const { entry } = await store.get(ada, ref, {});
      const context = store.contextOf(entry, ada);
      const keyspace = await here.keyspace('Note');
      const { signer } = here.assembled;
      summaries.add(
        JSON.stringify(verifyContext(signer, { ...ref, keyspace }, context).fingerprints),
      );
      await store.put(ada, { ...ref, context, value: '{"text":"new"}' }, {});
      expect(await here.value('Note', ref.key)).toEqual({ text: 'new' });
    }
    expect(summaries.size).toBe(1);
  }));

test('a user can see and resolve a conflict between versions that differ only in a removed member', () =>
  withGateways(async ({ world, here }) => {
    const sdlOf = (old) =>
      `type Note @model(conflicts: SIBLINGS) @allow(to: [READ, UPDATE], when: "true") { id: ID! text: String ${old} }`;
    const note = { keyspace: 'Note', key: 'n' };
    await here.push(sdlOf('old: Int'));
    for (const old of [1, 2])
      await here.store.put(admin, { ...note, value: JSON.stringify({ text: 'a', old }) }, {});
    await here.push(sdlOf(''), { force: true });
    await world.sleep(1_000);
    const { store } = servicesOf(world.gateways[1]).services;
    const { entry } = await store.get(ada, note, {});
    expect([isInConflict(entry), valuesOf(entry)]).toEqual([true, [{ text: 'a' }, { text: 'a' }]]);
    const record = { action: 'update', shape: entry.keyspace.model };
    const changes = [{ kind: 'set', path: '/text', value: '"b"' }];
    const context = store.contextOf(entry, ada);
    const updated = await store.update(ada, { ...note, changes, record, context }, {});
    expect(valuesOf(updated.entry)).toEqual([{ text: 'b' }]);
  }));

test('a user adds and removes the elements of a list as they appear', () =>
  withProfile({}, async ({ here, store, remove }) => {
    await remove();
    const tripsAfter = async (kind) => {
      const changes = [{ kind, path: '/trips', value: '{"city":"Rome"}' }];
      await store.update(ada, { ...ref, changes }, {});
      return (await here.value(keyspace, 'a')).trips;
    };
    expect(await tripsAfter('add')).toEqual(stored.trips);
    expect(await tripsAfter('remove')).toEqual([]);
  }));
