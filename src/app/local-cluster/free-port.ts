import { createServer, type Server } from 'node:net';

const loopback = '127.0.0.1';

/**
 * Returns one distinct free port per entry: the preferred port if it is free, otherwise any.
 *
 * Another process may take a port before the database binds it, so callers must be ready to retry.
 */
export async function findFreePorts(preferred: readonly (number | undefined)[]): Promise<number[]> {
  const servers: Server[] = [];
  try {
    for (const port of preferred) {
      servers.push((await listen(port ?? 0)) ?? (await listenAnywhere()));
    }
    return servers.map(portOf);
  } finally {
    await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  }
}

async function listenAnywhere(): Promise<Server> {
  const server = await listen(0);
  if (server === undefined) throw new Error('No free TCP port on 127.0.0.1.');
  return server;
}

function listen(port: number): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', () => done(undefined));
    server.listen({ port, host: loopback, exclusive: true }, () => done(server));
  });
}

function portOf(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}
