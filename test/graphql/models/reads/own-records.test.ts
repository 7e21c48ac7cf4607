import { expect, jest, test } from '@jest/globals';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { withGateways } from '../push/support.ts';
import { admin, baseSchema, clientOf, servicesOf, user, withModels } from '../support.ts';

const mine = 'value.owner == auth.sub';
const sdl = ({ when = mine, settings = '', fields = '"owner"' } = {}) => `
  type Folder @model @allow(to: [READ], when: "true") { id: ID! name: String notes: NoteConnection! @hasMany(index: "byFolder") }
  type Note @model${settings} @allow(to: [READ], when: "${when}")
    @index(name: "byOwner", fields: [${fields}]) @index(name: "byMember", fields: ["members"])
    @index(name: "byFolder", fields: ["folderId", "owner"]) {
    id: ID! owner: String! @caseInsensitive members: [ID!] rank: Int folderId: ID
  }`;
const as = user('ada');
const idsOf = ({ nodes }) => nodes.map(({ id }) => id).join(' ');
const sourcesOf = (reads) => [
  ...new Set(reads.splice(0).map(({ index, method }) => index ?? method)),
];

async function fill(put) {
  await put('Folder', 'f', {});
  for (const [at, owner] of ['ada', 'bob', 'ADA', 'ada', 'bob', 'ada'].entries())
    await put('Note', `n${at}`, {
      owner,
      rank: -at,
      folderId: 'f',
      members: at > 3 ? ['ada'] : [],
    });
}

test.each([
  [{}, 'n0 n3 n5', ['byOwner']],
  [{ fields: '"owner", "rank"', settings: '(conflicts: SIBLINGS)' }, 'n0 n3 n5', ['byOwner']],
  [{ when: `${mine} || auth.sub in value.members` }, 'n0 n3 n4 n5', ['byOwner', 'byMember']],
])(
  'lists, counts and groups read only the indexes that the rules choose: %j',
  (options, ids, indexes) =>
    withModels(sdl(options), async ({ put, run, reads }) => {
      await fill(put);
      const query = '{ notes { nodes { id } totalCount groups(by: folderId) { count } } }';
      const { notes } = (await run(query, { as })).data;
      const count = ids.split(' ').length;
      expect([idsOf(notes), notes.totalCount, notes.groups]).toEqual([ids, count, [{ count }]]);
      expect(sourcesOf(reads)).toEqual(indexes);
    }),
);

test('a relation filter adds the owner to its index range', () =>
  withModels(sdl(), async ({ put, run, reads }) => {
    await fill(put);
    const query = '{ folders(where: { notes: { some: {} } }) { nodes { id } } }';
    expect(idsOf((await run(query, { as })).data.folders)).toBe('f');
    expect(reads.find(({ index }) => index).equal).toEqual(['"f"', '"ada"']);
  }));

test('a list keeps the pages, cursors and errors of a range, also without its index', () =>
  withModels(sdl(), async ({ put, run, store }) => {
    await fill(put);
    // A prefix makes the list a range.
    const page = async (args) => {
      const selection = 'nodes { id } pageInfo { hasNextPage hasPreviousPage endCursor }';
      const { data, errors } = await run(`{ notes(${args}) { ${selection} } }`, { as });
      const { endCursor, ...info } = data?.notes?.pageInfo ?? {};
      return { endCursor, shown: errors?.[0].message ?? [idsOf(data.notes), info] };
    };
    const starts = [await page('first: 2'), await page('first: 2, prefix: "n"')];
    const all = starts.flatMap(({ endCursor }) =>
      ['first: 1, after', 'last: 1, before', 'first: 5, before', 'last: 5, after'].map(
        (args) => `${args}: "${endCursor}"`,
      ),
    );
    for (const hasIndex of [true, false]) {
      for (const args of [...all, 'first: 0', 'first: 3', 'first: 1001', 'after: "x"'])
        expect((await page(args)).shown).toEqual((await page(`${args}, prefix: "n"`)).shown);
      if (hasIndex) await store.dropIndex(admin, { keyspace: 'Note', index: 'byOwner' });
    }
  }));

test.each([
  [mine, undefined],
  [`has(auth.sub) && ${mine}`, 'FORBIDDEN'],
])('under %s, the error of a visitor is %s', (when, code) =>
  withModels(sdl({ when }), async ({ put, run }) => {
    await fill(put);
    for (const selection of ['totalCount', 'nodes { id }']) {
      const reply = await run(`{ notes { ${selection} } }`, { as: { ...as, claims: undefined } });
      expect([reply.code, /n\d|Count":[1-9]/.test(reply.text)]).toEqual([code, false]);
    }
  }),
);

test("the keyspace's rules count, and not those of a schema that is being replaced", () =>
  withModels(sdl({ when: 'auth.sub in value.members' }), async ({ put, run, compiled }) => {
    await fill(put);
    compiled.models.find(({ name }) => name === 'Note').rules = [
      { keys: '**', allow: ['READ'], when: mine },
    ];
    expect(idsOf((await run('{ notes { nodes { id } } }', { as })).data.notes)).toBe('n4 n5');
  }));

test('a subscription learns from the indexes which records its user can see', () =>
  withModels(
    sdl({ when: `${mine} || auth.sub in value.members` }),
    async ({ put, follow, world }) => {
      await fill(put);
      const range = jest.spyOn(world.gateways[0].assembled.store, 'range');
      const query = 'subscription { notesChanged { __typename ... on NoteLeft { id } } }';
      const events = await follow(query, { as });
      const first = events.next();
      await world.sleep(2_000);
      for (const id of ['n1', 'n2', 'n0']) await put('Note', id, { owner: 'eve' });
      expect((await first).event).toEqual({ __typename: 'NoteLeft', id: 'n0' });
      await put('Note', 'n4', { owner: 'eve' });
      expect((await events.next()).event).toEqual({ __typename: 'NoteLeft', id: 'n4' });
      expect(range).not.toHaveBeenCalled();
      await events.close();
    },
  ));

function limitedTo(scannedRecords, { services, schema }) {
  const { clock } = services;
  const queryLimits = { ...services.admission.queryLimits, scannedRecords };
  const admission = new Admission({ clock, quotaOf: () => ({}), queryLimits });
  return clientOf(schema, { ...services, admission, random: { next: () => 0 } }).run;
}

test('a user with too many records to sort gets them from a scan in order', () =>
  withModels(sdl({ fields: '"owner", "rank"' }), async (world) => {
    await fill(world.put);
    const query = '{ notes(where: { folderId: { ne: "x" } }) { nodes { id } } }';
    expect(idsOf((await limitedTo(10, world)(query, { as })).data.notes)).toBe('n0 n3 n5');
    expect(sourcesOf(world.reads)).toEqual(['byOwner', 'range']);
  }));

test('the scan limit neither shortens plain lists nor makes them fail', () =>
  withModels(sdl(), async (world) => {
    await fill(world.put);
    const lists = ['a', 'b', 'c', 'd', 'e'].map((alias) => `${alias}: notes { nodes { id } }`);
    const { data } = await limitedTo(2, world)(`{ ${lists.join(' ')} }`, { as });
    expect(Object.values(data).map(idsOf)).toEqual(Array(5).fill('n0 n3 n5'));
  }));

test('the owner can be a renamed field, with a default that older records lack', () =>
  withGateways(async ({ world, here }) => {
    const owned = (name, more = '') => `
      type Note @model @index(name: "byOwner", fields: ["${name}"]) @allow(to: [READ], when: "value.${name} == auth.sub") {
        id: ID! rank: Int ${name}: ID! @default(value: "ada") ${more}
      }`;
    await here.push('type Note @model { id: ID! rank: Int }');
    await here.put('Note', 'old', {});
    await here.push(owned('owner'));
    for (const owner of ['ada', 'bob']) await here.put('Note', owner, { owner });
    await here.push(owned('author', '@renamed(from: "owner")'));
    await world.sleep(10_000);
    const { compiled } = await here.schemas.reload('t');
    const { services, reads } = servicesOf(world.gateways[0], { schemas: here.schemas });
    const { run } = clientOf(createModelSchema(baseSchema, compiled), services);
    expect(idsOf((await run('{ notes { nodes { id } } }', { as })).data.notes)).toBe('ada old');
    expect(sourcesOf(reads)).toEqual(['byOwner']);
  }));

test('a visible record with an object in place of a list keeps its place', () =>
  withModels(
    sdl({ when: 'auth.sub in value.members' }),
    async ({ world, compiled, put, run }) => {
      const { directory, indexBuilder } = world.gateways[0].assembled;
      const model = compiled.models.find(({ name }) => name === 'Note').shape;
      for (const name of ['ada', 'bob'])
        await put('Note', name, { owner: name, members: { [name]: true } });
      await directory.changeForPush('t', 'Note', (record) => ({
        ...record,
        version: record.version + 1,
        settings: { ...record.settings, model, modelIndexes: ['byMember'] },
      }));
      await indexBuilder.sweep();
      await world.sleep(5_000);
      for (const args of [
        'prefix: "a"',
        'first: 5',
        'where: { id: { eq: "ada" }, members: { has: "ada" } }',
      ]) {
        const { data, code } = await run(`{ notes(${args}) { totalCount nodes { id } } }`, { as });
        expect([data.notes, code]).toEqual([{ totalCount: 1, nodes: [null] }, 'INVALID_RECORD']);
      }
    },
    { validatesWrites: false },
  ));
