import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { phrase } from '../../base/errors.ts';
import type { Random } from '../../base/runtime/random.ts';
import { ClusterError, dataDirOption, type LocalReplica, type ReplicaSpec } from './cluster.ts';
import { explainFileError } from './explain.ts';

/** The contents of `cluster.json`. */
export interface ClusterRecord {
  readonly replicas: readonly StoredReplica[];
}

export interface StoredReplica {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
  /** Reused across restarts, so that connection strings stay valid. */
  readonly port: number;
  /** True if the replica was added to an existing cluster and may hold no data yet. */
  readonly isNew?: true | undefined;
  readonly isLeaving?: true | undefined;
}

/** Creates the data directory if necessary and returns its absolute path. */
export function openDataDirectory(path: string): string {
  const directory = resolve(path);
  return withDirectoryErrors(directory, () => {
    makeDirectory(directory);
    writeGitignore(directory);
    return directory;
  });
}

/** The files and folders of a local cluster; `*` stands for any suffix. */
const ownEntries = [
  'password*',
  'signing-key*',
  'cluster.json*',
  'gateway.lock*',
  'cluster.seeded*',
  'replica-*',
];

/**
 * Keeps the password, the signing key and the databases out of the user's repository. If the directory holds other
 * files too, only Quorate's are ignored. An existing `.gitignore` is kept.
 */
function writeGitignore(directory: string): void {
  const entries = readdirSync(directory);
  if (entries.includes('.gitignore')) return;
  const isOwn = (entry: string): boolean =>
    ownEntries.some((pattern) => entry.startsWith(pattern.slice(0, -1)));
  const patterns = entries.every(isOwn) ? ['*'] : ownEntries.map((pattern) => `/${pattern}`);
  const lines = [
    '# Written by "quorate dev": these files hold secrets and databases.',
    ...patterns,
  ];
  writeFileSync(join(directory, '.gitignore'), `${lines.join('\n')}\n`);
}

/** Runs `work` and rethrows its errors through `explainFileError`. */
export function withDirectoryErrors<T>(directory: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw explainFileError(error, directory);
  }
}

/** Reads a secret from a file, generating it on first use. Only the owner can read the file. */
export function loadOrCreateSecret(directory: string, name: string, random: Random): string {
  const path = join(directory, name);
  return withDirectoryErrors(directory, () => {
    const existing = readIfExists(path)?.trim();
    if (existing !== undefined && existing !== '') return existing;
    const secret = random.hex(24);
    writeAtomically(path, `${secret}\n`);
    return secret;
  });
}

const seedMarker = 'cluster.seeded';

/** Returns whether `quorate dev --seed` has finished an import into this cluster. */
export function isSeeded(directory: string): boolean {
  return existsSync(join(directory, seedMarker));
}

export function markSeeded(directory: string): void {
  withDirectoryErrors(directory, () => writeAtomically(join(directory, seedMarker), ''));
}

export function readClusterRecord(directory: string): ClusterRecord | undefined {
  const path = join(directory, 'cluster.json');
  const text = withDirectoryErrors(directory, () => readIfExists(path));
  if (text === undefined) return undefined;
  try {
    const record = JSON.parse(text) as ClusterRecord;
    const isValid = record.replicas.every(({ id, port }) => /^[\w-]+$/.test(id) && port > 0);
    if (isValid && record.replicas.length > 0) return record;
  } catch {
    // Reported below.
  }
  throw new ClusterError(
    `${path} is corrupt. Restore the file, or move the data directory aside to start a new cluster.`,
  );
}

export function writeClusterRecord(directory: string, record: ClusterRecord): void {
  const text = `${JSON.stringify(record, undefined, 2)}\n`;
  withDirectoryErrors(directory, () => writeAtomically(join(directory, 'cluster.json'), text));
}

/** Throws if `specs` omits a stored replica or changes its region or zone, since data placement depends on them. */
export function assertSamePlacement(
  directory: string,
  record: ClusterRecord,
  specs: readonly ReplicaSpec[],
): void {
  const describe = (replicas: readonly ReplicaSpec[]): string =>
    replicas.map(({ id, zone }) => (zone === undefined ? id : `${id} in ${zone}`)).join(', ');
  const isRequested = ({ id, region, zone }: StoredReplica): boolean =>
    specs.some((spec) => spec.id === id && spec.region === region && spec.zone === zone);
  if (record.replicas.every(isRequested)) return;
  throw new ClusterError(
    phrase`The cluster in ${directory} has ${describe(record.replicas)}, but ${describe(specs)} was requested. Omit --zones, or choose another ${dataDirOption}.`,
  );
}

export function loadLocalReplicas(path: string): readonly LocalReplica[] {
  const directory = resolve(path);
  const record = readClusterRecord(directory);
  const password = withDirectoryErrors(directory, () =>
    readIfExists(join(directory, 'password'))?.trim(),
  );
  if (record === undefined || password === undefined) {
    throw new ClusterError(
      `No local cluster found in ${directory}. Start one with "quorate dev", or pass --config.`,
    );
  }
  return record.replicas.map((replica) => toLocalReplica(replica, password));
}

export function toLocalReplica(
  { id, region, zone, port = 0 }: ReplicaSpec & { readonly port: number | undefined },
  password: string,
): LocalReplica {
  return { id, ...(region && { region }), zone, url: localUrl(port, password) };
}

/** Returns the URL of a local replica. It sets `sslmode` so that PGSSLMODE does not apply. */
function localUrl(port: number, password: string): string {
  return `postgres://quorate:${password}@127.0.0.1:${port}/quorate?sslmode=disable`;
}

function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Writes through a temporary file, so that a full disk cannot leave a truncated file. */
function writeAtomically(path: string, text: string): void {
  const tempPath = `${path}.new`;
  writeFileSync(tempPath, text, { mode: 0o600, flush: true });
  renameSync(tempPath, path);
}

/** Avoids `recursive: true`, which hangs for a path under /proc (Node.js 24). */
function makeDirectory(directory: string): void {
  if (existsSync(directory)) return void readdirSync(directory); // Throws if the path is a file.
  if (!existsSync(dirname(directory))) makeDirectory(dirname(directory));
  mkdirSync(directory);
}
