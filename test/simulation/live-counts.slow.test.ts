import { expect, test } from '@jest/globals';
import { parse } from 'graphql';
import { runSeed } from '../support/seed.ts';
import { server } from './checkers/application/history.ts';
import { runScenario } from './run.ts';
import { SimulatedDriver, tenant } from './workloads/application/simulated-driver.ts';
import { livePages } from './workloads/live-pages/scenario.ts';
import { Browser } from './world/browser/browser.ts';

const sdl = `
  type Channel @model { id: ID!  members: [ID!]! }
  type Message @model @index(name: "byChannel", fields: ["channelId"])
    @allow(to: [READ], when: "auth.sub in get('Channel', value.channelId).members") {
    id: ID!  channelId: ID!
  }
  type Offer @model @allow(to: [READ, DELETE], when: "value.startsAt <= now && now < value.endsAt") {
    id: ID!  startsAt: DateTime!  endsAt: DateTime!
  }`;

/** Runs the body with Ada's browser, and returns the distinct counts that the list passed to `open` has shown. */
async function countsShown(seed: number, body) {
  const counts = [];
  async function setup(world) {
    const driver = new SimulatedDriver(world);
    const mutate = async (fields) => {
      const document = `mutation { ${fields} }`;
      const { errors } = await driver.send({ user: server, gateway: 0, document, variables: {} });
      if (errors) throw new Error(errors[0].message);
    };
    await mutate(`pushSchema(sdl: ${JSON.stringify(sdl)}) { version }`);
    await world.sleep(5_000);
    const browser = new Browser(world, { tenant, user: 'ada', apiOf: (one) => driver.apiOf(one) });
    const open = (list: string) =>
      browser.client.watchQuery({ query: parse(`{ list: ${list} }`) }).subscribe(({ data }) => {
        if (data && data.list.totalCount !== counts.at(-1)) counts.push(data.list.totalCount);
      });
    await body({ world, browser, mutate, open });
    browser.client.stop();
  }
  const scenario = { ...livePages, vary: undefined, setup, check: () => [] };
  const { violations } = await runScenario(scenario, { seed, script: async () => undefined });
  expect(violations).toEqual([]);
  return counts;
}

const runs = Number(process.env.QUORATE_CLIENT_RUNS ?? 1);
const cases = Array.from({ length: runs }, (_, at) => runSeed + at).flatMap((seed) =>
  [
    '(first: 2) { totalCount }',
    '(first: 2) { totalCount nodes { id } }',
    '(first: 50) { totalCount nodes { id } }',
  ].map((page) => [page, seed]),
);

test.each(cases)(
  'messages%s counts all or none as a user joins and leaves (seed %i)',
  async (page, seed) => {
    let total = 0;
    const counts = await countsShown(seed, async ({ world, mutate, open }) => {
      const post = () =>
        mutate(`createMessage(input: { id: "m${99 - total++}", channelId: "c" }) { id }`);
      await mutate('createChannel(input: { id: "c", members: [] }) { id }');
      while (total < 8) await post();
      open(`messagesByChannel(channelId: "c", ${page.slice(1)}`);
      const random = world.randomFor('pauses');
      for (const members of ['"ada"', '', '"ada"', '', '"ada"']) {
        await world.sleep(500 + 4_000 * random.next());
        await mutate(`updateChannel(id: "c", input: { members: [${members}] }) { id }`);
        if (random.next() < 0.5) await post();
      }
      await world.sleep(10_000);
    });
    expect(counts.filter((count) => count !== 0 && (count < 8 || count > total))).toEqual([]);
    expect([counts[0], counts.at(-1)]).toEqual([0, total]);
  },
);

test.each(cases)('offers%s follows a rule that reads the time (seed %i)', async (page, seed) => {
  const counts = await countsShown(seed, async ({ world, browser, mutate, open }) => {
    const startMs = Date.now();
    const at = (seconds) => JSON.stringify(new Date(startMs + 1_000 * seconds));
    // prettier-ignore
    const periods = { a: [10, 30], b: [-9, 50], c: [-9, 999], d: [-9, 999], e: [-9, 999], z: [20, 40] };
    for (const [id, [from, to]] of Object.entries(periods))
      await mutate(
        `createOffer(input: { id: "${id}", startsAt: ${at(from)}, endsAt: ${at(to)} }) { id }`,
      );
    open(`offers${page}`);
    await world.sleep(46_000);
    // The offer ends while its deletion is queued.
    browser.block('everything');
    const mutation = parse('mutation { deleteOffer(id: "b") { id } }');
    browser.client.mutate({ mutation }).catch(() => undefined);
    await world.sleep(8_000);
    browser.block('nothing');
    await world.sleep(25_000);
  });
  expect(counts.slice(0, 6)).toEqual([4, 5, 6, 5, 4, 3]);
  // A refused deletion is rolled back, which can precede the next read.
  expect([[], [4, 3]]).toContainEqual(counts.slice(6));
});
