import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The directory of this checkout, which is the new release. */
export const currentRelease = fileURLToPath(new URL('../../', import.meta.url));

/** Extracts a commit into a subdirectory of `cache` and installs its dependencies, unless an earlier run has. */
export function extractRelease(commit: string, cache: string): string {
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: currentRelease, maxBuffer: 2 ** 30 });
  const hash = git('rev-parse', '--verify', '--end-of-options', `${commit}^{commit}`)
    .toString()
    .trim();
  const directory = join(cache, hash);
  const marker = join(directory, '.installed');
  if (existsSync(marker)) return directory;
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  execFileSync('tar', ['-x', '-C', directory], { input: git('archive', hash) });
  // The release runs from source, and uses databases that this checkout starts. It needs no build or install script.
  execFileSync('npm', ['ci', '--omit=dev', '--ignore-scripts', '--no-audit', '--no-fund'], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  writeFileSync(marker, '');
  return directory;
}

/** The URLs of the modules behind the entry points of `quorate-client`. */
export type ClientEntries = readonly string[];

export const currentClient: ClientEntries = ['quorate-link', 'connect', 'react'].map(
  (name) => new URL(`../../packages/client/src/${name}.ts`, import.meta.url).href,
);

/**
 * Compiles the `quorate-client` of an extracted release, unless an earlier run has. Returns undefined if it has none.
 * Its peer dependencies, such as React, are this checkout's, as they would be an application's.
 */
export function buildClient(release: string): ClientEntries | undefined {
  const directory = join(release, 'packages/client');
  if (!existsSync(directory)) return undefined;
  const modules = join(directory, 'node_modules');
  rmSync(modules, { recursive: true, force: true });
  symlinkSync(join(currentRelease, 'node_modules'), modules);
  const marker = join(directory, '.built');
  if (!existsSync(marker)) {
    const compiler = join(modules, 'typescript/bin/tsc');
    const args = [
      compiler,
      '--project',
      'tsconfig.build.json',
      '--noCheck',
      '--declaration',
      'false',
    ];
    execFileSync(process.execPath, args, { cwd: directory, stdio: 'inherit' });
    writeFileSync(marker, '');
  }
  const { exports } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return ['.', './connect', './react'].map(
    (name) => pathToFileURL(join(directory, exports[name].default)).href,
  );
}
