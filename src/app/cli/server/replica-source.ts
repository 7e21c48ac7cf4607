import type { ReadReplicas } from '../../assembly/follow-replicas.ts';
import type { Config } from '../../../base/config/config.ts';
import { readClusterRecord } from '../../local-cluster/data-directory.ts';
import type { Flags } from '../args.ts';
import { createReplicaReader } from '../config-file.ts';
import type { CliContext } from '../context.ts';

/** The source of a running gateway's replica list: the configuration for `serve`, the data directory for `dev`. */
export type ReplicaSource = { readonly flags: Flags } | { readonly dataDirectory: string };

export function createSourceReader(
  source: ReplicaSource,
  { replicas }: Config,
  { env }: CliContext,
): ReadReplicas {
  if ('flags' in source) return createReplicaReader(source.flags, env);
  return () => {
    const record = readClusterRecord(source.dataDirectory);
    return (
      record && replicas.filter(({ id }) => record.replicas.some((replica) => replica.id === id))
    );
  };
}
