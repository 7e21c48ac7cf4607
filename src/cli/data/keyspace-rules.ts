import type { DataGateway } from './data-gateway.ts';

const query = `query ($name: String!) {
  keyspace(name: $name) { defaultTtlSeconds conflicts defaultWriteLevel }
}`;

interface KeyspaceAnswer {
  readonly defaultTtlSeconds: number | null;
  readonly conflicts: string;
  readonly defaultWriteLevel: string;
}

/** What a keyspace does with the writes of this command. */
export interface KeyspaceRules {
  readonly hasExpiry: boolean;
  readonly merges: boolean;
  /** Why a write replaces even the versions that it has not seen; undefined where they stay. */
  readonly whyOneVersion: string | undefined;
}

export async function keyspaceRules(gateway: DataGateway, name: string): Promise<KeyspaceRules> {
  const { keyspace } = await gateway.ask<{ keyspace: KeyspaceAnswer | null }>(query, { name });
  if (!keyspace)
    throw new Error(`There is no keyspace "${name}": "quorate keyspace create ${name}" makes it`);
  const { defaultTtlSeconds, conflicts, defaultWriteLevel } = keyspace;
  const level = gateway.asked()['consistency'] ?? defaultWriteLevel;
  const reasons = [
    conflicts === 'LAST_WRITE_WINS' && `keyspace ${name} keeps only the last write`,
    level === 'LINEARIZABLE' && 'a LINEARIZABLE write replaces all other versions',
  ];
  return {
    hasExpiry: defaultTtlSeconds !== null,
    merges: conflicts === 'MERGE',
    whyOneVersion: reasons.find((reason) => reason !== false),
  };
}
