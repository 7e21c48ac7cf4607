import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Starts listening and resolves to the port; 0 picks a free one. Rejects with a user-facing message. */
export function listen(
  server: Server,
  port: number,
  host: string,
  setting = '--port or PORT',
): Promise<number> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void =>
      reject(new Error(describeListenError(error, { port, host, setting }), { cause: error }));
    server.once('error', onError);
    server.listen(port, host, () => {
      server.off('error', onError);
      resolve((server.address() as AddressInfo).port);
    });
  });
}

function describeListenError(
  { code, message }: NodeJS.ErrnoException,
  { port, host, setting }: { port: number; host: string; setting: string },
): string {
  switch (code) {
    case 'EADDRINUSE':
      return `Cannot listen on port ${port}: the port is already in use. Choose another with ${setting}.`;
    case 'EACCES':
      return `Cannot listen on port ${port}: permission denied. Choose a port above 1023 with ${setting}.`;
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return `Cannot listen on ${host}: the address is not available on this machine.`;
    default:
      return `Cannot listen on ${host}:${port}: ${message}`;
  }
}
