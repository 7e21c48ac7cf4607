import { connect, type Socket } from 'node:net';

/** `OK`, the first error code, or `NOT_SENT` if every connection was busy. */
export type OnResponse = (code: string) => void;

interface Connection {
  readonly socket: Socket;
  text: string;
  onResponse: OnResponse | undefined;
}

/** A fixed set of keep-alive connections, like a proxy's. Node's HTTP client would use more CPU than the gateway. */
export class Pool {
  readonly #url: URL;
  readonly #head: string;
  readonly #all: Connection[] = [];
  readonly #idle: Connection[] = [];

  constructor(origin: string, secret: string) {
    this.#url = new URL(origin);
    this.#head = `POST /graphql HTTP/1.1\r\nhost: ${this.#url.host}\r\ncontent-type: application/json\r\nauthorization: Bearer ${secret}\r\n`;
  }

  get inFlight(): number {
    return this.#all.length - this.#idle.length;
  }

  async open(count: number): Promise<void> {
    while (this.#all.length < count)
      await Promise.all(Array.from({ length: 50 }, () => this.#connect()));
  }

  /** The body must be ASCII. */
  send(body: string, onResponse: OnResponse): void {
    const connection = this.#idle.pop();
    if (!connection) return onResponse('NOT_SENT');
    connection.onResponse = onResponse;
    connection.socket.write(`${this.#head}content-length: ${body.length}\r\n\r\n${body}`, 'latin1');
  }

  close(): void {
    for (const { socket } of this.#all) socket.destroy();
  }

  /** Sends a first request, because the gateway closes a connection that stays silent. */
  #connect(): Promise<string> {
    const socket = connect({ host: this.#url.hostname, port: Number(this.#url.port) });
    const connection: Connection = { socket, text: '', onResponse: undefined };
    socket.setNoDelay(true).setEncoding('latin1');
    socket.on('data', (piece: string) => this.#receive(connection, piece));
    this.#all.push(connection);
    this.#idle.push(connection);
    return new Promise((resolve) => this.send('{"query":"{ __typename }"}', resolve));
  }

  #receive(connection: Connection, piece: string): void {
    const text = (connection.text += piece);
    const headEnd = text.indexOf('\r\n\r\n');
    const length = Number(/content-length: (\d+)/.exec(text)?.[1]);
    if (headEnd < 0 || text.length < headEnd + 4 + length) return;
    connection.text = '';
    this.#idle.push(connection);
    const hasErrors = text.includes('"errors"', headEnd);
    connection.onResponse?.(hasErrors ? (/"code":"(\w+)"/.exec(text)?.[1] ?? 'ERROR') : 'OK');
  }
}
