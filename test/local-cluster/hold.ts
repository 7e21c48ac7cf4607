/** Stands in for a gateway: starts databases in the given directory, prints their URLs and waits to be killed. */
import { ClusterError, createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';
import { embeddedProvider } from '../../src/app/local-cluster/embedded-cluster.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { copiedDatabases } from '../support/copied-database.ts';

const [dataDirectory = '', count = '1'] = process.argv.slice(2);
const provider = embeddedProvider({
  dataDirectory,
  clock: systemClock,
  random: systemRandom,
  log: silentLog,
  fill: copiedDatabases(dataDirectory),
  settings: { fsync: 'off' },
});
try {
  const cluster = await provider.start(createReplicaSpecs(Number(count)));
  process.stdout.write(`ready ${cluster.replicas.map(({ url }) => url).join(' ')}\n`);
  setInterval(() => undefined, 60_000);
} catch (error) {
  process.stdout.write(`refused ${error instanceof ClusterError ? error.message : 'with a bug'}\n`);
  process.exit(1);
}
