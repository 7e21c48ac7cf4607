import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { findBinaries } from '../../src/app/local-cluster/postgres-binaries.ts';
import { Postmaster } from '../../src/app/local-cluster/postmaster.ts';
import { ownerOf } from '../../src/app/local-cluster/unprivileged-user.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { queryOnce, type TestCluster } from './cluster.ts';

/** A hot standby of one replica that receives no WAL, so it falls behind. */
export interface Standby {
  readonly url: string;
  promote(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts a standby from a copy of the replica's disk. */
export async function startStandby(cluster: TestCluster, id: string): Promise<Standby> {
  const directory = await cluster.disks.copyDisk(id);
  const user = ownerOf(directory);
  const signal = join(directory, 'standby.signal');
  writeFileSync(signal, '');
  if (user) chownSync(signal, user.uid, user.gid);
  const postmaster = new Postmaster({
    ...{ id: `standby of ${id}`, directory, logFile: `${directory}.log`, user },
    program: findBinaries(user).postgres,
    settings: { listen_addresses: '127.0.0.1', unix_socket_directories: '', fsync: 'off' },
    clock: systemClock,
    onLost: () => undefined,
  });
  const [port = 0] = await findFreePorts([undefined]);
  await postmaster.start(port);
  const url = new URL(cluster.url(id));
  url.port = String(port);
  return {
    url: url.href,
    promote: async () => void (await queryOnce(url.href, 'select pg_promote()')),
    stop: () => postmaster.stop(),
  };
}
