import type { LevelName } from '../../../data/metadata/levels.ts';
import { newField } from '../client/graphql-client.ts';
import type { DataClient } from './data-client.ts';

const query = `query ($name: String!) {
  keyspace(name: $name) { defaultTtlSeconds conflicts defaultWriteLevel maxValueBytes }
}`;

interface KeyspaceData {
  readonly defaultTtlSeconds: number | null;
  readonly conflicts: string;
  readonly defaultWriteLevel: string;
  readonly maxValueBytes: number;
}

/** The keyspace settings that determine how a command writes. */
export interface WriteSettings {
  readonly hasDefaultTtl: boolean;
  readonly merges: boolean;
  readonly maxValueBytes: number;
  readonly isLastWriteWins: boolean;
  /** The write level: `--level`, or the keyspace's default. */
  readonly level: LevelName;
  /** Why a write cannot create siblings, for error messages. Undefined if it can. */
  readonly singleVersionReason: string | undefined;
}

/** `findAdvice` can replace the advice to create a keyspace that does not exist. */
export async function fetchWriteSettings(
  client: DataClient,
  name: string,
  findAdvice?: () => Promise<string | undefined>,
): Promise<WriteSettings> {
  const { keyspace } = await client.request<{ keyspace: KeyspaceData | null }>(query, { name });
  if (!keyspace) {
    // The name of a model starts with a capital letter.
    const usual = /^[A-Z]/.test(name)
      ? 'To add a model, declare it in the schema file and run "quorate push".'
      : `Create it with "quorate keyspace create ${name}".`;
    const advice = (await findAdvice?.()) ?? usual;
    throw new Error(`Keyspace "${name}" does not exist. ${advice} (KEYSPACE_NOT_FOUND)`);
  }
  const { defaultTtlSeconds, conflicts, defaultWriteLevel, maxValueBytes } = keyspace;
  const level = (client.commonVariables()['consistency'] ?? defaultWriteLevel) as LevelName;
  const reasons = [
    conflicts === 'LAST_WRITE_WINS' && `keyspace "${name}" keeps only the last write`,
    level === 'LINEARIZABLE' && 'a LINEARIZABLE write replaces all other versions',
  ];
  return {
    hasDefaultTtl: defaultTtlSeconds !== null,
    merges: conflicts === 'MERGE',
    isLastWriteWins: conflicts === 'LAST_WRITE_WINS',
    level,
    maxValueBytes,
    singleVersionReason: reasons.find((reason) => reason !== false),
  };
}

/** Returns true if the keyspace checks LINEARIZABLE writes against their context. Always false on older gateways. */
export async function hasStrictContext(client: DataClient, name: string): Promise<boolean> {
  const { keyspace } = await client.request<{ keyspace: { strictContext?: boolean } | null }>(
    `query ($name: String!) { keyspace(name: $name) { name ${newField('strictContext')} } }`,
    { name },
  );
  return keyspace?.strictContext === true;
}
