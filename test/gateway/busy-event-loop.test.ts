import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from '@jest/globals';
import { startMemoryEdge } from '../support/edge.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { connectSocket } from '../support/socket.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

const query = '{ get(keyspace: "demo", key: "k") { session } }';
const blockMs = 300;

/** Each opens a connection, whose `send` hands a request to the kernel before it returns. */
const transports = {
  async HTTP(edge) {
    const socket = connect(Number(new URL(edge.url).port), '127.0.0.1');
    await once(socket, 'connect');
    const body = JSON.stringify({ query });
    const head = `POST /graphql HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`;
    return {
      send: () => socket.write(`${head}\r\n\r\n${body}`),
      response: () => once(socket, 'data'),
      close: () => socket.destroy(),
    };
  },
  async WebSocket(edge) {
    const socket = await connectSocket(edge);
    let id = 0;
    return {
      send: () => socket.send({ id: String((id += 1)), type: 'subscribe', payload: { query } }),
      response: () => socket.next().then(socket.next),
      close: socket.close,
    };
  },
};

test.each(Object.entries(transports))(
  'the timeout covers the time that a request over %s waits for a busy event loop',
  async (_, open) => {
    const { store } = createMemoryStore();
    const waits = [];
    const get = (caller, args, options, scope) => {
      waits.push(scope.waitedMs);
      return store.get(caller, args, options);
    };
    const edge = await startMemoryEdge({ store: throughShorthands({ ...store, get }) });
    const connection = await open(edge);
    connection.send();
    await connection.response();

    await new Promise(setImmediate);
    connection.send();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs);
    await connection.response();
    await connection.close();
    await edge.close();
    expect(waits[1]).toBeGreaterThanOrEqual(blockMs);
  },
);
