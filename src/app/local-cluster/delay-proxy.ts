import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { Cancel, Clock } from '../../base/runtime/clock.ts';

/** A TCP proxy on the loopback interface that makes a server seem far away. */
export interface DelayProxy {
  /** The server's URL with the proxy's port. */
  readonly url: string;
  /** Closes the port and all connections. */
  close(): Promise<void>;
}

export interface DelayOptions {
  /** Each direction is delayed by half of this. */
  readonly roundTripMs: number;
  readonly clock: Clock;
}

/** The sender is paused while one direction of a connection holds more than this. */
const maxBytesInFlight = 8 * 1_048_576;

/** Opens a proxy to the host and port of `url`. It adds latency only: chunks in flight do not wait for each other. */
export async function openDelayProxy(url: string, options: DelayOptions): Promise<DelayProxy> {
  const { hostname: host, port } = new URL(url);
  const sockets = new Set<Socket>();
  const socketOptions = { noDelay: true, allowHalfOpen: true };
  const server = createServer(socketOptions, (client) => {
    const upstream = connect({ host, port: Number(port), ...socketOptions });
    new DelayLine(client, upstream, options).start();
    new DelayLine(upstream, client, options).start();
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.on('close', () => sockets.delete(socket));
    }
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen({ port: 0, host: '127.0.0.1', exclusive: true }, resolve);
  });
  const proxied = new URL(url);
  proxied.hostname = '127.0.0.1';
  proxied.port = String((server.address() as AddressInfo).port);
  return {
    url: proxied.href,
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

/** Data, the sender's half-close, or the loss of its connection. */
type Packet = Buffer | 'end' | 'close';

/** One direction of a connection. It has one queue and one timer, because separate timers can fire out of order. */
class DelayLine {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #queue: { readonly dueMs: number; readonly packet: Packet }[] = [];
  #bytes = 0;
  #cancel: Cancel | undefined;

  constructor(from: Socket, to: Socket, { clock, roundTripMs }: DelayOptions) {
    this.#from = from;
    this.#to = to;
    this.#clock = clock;
    this.#delayMs = roundTripMs / 2;
  }

  start(): void {
    this.#from.on('data', (chunk: Buffer) => this.#send(chunk));
    this.#from.on('end', () => this.#send('end'));
    this.#from.on('close', () => this.#send('close'));
    this.#from.on('error', () => undefined); // A "close" event follows.
    this.#to.on('drain', () => this.#throttle());
    this.#to.on('close', () => this.#cancel?.());
  }

  #send(packet: Packet): void {
    if (this.#to.destroyed) return;
    this.#queue.push({ dueMs: this.#clock.monotonicMs() + this.#delayMs, packet });
    if (typeof packet !== 'string') this.#bytes += packet.length;
    this.#throttle();
    this.#cancel ??= this.#clock.after(this.#delayMs, () => this.#deliver());
  }

  #deliver(): void {
    const nowMs = this.#clock.monotonicMs();
    const firstLater = this.#queue.findIndex(({ dueMs }) => dueMs > nowMs);
    for (const { packet } of this.#queue.splice(0, firstLater < 0 ? Infinity : firstLater)) {
      if (packet === 'end') this.#to.end();
      else if (packet === 'close') this.#to.destroySoon();
      else {
        this.#bytes -= packet.length;
        this.#to.write(packet);
      }
    }
    this.#throttle();
    const [next] = this.#queue;
    this.#cancel = next && this.#clock.after(next.dueMs - nowMs, () => this.#deliver());
  }

  #throttle(): void {
    if (this.#bytes > maxBytesInFlight || this.#to.writableNeedDrain) this.#from.pause();
    else this.#from.resume();
  }
}
