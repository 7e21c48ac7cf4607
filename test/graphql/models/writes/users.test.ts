import { describe, expect, test } from '@jest/globals';
import { user, withModels } from '../support.ts';
import { owned, withTasks } from './tasks.ts';

const [ada, bob] = [user('ada'), user('bob')];
const writableByAll = `
  @allow(to: [READ], when: "value.owner == auth.sub") @allow(to: [CREATE, UPDATE, DELETE])`;

describe.each(['conflicts: MERGE', 'conflicts: SIBLINGS'])('with %s', (settings) => {
  const merges = settings.includes('MERGE');
  const votes = (amount) => `votes: ${merges ? `{ increment: ${amount} }` : amount}`;

  test.each([
    ['only its owner may write', owned],
    ['anyone may write', writableByAll],
  ])('a hidden record that %s responds like an absent one', (_name, rules) =>
    withTasks(
      settings,
      async ({ here, there }) => {
        const probe = async () => [
          (await there.update('title: "b"', '', bob)).text,
          (await there.update(votes(2 ** 31 - 1), 'idempotencyKey: "k"', bob)).text,
          (await there.update('note: null', 'consistency: ONE', bob)).text,
          (await there.remove('', bob)).text,
        ];
        const absent = await probe();
        for (const text of absent) expect(text).toContain('NOT_FOUND');
        await here.create('id: "a", title: "t", owner: "ada", votes: 5', '', ada);
        expect(await probe()).toEqual(absent);
        expect((await there.update(votes(1), '', ada)).task).toMatchObject({
          title: 't',
          votes: merges ? 6 : 1,
        });
        expect((await there.remove('', ada)).code).toBeUndefined();
      },
      rules,
    ),
  );

  test('the rules decide a creation before its ID does, and a retry outlives access', () =>
    withTasks(
      settings,
      async ({ here, there }) => {
        const create = (owner, as) =>
          there.create(`id: "a", title: "t", owner: "${owner}"`, '', as);
        const refused = await create('ada', bob);
        expect(refused.code).toBe('FORBIDDEN');
        await create('ada', ada);
        expect((await create('ada', bob)).text).toBe(refused.text);
        expect((await create('bob', bob)).code).toBe('CONFLICT');
        for (const tasks of [here, there]) {
          const handedOver = await tasks.update('owner: "bob"', 'idempotencyKey: "k"', ada);
          expect(handedOver).toMatchObject({ code: undefined, task: null });
        }
        expect((await here.update('owner: "bob"', 'idempotencyKey: "l"', ada)).code).toBe(
          'NOT_FOUND',
        );
        const generated = (as) =>
          here.create(`title: "t", owner: "${as.claims.sub}"`, 'idempotencyKey: "k"', as);
        expect((await generated(ada)).task.id).not.toBe((await generated(bob)).task.id);
      },
      owned,
    ));
});

test('a reader who may not write is refused', () =>
  withTasks(
    '',
    async ({ here }) => {
      await here.create('id: "a", title: "t", owner: "ada"', '', ada);
      expect((await here.update('title: "b"', '', bob)).code).toBe('FORBIDDEN');
      expect((await here.remove('', bob)).code).toBe('FORBIDDEN');
      expect((await here.update('title: "b"', '', ada)).task.title).toBe('b');
    },
    `${owned} @allow(to: [READ])`,
  ));

test('a hidden record of a LAST_WRITE_WINS model is not found', () =>
  withModels(
    `type Dot @model(conflicts: LAST_WRITE_WINS) ${writableByAll} { id: ID! owner: ID! }`,
    async ({ run, put }) => {
      const update = (as) =>
        run('mutation { updateDot(id: "a", input: { owner: "bob" }) { id } }', { as });
      const absent = await update(bob);
      await put('Dot', 'a', { owner: 'ada' });
      expect(await update(bob)).toMatchObject({ code: 'NOT_FOUND', text: absent.text });
      expect((await update(ada)).code).toBeUndefined();
    },
  ));

test('a generic edit describes neither a hidden record nor its absence', () =>
  withTasks(
    '',
    async ({ run, put }) => {
      const increment = (as) =>
        run(
          'mutation { increment(keyspace: "Task", key: "a", path: "/votes", by: 5) { writeId } }',
          { as },
        );
      const absent = await increment(bob);
      await put('Task', 'a', { title: 't', owner: 'ada', votes: 2 ** 31 - 1 });
      expect(await increment(bob)).toMatchObject({ code: 'FORBIDDEN', text: absent.text });
      expect((await increment(ada)).errors[0].message).toContain('got 2147483652');
    },
    writableByAll,
  ));

test('a unique violation names the field, and the other record only to its readers', () =>
  withModels(
    `type Handle @model ${owned} { id: ID! owner: ID! name: String! @unique }`,
    async ({ run, there }) => {
      const claim = (send, id, as) =>
        send(
          `mutation { createHandle(input: { id: "${id}", owner: "${as.claims.sub}", name: "x" }) { id } }`,
          { as },
        );
      expect((await claim(run, 'first', ada)).code).toBeUndefined();
      const { errors, text } = await claim(there.run, 'second', bob);
      expect(errors[0].message).toContain('Another Handle already has this "name"');
      expect(errors[0].extensions).toMatchObject({
        code: 'UNIQUE_VIOLATION',
        field: 'name',
        fields: [{ path: 'name', message: 'This value is already taken.' }],
      });
      expect(text).not.toContain('"first"');
      expect((await claim(there.run, 'third', ada)).errors[0].extensions.existingKey).toBe('first');
    },
  ));
