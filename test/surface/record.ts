/** Records the public surface of this checkout in a new directory: `node test/surface/record.ts DIRECTORY`. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appApi, mainApi } from './generated-api.ts';
import { startSurfaceGateway } from './observed.ts';
import { sections } from './sections.ts';

const [, , directory] = process.argv;
if (directory === undefined)
  throw new Error('Usage: node test/surface/record.ts test/fixtures/offered/COMMIT');
mkdirSync(directory); // Fails if it exists: a recorded surface never changes.
copyFileSync('schema.graphql', join(directory, 'schema.graphql'));
copyFileSync('deploy/quorate.yaml', join(directory, 'quorate.yaml'));
for (const [name, path] of [
  ['models', 'examples/board/schema.graphql'],
  ['conduit', 'examples/conduit/schema.graphql'],
  ['every-directive', 'test/surface/every-directive.graphql'],
]) {
  const sdl = readFileSync(path, 'utf8');
  writeFileSync(join(directory, `${name}.graphql`), sdl);
  writeFileSync(join(directory, `${name}-api.graphql`), mainApi(sdl));
  writeFileSync(join(directory, `${name}-app.graphql`), appApi(sdl));
}
const edge = await startSurfaceGateway();
try {
  const surface: Record<string, string[]> = {};
  for (const [name, describe] of Object.entries(sections))
    surface[name] = [...new Set(await describe(edge))].toSorted();
  writeFileSync(join(directory, 'surface.json'), `${JSON.stringify(surface, null, 2)}\n`);
} finally {
  await edge.close();
}
