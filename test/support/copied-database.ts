import { createHash, hash } from 'node:crypto';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  copyDirectory,
  initialize,
  type FillDirectory,
  type DirectorySpec,
} from '../../src/app/local-cluster/replica-directory.ts';
import { createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';
import { embeddedProvider } from '../../src/app/local-cluster/embedded-cluster.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { giveSystemIdentifier } from './system-identifier.ts';

/** The template's password, shared by all copies. */
const password = hash('sha256', 'the password of all copied databases').slice(0, 48);

/**
 * Fills data directories by copying a cached template, because `initdb` dominates startup time. Each copy gets its own
 * system identifier.
 *
 * If `areMigrated` returns true, the copy includes the tables. Such copies share one incarnation until the caller
 * changes it.
 */
export function copiedDatabases(
  dataDirectory: string,
  areMigrated: () => boolean = () => false,
): FillDirectory {
  const file = join(dataDirectory, 'password');
  const isDirectory = statSync(dataDirectory, { throwIfNoEntry: false })?.isDirectory();
  if (isDirectory && !existsSync(file)) writeFileSync(file, `${password}\n`, { mode: 0o600 });
  return async (wanted) => {
    const make = areMigrated() ? migratedTemplate : emptyTemplate;
    const template = await make(wanted);
    rmSync(wanted.directory, { recursive: true });
    await copyDirectory(template, wanted.directory);
    giveSystemIdentifier(wanted.directory);
  };
}

function emptyTemplate(wanted: DirectorySpec): Promise<string> {
  const { binaries, user } = wanted;
  const how = readFileSync(
    new URL('../../src/app/local-cluster/replica-directory.ts', import.meta.url),
  );
  const parts = [how, readFileSync(binaries.initdb), String(user?.uid), password];
  return ensureTemplate(parts, async (place) => {
    if (user) chownSync(place, user.uid, user.gid);
    const directory = join(place, 'replica-1');
    mkdirSync(directory, { mode: 0o700 });
    await initialize({ ...wanted, directory, password });
  });
}

/** Returns a template with the migrations applied. */
async function migratedTemplate(wanted: DirectorySpec): Promise<string> {
  const migrations = new URL('../../migrations/', import.meta.url);
  const files = readdirSync(migrations).toSorted();
  const texts = files.map((name) => readFileSync(new URL(name, migrations)));
  const how = readFileSync(
    new URL('../../src/replication/replica/postgres/migrate.ts', import.meta.url),
  );
  const parts = [await emptyTemplate(wanted), how, ...files, ...texts];
  return ensureTemplate(parts, async (dataDirectory) => {
    const around = { clock: systemClock, random: systemRandom, log: silentLog };
    const fill = copiedDatabases(dataDirectory);
    const provider = embeddedProvider({ dataDirectory, ...around, fill });
    const cluster = await provider.start(createReplicaSpecs(1));
    const [{ id, url } = { id: '', url: '' }] = cluster.replicas;
    await migrate(url, { replica: id, log: silentLog, timeoutMs: 30_000 });
    await cluster.stop();
  });
}

/**
 * Returns the cached template, calling `make` if needed. It is built under a temporary name and renamed, because test
 * files run concurrently.
 */
async function ensureTemplate(
  parts: readonly (string | Buffer)[],
  make: (place: string) => Promise<void>,
): Promise<string> {
  const name = parts.reduce((sum, part) => sum.update(part), createHash('sha256')).digest('hex');
  const place = join(tmpdir(), `quorate-test-databases-${name.slice(0, 16)}`);
  const template = join(place, 'replica-1');
  if (existsSync(template)) return template;
  const fresh = mkdtempSync(`${place}-`);
  await make(fresh);
  try {
    renameSync(fresh, place);
  } catch {
    rmSync(fresh, { recursive: true }); // another test file was faster
  }
  return template;
}
