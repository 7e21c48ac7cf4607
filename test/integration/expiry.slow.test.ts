import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Edge } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { openSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';

/** Two gateways and three Postgres servers. Both gateways scan for expired keys, and every replica logs the expiry. */
let edge: RealEdge;
let other: Edge;
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  await eventually(() => put('ready', 1), 40_000);
  other = await edge.another();
  // Wait until both gateways have reached their replicas.
  for (const at of [edge, other])
    await (await eventually(() => follow(at, 'nothing', { consistency: 'ALL' }), 60_000)).close();
}, 120_000);
afterAll(() => edge.close());

async function graphql(query: string, variables: object): Promise<unknown> {
  const body = JSON.stringify({ query, variables });
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(edge.url, { method: 'POST', headers, body });
  const { data, errors } = (await answer.json()) as { data: unknown; errors?: unknown };
  if (errors) throw new Error(JSON.stringify(errors));
  return data;
}

const put = (key: string, ttlSeconds: number) =>
  graphql(
    `
      mutation ($key: String!, $ttlSeconds: Int) {
        put(keyspace: "demo", key: $key, value: true, ttlSeconds: $ttlSeconds) {
          writeId
        }
      }
    `,
    { key, ttlSeconds },
  );

interface Payload {
  readonly data?: {
    readonly changes: {
      readonly cursor?: string;
      readonly reason?: string;
      readonly entry?: { readonly key: string; readonly current: { readonly exists: boolean } };
    };
  };
}

/** Subscribes to a prefix and collects its events. */
async function follow(
  at: Edge,
  prefix: string,
  more: { after?: string; consistency?: string } = {},
) {
  const socket = await openSocket(at);
  socket.send({ type: 'connection_init' });
  await socket.next();
  const query = `subscription ($prefix: String, $after: Cursor, $consistency: ConsistencyLevel) {
    changes(keyspace: "demo", prefix: $prefix, after: $after, consistency: $consistency) {
      ... on EntryChanged { cursor entry { key current { exists } } }
      ... on FeedBookmark { cursor }
      ... on FeedGap { reason }
    }
  }`;
  socket.send({ type: 'subscribe', id: '1', payload: { query, variables: { prefix, ...more } } });
  const told: string[] = [];
  const cursors: string[] = [];
  const listen = async () => {
    for (;;) {
      const { payload } = (await socket.next()) as { payload?: Payload };
      const event = payload?.data?.changes;
      if (!event) throw new Error(JSON.stringify(payload));
      if (event.cursor) cursors.push(event.cursor);
      if (event.reason) told.push(event.reason);
      if (event.entry) told.push(`${event.entry.key} ${event.entry.current.exists}`);
    }
  };
  const ended = listen().catch(() => undefined);
  await eventually(async () => expect(cursors.length).toBeGreaterThan(0));
  return { told, cursors, close: () => socket.close().then(() => ended) };
}

/**
 * Writes a key that expires after `ttlSeconds`, and waits until the followers have its expiry. They then have every
 * earlier one too. Returns their other events.
 */
async function eventsBefore(key: string, ttlSeconds: number, followers: { told: string[] }[]) {
  await put(key, ttlSeconds);
  for (const { told } of followers)
    await eventually(async () => expect(told).toContain(`${key} false`));
  return followers.map(({ told }) => told.filter((event) => !event.startsWith(key)));
}

// Each test has its own prefix, so they wait for their expiries together.
test.concurrent('an expiry is delivered once, at every gateway and level, also to a subscriber that joined after the write', async () => {
  const followers = [
    await follow(edge, 'a'),
    await follow(other, 'a'),
    await follow(other, 'a', { consistency: 'ALL' }),
  ];
  await put('a', 8);
  await eventually(async () => {
    for (const { told } of followers) expect(told).toEqual(['a true']);
  });
  const late = await follow(other, 'a');
  await eventually(async () => expect(late.told).toEqual(['a false']));
  expect(await eventsBefore('a-last', 2, [late, ...followers])).toEqual([
    ['a false'],
    ...followers.map(() => ['a true', 'a false']),
  ]);
  await Promise.all([...followers, late].map((one) => one.close()));
});

test.concurrent('a resumed subscription gets the expiries that it missed, and no repeats', async () => {
  const [first, witness] = [
    await follow(edge, 'b'),
    await follow(other, 'b2', { consistency: 'ALL' }),
  ];
  await put('b2', 12);
  await put('b1', 5);
  await eventually(async () => expect(first.told).toEqual(['b2 true', 'b1 true', 'b1 false']));
  await first.close();
  await eventually(async () => expect(witness.told).toContain('b2 false'));
  const second = await follow(other, 'b', { after: first.cursors.at(-1)! });
  expect(await eventsBefore('b-last', 2, [second])).toEqual([['b2 false']]);
  await Promise.all([second.close(), witness.close()]);
});

test.concurrent('a key that is rewritten before it expires gets no expiry event', async () => {
  const follower = await follow(edge, 'c');
  await put('c', 6);
  const query = `mutation { put(keyspace: "demo", key: "c", value: 2, consistency: LINEARIZABLE) { writeId } }`;
  await graphql(query, {});
  const [events] = await eventsBefore('c-last', 7, [follower]);
  expect(events.at(-1)).toBe('c true');
  expect(events).not.toContain('c false');
  await follower.close();
});
