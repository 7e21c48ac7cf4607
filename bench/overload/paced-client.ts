import { connect, type Socket } from 'node:net';
import { seededRandom } from '../../src/base/runtime/random.ts';

/**
 * A job for the open-loop client of the second tenant, sent by its parent process.
 *
 * The client sends on schedule without waiting for responses. It uses raw sockets, because Node's HTTP client would use
 * as much CPU per request as the gateway.
 */
export interface PacedJob {
  readonly perSecond: number;
  readonly forMs: number;
  /** Seed for the Poisson arrival times. */
  readonly seed: number;
}

export interface ClientStats {
  /** Latencies in ms, sorted. */
  readonly times: readonly number[];
  readonly refused: number;
}

const [host = '', key = ''] = process.argv.slice(2);
const query = '{ get(keyspace: "carts", key: "k") { entry { current { value } } } }';
const body = JSON.stringify({ query });
const wire = [
  'POST /graphql HTTP/1.1',
  `host: ${host}`,
  'content-type: application/json',
  'accept: application/json',
  `authorization: Bearer ${key}`,
  `content-length: ${Buffer.byteLength(body)}`,
  '',
  body,
].join('\r\n');

interface Connection {
  readonly socket: Socket;
  text: string;
  done: ((answer: string) => void) | undefined;
}

const idle: Connection[] = [];

process.on('message', (job: PacedJob) => {
  void run(job).then((stats) => process.send?.(stats));
});
process.on('disconnect', () => process.exit(0));

/** Measures latency from send time. Sending never waits for a response, so there is no coordinated omission. */
async function run({ perSecond, forMs, seed }: PacedJob): Promise<ClientStats> {
  const random = seededRandom(seed);
  const stats = { times: [] as number[], refused: 0 };
  const startMs = performance.now();
  const open: Promise<void>[] = [];
  let dueMs = startMs;
  for (;;) {
    dueMs += (-Math.log(1 - random.next()) / perSecond) * 1_000;
    if (dueMs >= startMs + forMs) break;
    const waitMs = dueMs - performance.now();
    if (waitMs > 0.5) await new Promise((resolve) => setTimeout(resolve, waitMs));
    const sentMs = performance.now();
    open.push(
      send().then((answer) => {
        const isServed = answer.startsWith('HTTP/1.1 200') && !answer.includes('"errors"');
        if (!isServed && !/LIMIT_EXCEEDED|OVERLOADED|READ_TIMEOUT/.test(answer))
          throw new Error(answer);
        if (isServed) stats.times.push(performance.now() - sentMs);
        else stats.refused += 1;
      }),
    );
  }
  await Promise.all(open);
  stats.times.sort((a, b) => a - b);
  return stats;
}

function send(): Promise<string> {
  return new Promise((resolve) => {
    const connection = idle.pop() ?? openConnection();
    connection.done = resolve;
    connection.socket.write(wire);
  });
}

function openConnection(): Connection {
  const [name = '', port] = host.split(':');
  const connection: Connection = { socket: connect(Number(port), name), text: '', done: undefined };
  connection.socket.setNoDelay(true).setEncoding('latin1');
  connection.socket.on('data', (piece: string) => {
    connection.text += piece;
    if (!isComplete(connection.text)) return;
    const { text, done } = connection;
    connection.text = '';
    connection.done = undefined;
    idle.push(connection);
    done?.(text);
  });
  connection.socket.on('close', () => {
    // The gateway closes idle connections.
    const at = idle.indexOf(connection);
    if (at >= 0) idle.splice(at, 1);
    if (connection.done)
      throw new Error('the gateway closed a connection with a request in flight');
  });
  return connection;
}

function isComplete(text: string): boolean {
  const end = text.indexOf('\r\n\r\n');
  if (end < 0) return false;
  const length = /content-length: (\d+)/i.exec(text)?.[1];
  if (length === undefined) return text.endsWith('\r\n0\r\n\r\n');
  return text.length >= end + 4 + Number(length);
}
