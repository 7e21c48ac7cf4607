import { spawn } from 'node:child_process';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { URL, fileURLToPath } from 'node:url';

let urls;

/**
 * Resolves to the URLs of three Postgres servers that belong to this Jest worker, and starts them on first use. The
 * runner makes this function a global.
 */
export function sharedServerUrls() {
  return (urls ??= startHost());
}

async function startHost() {
  const program = fileURLToPath(new URL('shared-servers-host.ts', import.meta.url));
  const host = spawn(process.execPath, [program], { stdio: ['pipe', 'pipe', 'inherit'] });
  for await (const line of createInterface({ input: host.stdout })) {
    // The worker may exit while the host runs. That closes the host's stdin, and the host stops the servers.
    for (const handle of [host, host.stdin, host.stdout]) handle.unref();
    return line.split(' ');
  }
  throw new Error('The shared Postgres servers did not start. See the error output above.');
}
