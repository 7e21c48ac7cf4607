import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache, Observable } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { print } from 'graphql';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import {
  possibleTypes,
  quorateLink,
  typePolicies,
} from '../../packages/client/src/quorate-link.ts';
import { send } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';

let edge: RealEdge;
let proxy: TcpProxy;
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  proxy = await startTcpProxy(edge.origin);
}, 60_000);
afterAll(async () => {
  await proxy.close();
  await edge.close();
});

/** A server-sent events link. As in other GraphQL clients, a stream that ends without `complete` is an error. */
const eventsLink = (url: string): ApolloLink =>
  new ApolloLink(
    ({ query, variables, extensions }) =>
      new Observable((observer) => {
        const stop = new AbortController();
        const follow = async (): Promise<void> => {
          const response = await fetch(url, {
            method: 'POST',
            headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
            body: JSON.stringify({ query: print(query), variables, extensions }),
            signal: stop.signal,
          });
          let text = '';
          for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
            const events = `${text}${chunk}`.split('\n\n');
            text = events.pop() ?? '';
            for (const event of events) {
              const data = /^event: next\ndata: (.*)$/m.exec(event)?.[1];
              if (data) observer.next(JSON.parse(data) as ApolloLink.Result);
              if (event.startsWith('event: complete')) return observer.complete();
            }
          }
          throw new Error('the stream has ended before it was complete');
        };
        follow().catch((error: unknown) => observer.error(error));
        return () => stop.abort();
      }),
  );

const socketLink = (options: object): ((url: string) => ApolloLink) => {
  return (url) =>
    new GraphQLWsLink(
      createClient({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket, ...options }),
    );
};

const changes = gql`
  subscription ($keyspace: String!, $prefix: String!) {
    changes(keyspace: $keyspace, prefix: $prefix) {
      ... on EntryChanged {
        entry {
          id
          key
        }
      }
      ... on FeedGap {
        reason
      }
    }
  }
`;

test.each([
  ['a socket client that leaves it to the link', socketLink({ retryAttempts: 0 })],
  ['a socket client as it comes', socketLink({})],
  [
    'a socket client that sends everything again by itself',
    socketLink({
      shouldRetry: () => true,
      retryWait: () => new Promise((wake) => setTimeout(wake, 200)),
      retryAttempts: 1_000,
    }),
  ],
  ['server-sent events', eventsLink],
])(
  'changes made during an outage are delivered exactly once afterward: %s',
  async (name, linkTo) => {
    const prefix = `${name}/`;
    const write = async (key: string): Promise<void> => {
      const { errors } = await send(
        edge,
        'mutation($key: String!) { put(keyspace: "demo", key: $key, value: 1) { writeId } }',
        { variables: { key: prefix + key } },
      );
      expect(errors).toBeUndefined();
    };
    const url = `http://${new URL(proxy.url(edge.url)).host}/graphql`;
    const sending = ApolloLink.split(
      ({ operationType }) => operationType.valueOf() === 'subscription',
      linkTo(url),
      new HttpLink({ uri: url }),
    );
    const client = new ApolloClient({
      link: quorateLink(sending, { resume: { maxDelayMs: 1_000 } }),
      cache: new InMemoryCache({ typePolicies, possibleTypes }),
    });
    const seen: string[] = [];
    const failures: unknown[] = [];
    const following = client
      .subscribe({ query: changes, variables: { keyspace: 'demo', prefix } })
      .subscribe({
        next: ({ data, error }) => {
          if (error) failures.push(error);
          const event = (data as { changes: { __typename: string; entry?: { key: string } } })
            .changes;
          seen.push(event.entry?.key.slice(prefix.length) ?? event.__typename);
        },
        error: (error: unknown) => failures.push(error),
      });
    const hasSeen = (key: string): Promise<void> =>
      eventually(async () => expect(seen).toContain(key), 30_000);
    try {
      await hasSeen('FeedBookmark');
      await write('before');
      await hasSeen('before');
      proxy.refuse();
      await write('meanwhile');
      // Wait long enough for every client to notice the outage and fail a retry.
      await new Promise((wake) => setTimeout(wake, 2_000));
      proxy.heal();
      await hasSeen('meanwhile');
      await write('after');
      await hasSeen('after');
      const keys = seen.filter((one) => one !== 'FeedBookmark');
      expect(keys).toEqual(['before', 'meanwhile', 'after']);
      expect(failures).toEqual([]);
    } finally {
      following.unsubscribe();
      client.stop();
    }
  },
  90_000,
);
