/** Starts three migrated Postgres servers, prints their URLs on one line, and stops them when stdin closes. */
import { text } from 'node:stream/consumers';
import { startTestCluster } from '../cluster.ts';
import { queryOnce } from '../query-once.ts';
import { withDatabase } from '../shared-databases.ts';

const cluster = await startTestCluster();
// Postgres cannot copy a database that anyone is connected to, such as a stray gateway that knew this port before.
for (const { url } of cluster.replicas)
  await queryOnce(withDatabase(url, 'postgres'), 'alter database quorate allow_connections false');
process.stdout.write(`${cluster.replicas.map(({ url }) => url).join(' ')}\n`);
await text(process.stdin);
await cluster.stop();
