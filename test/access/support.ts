import { assembleAccess } from '../../src/app/assembly/access.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { simulated } from '../feed/simulated.ts';

export const admin = { tenant: 't', role: 'ADMIN' };
export const user = (sub, claims = {}) => ({
  tenant: 't',
  role: 'USER',
  claims: { sub, ...claims },
});
export const [ada, bob] = [user('ada'), user('bob')];
export const visitor = { tenant: 't', role: 'USER' };

const all = ['READ', 'CREATE', 'UPDATE', 'DELETE'];

export const rules = [
  { keys: 'users/{user}/**', allow: all, when: 'auth.sub == user' },
  { keys: 'boards/{board}/**', allow: all, when: "exists('members', board + '/' + auth.sub)" },
  { keys: 'posts/{id}', allow: ['READ'], when: 'value.public || value.owner == auth.sub' },
  { keys: 'posts/{id}', allow: ['CREATE'], when: 'newValue.owner == auth.sub' },
  { keys: 'posts/{id}', allow: ['UPDATE', 'DELETE'], when: 'value.owner == auth.sub' },
  {
    keys: 'tasks/{id}',
    allow: ['READ', 'UPDATE'],
    when: "exists('members', value.board + '/' + auth.sub)",
  },
  { keys: 'inbox/{id}', allow: ['CREATE', 'UPDATE'] },
];

/** Runs the body on two simulated gateways, with the keyspaces `app` (which has the rules) and `members`. */
export function withAccess(body, settings = {}, options = {}, cluster = {}) {
  return simulated(async (world) => {
    await world.createKeyspace('t', 'app', { rules, ...settings });
    await world.createKeyspace('t', 'members', {});
    const [here, there] = world.gateways.map((gateway) => connect(gateway, options));
    await body({ world, here, there });
  }, cluster);
}

function connect({ assembled, feed }, options) {
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const scans = [];
  const scan = async (...request) => {
    const page = await signed.scan(...request);
    scans.push(page);
    return page;
  };
  const access = assembleAccess({ assembled, store: { ...signed, scan }, ...options });
  const { store } = access;
  const call =
    (method) =>
    (caller, args, consistency = {}, scope = {}) =>
      store[method](caller, { keyspace: 'app', ...args }, consistency, scope);
  const put = (caller, key, value, { level, ...args } = {}) =>
    call('put')(caller, { key, value: JSON.stringify(value), ...args }, { level });
  return {
    store,
    call,
    put,
    scans,
    feed: access.protectFeed(feed),
    rules: access.rules,
    get: (caller, key, consistency, scope) => call('get')(caller, { key }, consistency, scope),
    range: call('range'),
    delete: (caller, key, args) => call('delete')(caller, { key, ...args }),
    index: (name, fields) => store.createIndex(admin, 'app', { name, fields }),
    join: (key, args) => put(admin, key, true, { keyspace: 'members', ...args }),
    leave: (key) => call('delete')(admin, { keyspace: 'members', key }),
    async fill(count, entryAt) {
      for (let start = 0; start < count; start += 500) {
        const items = Array.from({ length: Math.min(500, count - start) }, (_, index) => {
          const [key, value] = entryAt(start + index);
          return { key, value: JSON.stringify(value) };
        });
        await call('putMany')(admin, { items });
      }
    },
  };
}

export const valuesOf = ({ entry }) => entry.live.map(({ value }) => JSON.parse(value));
export const keysOf = ({ edges }) => edges.map(({ entry }) => entry.key);

/** Resolves with the error's code, or with OK. */
export const codeOf = (request) =>
  request.then(
    () => 'OK',
    (error) => error.code ?? Promise.reject(error),
  );

/** Subscribes, and returns a function that takes the events so far, except bookmarks, as short strings. */
export async function follow(gateway, caller, args) {
  const events = await gateway.feed.subscribe(caller, { keyspace: 'app', ...args });
  const take = () => take.lines.splice(0);
  Object.assign(take, { events, lines: [], cursor: (await events.next()).value.cursor });
  take.reasons = [];
  const collect = async () => {
    for await (const event of events) {
      take.cursor = event.cursor;
      if (event.__typename === 'FeedGap') take.lines.push('gap');
      if (event.reason) take.reasons.push(event.reason);
      if (event.__typename === 'EntryLeft') take.lines.push(`left ${event.key}`);
      if (event.__typename !== 'EntryChanged') continue;
      take.entry = event.entry;
      take.lines.push(`${event.entry.live.length > 0 ? '+' : '-'}${event.entry.key}`);
    }
  };
  collect().catch((error) => take.lines.push(error.code ?? String(error)));
  return take;
}
