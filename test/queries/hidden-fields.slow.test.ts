// Like hidden-records.slow.test.ts, but the records are visible, and only their hidden fields change.

import { expect, test } from '@jest/globals';
import { verifyContext } from '../../src/data/service/signing/signed-values.ts';
import { admin, user, withModels } from '../graphql/models/support.ts';

const open = '@allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)")';

function sdlOf({ when, conflicts = 'MERGE', records = 'true' }) {
  const rule = when ? '@allow(to: [READ], when: "mayRead")' : '';
  return `
    extend schema @condition(name: "mayRead", is: "${when ?? 'true'}")
    type Team @model ${open} {
      id: ID! leads: [ID!] notes: NoteConnection! @hasMany(index: "byTeam") sent: NoteConnection! @hasMany(index: "bySender")
    }
    type Note @model(conflicts: ${conflicts}, maxValueBytes: 2000, minimumWriteLevel: LINEARIZABLE)
      @allow(to: [READ], when: "${records}") @allow(to: [CREATE, UPDATE])
      @index(name: "byTagAndRank", fields: ["tag", "rank"]) @index(name: "bySender", fields: ["senderId"])
      @index(name: "byTeam", fields: ["teamId"]) {
      id: ID! tag: String teamId: ID
      email: String @unique ${rule}
      text: String @searchable @check(maxLength: 100) ${rule}
      rank: Int @default(value: 7) ${rule}
      pin: Int @immutable ${rule}
      free: JSON ${rule}
      senderId: ID ${rule}
      sender: Team @belongsTo(field: "senderId", mustExist: true)
    }`;
}

const secret = {
  email: 'a@x',
  text: 'Fix it',
  rank: 9,
  pin: 1,
  senderId: 'u',
  free: { a: 'x'.repeat(100) },
};
const other = { email: 'b@x', rank: null, senderId: 'gone' };
const ofAda = { email: 'ada@x', rank: 3 };

const note = '{ id tag email text rank pin free senderId sender { id } }';
const entry = '{ current { value inConflict siblings { value } } }';
const [model, ref] = ['keyspace: "Note"', 'keyspace: "Note", key: "a"'];
const value = '{ tag: "a", teamId: "t", email: "b@x", rank: null, senderId: "gone" }';
const edit = (change) => `update(${ref}, changes: [${change}]) { entry ${entry} }`;

const subscriptions = [
  `noteChanged(id: "a") { __typename ... on NoteChanged { note ${note} } }`,
  `notesChanged(where: { tag: { eq: "a" } }) { __typename ... on NoteChanged { note ${note} } }`,
  `notesChanged(snapshot: true, where: { rank: { gt: 8 } }) { __typename ... on NoteChanged { note { id } } }`,
  `changes(${ref}, snapshot: true) { __typename ... on EntryChanged { entry ${entry} } }`,
];
const reads = [
  `note(id: "a") ${note}`,
  `a: note(id: "a") ${note} b: note(id: "b") ${note}`,
  `notes { nodes ${note} }`,
  `notes(where: { tag: { eq: "a" } }, orderBy: [{ tag: ASC }]) { totalCount nodes ${note} }`,
  `team(id: "t") { notes { nodes ${note} } }`,
  `_entities(representations: [{ __typename: "Note", id: "a" }]) { ... on Note ${note} }`,
  `get(${ref}) { entry ${entry} }`,
  `getMany(${model}, keys: ["a"]) { entries ${entry} }`,
  `snapshot(keys: [{ ${ref} }]) { entries ${entry} }`,
  `range(${model}) { nodes ${entry} }`,
  `find(${model}, index: "byTeam") { nodes ${entry} }`,
].map((field) => `{ ${field} }`);
const refusedReads = [
  'noteByEmail(email: "a@x") { id }',
  'notesByTagAndRank(tag: "a") { nodes { id } }',
  'notes(where: { not: { email: { eq: "a@x" } } }) { nodes { id } }',
  'notes(where: { id: { eq: "a" }, rank: { gt: 8 } }) { totalCount }',
  'notes(where: { text: { matches: "fix" } }) { nodes { id } }',
  'notes(where: { sender: { id: { eq: "u" } } }) { nodes { id } }',
  'notes(orderBy: [{ rank: ASC }]) { nodes { id } }',
  'notes(where: { id: { eq: "a" } }) { groups(by: rank) { key { rank } } }',
  'notes(where: { id: { eq: "a" } }) { aggregate { sum { rank } } }',
  'team(id: "u") { sent { nodes { id } } }',
  'teams(where: { sent: { some: { id: { eq: "a" } } } }) { nodes { id } }',
  'teams(where: { notes: { some: { id: { eq: "a" }, pin: { eq: 1 } } } }) { nodes { id } }',
  `find(${model}, index: "byEmail") { nodes { key } }`,
].map((field) => `{ ${field} }`);
const writes = [
  `{ updateNote(id: "a", input: { tag: "a" }) { note ${note} } }`,
  `@transaction { updateNote(id: "a", input: { tag: "a" }) { note ${note} } }`,
  `{ upsertNote(id: "a", input: { tag: "a" }) { note ${note} } }`,
  `{ updateNotes(ids: ["a"], input: { tag: "a" }) { results { note ${note} } } }`,
  `{ compareAndSet(${ref}, expect: { absent: true }, value: { rank: 1 }) { entry ${entry} } }`,
].map((rest) => `mutation ${rest}`);
const refusedWrites = [
  `transact(checks: [{ ${ref}, expect: { value: ${value} } }], writes: []) { applied }`,
  'updateNotes(where: { rank: { gt: 8 } }, input: { tag: "a" }) { results { id } }',
  'upsertNote(id: "a", input: { pin: 1 }) { __typename }',
  'createNote(input: { id: "c", email: "a@x" }) { __typename }',
  'updateNote(id: "a", input: { email: "a@x" }) { __typename }',
  'updateNote(id: "a", input: { senderId: "gone" }) { __typename }',
  `updateNote(id: "a", input: { tag: "${'x'.repeat(1_850)}" }) { __typename }`,
  edit('{ increment: { path: "/free/a", by: 1 } }'),
  `put(${ref}, value: { pin: 1, rank: 1 }, overwrite: true) { __typename }`,
].map((field) => `mutation { ${field} }`);

/** Returns Ada's response to each request, if the records `a` and `b` have these private fields. */
async function observe(variant, [a, b], as = user('ada')) {
  const seen = new Map();
  await withModels(sdlOf(variant), async ({ world, put, run, follow, store }) => {
    for (const id of ['t', 'u', 'gone'])
      await put('Team', id, { leads: id === 't' ? ['eve'] : ['ada'] });
    for (const [id, fields] of Object.entries({ a, b }))
      await put('Note', id, { ...fields, tag: 'a', teamId: 't' });
    await put('Note', 'ada', { ...ofAda, tag: 'ada', teamId: 'u' });
    await store.delete(admin, { keyspace: 'Team', key: 'gone' }, {});
    const { entry: found } = await store.get(as, { keyspace: 'Note', key: 'a' }, {});
    const context = verifyContext(
      world.gateways[0].assembled.signer,
      found,
      store.contextOf(found, as),
    );
    seen.set('context', JSON.stringify(context.fingerprints));
    for (const field of subscriptions) {
      const feed = await follow(`subscription { ${field} }`, { as });
      await run(writes[0]);
      seen.set(field, ((await feed.next?.()) ?? feed).text);
      await feed.close?.();
    }
    for (const request of [...reads, ...refusedReads, ...writes, ...refusedWrites]) {
      // A reader with more access fills the caches first.
      if (reads.includes(request)) await run(request, { as: user('eve') });
      seen.set(request, (await run(request, { as })).text);
    }
    seen.set('own', (await run('{ note(id: "ada") { email rank } }', { as })).text);
  });
  return seen;
}

async function explore(variant) {
  const [one, two] = [
    await observe(variant, [secret, other]),
    await observe(variant, [other, secret]),
  ];
  const split = Object.groupBy(one.keys(), (name) =>
    one.get(name) === two.get(name) ? 'same' : 'differing',
  );
  return { seen: one, ...split };
}

const isLead = "auth.sub in get('Team', value.teamId).leads";

test.each([
  { when: 'id == auth.sub' },
  { when: isLead },
  { when: "auth.sub in [value.tag, 'eve']", conflicts: 'SIBLINGS', records: 'has(value.tag)' },
])('hidden fields change no response, event or error: %j', async (variant) => {
  const { seen, differing = [] } = await explore(variant);
  expect(differing).toEqual([]);
  const failed = [...seen.keys()].filter((name) => seen.get(name)?.includes('"errors"'));
  expect(failed).toEqual([subscriptions[2], ...refusedReads, ...refusedWrites]);
  for (const request of refusedReads) expect(seen.get(request)).toContain('private');
  expect(seen.get(reads[0])).toContain('"email":null,"text":null,"rank":null');
  expect(JSON.parse(seen.get('own')).data.note).toEqual(ofAda);
});

test('a user whom the rule allows gets the fields on every path', async () => {
  const seen = await observe({ when: isLead }, [secret, other], user('eve'));
  const requests = [...subscriptions.toSpliced(2, 1), ...reads, ...writes];
  expect(requests.filter((request) => !seen.get(request).includes('"a@x"'))).toEqual([]);
});

test('control: without the rules, each of the requests shows the difference', async () => {
  expect((await explore({})).same).toEqual(['own']);
});
