import { createHash } from 'node:crypto';
import { gql, type ApolloClient } from '@apollo/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from '../../packages/client/src/connect.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { eventually, pause } from '../support/store.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';

let edge: MemoryEdge;
let proxy: TcpProxy;
let client: ApolloClient;
/** The number of sockets that the client has opened. */
let sockets = 0;
const { WebSocket: RealWebSocket } = globalThis;

beforeAll(async () => {
  const secretHash = createHash('sha256').update('secret').digest('hex');
  const apiKeys = [{ tenant: 'demo', role: 'WRITER' as const, secretHash }];
  edge = await startMemoryEdge({
    authenticator: createAuthenticator({ clock: systemClock, apiKeys }),
  });
  proxy = await startTcpProxy(edge.origin);
  globalThis.WebSocket = class extends RealWebSocket {
    constructor(...args) {
      super(...args);
      sockets++;
    }
  };
  const credential = async () => 'secret';
  client = connect(`http://127.0.0.1:${proxy.port}/graphql`, { credential, keepAliveMs: 400 });
});
afterAll(async () => {
  client.stop();
  globalThis.WebSocket = RealWebSocket;
  await proxy.close();
  await edge.close();
});

test('the credential is sent over HTTP and WebSocket, and a silent socket is replaced', async () => {
  const events: unknown[] = [];
  const feed = gql`
    subscription {
      changes(keyspace: "demo", key: "k") {
        ... on EntryChanged {
          entry {
            key
          }
        }
      }
    }
  `;
  const subscription = client.subscribe({ query: feed }).subscribe((event) => events.push(event));
  await eventually(async () => expect(events.length).toBeGreaterThan(0));
  const put = gql`
    mutation {
      put(keyspace: "demo", key: "k", value: 1) {
        writeId
      }
    }
  `;
  // The fake feed does not replay, so a put is lost if a late pong has just replaced the socket.
  await eventually(async () => {
    expect((await client.mutate({ mutation: put })).error).toBeUndefined();
    expect(JSON.stringify(events)).toContain('"key":"k"');
  });
  const opened = sockets;
  // A responsive socket is kept. One reconnect is allowed in case a busy machine delays a pong.
  await pause(1_500);
  expect(sockets - opened).toBeLessThan(2);
  const before = sockets;
  // Drop traffic silently and then restore it, so that the socket appears to stay open.
  proxy.swallow('toClient');
  await pause(1_000);
  proxy.swallow();
  await eventually(async () => expect(sockets).toBeGreaterThan(before));
  subscription.unsubscribe();
});

test('a gateway that requires a credential rejects a client without one', async () => {
  const anonymous = connect(edge.url);
  const query = gql`
    {
      keyspaces {
        name
      }
    }
  `;
  await expect(anonymous.query({ query })).rejects.toThrow();
  anonymous.stop();
});
