import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/** One statement that a gateway sent to a replica. */
export interface Statement {
  readonly gateway: number;
  readonly replica: string;
  /** The name of the prepared statement. */
  readonly name: string;
  /** The text of its parameters. */
  readonly parameters: string;
  /** The number of records in its response. */
  records: number;
}

/** Every record of the benchmark contains this once, so that its copies can be counted on the wire. */
export const recordMarker = 'record-marker';

/** A proxy between the gateways and one Postgres server, which lists their statements. */
export class Tap {
  readonly #serverPort: number;
  #statements: Statement[] | undefined;
  /** The number of open connections. */
  connections = 0;

  constructor(serverPort: number) {
    this.#serverPort = serverPort;
  }

  /** Returns the port that a gateway connects to. */
  async listen(gateway: number): Promise<number> {
    const server = createServer({ noDelay: true }, (client) => this.#relay(gateway, client));
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    return (server.address() as { port: number }).port;
  }

  /** Returns the statements that are sent while `work` runs. */
  async during(work: () => Promise<unknown>): Promise<readonly Statement[]> {
    const statements: Statement[] = (this.#statements = []);
    await work();
    this.#statements = undefined;
    return statements;
  }

  #relay(gateway: number, client: Socket): void {
    const server = connect({ port: this.#serverPort, host: '127.0.0.1', noDelay: true });
    let replica = '';
    let latest: Statement | undefined;
    onMessages(client, true, (type, body) => {
      if (type === '') replica = /\0database\0(\w+)/.exec(body.toString())?.[1] ?? '';
      if ((type !== 'B' && type !== 'Q') || !this.#statements) return;
      const parameters = body.toString('latin1');
      const name = type === 'B' ? (parameters.split('\0', 2)[1] ?? '') : 'text';
      latest = { gateway, replica, name, parameters, records: 0 };
      this.#statements.push(latest);
    });
    onMessages(server, false, (type, body) => {
      if (type === 'D' && latest) latest.records += body.toString().split(recordMarker).length - 1;
      if (type === 'Z') latest = undefined;
    });
    this.connections += 1;
    client.once('close', () => (this.connections -= 1));
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const)
      from
        .on('error', () => undefined)
        .on('close', () => to.destroy())
        .pipe(to);
  }
}

/** Splits a stream into the messages of Postgres's protocol. A client's first message has no type. */
function onMessages(
  socket: Socket,
  isClient: boolean,
  listener: (type: string, body: Buffer) => void,
): void {
  let pending = Buffer.alloc(0);
  let typeBytes = isClient ? 0 : 1;
  socket.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= typeBytes + 4) {
      const end = typeBytes + pending.readInt32BE(typeBytes);
      if (pending.length < end) return;
      listener(pending.toString('latin1', 0, typeBytes), pending.subarray(typeBytes + 4, end));
      pending = pending.subarray(end);
      typeBytes = 1;
    }
  });
}
