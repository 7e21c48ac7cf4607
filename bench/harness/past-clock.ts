// A gateway that preloads this file reads every database's clock as 20 minutes earlier, until it receives SIGUSR2.
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';

interface Identity {
  readClock: (this: Identity, options: unknown) => Promise<number>;
}

const shiftMs = 20 * 60_000;

// The gateway may be that of another checkout, which has other folders.
const source = dirname(process.argv[1]);
const [file] = globSync('**/postgres-identity.ts', { cwd: source });
const { PostgresIdentity } = (await import(pathToFileURL(join(source, file)).href)) as {
  PostgresIdentity: { prototype: Identity };
};
const { prototype } = PostgresIdentity;
const { readClock } = prototype;
prototype.readClock = async function (options) {
  return (await readClock.call(this, options)) - shiftMs;
};
process.once('SIGUSR2', () => (prototype.readClock = readClock));
