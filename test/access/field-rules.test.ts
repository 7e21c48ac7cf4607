import { describe, expect, test } from '@jest/globals';
import { withVisibleMembers } from '../../src/security/access/visible-members.ts';
import { admin, compile, withModels } from '../graphql/models/support.ts';
import { ada, bob, codeOf, follow, user, valuesOf } from './support.ts';

const keyspace = 'Profile';
const ref = { keyspace, key: 'ada' };
const boss = user('boss', { isAdmin: true });
const open = '@allow(to: [READ, CREATE, UPDATE, DELETE], when: "has(auth.sub)")';
const role = `role: String! @default(value: "MEMBER") @allow(to: [CREATE, UPDATE], when: "auth.isAdmin")`;
const own = '@allow(to: [READ], when: "id == auth.sub")';
const sdlOf = (fields, settings = 'conflicts: MERGE') => `
  type Team @model(minimumWriteLevel: LINEARIZABLE) ${open} { id: ID! members: [ID!] }
  type Profile @model(${settings}) @index(name: "byName", fields: ["name"]) ${open} { id: ID! name: String ${fields} }`;
const stored = async (store) => valuesOf(await store.get(admin, ref, {}))[0];
const mutate = async (run, as, field) =>
  (await run(`mutation { ${field} { __typename } }`, { as })).code ?? 'OK';

describe.each(['MERGE', 'SIBLINGS'])('with %s', (conflicts) => {
  const settings = `conflicts: ${conflicts}`;

  test('a rule for writing guards the writes that name its field', () =>
    withModels(sdlOf(role, settings), async ({ run, store }) => {
      const put = (as, key, value) =>
        codeOf(store.put(as, { keyspace, key, value, overwrite: true }, {}));
      for (const [as, field, code] of [
        [ada, 'createProfile(input: { id: "ada", role: "ADMIN" })', 'FORBIDDEN'],
        [ada, 'createProfile(input: { id: "ada" })', 'OK'],
        [boss, 'updateProfile(id: "ada", input: { role: "BANNED" })', 'OK'],
        [ada, 'updateProfile(id: "ada", input: { role: "MEMBER" })', 'FORBIDDEN'],
        [ada, 'updateProfile(id: "ada", input: { name: "Ada" })', 'OK'],
        [ada, 'upsertProfile(id: "ada", input: { role: "ADMIN" })', 'FORBIDDEN'],
        [ada, 'upsertProfile(id: "two", input: { role: "ADMIN" })', 'FORBIDDEN'],
        [ada, 'upsertProfile(id: "two", input: { name: "Two" })', 'OK'],
      ])
        expect([field, await mutate(run, as, field)]).toEqual([field, code]);
      const results = '{ results { error { code field } } }';
      const { data } = await run(
        `mutation {
          createProfiles(inputs: [{}, { role: "ADMIN" }]) ${results}
          updateProfiles(ids: ["ada"], input: { role: "ADMIN" }) ${results}
        }`,
        { as: ada },
      );
      const denied = { error: { code: 'FORBIDDEN', field: 'role' } };
      expect(data.createProfiles.results).toEqual([{ error: null }, denied]);
      expect(data.updateProfiles.results).toEqual([denied]);
      expect(await put(ada, 'ada', '{}')).toBe('FORBIDDEN');
      for (const value of ['{"r\\u006fle":"ADMIN"}', '{"role":"MEMBER","role":"ADMIN"}'])
        expect(await put(ada, 'new', value)).toBe('FORBIDDEN');
      expect(await put(ada, 'new', '{}')).toBe('OK');
      expect(await put(boss, 'new', '{"role":"ADMIN"}')).toBe('OK');
      expect(await stored(store)).toEqual({ name: 'Ada', role: 'BANNED' });
    }));

  test('a user cannot erase a hidden field by writing back what was read', () =>
    withModels(sdlOf(`email: String ${own}`, settings), async ({ run, store }) => {
      await store.put(ada, { ...ref, value: '{"email":"a@x"}' }, {});
      const { entry } = await store.get(bob, ref, {});
      const [{ value }, context] = [entry.live[0], store.contextOf(entry, bob)];
      expect(value).toBe('{"email":null}');
      await expect(store.put(bob, { ...ref, value, context }, {})).rejects.toThrow('Use an update');
      const swap = store.compareAndSet(bob, { ...ref, value, expect: { context } }, {});
      expect(await codeOf(swap)).toBe('FORBIDDEN');
      const update = (as, input) => mutate(run, as, `updateProfile(id: "ada", input: ${input})`);
      expect(await update(bob, '{ name: "A", email: null }')).toBe('FORBIDDEN');
      expect(await update(bob, '{ name: "A" }')).toBe('OK');
      expect(await stored(store)).toEqual({ name: 'A', email: 'a@x' });
      expect(await update(bob, '{ email: "b@x" }')).toBe('OK');
      expect(await update(ada, '{ email: null }')).toBe('OK');
    }));
});

test('no generic edit or outdated deletion removes a guarded field alone', () =>
  withModels(sdlOf(role), async ({ put, store }) => {
    await put(keyspace, 'ada', { role: 'BANNED' });
    const edit = (kind, path, value) =>
      codeOf(store.update(ada, { ...ref, changes: [{ kind, path, value }] }, {}));
    expect(await edit('unset', '/role', 'null')).toBe('FORBIDDEN');
    expect(await edit('set', '', '{}')).toBe('FORBIDDEN');
    const context = store.contextOf((await store.get(ada, ref, {})).entry, ada);
    expect(await edit('set', '/name', '"Ada"')).toBe('OK');
    await put(keyspace, 'ada', { role: 'BANNED', name: 'A' });
    await store.delete(ada, { ...ref, context }, {});
    expect(await stored(store)).toBeUndefined();
  }));

test('only a write whose field needs the stored record leaves its level', () =>
  withModels(
    `type Task @model ${open} { id: ID! @generated owner: ID! @createdBy title: String
      note: String @allow(to: [UPDATE], when: "value.owner == auth.sub")
      state: String @allow(to: [UPDATE], when: "value.state != 'DONE'") }`,
    async ({ run }) => {
      const created = await run('mutation { createTask(input: {}) { task { id } } }', { as: ada });
      const update = async (as, field) => {
        const args = `id: "${created.data.createTask.task.id}", input: { ${field}: "DONE" }, consistency: ONE`;
        const { data, errors } = await run(
          `mutation { updateTask(${args}) { receipt { level } } }`,
          { as },
        );
        return errors?.[0].extensions.field ?? data.updateTask.receipt.level;
      };
      expect([await update(bob, 'title'), await update(ada, 'note')]).toEqual(['ONE', 'ONE']);
      expect(await update(ada, 'state')).toBe('LINEARIZABLE');
      expect([await update(bob, 'note'), await update(ada, 'state')]).toEqual(['note', 'state']);
    },
  ));

test('an upsert with a derived ID keeps its level, and cannot write a guarded field', () =>
  withModels(
    `type Mark @model ${open} { id: ID! @generated(from: "owner") owner: ID! @createdBy ${role}
      note: String @allow(to: [READ], when: "value.owner == auth.sub") }`,
    async ({ run }) => {
      const upsert = (input) =>
        run(
          `mutation { upsertMark(input: ${input}, consistency: ONE) { receipt { level } mark { note role } } }`,
          { as: ada },
        );
      expect((await upsert('{ role: "ADMIN" }')).code).toBe('FORBIDDEN');
      for (const note of ['a', null])
        expect((await upsert(`{ note: ${JSON.stringify(note)} }`)).data.upsertMark).toEqual({
          receipt: { level: 'ONE' },
          mark: { note, role: 'MEMBER' },
        });
    },
  ));

const isMember = "auth.sub in get('Team', value.team).members";

test("a field's rule sees the earlier writes of a transaction", () =>
  withModels(
    sdlOf(
      `team: ID @allow(to: [READ], when: "${isMember}") @allow(to: [CREATE], when: "exists('Team', newValue.team)")`,
      'minimumWriteLevel: LINEARIZABLE',
    ),
    async ({ run }) => {
      const create = 'createProfile(input: { team: "t" }) { profile { team } }';
      expect((await run(`mutation @transaction { ${create} }`, { as: ada })).code).toBe(
        'FORBIDDEN',
      );
      const team = 'createTeam(input: { id: "t", members: ["ada"] }) { revision }';
      const { data } = await run(`mutation @transaction { ${team} ${create} }`, { as: ada });
      expect(data.createProfile.profile).toEqual({ team: 't' });
    },
  ));

test("the model's rules can use a private field, and a list then avoids its index", () =>
  withModels(
    `type Note @model @index(name: "byOwner", fields: ["owner"]) @allow(to: [READ], when: "value.owner == auth.sub") {
      id: ID! owner: ID @allow(to: [READ], when: "false") }`,
    async ({ run, put }) => {
      for (const owner of ['ada', 'bob']) await put('Note', owner, { owner });
      const { data } = await run('{ notes { totalCount nodes { id owner } } }', { as: ada });
      expect(data.notes).toEqual({ totalCount: 1, nodes: [{ id: 'ada', owner: null }] });
    },
  ));

test.each([
  ['id == auth.sub || auth.isAdmin', ['ada']],
  ['value.owner == auth.sub', ['ada', 'n1']],
  ["value.owner == auth.sub || id == 'n2'", ['ada', 'n1', 'n2']],
  ["value.owner != 'bob'", ['ada', 'n1']],
])('a list shows a field where %s', (when, ids) =>
  withModels(
    sdlOf(`owner: ID email: ID @allow(to: [READ], when: "${when}")`),
    async ({ run, put }) => {
      await put(keyspace, 'ada', { owner: 'ada', email: 'ada' });
      for (let n = 1; n < 10; n++)
        await put(keyspace, `n${n}`, { owner: n === 1 ? 'ada' : 'bob', email: `n${n}` });
      const { data } = await run('{ profiles { nodes { email } } }', { as: ada });
      expect(data.profiles.nodes.flatMap(({ email }) => email ?? [])).toEqual(ids);
    },
  ),
);

test('the masked text does not depend on the position, form or presence of a hidden member', () => {
  const model = compile(sdlOf(`email: JSON ${own} emails: JSON`)).models[1].shape;
  const masked = (value) =>
    withVisibleMembers({ keyspace: {}, live: [{ value }] }, model).live[0].value;
  const texts = ['"email"', '",}"', '":1,"', '-1.5e+3', '{"email":1}', '"\\"email\\":1,"'];
  for (const shown of [[], ...texts.map((text) => [`"emails":${text}`, `"name":${text}`])])
    for (const hidden of [[], ...texts.map((text) => [`"email":${text}`])])
      for (const at of [0, 1, 2])
        for (const comma of [',', ', '])
          expect(masked(`{${shown.toSpliced(at, 0, ...hidden).join(comma)}}`)).toBe(
            `{${[...shown, '"email":null']}}`,
          );
});

test('in a conflict, a field is hidden unless every version shows it', () =>
  withModels(
    sdlOf(
      'email: String @allow(to: [READ], when: "value.name == auth.sub")',
      'conflicts: SIBLINGS, resolve: UNION',
    ),
    async ({ run, put }) => {
      const read = async () =>
        (await run('{ profile(id: "ada") { email _meta { conflicts { email } } } }', { as: ada }))
          .text;
      for (const email of ['1@x', '2@x'])
        await put(keyspace, 'ada', { name: 'ada', email }, { overwrite: false });
      expect((await read()).match(/@x/g)).toHaveLength(3);
      await put(keyspace, 'ada', { name: 'bob', email: '3@x' }, { overwrite: false });
      expect((await read()).match(/"email":null/g)).toHaveLength(4);
    },
  ));

describe.each([
  ['a model', {}],
  ['a key', { key: 'ada' }],
  ['an index', { index: 'byName', equal: ['"Ada"'] }],
])('a subscriber to %s', (_title, args) => {
  /** `emailOfEvent` writes the record, and returns the field as its event has it. */
  const withFeed = (when, body) =>
    withModels(
      sdlOf(`team: ID until: DateTime email: String @allow(to: [READ], when: "${when}")`),
      async ({ world, services, put }) => {
        const until = new Date(services.clock.nowMs() + 20_000);
        const write = () => put(keyspace, 'ada', { name: 'Ada', team: 't', until, email: 'a@x' });
        await write();
        const subscribe = (as, after) =>
          follow({ feed: services.changes }, as, { keyspace, ...args, after });
        const take = await subscribe(bob);
        const eventsIn = async (ms, taking = take) => {
          await world.sleep(ms);
          return [...new Set(taking())];
        };
        const emailOfEvent = async () => {
          await write();
          expect(await eventsIn(5_000)).toContain('+ada');
          return valuesOf(take)[0].email;
        };
        const setMembers = (...members) => put('Team', 't', { members });
        const resume = (as) => subscribe(as, take.cursor);
        await body({ eventsIn, emailOfEvent, setMembers, resume });
      },
    );

  test.each([isMember, "auth.sub in get('Team', 't').members"])('follows %s', (when) =>
    withFeed(when, async ({ eventsIn, emailOfEvent, setMembers }) => {
      await setMembers('ada');
      expect(await eventsIn(5_000)).toEqual([]);
      await setMembers('bob');
      expect(await eventsIn(5_000)).toEqual(['gap']);
      expect(await emailOfEvent()).toBe('a@x');
      await setMembers();
      expect(await eventsIn(5_000)).toEqual(['gap']);
      await setMembers('bob');
      await eventsIn(5_000);
      await setMembers();
      expect(await emailOfEvent()).toBeNull();
    }),
  );

  test('gets a gap when the time hides a field', () =>
    withFeed('now < value.until', async ({ eventsIn, emailOfEvent }) => {
      expect(await eventsIn(15_000)).toEqual([]);
      expect(await eventsIn(10_000)).toEqual(['gap']);
      expect(await emailOfEvent()).toBeNull();
    }));

  test('resumes with a gap if new claims show a field', () =>
    withFeed('auth.isAdmin', async ({ eventsIn, resume }) => {
      expect(await eventsIn(1_000, await resume(bob))).not.toContain('gap');
      expect(await eventsIn(1_000, await resume(user('bob', { isAdmin: true })))).toContain('gap');
    }));
});
