import { once } from 'node:events';
import { WebSocket } from 'ws';
import type { Running } from '../harness/contender.ts';
import { secretAt } from '../harness/load.ts';

/** The gateway's limit of subscriptions per socket. */
const perSocket = 100;
/** Number of sockets that subscribe concurrently. */
const concurrency = 10;

/** Subscribes to `count` keys that are never written. Resolves when all subscriptions are live. */
export async function subscribe(
  running: Running,
  { first, count }: { first: number; count: number },
): Promise<readonly WebSocket[]> {
  const sockets: WebSocket[] = [];
  const starts = Array.from(
    { length: Math.ceil(count / perSocket) },
    (_, index) => index * perSocket,
  );
  const left = starts.values();
  const openInTurn = async (): Promise<void> => {
    for (const start of left) {
      const length = Math.min(perSocket, count - start);
      sockets.push(await openOne(running, { first: first + start, length }));
    }
  };
  await Promise.all(Array.from({ length: concurrency }, openInTurn));
  return sockets;
}

async function openOne(
  running: Running,
  { first, length }: { first: number; length: number },
): Promise<WebSocket> {
  const url = `${running.origin.replace('http', 'ws')}/graphql`;
  const socket = new WebSocket(url, 'graphql-transport-ws');
  await once(socket, 'open');
  const payload = { authorization: `Bearer ${secretAt(0)}` };
  socket.send(JSON.stringify({ type: 'connection_init', payload }));
  await once(socket, 'message');
  const live = new Promise<void>((resolve, reject) => {
    const waiting = new Set(Array.from({ length }, (_, index) => String(first + index)));
    socket.on('close', () => reject(new Error('the gateway has closed a socket')));
    socket.on('message', (data: Buffer) => {
      const { id = '', type } = JSON.parse(data.toString()) as { id?: string; type: string };
      if (type === 'error') reject(new Error(`no subscription: ${data.toString()}`));
      // The first bookmark means that the subscription is live.
      if (type === 'next' && waiting.delete(id) && waiting.size === 0) resolve();
    });
  });
  for (let index = first; index < first + length; index += 1) {
    const query = `subscription { changes(keyspace: "newest", key: "quiet${index}") { __typename } }`;
    socket.send(JSON.stringify({ id: String(index), type: 'subscribe', payload: { query } }));
  }
  await live;
  return socket;
}
