// Like the second property of oracle.slow.test.ts, but with a schema in which the rules choose the index.

import { expect, test } from '@jest/globals';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { admin, clientOf, user, withModels } from '../graphql/models/support.ts';
import { runSeed } from '../support/seed.ts';
import { diceOf } from './oracle/schemas.ts';

const mine = 'value.owner == auth.sub';
const sdlOf = ({ when, conflicts = 'MERGE', owner = '' }) => `
  type Note @model(conflicts: ${conflicts}) @allow(to: [READ], when: "${when}")
    @index(name: "byOwner", fields: ["owner", "tag"]) @index(name: "byMember", fields: ["members"]) {
    id: ID! owner: String! ${owner} members: [ID!] tag: String isBanned: Boolean!
    title: String! @searchable @check(maxLength: 100)
  }`;

const page = 'nodes { id } pageInfo { hasNextPage hasPreviousPage }';
const selections = [
  page,
  'totalCount',
  'totalCount(upTo: 3)',
  'totalCount(upTo: 50)',
  'groups(by: tag) { key { tag } count }',
];
const queries = [
  'first: 4',
  'last: 12',
  'first: 4, orderBy: [{ tag: DESC }]',
  'where: { tag: { eq: "a" } }',
  'first: 2, where: { title: { matches: "fix bui" } }',
].flatMap((args) => selections.map((selection) => `{ notes(${args}) { ${selection} } }`));

/** Returns the queries whose response to Ada differs from an ADMIN's before there were hidden records. */
async function explore(variant, spoil = (store) => store) {
  const dice = diceOf(seededRandom(runSeed));
  const found = { differing: [], methods: new Set() };
  await withModels(sdlOf(variant), async ({ put, schema, services, store, reads }) => {
    const { run } = clientOf(schema, { ...services, store: spoil(store) });
    const write = (key, members, options = {}) => {
      const [tag, title] = [dice.pick(['a', 'b', null]), dice.pick(['Fix the build', 'Fix it'])];
      return put('Note', key, { owner: 'ada', isBanned: false, tag, title, ...members }, options);
    };
    for (let n = 0; n < 12; n++) await write(`n${n}`, dice.pick([{}, ...(variant.visible ?? [])]));
    const expected = new Map();
    for (const query of queries) expected.set(query, (await run(query)).text);
    expect([...expected.values()].join()).not.toContain('"errors"');
    reads.length = 0;
    for (const count of [0, 30, 30]) {
      for (let n = 0; n < count; n++) {
        // In a SIBLINGS model, Ada's index range still lists the first version.
        await write(`n${n}x`, {});
        const hidden = dice.pick([{ owner: 'eve' }, ...(variant.hidden ?? [])]);
        await write(`n${n}x`, hidden, { overwrite: variant.conflicts !== 'SIBLINGS' });
      }
      for (const [query, text] of expected)
        if ((await run(query, { as: user('ada') })).text !== text) found.differing.push(query);
    }
    for (const { method } of reads) found.methods.add(method);
  });
  return found;
}

const shared = [{ owner: 'eve', members: ['ada'] }, { members: ['ada', 'eve'] }];

test.each([
  [{ when: mine }, true],
  [{ when: mine, conflicts: 'SIBLINGS' }, true],
  [{ when: `${mine} || auth.sub in value.members`, visible: shared }, true],
  [{ when: `${mine} && !value.isBanned`, hidden: [{ isBanned: true }] }, false],
  [{ when: mine, owner: '@caseInsensitive', hidden: [{ owner: 'ADA' }] }, false],
])(
  'hidden records change no list, search, count or group: %j',
  async (variant, doReplicasCount) => {
    const { differing, methods } = await explore(variant);
    expect(differing).toEqual([]);
    expect([methods.has('count'), methods.has('range')]).toEqual([doReplicasCount, false]);
  },
);

test("control: replicas that count the owner's range without the rules are caught", async () => {
  const { differing } = await explore(
    { when: mine, owner: '@caseInsensitive', hidden: [{ owner: 'ADA' }] },
    (store) => ({
      ...store,
      scan: (call, request) =>
        store.scan(request.kind === 'count' ? { ...call, caller: admin } : call, request),
    }),
  );
  expect(differing).toContain('{ notes(first: 4) { totalCount(upTo: 50) } }');
});
