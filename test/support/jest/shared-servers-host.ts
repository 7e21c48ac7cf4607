/** Starts three migrated Postgres servers, prints their URLs on one line, and stops them when stdin closes. */
import { text } from 'node:stream/consumers';
import { startTestCluster } from '../cluster.ts';

const cluster = await startTestCluster();
process.stdout.write(`${cluster.replicas.map(({ url }) => url).join(' ')}\n`);
await text(process.stdin);
await cluster.stop();
