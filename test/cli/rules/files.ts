import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll } from '@jest/globals';
import { makeDataDirectory } from '../../support/data-directory.ts';

/** Creates a directory for one test file. `save` writes a file in it and returns the path. */
export function temporaryFiles() {
  const directory = makeDataDirectory('quorate-rules-');
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const save = (name, content) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  return { directory, save };
}
