import type { ReadReplicas } from '../assembly/follow-replicas.ts';
import type { Config } from '../config/config.ts';
import { readClusterRecord } from '../local-cluster/data-directory.ts';
import type { GivenOptions } from './command-line.ts';
import { replicasAsRead } from './config-file.ts';
import type { Surroundings } from './surroundings.ts';

/** What says which databases there are while a gateway runs: the file of `serve`, or the data directory of `dev`. */
export type Followed = { readonly given: GivenOptions } | { readonly dataDirectory: string };

export function readerOf(
  followed: Followed,
  { replicas }: Config,
  { env }: Surroundings,
): ReadReplicas {
  if ('given' in followed) return replicasAsRead(followed.given, env);
  return () => {
    const record = readClusterRecord(followed.dataDirectory);
    return record && replicas.filter(({ id }) => record.replicas.some((one) => one.id === id));
  };
}
