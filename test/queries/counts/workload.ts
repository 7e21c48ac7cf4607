import { admin, withModels } from '../../graphql/models/support.ts';

const sdl = (settings) => `type Task @model${settings && `(${settings})`}
  @index(name: "byOwner", fields: ["owner", "status", "rank"])
  @index(name: "byStatus", fields: ["status"])
  @index(name: "byTag", fields: ["tags", "rank"])
  @index(name: "byVotes", fields: ["votes"])
  @index(name: "byLabel", fields: ["label"])
  @allow(to: [READ], when: "value.owner == auth.sub") {
  id: ID!  owner: String  status: String  rank: Float  votes: Int  tags: [String!]  label: String @caseInsensitive
  title: String @searchable @check(maxLength: 100)
}`;

export const long = 'é'.repeat(600);
const domains = {
  owner: ['ada', 'ada', 'bob'],
  status: ['todo', 'todo', 'doing', 'done', null, `${long}a`, `${long}b`],
  rank: [-2.5, 0, 1, 300, null],
  title: ['', 'fix', 'fix first', 'build'],
  label: ['Red', 'RED', 'blue'],
  tags: [[], ['a'], ['a', 'b', 'a'], ['b', 'c\u0001."\\'], ['a', '\ud800']],
};
const overflowing = Array.from({ length: 1_001 }, (_, n) => (n === 0 ? 'a' : `x${n}`));

/** Runs the body on a simulated cluster without background repair. */
export function withTasks({ model = '', settings = {}, ...cluster }, body) {
  const quiet = { withoutHints: true, antiEntropyEveryMs: 0, skewMaxMs: 0, pageBytes: 4_194_304 };
  const run = async (context) => {
    await context.world.sleep(3_000);
    return body(context);
  };
  return withModels(sdl(model), run, {
    settingsOf: () => settings,
    cluster: { ...quiet, ...cluster },
  });
}

/** Makes random writes of every kind, some of them concurrent. A write may fail. */
export async function writeRandomly(
  world,
  random,
  { writes, keys = 40, levels = ['QUORUM', 'QUORUM', 'QUORUM', 'LINEARIZABLE', 'CAUSAL'] },
) {
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  let session;
  const write = async ({ store }, key) => {
    const level = pick(levels);
    const [ref, options] = [
      { keyspace: 'Task', key },
      { level, session: level === 'CAUSAL' ? session : undefined },
    ];
    const record = Object.fromEntries(
      Object.entries(domains).map(([name, all]) => [name, pick(all)]),
    );
    if (random.next() < 0.01) record.tags = overflowing;
    const value = JSON.stringify({ ...record, votes: 0 });
    const member = pick(Object.keys(domains));
    const put = (more) => () =>
      store.put(admin, { ...ref, value, overwrite: true, ...more }, options);
    const edit = (kind, path, to) => () =>
      store.update(
        admin,
        { ...ref, changes: [{ kind, path, value: JSON.stringify(to) }] },
        options,
      );
    const set = edit('set', `/${member}`, record[member]);
    const result = await pick([
      ...[put(), put(), put({ overwrite: false }), put({ ttlSeconds: pick([1, 9_000]) })],
      ...[set, set, set, edit('increment', '/votes', pick([1, 2e9]))],
      () => store.delete(admin, ref, options),
      () => store.transact(admin, { checks: [], writes: [{ ...ref, value }] }, {}),
    ])().catch((error) => expect(error.code).toBeDefined());
    if (level === 'CAUSAL') session = result?.session;
  };
  for (let done = 0; done < writes; done += 1) {
    const key = `k${Math.floor(random.next() * keys)}`;
    await Promise.all(world.gateways.slice(0, pick([1, 2])).map((gateway) => write(gateway, key)));
  }
}
