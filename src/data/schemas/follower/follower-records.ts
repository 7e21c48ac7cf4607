import { z } from 'zod';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { jsonDecoder, SystemRecords } from '../../metadata/system/system-records.ts';
import type { Positions } from './log-tails.ts';

export const positionsSchema = z.custom<Positions>((value) => typeof value === 'object');

/**
 * Opens one kind of the followers' records. All kinds share a system keyspace under different prefixes, so a gateway
 * that knows only cascades still repairs and moves them. Every read goes to the replicas.
 */
export function openFollowerRecords<R extends object>(
  deps: Deps,
  cluster: Cluster,
  schema: z.ZodType<R>,
): SystemRecords<R> {
  return new SystemRecords(deps, cluster, {
    name: 'cascades',
    decode: jsonDecoder(schema),
    isVisible: () => true,
    cache: {
      freshMs: 0,
      staleWhileRevalidateMs: 0,
      reloadWaitMs: 0,
      maxAgeMs: 0,
      negativeTtlMs: 0,
      maxEntries: 1,
    },
  });
}
