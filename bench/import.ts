import { execFile } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { send } from './harness/fill.ts';
import { secretAt } from './harness/load.ts';
import { withProduct } from './harness/product.ts';

/**
 * Imports one CSV file into a model and into a plain keyspace with the same conflict policy, within a 256 MB heap. The
 * aims are 0.8 times the generic rate, and the same rate at every size. `check` is the typed import with `--dry-run`.
 * The default policy is MERGE, as for a model.
 */
const { values, positionals } = parseArgs({
  options: { conflicts: { type: 'string', default: 'MERGE' } },
  allowPositionals: true,
});
const { conflicts } = values;
const given = positionals.map(Number);
const sizes = given.length > 0 ? given : [100_000, 1_000_000];
const main = new URL('../src/main.ts', import.meta.url).pathname;
const fields =
  'id: ID! customerId: ID! issuedAt: DateTime! city: String zip: String total: Decimal! isPaid: Boolean!';

function writeInvoices(file: string, rows: number): void {
  const fd = openSync(file, 'w');
  writeFileSync(fd, 'id,customer_id,issued_at,city,zip,total,is_paid\n');
  const lineAt = (index: number): string => {
    const time = new Date(1.7e12 + index * 61_000).toISOString().slice(0, 19).replace('T', ' ');
    return `${index},${index % 977},${time},"City ${index % 50}, North",${10_000 + (index % 89_999)},${index % 500}.99,${index % 2 ? 't' : 'f'}\n`;
  };
  for (let start = 0; start < rows; start += 10_000) {
    const length = Math.min(10_000, rows - start);
    writeFileSync(fd, Array.from({ length }, (_, index) => lineAt(start + index)).join(''));
  }
  closeSync(fd);
}

await withProduct({ keys: 1_000 }, async (origin, directory) => {
  const file = join(directory, 'invoices.csv');
  const env = { QUORATE_URL: origin, QUORATE_API_KEY: secretAt(0) };
  const rateOf = async (rows: number, ...args: string[]): Promise<number> => {
    const startMs = performance.now();
    const command = ['--max-old-space-size=256', main, 'import', ...args];
    await promisify(execFile)(process.execPath, command, { env });
    return Math.round((1_000 * rows) / (performance.now() - startMs));
  };
  // The first round warms up the gateway, and is not reported.
  const rounds = [2_000, ...sizes];
  const sdl = rounds
    .map((_, round) => `type Invoice${round} @model(conflicts: ${conflicts}) { ${fields} }`)
    .join('\n');
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(origin, 0, { query, variables: { sdl } });
  const results = [];
  for (const [round, rows] of rounds.entries()) {
    writeInvoices(file, rows);
    await send(origin, 0, {
      query: `mutation { createKeyspace(input: { name: "plain${round}", conflicts: ${conflicts} }) { name } }`,
    });
    const asModel = [`Invoice${round}`, file, '--time-zone', 'Asia/Tokyo'];
    const generic = await rateOf(rows, `plain${round}`, file, '--key', 'id');
    const typed = await rateOf(rows, ...asModel);
    const check = await rateOf(rows, ...asModel, '--dry-run');
    const ratio = Number((typed / generic).toFixed(2));
    results.push({ rows, 'generic/s': generic, 'typed/s': typed, ratio, 'check/s': check });
  }
  console.table(results.slice(1));
});
