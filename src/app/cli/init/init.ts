import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { copyFolder, packageRoot, packPackages, readManifest } from './pack.ts';

/** npm leaves `.gitignore` out of a package, so the template cannot hold it. */
const gitignore =
  'node_modules/\ndist/\n.quorate/\n*.backup\n*.backup.part\n*.backup.incomplete\n*.local\n.env.gateway\n';

export async function initCommand(
  _flags: Flags,
  ctx: CliContext,
  [directory = '.']: readonly string[],
): Promise<number> {
  checkEmpty(directory);
  const scratch = fs.mkdtempSync(join(tmpdir(), 'quorate-init-'));
  try {
    ctx.printErr('Packing Quorate for the project. This can take a minute.\n');
    // The project is assembled elsewhere, so that a failed build leaves nothing to clean up.
    const project = join(scratch, 'project');
    copyFolder(join(packageRoot, 'examples/starter'), project);
    const tarballs = await packPackages(scratch, join(project, 'vendor'));
    writeManifest(project, packageNameFor(directory), tarballs);
    fs.writeFileSync(join(project, '.gitignore'), gitignore);
    checkEmpty(directory);
    fs.cpSync(project, resolve(directory), { recursive: true, force: false });
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
  const enter = resolve(directory) === resolve() ? '' : `  cd ${shellWord(directory)}\n`;
  ctx.print(
    `Created a project in ${resolve(directory)}. To run it:\n\n${enter}  npm install\n  npm start\n\nTo deploy it, follow node_modules/quorate/docs/guides/production.md.\n`,
  );
  return 0;
}

function checkEmpty(directory: string): void {
  const stats = fs.statSync(resolve(directory), { throwIfNoEntry: false });
  if (!stats) return;
  const advice = 'Name a new or empty directory, as in "quorate init my-app".';
  if (!stats.isDirectory()) throw new Error(`"${directory}" is not a directory. ${advice}`);
  const entry = fs.readdirSync(resolve(directory)).find((name) => name !== '.git');
  if (entry !== undefined)
    throw new Error(`Directory "${directory}" is not empty: it contains "${entry}". ${advice}`);
}

/** Returns a valid npm name that differs from those of the project's Quorate dependencies. */
export function packageNameFor(directory: string): string {
  const words = basename(resolve(directory))
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  const name = words?.join('-').slice(0, 214) ?? 'app';
  return name === 'quorate' || name === 'quorate-client' ? `${name}-app` : name;
}

function writeManifest(project: string, name: string, tarballs: ReadonlyMap<string, string>): void {
  const file = join(project, 'package.json');
  const manifest = readManifest(file);
  for (const [dependency, tarball] of tarballs)
    for (const group of [manifest.dependencies, manifest.devDependencies])
      if (group?.[dependency] !== undefined) group[dependency] = `file:vendor/${tarball}`;
  fs.writeFileSync(file, `${JSON.stringify({ ...manifest, name }, undefined, 2)}\n`);
}

function shellWord(text: string): string {
  return /^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
