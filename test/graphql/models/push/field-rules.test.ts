import { expect, test } from '@jest/globals';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { targetsFor } from '../../../../src/data/schemas/pushes/model-state.ts';
import { planWrites } from '../../../../src/data/schemas/pushes/write-plan.ts';
import { follow, valuesOf } from '../../../access/support.ts';
import { baseSchema, clientOf, compile, servicesOf, user } from '../support.ts';
import { withGateways } from './support.ts';

const as = user('bob');
const open = '@allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)")';
const sdlOf = (fields) => `type Note @model ${open} { id: ID! name: String ${fields} }`;
const never = (to) => `@allow(to: [${to}], when: "auth.sub == 'nobody'")`;

test('rules follow a renamed field, reach open subscriptions, and stay out of the catalog', () =>
  withGateways(async ({ world, here }) => {
    await here.push(sdlOf('mail: String'));
    await here.put('Note', 'a', { mail: 'a@x' });
    const { services } = servicesOf(world.gateways[1]);
    const take = await follow({ feed: services.changes }, as, { keyspace: 'Note' });
    const { changes } = await here.push(sdlOf(`mail: String ${never('READ')}`));
    expect(changes.map(({ description }) => description)).toEqual([
      "Change who may READ Note.mail from any user that the model's rules allow to `auth.sub == 'nobody'`.",
    ]);
    expect(valuesOf(await services.store.get(as, { keyspace: 'Note', key: 'a' }, {}))).toEqual([
      { mail: null },
    ]);
    await world.sleep(5_000);
    expect(take()).toContain('gap');

    await here.push(sdlOf(`email: String @renamed(from: "mail") ${never('READ, UPDATE')}`));
    const [, { compiled }] = await here.state();
    const { run } = clientOf(createModelSchema(baseSchema, compiled), services);
    expect((await run('{ note(id: "a") { mail email } }', { as })).data.note).toEqual({
      mail: null,
      email: null,
    });
    const filtered = await run('{ notes(where: { mail: { eq: "a@x" } }) { totalCount } }', { as });
    expect(filtered.errors[0].message).toContain('"email" is private');
    const { errors } = await run(
      'mutation { updateNote(id: "a", input: { email: "" }) { revision } }',
      { as },
    );
    expect(errors[0].extensions).toMatchObject({ code: 'FORBIDDEN', field: 'email' });
    const { models } = await here.run('{ models { models } }', { as });
    expect(JSON.stringify(models)).not.toContain('nobody');
    expect(models[0].shape.fields.map(({ isPrivate }) => isPrivate)).toEqual([
      undefined,
      true,
      true,
    ]);
  }));

test("during a push, no field's rule trusts a field that users can write", () =>
  withGateways(async ({ here }) => {
    const trusting = (trusted, other) => `
      type Team @model ${open} { id: ID! ${trusted}: ID ${never('CREATE, UPDATE')} ${other}: ID }
      ${sdlOf(`email: ID @allow(to: [READ], when: "get('Team', 't').${trusted} == auth.sub")`)}`;
    await here.push(trusting('lead', 'boss'));
    const rulesOf = async (name) => (await here.keyspace(name)).model.fieldRules;
    const states = [];
    const change = here.directory.changeForPush.bind(here.directory);
    here.directory.changeForPush = async (...args) => {
      const result = await change(...args);
      states.push([await rulesOf('Team'), await rulesOf('Note')]);
      return result;
    };
    const [ofOldTeam] = [await rulesOf('Team'), await here.push(trusting('boss', 'lead'))];
    const isSafe = ([ofTeam, [{ when }]]) => ofTeam.some(({ field }) => when.includes(field));
    expect(states.map(isSafe)).toEqual([true, true, true, true]);
    // Control: a push without the interim step would pass through this state.
    expect(isSafe([ofOldTeam, await rulesOf('Note')])).toBe(false);
  }));

test.each([
  ['a removed field', '', '{ role: "OWNER" }'],
  ['a former default', `role: String! @default(value: "GUEST") ${never('CREATE')}`, '{}'],
])('a gateway with the previous schema cannot write %s', (_title, fields, input) =>
  withGateways(async ({ world, here }) => {
    const before = sdlOf(`role: String! @default(value: "ADMIN") ${never('CREATE')}`);
    await here.push(before);
    await here.push(sdlOf(fields), { force: true });
    const create = (compiled, given) =>
      clientOf(createModelSchema(baseSchema, compiled), servicesOf(world.gateways[0]).services).run(
        `mutation { createNote(input: ${given}) { revision } }`,
        { as },
      );
    expect((await create(compile(before), input)).code).toBe('CONTENDED');
    expect((await create((await here.state())[1].compiled, '{}')).errors).toBeUndefined();
  }),
);

test.each([
  ['CREATE, UPDATE', 'auth.isAdmin', 'any level'],
  ['UPDATE', 'value.owner == auth.sub', 'any level'],
  [
    'CREATE, UPDATE',
    'newValue.state != value.name',
    'any level; needs a majority where it writes `state`, whose own rule reads the record',
  ],
  [
    'READ',
    'value.name == auth.sub',
    'any level; needs a majority where it clears `state`, whose own rule reads the record',
  ],
])('the plan gives the level for a rule for %s when %s', (to, when, summary) => {
  const sdl = sdlOf(`owner: ID! @createdBy state: ID @allow(to: [${to}], when: "${when}")`);
  const { models } = compile(sdl.replace('id: ID!', 'id: ID! @generated(from: "owner")'));
  const [{ settings }] = targetsFor(models, [], { defaultFactor: 3 });
  const { writes, upserts } = planWrites(models, new Map([['Note', settings]]));
  expect([writes[1].summary, upserts[0].summary]).toEqual([summary, summary]);
});
