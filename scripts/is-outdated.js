import { readdirSync, statSync } from 'node:fs';
import { URL, fileURLToPath } from 'node:url';

const top = fileURLToPath(new URL('..', import.meta.url));

/** Checks whether a built file is missing, or older than any source file or folder. */
export function isOutdated(/** @type {URL | string} */ builtFile) {
  const modifiedMs = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const builtMs = modifiedMs(builtFile);
  return ['src', 'console', 'packages/client/src'].some((folder) =>
    ['.', ...readdirSync(top + folder, { recursive: true })].some(
      (file) => modifiedMs(`${top}${folder}/${file}`) >= builtMs,
    ),
  );
}
