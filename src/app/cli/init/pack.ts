import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly files?: readonly string[];
  readonly dependencies?: Record<string, string>;
  readonly devDependencies?: Record<string, string>;
  readonly scripts?: unknown;
  readonly workspaces?: unknown;
}

/** The checkout or the installed package. This file runs from both `src/` and `dist/`. */
export const packageRoot = fileURLToPath(new URL('../../../../', import.meta.url));

const isSource = import.meta.url.endsWith('.ts');
const stepTimeoutMs = 600_000;
/** Folders that running an example leaves behind. */
const leftovers = new Set(['node_modules', 'dist', '.quorate', 'package-lock.json']);

export function readManifest(file: string): Manifest {
  return JSON.parse(fs.readFileSync(file, 'utf8')) as Manifest;
}

export function copyFolder(from: string, to: string): void {
  const filter = (path: string): boolean => path === from || !leftovers.has(basename(path));
  fs.cpSync(from, to, { recursive: true, filter });
}

/**
 * Writes tarballs of the running version of `quorate` and `quorate-client` to `destination`, because neither is on the
 * npm registry. Returns their file names by package name.
 */
export async function packPackages(
  scratch: string,
  destination: string,
): Promise<ReadonlyMap<string, string>> {
  const server = join(scratch, 'server');
  const serverManifest = readManifest(join(packageRoot, 'package.json'));
  for (const name of ['README.md', 'LICENSE', ...(serverManifest.files ?? [])]) {
    const isBuiltBelow = isSource && name === 'dist';
    if (!name.startsWith('!') && !isBuiltBelow)
      copyFolder(join(packageRoot, name), join(server, name));
  }
  if (isSource)
    await run('build Quorate', process.execPath, ['build.js', join(server, 'dist')], packageRoot);

  const client = join(scratch, 'client');
  copyFolder(join(server, 'dist/apollo'), join(client, 'dist'));
  for (const name of ['schema.graphql', 'LICENSE'])
    fs.cpSync(join(server, name), join(client, name));
  const clientManifest = readManifest(join(server, 'dist/client-package.json'));

  fs.mkdirSync(destination, { recursive: true });
  return new Map([
    await pack(server, serverManifest, destination),
    await pack(client, clientManifest, destination),
  ]);
}

async function pack(
  folder: string,
  manifest: Manifest,
  destination: string,
): Promise<readonly [string, string]> {
  // The scripts would build again, from sources that are not in the folder.
  const { scripts, workspaces, devDependencies, ...kept } = manifest;
  fs.writeFileSync(join(folder, 'package.json'), `${JSON.stringify(kept, undefined, 2)}\n`);
  const args = ['pack', '--loglevel=error', '--pack-destination', destination];
  await run(`pack ${kept.name}`, 'npm', args, folder);
  return [kept.name, `${kept.name}-${kept.version}.tgz`];
}

async function run(step: string, command: string, args: string[], cwd: string): Promise<void> {
  try {
    await promisify(execFile)(command, args, { cwd, timeout: stepTimeoutMs });
  } catch (error) {
    const { code, message, stdout = '' } = error as NodeJS.ErrnoException & { stdout?: string };
    const reason = code === 'ENOENT' ? `"${command}" is not on the PATH.` : message + stdout;
    throw new Error(`Cannot ${step}, so no project was created. ${reason.trim()}`, {
      cause: error,
    });
  }
}
