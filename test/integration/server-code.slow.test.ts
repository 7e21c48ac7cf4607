import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gql } from '@apollo/client';
import { afterEach, expect, test } from '@jest/globals';
import { connect } from '../../packages/client/src/connect.ts';
import { startTestCluster } from '../support/cluster.ts';
import { copyRows } from '../support/copy-rows.ts';
import { Quorate } from '../support/quorate.ts';
import { startRegionCluster } from '../support/region-cluster.ts';
import { eventually } from '../support/store.ts';
import { mustSend, userToken } from '../support/user-requests.ts';

const extensions = fileURLToPath(new URL('server-code.ts', import.meta.url));
const auth = { anonymousTenant: 'demo' };
const waitMs = 120_000;
const cleanups = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, waitMs);

const until = (check) => eventually(async () => check(), waitMs);

async function pushModels({ url }, level) {
  const model = `@model(defaultReadLevel: ${level}, defaultWriteLevel: ${level})
    @allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)")`;
  const sdl = `
    type Topic ${model} { id: ID! name: String! }
    type Post ${model} { id: ID! @generated topicId: ID! title: String! seenTitle: String }`;
  await mustSend(url, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  const create = 'createTopic(input: { id: "t", name: "News" }, consistency: ALL) { id }';
  await mustSend(url, `mutation { ${create} }`);
}

function post({ url }, title, token = undefined) {
  const input = { topicId: 't', title };
  const query = 'mutation ($input: CreatePostInput!) { createPost(input: $input) { id } }';
  return mustSend(url, query, { input }, token);
}

function configure(quorate, name, { replicas }, own = {}) {
  return quorate.configure(name, {
    replicas: replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    ...{ auth, ...own },
  });
}

const posts = '{ posts { nodes { label seenTitle } } }';
const rowsOf = (data) => data?.posts.nodes.map(({ label, seenTitle }) => [label, seenTitle]).sort();
const seen = (...titles) => titles.map((title) => [`News: ${title}`, title]);

test(
  'on twelve replicas, a region that is cut off computes fields, and its triggers run once it is back',
  async () => {
    const regions = ['eu', 'us', 'ap', 'sa'];
    const config = { auth, extensions };
    const cluster = await startRegionCluster({ regions, roundTripMs: 10, config });
    cleanups.push(() => cluster.stop());
    const [eu, us] = [await cluster.serve('eu'), await cluster.serve('us')];
    await pushModels(eu, 'LOCAL_QUORUM');
    const token = await userToken(eu.url, { sub: 'ada' });
    await until(() => mustSend(us.url, posts, {}, token));
    const client = connect(us.url, { credential: token });
    cleanups.push(() => client.stop());
    let shown;
    client.watchQuery({ query: gql(posts) }).subscribe(({ data }) => (shown = rowsOf(data)));
    await post(eu, 'a', token);
    await until(() => expect(shown).toEqual(seen('a')));

    cluster.cut();
    await Promise.all([post(eu, 'b', token), post(us, 'c', token)]);
    await until(() => expect(shown).toEqual([...seen('a'), ['News: c', null]]));

    await cluster.kill('replica-1');
    cluster.heal();
    await until(() => expect(shown).toEqual(seen('a', 'b', 'c')));
  },
  5 * waitMs,
);

test(
  'a cluster that is restored from a backup runs the triggers of recent and of new writes',
  async () => {
    const quorate = new Quorate();
    const [source, target] = [await startTestCluster(), await startTestCluster({ replicas: 1 })];
    cleanups.push(source.stop, target.stop, () => quorate.close());
    const [before, after] = [
      configure(quorate, 'a.json', source),
      configure(quorate, 'b.json', target, { extensions }),
    ];
    const [first, second] = [await quorate.serve(before), await quorate.serve(after)];
    await pushModels(first, 'QUORUM');
    await post(first, 'a');

    const file = join(quorate.directory, 'backup');
    expect(await quorate.run(['backup', file, '--config', before]).ended).toBe(0);
    expect(await quorate.run(['restore', file, '--config', after]).ended).toBe(0);
    await until(() => post(second, 'b'));
    await until(async () =>
      expect(rowsOf(await mustSend(second.url, posts))).toEqual(seen('a', 'b')),
    );
  },
  3 * waitMs,
);

test(
  'triggers continue after a pause, and catch up after all databases have moved',
  async () => {
    const quorate = new Quorate();
    const [source, target] = [await startTestCluster(), await startTestCluster()];
    cleanups.push(source.stop, target.stop, () => quorate.close());
    const config = configure(quorate, 'a.json', source, { extensions });
    async function run(command) {
      const program = quorate.run([command, '--config', config, '--timeout-ms', '60000']);
      expect([await program.ended, program.output()]).toEqual([0, expect.any(String)]);
    }
    const untilSeen = ({ url }, ...titles) =>
      until(async () => expect(rowsOf(await mustSend(url, posts))).toEqual(seen(...titles)));
    // A paused replica is used again only after its next heartbeat.
    const untilWritable = ({ url }) =>
      until(() =>
        mustSend(
          url,
          'mutation { upsertTopic(id: "u", input: { name: "" }, consistency: ALL) { id } }',
        ),
      );

    const first = await quorate.serve(config);
    await pushModels(first, 'QUORUM');
    await post(first, 'a');
    await run('pause');
    await run('resume');
    await untilWritable(first);
    await post(first, 'b');
    await untilSeen(first, 'a', 'b');
    await first.close();

    const withoutTriggers = await quorate.serve(configure(quorate, 'b.json', source));
    await untilWritable(withoutTriggers);
    await post(withoutTriggers, 'c');
    await run('pause');
    await withoutTriggers.close();
    await Promise.all(source.replicas.map(({ id, url }) => copyRows(url, target.url(id))));

    const moved = await quorate.serve(configure(quorate, 'c.json', target, { extensions }));
    await untilWritable(moved);
    await post(moved, 'd');
    await untilSeen(moved, 'a', 'b', 'c', 'd');
  },
  4 * waitMs,
);
