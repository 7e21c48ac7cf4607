import { ApolloLink, gql, HttpLink, Observable } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { expectLag, startLaggingReplica, type LaggingReplica } from '../apollo/lagging-replica.ts';
import { get, openPage, put, writeAndReadBack, type Page } from '../apollo/program.ts';
import { send } from '../support/edge.ts';
import { until } from '../support/socket.ts';

let world: LaggingReplica;
beforeAll(async () => void (world = await startLaggingReplica()));
afterAll(() => world.close());
afterEach(() => world.lag.release());

const all = (count: number, value: string): string[] => Array<string>(count).fill(value);

describe('with alternating gateways and a lagging replica', () => {
  // Reset the rotation so that the writer gateway gets the first request.
  beforeEach(() => void (world.balancer.served.length = 0));

  test('SESSION reads the write back through the other gateway', async () => {
    const keys = await world.oldKeys(10);
    await world.lag.hold();
    const page = openPage(world.balancer.url);
    expect(await writeAndReadBack(page, keys, 'SESSION')).toEqual(all(10, 'new'));
    expect(world.balancer.served).toEqual(keys.flatMap(() => [0, 1]));
  });

  test('control: ONE returns the old value', async () => {
    await expectLag(async () => {
      const keys = await world.oldKeys(10);
      await world.lag.hold();
      const found = await writeAndReadBack(openPage(world.balancer.url), keys, 'ONE');
      expect(world.balancer.served.splice(0)).toEqual(keys.flatMap(() => [0, 1]));
      return found;
    });
  });

  test('control: SESSION returns the old value without the session link', async () => {
    await expectLag(async () => {
      const keys = await world.oldKeys(10);
      await world.lag.hold();
      return writeAndReadBack(openPage(world.balancer.url, 'bare'), keys, 'SESSION');
    });
  });

  test('a token in the body returns the new value', async () => {
    const keys = await world.oldKeys(5);
    await world.lag.hold();
    const page = openPage(world.balancer.url, { sendIn: 'body' });
    expect(await writeAndReadBack(page, keys, 'SESSION')).toEqual(all(5, 'new'));
  });

  test('a token that is too long for a header returns the new value', async () => {
    const [keys, others] = [await world.oldKeys(5), await world.oldKeys(40)];
    const page = openPage(world.balancer.url);
    for (const { key } of others) await page.read(key, 'SESSION');
    expect(page.session?.token.length).toBeGreaterThan(4_000);
    await world.lag.hold();
    expect(await writeAndReadBack(page, keys, 'SESSION')).toEqual(all(5, 'new'));
  });

  test('a reloaded page keeps its session', async () => {
    const [old] = await world.oldKeys(1);
    await world.lag.hold();
    const items = new Map<string, string>();
    const storage = {
      getItem: (key: string) => items.get(key) ?? null,
      setItem: (key: string, value: string) => void items.set(key, value),
      removeItem: (key: string) => void items.delete(key),
    };
    await openPage(world.balancer.url, { storage }).write(old!);
    expect(await openPage(world.balancer.url, { storage }).read(old!.key, 'SESSION')).toBe('new');
  });
});

describe('concurrent operations', () => {
  /** Sends writes to one gateway and reads to the other. */
  const splitByOperation = (): ApolloLink =>
    ApolloLink.split(
      ({ operationName }) => operationName === 'Put',
      new HttpLink({ uri: world.writer.url }),
      new HttpLink({ uri: world.reader.url }),
    );

  /** Writes eight keys concurrently, then reads them back sequentially. */
  async function writeConcurrently(page: Page): Promise<unknown[]> {
    const keys = await world.oldKeys(8);
    await world.lag.hold();
    await Promise.all(keys.map((old) => page.write(old)));
    const found: unknown[] = [];
    for (const { key } of keys) found.push(await page.read(key, 'SESSION'));
    return found;
  }

  test('all of their writes are read back', async () => {
    expect(await writeConcurrently(openPage(splitByOperation()))).toEqual(all(8, 'new'));
  });

  test('control: a link that keeps only the last token loses writes', async () => {
    await expectLag(() =>
      writeConcurrently(openPage(lastTokenOnlyLink(splitByOperation()), 'bare')),
    );
  });

  test('the fields of one query produce one token that covers them all', async () => {
    const keys = await world.oldKeys(3);
    await world.lag.hold();
    const page = openPage(splitByOperation());
    await Promise.all(keys.map((old) => page.write(old)));
    const fields = keys.map(
      ({ key }, at) =>
        `f${at}: get(keyspace: "demo", key: "${key}", consistency: QUORUM) { receipt { answered } }`,
    );
    const reply = await send(world.writer, `{ ${fields.join(' ')} }`);
    const session = reply.headers.get('quorate-session') ?? '';
    expect(session).not.toContain(',');
    const headers = { 'quorate-session': session };
    for (const { key } of keys) {
      const query = `{ get(keyspace: "demo", key: "${key}", consistency: SESSION) { entry { current { value } } } }`;
      expect((await send(world.reader, query, { headers })).text).toContain('"value":"new"');
    }
  });
});

describe('over WebSocket', () => {
  /** Writes and reads back six keys, using a new socket each time. Half of the reads are at ONE. */
  async function readOverChangingSockets() {
    const keys = await world.oldKeys(6);
    await world.lag.hold();
    world.balancer.sockets.length = 0;
    const sockets = createClient({
      url: world.balancer.socketUrl,
      webSocketImpl: WebSocket,
      retryWait: () => Promise.resolve(),
    });
    const page = openPage(new GraphQLWsLink(sockets));
    const events: string[] = [];
    // Keep a socket open so that operations can share it.
    const watching = page.client
      .subscribe<{ changes: { __typename: string } }>({ query: bookmarks })
      .subscribe(({ data }) => events.push(data?.changes.__typename ?? ''));
    await until(() => events.length === 1);
    const found: { SESSION: unknown[]; ONE: unknown[] } = { SESSION: [], ONE: [] };
    for (const [at, old] of keys.entries()) {
      await page.write(old);
      world.balancer.cutSockets();
      await until(() => events.length === 2 + 2 * at);
      const level = at % 2 === 0 ? 'ONE' : 'SESSION';
      found[level].push(await page.read(old.key, level));
      world.balancer.cutSockets();
      await until(() => events.length === 3 + 2 * at);
    }
    watching.unsubscribe();
    await sockets.dispose();
    expect(world.balancer.sockets).toEqual([0, ...keys.flatMap(() => [1, 0])]);
    return found;
  }

  test('the session outlives the socket and continues on the other gateway', async () => {
    await expectLag(async () => {
      const found = await readOverChangingSockets();
      expect(found.SESSION).toEqual(all(3, 'new'));
      return found.ONE;
    });
  });
});

describe('a subscription event', () => {
  /** Waits for a key's event, then reads the key at SESSION through the gateway that prefers the lagging replica. */
  async function readAfterEvent(selection: string): Promise<unknown> {
    const [old] = await world.oldKeys(1);
    await world.lag.hold();
    const sockets = createClient({ url: world.reader.socketUrl, webSocketImpl: WebSocket });
    const page = openPage(
      ApolloLink.split(
        ({ operationType }) => operationType.valueOf() === 'subscription',
        new GraphQLWsLink(sockets),
        new HttpLink({ uri: world.reader.url }),
      ),
    );
    const events: string[] = [];
    const query = gql`subscription { changes(keyspace: "demo", key: "${old!.key}") { __typename ... on EntryChanged { ${selection} } } }`;
    const watching = page.client
      .subscribe<{ changes: { __typename: string } }>({ query })
      .subscribe(({ data }) => events.push(data?.changes.__typename ?? ''));
    await until(() => events.includes('FeedBookmark'));
    await openPage(world.writer.url).write(old!);
    await until(() => events.includes('EntryChanged'));
    const found = await page.read(old!.key, 'SESSION');
    watching.unsubscribe();
    await sockets.dispose();
    return found;
  }

  test('joins the session if its session field is selected', async () => {
    expect(await readAfterEvent('session')).toBe('new');
  });

  test('does not join the session otherwise', async () => {
    await expectLag(async () => [await readAfterEvent('confirmedBy')]);
  });
});

describe('the cache', () => {
  const reads = async (page: Page, key: string): Promise<unknown> => {
    const query = (level: 'QUORUM' | 'ONE') =>
      page.client.query({ query: get, variables: { key, level }, fetchPolicy: 'network-only' });
    await query('QUORUM');
    await query('ONE');
    const cached = page.client.readQuery({ query: get, variables: { key, level: 'QUORUM' } });
    return cached?.get.entry.current.value;
  };
  /** Sends QUORUM reads to the writer gateway, and ONE reads to the gateway that prefers the lagging replica. */
  const byLevel = (): ApolloLink =>
    ApolloLink.split(
      ({ variables }) => variables['level'] === 'ONE',
      new HttpLink({ uri: world.reader.url }),
      new HttpLink({ uri: world.writer.url }),
    );

  test('keeps a QUORUM result when a stale read at ONE follows it', async () => {
    // Without the policy the stale read wins.
    await expectLag(async () => {
      const [kept, lost] = await world.oldKeys(2);
      await world.lag.hold();
      const page = openPage(byLevel());
      const bare = openPage(byLevel(), 'bare');
      for (const old of [kept!, lost!]) await page.write(old);
      expect(await reads(page, kept!.key)).toBe('new');
      return [await reads(bare, lost!.key)];
    });
  });
});

describe('a lost response', () => {
  const keyed = gql`
    mutation ($key: String!, $id: String) {
      put(keyspace: "demo", key: $key, value: "again", idempotencyKey: $id) {
        writeId
        entry {
          current {
            siblings {
              value
            }
          }
        }
      }
    }
  `;

  test('is retried and applied once if the mutation has an idempotency key', async () => {
    const page = openPage(world.balancer.url);
    world.balancer.served.length = 0;
    world.balancer.dropNextResponse();
    const variables = { key: 'idempotent', id: 'once' };
    const { data } = await page.client.mutate({ mutation: keyed, variables });
    expect(world.balancer.served).toEqual([0, 1]);
    expect(data).toMatchObject({ put: { entry: { current: { siblings: [{ value: 'again' }] } } } });
  });

  test('is an error if the mutation has no idempotency key', async () => {
    const page = openPage(world.balancer.url);
    world.balancer.served.length = 0;
    world.balancer.dropNextResponse();
    const writing = page.client.mutate({
      mutation: put,
      variables: { key: 'plain', context: null as never },
    });
    await expect(writing).rejects.toThrow('fetch failed');
    expect(world.balancer.served).toEqual([0]);
  });

  test('is retried for a query', async () => {
    const page = openPage(world.balancer.url);
    world.balancer.dropNextResponse();
    expect(await page.read('nothing-here', 'QUORUM')).toBeNull();
  });
});

const bookmarks = gql`
  subscription {
    changes(keyspace: "demo", key: "nobody writes it") {
      __typename
    }
  }
`;

/** A naive session link that keeps only the last token, and so loses the token of a concurrent operation. */
function lastTokenOnlyLink(transport: ApolloLink): ApolloLink {
  let last: string | undefined;
  return new ApolloLink((operation, forward) => {
    if (last !== undefined) operation.setContext({ headers: { 'quorate-session': last } });
    return new Observable<ApolloLink.Result>((observer) =>
      forward(operation).subscribe({
        next(result) {
          const { response } = operation.getContext() as { response?: Response };
          last = response?.headers.get('quorate-session') ?? last;
          observer.next(result);
        },
        error: (error: unknown) => observer.error(error),
        complete: () => observer.complete(),
      }),
    );
  }).concat(transport);
}
