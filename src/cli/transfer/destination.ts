import { levels, type LevelName } from '../../consistency/levels.ts';
import type { DataGateway } from '../data/data-gateway.ts';
import { keyspaceRules } from '../data/keyspace-rules.ts';
import type { ReadTarget } from './stored-keys.ts';

/**
 * The way a write preserves a concurrent write that the import has not read.
 *
 * - `siblings`, `merge`: a put with the read's context leaves the other write in place.
 * - `compare-and-set`: a LINEARIZABLE put would replace it, so the write is conditional.
 * - `last-write-wins`: the keyspace has no conditional write, so the key is read again before each retry.
 */
export type WriteMode = 'siblings' | 'merge' | 'compare-and-set' | 'last-write-wins';

/** The keyspace that an import writes to. */
export interface Destination extends ReadTarget {
  readonly mode: WriteMode;
  /** Whether values are documents, which the keyspace stores in canonical form. */
  readonly merges: boolean;
  /** Whether the keyspace has a default TTL. */
  readonly hasExpiry: boolean;
  /** Why a key cannot be given several versions; undefined if it can. */
  readonly whyOneVersion: string | undefined;
  /** Whether the write level is satisfied without a majority. */
  readonly needsOneReplica: boolean;
}

const query = `query ($name: String!) { keyspace(name: $name) { replication conflicts defaultWriteLevel } }`;

interface Settings {
  readonly replication: string;
  readonly conflicts: string;
  readonly defaultWriteLevel: LevelName;
}

/** Reads the keyspace's settings and chooses how to write to it. */
export async function destinationOf(gateway: DataGateway, name: string): Promise<Destination> {
  const { merges, hasExpiry, whyOneVersion } = await keyspaceRules(gateway, name);
  const { keyspace } = await gateway.ask<{ keyspace: Settings }>(query, { name });
  const requested = gateway.asked()['consistency'] as LevelName | undefined;
  const level = requested ?? keyspace.defaultWriteLevel;
  const mode = modeOf(keyspace, level);
  return {
    gateway,
    keyspace: name,
    mode,
    merges,
    hasExpiry,
    whyOneVersion,
    // A stale read would make the compare-and-set fail although no other client is writing.
    readLevel: mode === 'compare-and-set' ? 'LINEARIZABLE' : undefined,
    needsOneReplica: levels[level].writeNeed(3) === 1,
  };
}

function modeOf({ replication, conflicts }: Settings, level: LevelName): WriteMode {
  if (conflicts === 'LAST_WRITE_WINS') return 'last-write-wins';
  if (replication === 'LEADER' || level === 'LINEARIZABLE') return 'compare-and-set';
  return conflicts === 'MERGE' ? 'merge' : 'siblings';
}
