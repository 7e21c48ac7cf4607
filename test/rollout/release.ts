import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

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
