import { expect, test } from '@jest/globals';
import { Mirrors } from '../../../../src/app/assembly/mirrors.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { targetFor } from '../../../../src/data/schemas/pushes/model-state.ts';
import { me } from '../../../support/bench.ts';
import { RegionBench } from '../../../support/region-bench.ts';
import { admin, baseSchema, clientOf, compile, servicesOf, user, withModels } from '../support.ts';

const sdl = `
  type Task @model @allow(to: [READ]) {
    id: ID!
    watcherIds: [ID!]!
    watchers: [Person]! @belongsTo(field: "watcherIds")
  }
  type Person @model @allow(to: [READ], when: "value.teamId != 'hidden'") {
    id: ID!
    teamId: ID!
    team: Team @belongsTo(field: "teamId")
  }
  type Team @model @allow(to: [READ]) { id: ID!  name: String }`;

const ids = (count, from = 0) => Array.from({ length: count }, (_, at) => `k${from + at}`);

/** Stores tasks with 50 watchers each, who belong to 50 teams. */
async function fill(putMany, tasks) {
  const records = {
    Task: ids(tasks).map((_, at) => ({ watcherIds: ids(50, at * 50) })),
    Person: ids(tasks * 50).map((_, at) => ({ teamId: `k${at % 50}` })),
    Team: ids(50).map(() => ({})),
  };
  for (const [keyspace, values] of Object.entries(records)) {
    const items = values.map((value, at) => ({ key: `k${at}`, value: JSON.stringify(value) }));
    while (items.length > 0) await putMany({ keyspace, items: items.splice(0, 500) });
  }
}

const list = (level, args = '') =>
  `{ tasks(first: 20, consistency: ${level} ${args}) { nodes { watchers { team { id } } } } }`;
const teamsIn = ({ data, errors }) =>
  errors?.[0].extensions.code ??
  data.tasks.nodes.flatMap(({ watchers }) => watchers.map(({ team }) => team.id)).length;

test('a list at ONE reads any number of relations from one replica, and a session level does not', () =>
  withModels(sdl, async ({ world, store, run }) => {
    await fill((args) => store.putMany(admin, args, { level: 'ALL' }), 20);
    const callers = [];
    for (const as of [admin, user('ada')]) {
      const [session] = (await run('{ teams { nodes { id } } }', { as })).sessions;
      callers.push({ as }, { as, preferences: { session }, compiled: true });
    }
    for (const replica of ['r1', 'r2']) world.network.cut(world.gateways[0].name, replica);
    for (const caller of callers) expect(teamsIn(await run(list('ONE'), caller))).toBe(1_000);
    const filtered = list('ONE', 'where: { watchers: { some: { teamId: { eq: "k1" } } } }');
    expect(teamsIn(await run(filtered))).toBe(1_000);
    const inSession = list('ONE').replace('watchers', 'watchers(consistency: SESSION)');
    expect((await run(inSession)).code).toMatch(/QUORUM_UNAVAILABLE|READ_TIMEOUT/);
  }));

test('a cut-off region serves the relations of a list at its local levels', async () => {
  const bench = new RegionBench();
  const compiled = compile(sdl);
  for (const model of compiled.models) {
    const {
      regions: _,
      replicationFactor: __,
      ...rest
    } = targetFor(model, undefined, { defaultFactor: 3 }).settings;
    await bench.keyspace(model.name, rest);
  }
  const assembled = bench.gateways.get('us');
  await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  await fill((args) => bench.run(assembled.store.putMany(me, args, { level: 'ALL' })), 2);
  const schema = createModelSchema(baseSchema, compiled);
  const { run } = clientOf(schema, servicesOf({ assembled }).services);
  bench.isolated.add('us');
  for (const as of [admin, user('ada')].map((one) => ({ ...one, ...me }))) {
    let session;
    for (const level of ['LOCAL_QUORUM', 'ONE', 'LOCAL_QUORUM', 'SESSION']) {
      const reply = await bench.run(run(list(level), { as, preferences: { session } }));
      expect(teamsIn(reply)).toBe(100);
      session = reply.sessions.join(',');
    }
  }
});
