/** Migrates one database in a separate process, so that a test can run several concurrently. */
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { silentLog } from '../../src/base/runtime/log.ts';

const [url = '', directory] = process.argv.slice(2);
const where = directory === undefined ? {} : { directory };
const applied = await migrate(url, { replica: 'r', log: silentLog, timeoutMs: 30_000, ...where });
process.stdout.write(`applied ${applied.length}\n`);
