import { connect, type Socket } from 'node:net';
import { seededRandom } from '../src/base/runtime/random.ts';

/**
 * A job for the open-loop client of the noisy neighbor benchmark, sent by its parent process.
 *
 * The client sends on schedule without waiting for responses. It uses raw sockets, because Node's HTTP client would use
 * as much CPU per request as the gateway.
 */
export interface PacedJob {
  readonly perSecond: number;
  readonly forMs: number;
  /** Requests in this initial period are not measured. */
  readonly skipMs: number;
  /** Seed for the Poisson arrival times. */
  readonly seed: number;
}

export interface ClientStats {
  /** Latencies in ms, sorted. */
  readonly times: readonly number[];
  readonly served: number;
  readonly refused: number;
  /** Requests served during `skipMs`. */
  readonly servedBefore: number;
  /** The client's CPU use, as a fraction of a core. */
  readonly busy: number;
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
async function run({ perSecond, forMs, skipMs, seed }: PacedJob): Promise<ClientStats> {
  const random = seededRandom(seed);
  const stats = { times: [] as number[], served: 0, refused: 0, servedBefore: 0 };
  const startMs = performance.now();
  const usedBefore = process.cpuUsage();
  const open: Promise<void>[] = [];
  let dueMs = startMs;
  for (;;) {
    dueMs += (-Math.log(1 - random.next()) / perSecond) * 1_000;
    if (dueMs >= startMs + forMs) break;
    const waitMs = dueMs - performance.now();
    if (waitMs > 0.5) await new Promise((resolve) => setTimeout(resolve, waitMs));
    const isMeasured = dueMs >= startMs + skipMs;
    const sentMs = performance.now();
    open.push(
      send().then((answer) => {
        const isServed = answer.startsWith('HTTP/1.1 200') && !answer.includes('"errors"');
        if (!isServed && !/LIMIT_EXCEEDED|OVERLOADED|READ_TIMEOUT/.test(answer))
          throw new Error(answer);
        if (!isMeasured) stats.servedBefore += isServed ? 1 : 0;
        else if (!isServed) stats.refused += 1;
        else {
          stats.served += 1;
          stats.times.push(performance.now() - sentMs);
        }
      }),
    );
  }
  await Promise.all(open);
  const { user, system } = process.cpuUsage(usedBefore);
  stats.times.sort((a, b) => a - b);
  return { ...stats, busy: (user + system) / 1_000 / (performance.now() - startMs) };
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
