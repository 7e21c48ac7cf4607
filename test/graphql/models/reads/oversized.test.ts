import { expect, test } from '@jest/globals';
import { user, withModels } from '../support.ts';
import { idsOf } from './board.ts';

const sdl = `
  type Person @model @allow(to: [READ], when: "true") {
    id: ID!
    name: String
    groups: GroupConnection! @hasMany(index: "byMember")
  }
  type Group @model(minimumWriteLevel: LINEARIZABLE)
    @index(name: "byMember", fields: ["members", "title"])
    @allow(to: [CREATE], when: "true")
    @allow(to: [READ], when: "auth.sub in value.members") {
    id: ID!
    title: String!
    members: [ID!]! @set
    aliases: [String!] @unique
  }`;

const others = (count) => Array.from({ length: count }, (_, nth) => `p${nth}`);
const create = `mutation ($input: CreateGroupInput!) @transaction { createGroup(input: $input) { id } }`;

test.each([
  ['101 members', { title: 'T', members: others(100) }],
  ['1,001 members', { title: 'T', members: others(1_000) }],
  ['a long title', { title: 'é'.repeat(3_000), members: [] }],
  ['a long title and 200 members', { title: 'é'.repeat(3_000), members: others(199) }],
])('queries, relations and live queries have a record with %s', (_name, { title, members }) =>
  withModels(sdl, async ({ put, run, follow }) => {
    const as = user('ada');
    const events = `subscription { groupsByMemberChanged(members: "bob", snapshot: true) {
      __typename ... on GroupChanged { group { id } } } }`;
    const live = await follow(events);
    await put('Person', 'ada', {});
    const input = { id: 'g', title, members: [...members, 'ada'] };
    expect((await run(create, { variables: { input } })).errors).toBeUndefined();
    const { data } = await run(
      `query ($title: String) {
        byTitle: groupsByMember(members: "ada", title: { eq: $title }) { nodes { id } }
        none: groupsByMember(members: "bob") { nodes { id } }
        person(id: "ada") { groups { nodes { id } } }
      }`,
      { as, variables: { title } },
    );
    expect([data.byTitle, data.none, data.person.groups].map(idsOf)).toEqual([['g'], [], ['g']]);

    const edit = (action) =>
      run(`mutation { updateGroup(id: "g", input: { members: { ${action}: ["bob"] } }) { id } }`);
    await edit('add');
    expect((await live.next()).event.group).toEqual({ id: 'g' });
    expect((await (await follow(events)).next()).event.group).toEqual({ id: 'g' });
    await edit('remove');
    expect((await live.next()).event.__typename).toBe('GroupLeft');
  }),
);

test.each([
  ['TOO_MANY_ELEMENTS', others(101)],
  ['TOO_LONG', ['x'.repeat(2_000)]],
])('a unique field refuses what it cannot claim: %s', (reason, aliases) =>
  withModels(sdl, async ({ run }) => {
    const { errors } = await run(create, { variables: { input: { title: 'T', aliases } } });
    expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', reason } }]);
  }),
);
