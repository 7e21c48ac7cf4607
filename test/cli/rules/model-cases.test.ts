import { expect, test } from '@jest/globals';
import { user, withModels } from '../../graphql/models/support.ts';
import { runAt } from '../../support/command.ts';
import { temporaryFiles } from './files.ts';

const { save } = temporaryFiles();
const sdl = `
  type Team @model @renamed(from: "Group") {
    id: ID!  lead: ID @renamed(from: "boss")  active: Boolean! @default(value: true)
  }
  type Note @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [READ], when: "value.isPublic || value.ownerId == auth.sub")
    @allow(to: [CREATE], when: "newValue.ownerId == auth.sub && newValue.isPublic")
    @allow(to: [UPDATE], when: "value.ownerId == auth.sub && newValue.isPublic")
    @allow(to: [DELETE], when: "get('Team', value.teamId).active && get('Team', value.teamId).lead == auth.sub") {
    id: ID!
    ownerId: ID! @createdBy
    isPublic: Boolean! @default(value: true)
    teamId: ID @renamed(from: "groupId")
    text: String
    secret: String @allow(to: [READ], when: "value.ownerId == auth.sub")
    pinned: Boolean @allow(to: [CREATE, UPDATE], when: "auth.sub == 'root'")
  }
  type Offer @model
    @allow(to: [READ], when: "value.until > timestamp('2030-01-01T00:00:00Z')")
    @allow(to: [CREATE], when: "newValue.price < 10") {
    id: ID!  until: DateTime  price: Decimal  code: ID @immutable
  }`;
save('schema.graphql', sdl);

const data = {
  Team: { red: { lead: 'lea' }, old: { lead: 'lea', active: false } },
  Note: {
    open: { ownerId: 'ada', teamId: 'red', secret: 's' },
    closed: { ownerId: 'ada', teamId: 'old', isPublic: false },
  },
  Offer: {
    late: { until: '2029-12-31T23:00:00-02:00' },
    early: { until: '2030-01-01T01:00:00+02:00' },
  },
};

const cases = [
  ['allow', 'eve READ Note open'],
  ['deny', 'eve READ Note closed'],
  ['allow', 'ada READ Note closed'],
  ['allow', 'ada READ Note open secret'],
  ['deny', 'eve READ Note open secret'],
  ['allow', 'eve CREATE Note a', { text: 'x' }],
  ['deny', 'eve CREATE Note b', { isPublic: false }],
  ['deny', 'eve CREATE Note c', { pinned: true }],
  ['allow', 'root CREATE Note d', { pinned: true }],
  ['allow', 'ada UPDATE Note open', { text: 'x' }],
  ['deny', 'ada UPDATE Note closed', { text: 'x' }],
  ['deny', 'ada UPDATE Note open', { pinned: true }],
  ['deny', 'eve UPDATE Note open', { text: 'x' }],
  ['deny', 'ada DELETE Note open'],
  ['deny', 'lea DELETE Note closed'],
  ['allow', 'lea DELETE Note open'],
  ['allow', 'eve READ Offer late'],
  ['deny', 'eve READ Offer early'],
  ['allow', 'eve CREATE Offer a', { price: '9.50' }],
  ['deny', 'eve CREATE Offer b', { price: '10.00' }],
].map(toCase);

function toCase([verdict, request, newValue]) {
  const [sub, operation, keyspace, key, field] = request.split(' ');
  return {
    name: request,
    auth: { sub },
    operation,
    keyspace,
    key,
    field,
    newValue,
    expect: verdict,
  };
}

/** The URL is invalid, so any attempt to reach a gateway would fail. */
function run(suite) {
  const file = save('cases.yaml', JSON.stringify({ schema: 'schema.graphql', data, ...suite }));
  return runAt({ origin: 'nowhere' }, ['rules', 'test', file]);
}

test('gives the cases the types, defaults, names and field rules of the models', async () => {
  expect(await run({ cases })).toEqual({
    code: 0,
    out: `${cases.length} cases passed.\n`,
    err: '',
  });
});

test('a gateway reaches the same verdicts', () =>
  withModels(sdl, async ({ run: send }) => {
    const literal = (input) => JSON.stringify(input).replace(/"(\w+)":/g, '$1:');
    for (const [model, records] of Object.entries(data))
      for (const [id, record] of Object.entries(records)) {
        const create = `mutation { create${model}(input: ${literal({ id, ...record })}) { id } }`;
        expect((await send(create)).errors).toBeUndefined();
      }
    const verdicts = [];
    for (const { name, auth, operation, keyspace, key, field = 'id', newValue } of cases) {
      const query = {
        READ: `{ result: ${keyspace.toLowerCase()}(id: "${key}") { seen: ${field} } }`,
        CREATE: `mutation { result: create${keyspace}(input: ${literal({ id: key, ...newValue })}) { seen: id } }`,
        UPDATE: `mutation { result: update${keyspace}(id: "${key}", input: ${literal({ ...newValue })}) { seen: id } }`,
        DELETE: `mutation { result: delete${keyspace}(id: "${key}") { seen: id } }`,
      }[operation];
      const { data: reply, code } = await send(query, { as: user(auth.sub) });
      // A record that the user may not read looks like a missing one.
      const refusal = code === undefined || code === 'NOT_FOUND' ? 'FORBIDDEN' : code;
      verdicts.push([name, reply?.result?.seen ? 'allow' : refusal]);
    }
    expect(verdicts).toEqual(
      cases.map((one) => [one.name, one.expect === 'allow' ? 'allow' : 'FORBIDDEN']),
    );
  }));

test.each([
  ['eve READ Note open secret', undefined, 'The rules of the field "secret" do not allow READ.'],
  [
    'ada UPDATE Note open',
    { pinned: true },
    'The rules of the field "pinned" do not allow UPDATE.',
  ],
  ['eve CREATE Note a', { ownerId: 'eve' }, '"ownerId" is set by the gateway (@createdBy)'],
  ['eve READ Note closed', undefined, 'value.isPublic || value.ownerId == auth.sub'],
])('explains why %s is denied', async (request, newValue, reason) => {
  const { code, out } = await run({ cases: [toCase(['allow', request, newValue])] });
  expect([code, out]).toEqual([3, expect.stringContaining(reason)]);
});

const denied = (request, newValue) => ({ cases: [toCase(['deny', request, newValue])] });

test.each([
  [denied('eve CREATE Note a', { txet: 'x' }), /cases\[0\].newValue: .*txet/],
  [denied('eve CREATE Note a', { isPublic: 'yes' }), /cases\[0\].newValue: .*isPublic/],
  [denied('eve CREATE Note a', { teamId: true }), /cases\[0\].newValue: .*teamId/],
  [denied('eve CREATE Offer a', { until: 'today' }), /cases\[0\].newValue: .*until/],
  [denied('eve CREATE Note a', 'text'), /must be a map of fields/],
  [denied('eve READ Note open secrte'), /must name a field of the model; got secrte/],
  [denied('eve READ Group red'), /must be a model \(.*Team.*\); got Group/],
  [
    { ...denied('eve READ Note a'), data: { Note: { a: { onwerId: 'x' } } } },
    /data.Note.a: .*onwerId/,
  ],
  [{ ...denied('eve READ Note a'), data: { Notes: {} } }, /data.Notes/],
  [{ ...denied('eve READ Note a'), data: { Group: {} } }, /data.Group/],
  [{ ...denied('eve READ Note a'), rules: {} }, /set exactly one of/],
  [{ ...denied('eve READ Note a'), schema: save('bad.graphql', 'type') }, /bad.graphql:1:5: /],
])('refuses a mistake instead of passing: %#', async (suite, message) => {
  await expect(run(suite)).rejects.toThrow(message);
});
