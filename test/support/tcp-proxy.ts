import { createServer, connect, type Server, type Socket } from 'node:net';
import { once } from 'node:events';

export type Direction = 'toServer' | 'toClient';

/** A TCP proxy to Postgres that injects network faults. */
export interface TcpProxy {
  readonly port: number;
  /** Rewrites a connection string to go through this proxy. */
  url(upstreamUrl: string): string;
  /** Switches to another server and breaks open connections, like a switchover. */
  lead(upstreamUrl: string): void;
  /** Delays every chunk in both directions, preserving order. */
  delay(ms: number): void;
  /** Drops bytes in the given directions while connections stay open. */
  swallow(...directions: readonly Direction[]): void;
  /** Resets open connections (RST). */
  reset(): void;
  /** Resets open connections and all new ones. */
  refuse(): void;
  /**
   * Lets the next matching request complete on the server, then drops its reply and breaks the connection. Resolves
   * when that has happened. If `isDone` rejects the reply, it passes through and the proxy waits for the next match.
   */
  cutAfterReply(
    matches: (request: string) => boolean,
    isDone?: (reply: string) => boolean,
  ): Promise<void>;
  /**
   * Holds back the next matching request and everything after it on that connection. Resolves with a function that
   * releases them.
   */
  holdBack(matches: (request: string) => boolean): Promise<() => void>;
  /** Clears all faults and breaks stuck connections. */
  heal(): void;
  close(): Promise<void>;
}

interface Cut {
  readonly kind: 'cut';
  readonly isMeant: (request: string) => boolean;
  readonly isDone: (reply: string) => boolean;
  readonly done: () => void;
}
interface Hold {
  readonly kind: 'hold';
  readonly isMeant: (request: string) => boolean;
  readonly done: (release: () => void) => void;
}

/** `latencyMs` delays every chunk in both directions. Unlike `delay`, it is not a fault, so `heal` keeps it. */
export async function startTcpProxy(
  upstreamUrl: string,
  { latencyMs = 0 } = {},
): Promise<TcpProxy> {
  const proxy = new FaultProxy(serverOf(upstreamUrl), latencyMs);
  await proxy.listen();
  return proxy;
}

function serverOf(url: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(url);
  return { host: hostname, port: Number(port || 5432) };
}

class FaultProxy implements TcpProxy {
  #target: { readonly host: string; readonly port: number };
  readonly #server: Server;
  readonly #pairs = new Set<Connection>();
  readonly #latencyMs: number;
  #delayMs = 0;
  #swallowed: readonly Direction[] = [];
  #refuses = false;
  #cut: Cut | undefined;
  #hold: Hold | undefined;

  constructor(target: { host: string; port: number }, latencyMs: number) {
    this.#target = target;
    this.#latencyMs = latencyMs;
    this.#server = createServer((client) => this.#accept(client));
  }

  get port(): number {
    const address = this.#server.address();
    if (address === null || typeof address === 'string') throw new Error('the proxy is closed');
    return address.port;
  }
  get delayMs(): number {
    return this.#latencyMs + this.#delayMs;
  }
  swallows(direction: Direction): boolean {
    return this.#swallowed.includes(direction);
  }

  async listen(): Promise<void> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
  }

  url(upstreamUrl: string): string {
    const url = new URL(upstreamUrl);
    url.hostname = '127.0.0.1';
    url.port = String(this.port);
    return url.href;
  }
  lead(upstreamUrl: string): void {
    this.#target = serverOf(upstreamUrl);
    this.reset();
  }
  delay(ms: number): void {
    this.#delayMs = ms;
  }
  swallow(...directions: readonly Direction[]): void {
    this.#swallowed = directions;
  }
  reset(): void {
    for (const pair of this.#pairs) pair.break();
  }
  refuse(): void {
    this.#refuses = true;
    this.reset();
  }
  cutAfterReply(
    matches: (request: string) => boolean,
    isDone: (reply: string) => boolean = () => true,
  ): Promise<void> {
    return new Promise((done) => (this.#cut = { kind: 'cut', isMeant: matches, isDone, done }));
  }
  holdBack(matches: (request: string) => boolean): Promise<() => void> {
    return new Promise((done) => (this.#hold = { kind: 'hold', isMeant: matches, done }));
  }
  heal(): void {
    const wasStuck = this.#swallowed.length > 0;
    this.#delayMs = 0;
    this.#swallowed = [];
    this.#refuses = false;
    this.#cut = undefined;
    // Dropped bytes have corrupted these streams.
    if (wasStuck) this.reset();
  }
  async close(): Promise<void> {
    this.reset();
    this.#server.close();
    await once(this.#server, 'close');
  }

  /** Returns and disarms the trap that matches a request. */
  takeTrap(request: string): Cut | Hold | undefined {
    const [hold, cut] = [this.#hold, this.#cut];
    if (hold?.isMeant(request)) {
      this.#hold = undefined;
      return hold;
    }
    if (!cut?.isMeant(request)) return undefined;
    this.#cut = undefined;
    return cut;
  }

  /** Arms the trap again for the next request. */
  rearm(trap: Cut): void {
    this.#cut ??= trap;
  }

  #accept(client: Socket): void {
    if (this.#refuses) return void client.resetAndDestroy();
    const pair = new Connection(this, client, connect(this.#target));
    this.#pairs.add(pair);
    pair.onEnd(() => this.#pairs.delete(pair));
  }
}

/** One connection through the proxy. */
class Connection {
  readonly #proxy: FaultProxy;
  readonly #client: Socket;
  readonly #server: Socket;
  /** Set once the request to cut has passed. Replies are buffered from then on. */
  #cut: { readonly cut: Cut; heard: Buffer } | undefined;
  #held: Buffer[] | undefined;

  constructor(proxy: FaultProxy, client: Socket, server: Socket) {
    this.#proxy = proxy;
    this.#client = client;
    this.#server = server;
    for (const socket of [client, server]) {
      socket.setNoDelay(true);
      socket.on('error', () => this.break());
    }
    // Data sent before the close still arrives, as it would without a proxy.
    client.on('close', () => (this.#held ? undefined : this.#deliver(() => server.end())));
    server.on('close', () => this.#deliver(() => client.end()));
    client.on('data', (bytes) => this.#fromClient(bytes));
    server.on('data', (bytes) => this.#fromServer(bytes));
  }

  onEnd(task: () => void): void {
    this.#client.on('close', task);
  }

  break(): void {
    for (const socket of [this.#client, this.#server])
      if (!socket.destroyed) socket.resetAndDestroy();
  }

  #fromClient(bytes: Buffer): void {
    if (this.#held) return void this.#held.push(bytes);
    const trap = this.#cut ? undefined : this.#proxy.takeTrap(bytes.toString('latin1'));
    if (trap?.kind === 'hold') {
      this.#held = [bytes];
      return trap.done(() => this.#release());
    }
    if (trap) this.#cut = { cut: trap, heard: Buffer.alloc(0) };
    this.#pass('toServer', bytes);
  }

  #release(): void {
    const held = this.#held ?? [];
    const isClosed = this.#client.destroyed;
    this.#held = undefined;
    this.#deliver(() => {
      for (const bytes of held) this.#server.write(bytes);
      if (isClosed) this.#server.end();
    });
  }

  #fromServer(bytes: Buffer): void {
    if (!this.#cut) return this.#pass('toClient', bytes);
    this.#cut.heard = Buffer.concat([this.#cut.heard, bytes]);
    const { cut, heard } = this.#cut;
    if (!isReady(heard)) return;
    if (!cut.isDone(heard.toString('latin1'))) {
      this.#cut = undefined;
      this.#proxy.rearm(cut);
      return this.#pass('toClient', heard);
    }
    // In autocommit mode, the transaction commits before ReadyForQuery is sent.
    this.break();
    cut.done();
  }

  #pass(direction: Direction, bytes: Buffer): void {
    const to = direction === 'toServer' ? this.#server : this.#client;
    this.#deliver(() => {
      if (!to.destroyed && !this.#proxy.swallows(direction)) to.write(bytes);
    });
  }

  #deliver(task: () => void): void {
    if (this.#proxy.delayMs === 0) task();
    else setTimeout(task, this.#proxy.delayMs).unref();
  }
}

/**
 * Returns whether the server's messages include ReadyForQuery.
 *
 * Source: PostgreSQL documentation, "Message Formats": a type byte, then a length that includes itself.
 */
function isReady(messages: Buffer): boolean {
  for (let at = 0; at + 5 <= messages.length;) {
    const next = at + 1 + messages.readInt32BE(at + 1);
    if (next > messages.length) return false;
    if (messages[at] === 0x5a) return true;
    at = next;
  }
  return false;
}
