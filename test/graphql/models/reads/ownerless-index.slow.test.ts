import { expect, test } from '@jest/globals';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import { admin, clientOf, user, withModels } from '../support.ts';

const sdl = `
  type Note @model @allow(to: [READ], when: "value.owner == auth.sub") @index(name: "byOwner", fields: ["owner"])
    @index(name: "byState", fields: ["state"]) @index(name: "byRank", fields: ["rank"]) {
    id: ID! owner: ID! state: Int rank: Int
  }`;

test(
  "an index that lists other users' records gives way to the owner's",
  () =>
    withModels(sdl, async ({ store, services, schema }) => {
      const add = (owner, count, values) => {
        const value = JSON.stringify({ owner, ...values });
        const items = Array.from({ length: count }, (_, n) => ({
          key: `${owner}-${values.state}-${n}`,
          value,
        }));
        return store.putMany(admin, { keyspace: 'Note', items }, {});
      };
      for (let n = 0; n < 32; n++) await add(`a${n}`, 500, { state: 1, rank: n < 12 ? 1 : 2 });
      for (const owner of ['few', 'many', 'most']) await add(owner, 2, { state: 1, rank: 2 });
      await add('many', 300, { state: 0, rank: 3 });
      await add('most', 500, { state: 0, rank: 3 });
      await add('most', 1, { state: 2, rank: 1 });
      // An operation may then pass 10,000 rows.
      const queryLimits = { ...services.admission.queryLimits, scannedRecords: 400 };
      const admission = new Admission({ clock: services.clock, quotaOf: () => ({}), queryLimits });
      const { run } = clientOf(schema, { ...services, admission, random: { next: () => 0 } });
      const both = 'where: { state: { eq: 1 }, rank: { gt: 0 } }';
      const page = 'nodes { id } pageInfo { hasNextPage }';
      const whole = { nodes: [{}, {}], pageInfo: { hasNextPage: false } };
      for (const [name, args, selection, notes] of [
        // The trial succeeds.
        ['few', both, `${page} totalCount`, { ...whole, totalCount: 2 }],
        ['many', both, 'totalCount', { totalCount: 2 }],
        ['many', both, page, whole],
        // The owner's index is too wide, so the result of the first plan stands.
        ['most', 'where: { rank: { eq: 1 } }', 'totalCount', { totalCount: 1 }],
        [
          'most',
          'where: { rank: { gt: 1 } }, orderBy: { rank: ASC }',
          page,
          { pageInfo: { hasNextPage: true } },
        ],
      ]) {
        const { data, code } = await run(`{ notes(${args}) { ${selection} } }`, { as: user(name) });
        expect([name, code, data]).toMatchObject([name, undefined, { notes }]);
      }
    }),
  120_000,
);
