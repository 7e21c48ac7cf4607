import { z } from 'zod';
import { nameSchema } from './auth.ts';

export const regionsSchema = z
  .array(
    z
      .strictObject({
        region: nameSchema.describe('A region that has replicas.'),
        copies: z.int().min(1).max(64).describe('The number of copies of each key in the region.'),
      })
      .readonly(),
  )
  .readonly();

interface RegionSettings {
  readonly region?: string | undefined;
  readonly replicas: readonly { readonly region?: string | undefined }[];
  readonly keyspaces: readonly KeyspaceRegions[];
}

interface KeyspaceRegions {
  readonly regions?: z.output<typeof regionsSchema> | undefined;
  readonly leaderRegion?: string | undefined;
  readonly replication?: string | undefined;
  readonly replicationFactor?: number | undefined;
}

interface Problem {
  readonly path: (string | number)[];
  readonly message: string;
}

/** Checks that the regions of the gateway, the replicas and the keyspaces fit together. */
export function findRegionProblems({ region, replicas, keyspaces }: RegionSettings): Problem[] {
  const labels = replicas.flatMap((replica) => replica.region ?? []);
  const unlabeled = replicas.flatMap((replica, index) =>
    labels.length > 0 && replica.region === undefined ? [index] : [],
  );
  return [
    ...unlabeled.map((index) => ({
      path: ['replicas', index, 'region'],
      message: 'is required, because other replicas have a region',
    })),
    ...checkKnown(['region'], region, labels),
    ...keyspaces.flatMap((keyspace, index) =>
      [...checkCopies(keyspace, labels), ...checkLeaderRegion(keyspace, labels)].map(
        ({ path, message }) => ({ path: ['keyspaces', index, ...path], message }),
      ),
    ),
  ];
}

function checkCopies(
  { regions = [], replicationFactor }: KeyspaceRegions,
  labels: readonly string[],
): Problem[] {
  const problems = regions.flatMap(({ region, copies }, index): Problem[] => {
    const path = ['regions', index, 'region'];
    const size = labels.filter((label) => label === region).length;
    if (size === 0) return checkKnown(path, region, labels);
    if (regions.findIndex((other) => other.region === region) < index)
      return [{ path, message: 'is listed twice' }];
    const message = `must be at most ${size}, the number of replicas in region "${region}"`;
    return copies > size ? [{ path: ['regions', index, 'copies'], message }] : [];
  });
  const total = regions.reduce((sum, { copies }) => sum + copies, 0);
  if (total === 0 || (replicationFactor ?? total) === total) return problems;
  const message = `must be omitted or ${total}, the sum of the copies in regions`;
  return [...problems, { path: ['replicationFactor'], message }];
}

function checkLeaderRegion(
  { regions = [], leaderRegion, replication }: KeyspaceRegions,
  labels: readonly string[],
): Problem[] {
  const path = ['leaderRegion'];
  if (leaderRegion === undefined) return [];
  if (replication !== 'LEADER') return [{ path, message: 'requires replication LEADER' }];
  if (regions.length > 0 && regions.every(({ region }) => region !== leaderRegion))
    return [{ path, message: "must be one of the keyspace's regions" }];
  return checkKnown(path, leaderRegion, labels);
}

function checkKnown(
  path: Problem['path'],
  region: string | undefined,
  labels: readonly string[],
): Problem[] {
  if (region === undefined || labels.includes(region)) return [];
  const message =
    labels.length === 0
      ? 'requires a region on every replica'
      : `must be the region of a replica (${[...new Set(labels)].join(', ')}); got "${region}"`;
  return [{ path, message }];
}
