import { expect, test } from '@jest/globals';
import { failure, withGateways } from '../push/support.ts';
import { user, withModels } from '../support.ts';

const team = (model = '') => `
  type Team @model${model} @allow(to: [READ, CREATE, UPDATE]) {
    id: ID!
    name: String
    members: [ID!]! @set @check(minItems: 1, maxItems: 3)
    colors: [String!] @check(maxItems: 1)
  }`;
const as = user('ada');
const edit = (input, more = '') =>
  `updateTeam(id: "t", input: ${input} ${more}) { receipt { level } team { members } }`;
const generic = (change) => `update(keyspace: "Team", key: "t", changes: [${change}]) { session }`;
const tooMany = [{ path: 'members', message: 'Must have at most 3 items.' }];
const tooFew = [{ path: 'members', message: 'Must have at least 1 item.' }];

test('a set stays within its limits on every path, and only its own changes need consensus', () =>
  withModels(team(), async ({ run, put }) => {
    await put('Team', 't', { members: ['a', 'b', 'c'] });
    for (const [field, fields] of [
      ['createTeam(input: {}) { id }', tooFew],
      ['put(keyspace: "Team", key: "u", value: {}) { session }', tooFew],
      [edit('{ members: { add: ["d"] } }'), tooMany],
      [edit('{ members: { remove: ["a", "b", "c"] } }'), tooFew],
      [generic('{ add: { path: "/members", value: "d" } }'), tooMany],
    ]) {
      const { errors } = await run(`mutation { ${field} }`, { as });
      expect([field, errors]).toMatchObject([field, [{ extensions: { outcome: 'NONE', fields } }]]);
    }
    const result = async (input) =>
      (await run(`mutation { ${edit(input, 'consistency: ONE')} }`, { as })).data.updateTeam;
    expect(await result('{ members: { add: ["a", "d"], remove: ["b"] } }')).toEqual({
      receipt: { level: 'LINEARIZABLE' },
      team: { members: ['a', 'c', 'd'] },
    });
    expect((await result('{ colors: ["red"] }')).receipt.level).toBe('ONE');
    const added = await run(`mutation { ${generic('{ add: { path: "/colors", value: "x" } }')} }`);
    expect(added.errors[0].message).toContain('declare it with @set');
  }));

test('concurrent additions at two gateways fill a set exactly', () =>
  withModels(team(), async ({ run, there, put }) => {
    await put('Team', 't', { members: ['a'] });
    const replies = await Promise.all(
      [run, there.run, run, there.run, run, there.run].map((send, n) =>
        send(`mutation { ${edit(`{ members: { add: ["m${n}"] } }`, 'consistency: ONE')} }`, { as }),
      ),
    );
    expect(replies.filter(({ errors }) => !errors)).toHaveLength(2);
    const { data } = await run('{ team(id: "t", consistency: ALL) { members } }');
    expect(data.team.members).toHaveLength(3);
  }));

test('a transaction that overfills a set writes nothing', () =>
  withModels(team('(minimumWriteLevel: LINEARIZABLE)'), async ({ run, put }) => {
    await put('Team', 't', { members: ['a', 'b', 'c'] });
    const { errors } = await run(
      `mutation @transaction { createTeam(input: { members: ["a"] }) { id } ${edit('{ members: { add: ["d"] } }')} }`,
      { as },
    );
    expect(errors[0].extensions).toMatchObject({ fields: tooMany, key: 't' });
    expect((await run('{ teams { totalCount } }')).data.teams.totalCount).toBe(1);
  }));

test('a push checks new limits against the stored records', () =>
  withGateways(async ({ here }) => {
    const note = (more) => `type Note @model { id: ID! tags: [ID!] ${more} }`;
    await here.push(note(''));
    await here.put('Note', 'long', { tags: ['a', 'b'] });
    await here.put('Note', 'short', { tags: ['a'] });
    const idsOf = async (more) => (await failure(here.push(note(more)))).details.problems[0].ids;
    expect(await idsOf('@check(maxItems: 1)')).toEqual(['long']);
    expect(await idsOf('owners: [ID!]! @set @check(minItems: 1)')).toEqual(['long', 'short']);
  }));
