import { z } from 'zod';
import { nameSchema } from './auth.ts';
import { indexesSchema } from './indexes.ts';
import { regionsSchema } from './regions.ts';
import { rulesSchema } from './rules.ts';

const maxKeyBytes = 1_024;

const levelNames = [
  'ONE',
  'QUORUM',
  'LOCAL_QUORUM',
  'EACH_QUORUM',
  'ALL',
  'READ_YOUR_WRITES',
  'SESSION',
  'CAUSAL',
  'LINEARIZABLE',
] as const;

const level = z.enum(levelNames).optional();
const count = (max: number) => z.int().min(1).max(max).optional();

const splitKey = z
  .string()
  .min(1)
  .refine((key) => key.isWellFormed() && !key.includes('\0'), 'must be Unicode text without NUL')
  .refine((key) => Buffer.byteLength(key) <= maxKeyBytes, `must be at most ${maxKeyBytes} bytes`);

/**
 * A keyspace to create at startup. The settings and bounds match `createKeyspace`, so mistakes are reported before the
 * gateway starts serving.
 */
export const keyspaceSchema = z
  .strictObject({
    tenant: nameSchema.describe('The tenant that owns the keyspace.'),
    name: z
      .string()
      .regex(
        /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/,
        'must be 1 to 63 letters, digits, ".", "_" or "-", starting with a letter or digit',
      ),
    conflicts: z.enum(['SIBLINGS', 'LAST_WRITE_WINS', 'MERGE']).optional(),
    resolve: z.enum(['NONE', 'NEWEST', 'LARGEST', 'SMALLEST', 'UNION']).optional(),
    partitioner: z.enum(['CONSISTENT_HASH', 'MODULO_HASH', 'RANGE']).optional(),
    splitKeys: z.array(splitKey).max(1_000).readonly().optional(),
    replicationFactor: count(64),
    regions: regionsSchema
      .optional()
      .describe(
        'The copies in each region. If `replicationFactor` is also omitted, every region gets the default factor.',
      ),
    leaderRegion: nameSchema.optional(),
    replication: z.enum(['LEADERLESS', 'LEADER']).optional(),
    strictContext: z.boolean().optional(),
    defaultReadLevel: level,
    defaultWriteLevel: level,
    minimumReadLevel: level,
    minimumWriteLevel: level,
    maxValueBytes: count(1_048_576),
    maxSiblings: count(1_000),
    defaultTtlSeconds: count(315_360_000),
    defaultMaxStalenessMs: z.int().min(0).max(3_600_000).optional(),
    rules: rulesSchema.optional(),
    indexes: indexesSchema
      .optional()
      .describe(
        'Secondary indexes. Every start creates those that are missing, even in an existing keyspace. It never drops or changes an index, and warns if the stored one has other fields.',
      ),
  })
  .readonly();

type KeyspaceSettings = z.output<typeof keyspaceSchema>;

const levelFields = [
  'defaultReadLevel',
  'defaultWriteLevel',
  'minimumReadLevel',
  'minimumWriteLevel',
] as const;

export function findKeyspaceProblems(
  keyspaces: readonly KeyspaceSettings[],
  replicaCount: number,
): readonly { readonly path: readonly [number, string]; readonly message: string }[] {
  const names = keyspaces.map(({ tenant, name: keyspace }) => `${tenant}/${keyspace}`);
  return keyspaces.flatMap((keyspace, index) => {
    const problems = findIncompatibleSettings(keyspace, replicaCount);
    const isDuplicate = names.indexOf(names[index] ?? '') < index;
    const allProblems = isDuplicate
      ? [{ field: 'name', message: 'is listed twice' }, ...problems]
      : problems;
    return allProblems.map(({ field, message }) => ({ path: [index, field] as const, message }));
  });
}

function findIncompatibleSettings(
  keyspace: KeyspaceSettings,
  replicaCount: number,
): readonly { readonly field: string; readonly message: string }[] {
  const { replicationFactor = 1, partitioner, splitKeys = [] } = keyspace;
  const { conflicts = 'SIBLINGS', resolve = 'NONE' } = keyspace;
  const needsConsensus = (field: (typeof levelFields)[number]): boolean =>
    keyspace[field] === 'LINEARIZABLE' && conflicts === 'LAST_WRITE_WINS';
  const rules = [
    {
      isBroken: replicationFactor > replicaCount,
      field: 'replicationFactor',
      message: `must be at most ${replicaCount}, the number of replicas`,
    },
    {
      isBroken: splitKeys.length > 0 && partitioner !== 'RANGE',
      field: 'splitKeys',
      message: 'requires partitioner RANGE',
    },
    {
      isBroken: new Set(splitKeys).size < splitKeys.length,
      field: 'splitKeys',
      message: 'contains a duplicate key',
    },
    {
      isBroken: resolve !== 'NONE' && conflicts !== 'SIBLINGS',
      field: 'resolve',
      message: `requires conflicts SIBLINGS; got ${conflicts}`,
    },
    {
      isBroken: keyspace.replication === 'LEADER' && conflicts === 'LAST_WRITE_WINS',
      field: 'replication',
      message: 'LEADER requires conflicts SIBLINGS or MERGE; got LAST_WRITE_WINS',
    },
    {
      isBroken: keyspace.strictContext === true && conflicts === 'LAST_WRITE_WINS',
      field: 'strictContext',
      message: 'requires conflicts SIBLINGS or MERGE; got LAST_WRITE_WINS',
    },
    {
      isBroken: hasUniqueIndex(keyspace) && !isConsensusOnly(keyspace),
      field: 'indexes',
      message: 'has a unique index, which requires minimumWriteLevel LINEARIZABLE',
    },
    ...levelFields.map((field) => ({
      isBroken: needsConsensus(field),
      field,
      message: 'LINEARIZABLE requires conflicts SIBLINGS or MERGE; got LAST_WRITE_WINS',
    })),
  ];
  return rules.filter(({ isBroken }) => isBroken);
}

function hasUniqueIndex({ indexes = [] }: KeyspaceSettings): boolean {
  return indexes.some(({ unique }) => unique);
}

function isConsensusOnly({ minimumWriteLevel, replication }: KeyspaceSettings): boolean {
  return minimumWriteLevel === 'LINEARIZABLE' || replication === 'LEADER';
}
