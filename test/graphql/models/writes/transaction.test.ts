import { expect, test } from '@jest/globals';
import { admin, user, withModels } from '../support.ts';
import { owned } from './tasks.ts';

const sdl = `
  type Account @model(minimumWriteLevel: LINEARIZABLE) ${owned} {
    id: ID!  owner: ID!  balance: Int! @counter(min: 0)  name: String @unique
  }
  type Line @model(replication: LEADER, conflicts: SIBLINGS) @allow(to: [READ, CREATE, UPDATE]) {
    id: ID!  text: String!
  }
  type Note @model { id: ID!  text: String! }`;

const [ada, bob] = [user('ada'), user('bob')];
const add = (id, amount, args = '') =>
  `${id}: updateAccount(id: "${id}", input: { balance: { increment: ${amount} } } ${args}) { account { balance } }`;
const line = 'line: createLine(input: { text: "t" }) { id }';

function withBank(body) {
  return withModels(sdl, async (app) => {
    await app.put('Account', 'a', { owner: 'ada', balance: 10, name: 'taken' });
    await app.put('Account', 'b', { owner: 'ada', balance: 0 });
    await app.put('Account', 'c', { owner: 'bob', balance: 0 });
    const state = async () => {
      const { data } = await app.run(
        '{ accounts { nodes { balance } } lines { nodes { id } } notes { nodes { id } } }',
      );
      const balances = data.accounts.nodes.map(({ balance }) => balance);
      return { balances, others: data.lines.nodes.length + data.notes.nodes.length };
    };
    await body({ ...app, state });
  });
}

test('runs the selected fields as one transaction, and a retry repeats it', () =>
  withBank(async ({ run, there, state }) => {
    const query = `
      mutation ($amount: Int!, $key: String, $skips: Boolean!) @transaction(idempotencyKey: $key) {
        __typename ${add('a', -3)} ...credit ...credit
        ... on Mutation { ${line} second: createLine(input: { text: "t" }) { id } }
        skipped: deleteAccount(id: "a") @skip(if: $skips) { id }
      }
      fragment credit on Mutation { ${add('b', '$amount')} }`;
    const options = { as: ada, variables: { amount: 3, key: 'k', skips: true } };
    const { data, sessions } = await run(query, options);
    expect(data).toMatchObject({ a: { account: { balance: 7 } }, b: { account: { balance: 3 } } });
    expect(sessions).toHaveLength(1);
    expect((await there.run(query, options)).data).toEqual(data);
    expect(await state()).toEqual({ balances: [7, 3, 0], others: 2 });
  }));

test('concurrent transactions from two gateways all count', () =>
  withBank(async ({ run, there, state }) => {
    const query = `mutation @transaction { ${add('a', -1, 'timeoutMs: 9000')} ${add('b', 1)} }`;
    const replies = await Promise.all([run, there.run, run, there.run].map((send) => send(query)));
    expect(replies.flatMap(({ errors }) => errors ?? [])).toEqual([]);
    expect((await state()).balances).toEqual([6, 4, 0]);
  }));

test('concurrent transactions cannot cross the bound of a counter, and write nothing if they would', () =>
  withBank(async ({ run, there, state }) => {
    const query = `mutation @transaction { ${add('b', 4, 'timeoutMs: 9000')} ${add('a', -4)} }`;
    const sending = [run, there.run, run, there.run].map((send) => send(query, { as: ada }));
    const errors = (await Promise.all(sending)).flatMap((reply) => reply.errors ?? []);
    const message = expect.stringMatching(/field "a".*Must be at least 0/);
    expect(errors).toMatchObject([{ message }, { message }]);
    expect((await state()).balances).toEqual([2, 8, 0]);
  }));

test('a context is a check', () =>
  withBank(async ({ run, state }) => {
    const { context } = (await run('{ account(id: "b") { _meta { context } } }', { as: ada })).data
      .account._meta;
    const transfer = () =>
      run(`mutation @transaction { ${add('a', -1)} ${add('b', 1, `context: "${context}"`)} }`, {
        as: ada,
      });
    expect((await transfer()).errors).toBeUndefined();
    expect((await transfer()).errors[0].extensions).toMatchObject({
      code: 'CONFLICT',
      failedField: 'b',
    });
    expect((await state()).balances).toEqual([9, 1, 0]);
  }));

test('a failure writes nothing, and gives one error that names its field', () =>
  withBank(async ({ run, state }) => {
    const generic = 'x: put(keyspace: "Note", key: "n", value: { text: "t" }) { writeId }';
    const update = (args) => `x: updateAccount(${args}) { id }`;
    const limited = { ...admin, keyspaces: ['Account', 'Line'] };
    const note = 'x: createNote(input: { text: "t" }) { id }';
    const cases = [
      [update('id: "none", input: {}'), 'NOT_FOUND', 'does not exist'],
      [update('id: "c", input: {}'), 'NOT_FOUND', 'does not exist', ada],
      [update('id: "b", input: { owner: null }'), 'BAD_USER_INPUT', '"owner" must not be null'],
      [update('id: "b", input: { name: "taken" }'), 'UNIQUE_VIOLATION', 'this "name"'],
      [update('id: "a", input: {}'), 'BAD_USER_INPUT', 'Field "a" writes the same Account'],
      [update('id: "b", input: {}, idempotencyKey: "k"'), 'BAD_USER_INPUT', 'Move it to'],
      ['x: createAccount(input: { id: "b", owner: "ada" }) { id }', 'CONFLICT', 'already exists'],
      ['x: createAccount(input: { owner: "bob" }) { id }', 'FORBIDDEN', 'not allowed', ada],
      [note, 'BAD_USER_INPUT', '@model(minimumWriteLevel: LINEARIZABLE)'],
      [note, 'FORBIDDEN', 'does not have access', limited],
      [generic, 'BAD_USER_INPUT', 'use "transact"'],
    ];
    const expectRefusal = ({ data, errors }, code, text) => {
      expect(data).toBeNull();
      expect(errors).toMatchObject([
        {
          message: expect.stringContaining(text),
          extensions: { code, failedField: 'x', outcome: 'NONE' },
        },
      ]);
    };
    for (const [field, code, text, as] of cases)
      expectRefusal(
        await run(`mutation @transaction { ${add('a', -1)} ${line} ${field} }`, { as }),
        code,
        text,
      );
    expectRefusal(
      await run(`mutation @transaction { ${generic} ${line} }`),
      'BAD_USER_INPUT',
      'use "transact"',
    );
    expect(await state()).toEqual({ balances: [10, 0, 0], others: 0 });
    await run(`mutation { ${add('c', 1)} ${add('a', 1)} }`, { as: bob });
    expect((await state()).balances).toEqual([10, 0, 1]);
  }));

test('a transaction of one field applies once', () =>
  withBank(async ({ run, there, state }) => {
    for (const send of [run, there.run])
      await send(`mutation @transaction(idempotencyKey: "k") { ${add('a', 1)} }`, { as: ada });
    expect((await state()).balances).toEqual([11, 0, 0]);
  }));
