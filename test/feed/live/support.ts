import { caller, simulated } from '../simulated.ts';

export const byOwner = { name: 'byOwner', fields: ['/owner', '/due'] };
export const ofAda = { keyspace: 'k', index: 'byOwner', equal: ['"ada"'] };

/** Runs the body on two simulated gateways, with the keyspace `k` and its index `byOwner`. */
export function withIndex(
  body,
  { keyspace = {}, settings = {}, index = byOwner, ...options } = {},
) {
  return simulated(
    async (world) => {
      await world.createKeyspace('t', 'k', keyspace);
      const [here, there] = world.gateways;
      await here.store.createIndex(caller, 'k', index);
      await there.assembled.directory.reload('t', 'k');
      await body({ world, here, there });
    },
    { feed: () => ({ settings }), retireEveryMs: 500, ...options },
  );
}

/** Replaces the key's value, unless `overwrite` is false. */
export function put({ store }, key, value, { level = 'ALL', ...args } = {}) {
  const request = { keyspace: 'k', key, value: JSON.stringify(value), overwrite: true, ...args };
  return store.put(caller, request, { level });
}

export const remove = ({ store }, key, level = 'ALL') =>
  store.delete(caller, { keyspace: 'k', key }, { level });

/** Drops all messages from a gateway to these replicas. */
export function isolate(world, gateway, ...replicas) {
  for (const replica of replicas) world.network.cut(gateway.name, replica);
}

/** Returns a `log` defect that passes each read of a change log through `intercept`. */
export const interceptReads = (intercept) => (source) => ({
  ...source,
  async open(events) {
    const session = await source.open(events);
    const read = session.read.bind(session);
    session.read = (position, filter) =>
      intercept(() => read(position, filter), { replica: source.id, filter });
    return session;
  },
});

/** Subscribes and logs `+key` for EntryChanged, `-key` for EntryLeft (`?key` if uncertain), `gap`, and the code of an error. */
export async function watch(gateway, args) {
  const events = await gateway.feed.subscribe(caller, { ...ofAda, ...args });
  const { cursor } = (await events.next()).value;
  const watched = {
    ...{ cursor, log: [], entries: new Map(), reasons: [], error: undefined },
    take: () => watched.log.splice(0),
    close: () => events.return(),
  };
  const collect = async () => {
    for await (const event of events) {
      watched.cursor = event.cursor;
      if (event.__typename === 'FeedBookmark') watched.isStalled = event.isStalled === true;
      if (event.__typename === 'EntryLeft')
        watched.log.push(`${event.isUncertain ? '?' : '-'}${event.key}`);
      if (event.__typename === 'FeedGap') {
        watched.log.push('gap');
        watched.reasons.push(event.reason);
      }
      if (event.__typename !== 'EntryChanged') continue;
      watched.log.push(`+${event.entry.key}`);
      watched.entries.set(event.entry.key, event);
    }
  };
  collect().catch((error) => {
    watched.error = error;
    watched.log.push(error.code);
  });
  return watched;
}
