import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { valueBytes, type Options } from '../comparison/options.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt, secretAt, userAt } from '../harness/load.ts';
import { median } from '../harness/table.ts';
import { startGateway } from '../rules/application.ts';

const rows = 4_000;
const main = new URL('../../src/main.ts', import.meta.url).pathname;

const plainFields = 'id: ID! ownerId: ID! title: String!';
const protectedFields = 'id: ID! @generated ownerId: ID! @createdBy title: String!';

/** Returns an ID of the form that `@generated` gives, which an import must check on every replica. */
function generatedId(number: number): string {
  return `${number.toString(16).padStart(12, '0')}-${hash('md5', String(number))}`;
}

const cases = [
  { name: 'no directives', fields: plainFields, idAt: generatedId },
  { name: 'directives, IDs from another system', fields: protectedFields, idAt: keyAt },
  { name: 'directives, exported IDs', fields: protectedFields, idAt: generatedId },
];

/** Compares `quorate import` into empty models with and without the directives that make each row take consensus. */
export async function compareImports(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const { origin } = running.adopt(await startGateway(options), (item) => item.stop());
  const runs = Array.from({ length: options.rounds }, (_, round) =>
    cases.map((item, index) => ({ ...item, model: `Case${index}Round${round}` })),
  ).flat();
  const sdl = runs.map(({ model, fields }) => `type ${model} @model { ${fields} }`).join('\n');
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(origin, 0, { query, variables: { sdl } });
  const file = join(options.directory, 'rows.jsonl');
  const env = { QUORATE_URL: origin, QUORATE_API_KEY: secretAt(0) };
  const rates = new Map(cases.map(({ name }) => [name, new Array<number>()]));
  for (const { name, model, idAt } of runs) {
    const value = { ownerId: userAt(0), title: filler(valueBytes) };
    const lineAt = (_: unknown, number: number) => JSON.stringify({ key: idAt(number), value });
    writeFileSync(file, Array.from({ length: rows }, lineAt).join('\n'));
    const startMs = performance.now();
    await promisify(execFile)(process.execPath, [main, 'import', model, file], { env });
    rates.get(name)?.push((1_000 * rows) / (performance.now() - startMs));
  }
  console.table(
    [...rates].map(([name, samples]) => ({ import: name, 'rows/s': Math.round(median(samples)) })),
  );
}
