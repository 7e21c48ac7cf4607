import { expect, test } from '@jest/globals';
import { runAt } from '../../support/command.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { eventually } from '../../support/store.ts';
import { mustSend, userToken } from '../../support/user-requests.ts';
import { revert } from '../backup/revert-support.ts';
import { useImports } from './import-support.ts';

const sdl = `
  enum Kind { UP }
  type Person @model @allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)") {
    id: ID!  code: Int  email: String @unique @allow(to: [READ], when: "id == auth.sub")
  }
  type Note @model @allow(to: [READ, CREATE]) { id: ID! @generated  text: String }
  type Like @model @allow(to: [READ, CREATE]) {
    id: ID! @generated(from: ["by", "text"])  by: ID! @createdBy  text: String! @immutable
  }
  type Vote @model {
    id: ID! @generated(from: ["personId", "kind"])  personId: ID! @immutable  kind: Kind! @immutable
    person: Person @belongsTo(field: "personId", mustExist: true)
  }`;
const { load, push, run, save, edge } = useImports(sdl);
const people = [{ id: 'ada', code: 7, email: 'ada@example.com' }];
const asUser = async ({ url }) => ({
  env: { QUORATE_API_KEY: await userToken(url, { sub: 'bob' }) },
});

test("a user's import and export neither reveal nor erase a hidden field", async () => {
  await load('Person', people);
  const bob = await asUser(edge());
  const { out: input, err } = await run(['export', 'Person'], bob);
  expect([input.includes('@'), err]).toEqual([false, expect.stringMatching('exported as null')]);
  await expect(run(['import', 'Person'], { ...bob, input })).rejects.toThrow(
    /READ rules.*\nNothing/,
  );
  const own = await run(['import', 'Person'], { ...bob, input: 'id,email\nbob,bob@example.com\n' });
  expect(own).toMatchObject({ code: 0, err: expect.stringMatching('Cannot compare') });
});

test("a dry run refuses a user's rows whose IDs the gateway would set", async () => {
  const options = { ...(await asUser(edge())), input: 'text\nhello\n' };
  for (const model of ['Note', 'Like'])
    await expect(run(['import', model, '--dry-run'], options)).rejects.toThrow('Use an API key');
});

test('a credential that cannot read the parents needs --allow-orphans', async () => {
  const { createApiKey } = await mustSend(
    edge().url,
    'mutation { createApiKey(tenant: "demo", role: WRITER, keyspaces: ["Vote"]) { secret } }',
  );
  const options = {
    env: { QUORATE_API_KEY: createApiKey.secret },
    input: 'personId,kind\nnone,UP\n',
  };
  await expect(run(['import', 'Vote'], options)).rejects.toThrow('--allow-orphans');
  expect((await run(['import', 'Vote', '--allow-orphans'], options)).out).toMatch('"written":1');
});

test('a revert and a restore keep references, derived IDs, hidden fields and changed types', async () => {
  const configOf = ({ cluster }) => {
    const replicas = cluster.replicas.map(({ id, url }) => ({ id, url }));
    const signingKeys = ['a signing key for tests, long enough'];
    return [
      '--config',
      save(
        'quorate.json',
        JSON.stringify({ replicas, signingKeys, auth: { anonymousTenant: 'demo' } }),
      ),
    ];
  };
  const backUp = async (name) => {
    const file = `${save(name, '')}.backup`;
    await run(['backup', file, ...configOf(edge())]);
    return file;
  };
  const stateOf = (at) =>
    Promise.all(
      ['Person', 'Vote'].map(
        async (model) => (await runAt(at, ['export', model, '--columns'])).out,
      ),
    );
  await load('Person', people);
  await load('Vote', [{ personId: 'ada', kind: 'UP' }]);
  const old = await backUp('old');
  await push(sdl.replace('{ UP }', '{ YES @renamed(from: "UP") }').replace('Int', 'BigInt'));
  expect(await load('Vote', [{ personId: 'ada', kind: 'YES' }])).toMatchObject({ kept: 1 });
  const state = await stateOf(edge());
  expect(state.join()).toMatch(/"code":"7".*"kind":"YES"/s);

  for (const model of ['Person', 'Vote'])
    await mustSend(edge().url, `mutation { deleteRange(keyspace: "${model}") { deleted } }`);
  await revert(edge(), old, '--keyspace Vote --keyspace Person --allow-orphans');
  expect(await stateOf(edge())).toEqual(state);

  const other = await startRealEdge({}, { shared: true });
  try {
    await runAt(other, ['restore', await backUp('new'), ...configOf(other)]);
    await eventually(async () => expect(await stateOf(other)).toEqual(state));
    expect((await runAt(other, ['export', 'Person'], await asUser(other))).out).not.toMatch('ada@');
    for (const [input, refusal] of [
      ['personId,kind\neve,YES\n', 'does not exist'],
      ['id,personId,kind\n1,ada,YES\n', 'is derived'],
    ])
      await expect(runAt(other, ['import', 'Vote'], { input })).rejects.toThrow(refusal);
  } finally {
    await other.close();
  }
});

test('an export keeps the defaults that its records read as, in the same model and in a new one', async () => {
  const model = (name, fields) => `type ${name} @model { id: ID! name: String ${fields} }`;
  const withDefault = (name, value) => {
    const given = `@default(value: ${value})`;
    const fields = `isOpen: Boolean! ${given} boxes: [${name}Box!]`;
    return `${model(name, fields)} type ${name}Box { size: Int isFull: Boolean ${given} }`;
  };
  const base = sdl.replace('{ UP }', '{ YES @renamed(from: "UP") }').replace('Int', 'BigInt');
  await push(`${base} ${model('Old', 'boxes: [OldBox!]')} type OldBox { size: Int }`);
  await load('Old', [{ id: 'a', name: 'first', boxes: [{ size: 1 }] }]);
  await push(base + withDefault('Old', false));
  await push(base + withDefault('Old', true) + withDefault('Fresh', true));
  const { out } = await run(['export', 'Old']);
  expect(await load('Old', out)).toMatchObject({ written: 0, kept: 1 });
  for (const name of ['Old', 'Fresh']) {
    expect(await load(name, out.replace('first', 'second'))).toMatchObject({ written: 1 });
    const query = `{ it: ${name.toLowerCase()}(id: "a") { name isOpen boxes { isFull } } }`;
    expect((await mustSend(edge().url, query)).it).toEqual({
      name: 'second',
      isOpen: false,
      boxes: [{ isFull: false }],
    });
  }
});
