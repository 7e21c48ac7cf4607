import { publicVersion } from '../../../data/metadata/keyspaces/keyspace-version.ts';
import type {
  KeyspaceChanges,
  KeyspaceSettings,
} from '../../../data/metadata/keyspaces/keyspace.ts';
import { withReadMeter } from '../../../security/quotas/metered-reads.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { orUndefined } from './arguments.ts';
import { keyspaceId } from './global-id.ts';
import { levelStatisticsOf } from './level-statistics.ts';
import type {
  CreateKeyspaceInput,
  Resolvers,
  UpdateKeyspaceInput,
} from '../resolver-types.generated.ts';
import { toRules } from './access.ts';

export const keyspaceResolvers: Pick<Resolvers, 'Keyspace' | 'ReplicaInfo'> = {
  Keyspace: {
    id: ({ name }) => keyspaceId(name),
    version: (keyspace) => publicVersion(keyspace),
    storesModel: ({ model }) => model !== undefined,
    configured: ({ tenant, name }, _args, { configuredKeyspaces }) =>
      configuredKeyspaces?.has(`${tenantNameOf(tenant)}/${name}`) ?? false,
    partitioner: (keyspace, _args, { topology }) => topology.partitionerOf(keyspace),
    targetPartitioner: (keyspace, _args, { topology }) =>
      topology.targetPartitioner(keyspace) ?? null,
    targetReplicationFactor: (keyspace, _args, { topology }) =>
      topology.targetReplicationFactor(keyspace) ?? null,
    regions: ({ regions }) => regions ?? [],
    targetRegions: (keyspace, _args, { topology }) => topology.targetRegions(keyspace) ?? null,
    leaderRegion: ({ leaderRegion }) => leaderRegion ?? null,
    defaultTtlSeconds: ({ defaultTtlSeconds }) => defaultTtlSeconds ?? null,
    levelStatistics: (keyspace, _args, context) => levelStatisticsOf(keyspace, context),
    defaultMaxStalenessMs: ({ defaultMaxStalenessMs }) => defaultMaxStalenessMs ?? null,
    rules: ({ rules }) => rules ?? [],
    indexes: ({ name, indexes = [] }) => indexes.map((index) => ({ ...index, keyspace: name })),
    async writesSince({ name }, { time, ...args }, { changes, principal, responseSize }) {
      const page = await changes.writesSince(principal, name, {
        ...args,
        timeMs: Date.parse(time),
      });
      for (const { key } of page.writes) responseSize.add(Buffer.byteLength(key));
      return page;
    },
    async pastEntries({ name }, { keys }, context) {
      const { admission, changes, principal, reservation, responseSize } = context;
      const call = { caller: principal, footprint: reservation.footprint };
      const entries = await withReadMeter(admission, call, () =>
        changes.pastEntries(principal, name, keys),
      );
      for (const { value } of entries.flatMap(({ versions }) => versions ?? []))
        responseSize.add(Buffer.byteLength(value ?? ''));
      return entries;
    },
  },
  ReplicaInfo: {
    region: ({ region }) => region ?? null,
    zone: ({ zone }) => zone ?? null,
    clockSkewMs: ({ clockSkewMs }) => clockSkewMs ?? null,
    strayKeys: async ({ id }, _args, { topology }) =>
      (await topology.countLeftoverKeys(id)) ?? null,
    reason: ({ reason }) => reason ?? null,
    readLatencyMs: ({ readLatencyMs }) => readLatencyMs ?? null,
    readLatencyP50Ms: ({ readLatencyP50Ms }) => readLatencyP50Ms ?? null,
    readLatencyP99Ms: ({ readLatencyP99Ms }) => readLatencyP99Ms ?? null,
  },
};

/** Drops null settings, so that the store applies its defaults. */
export function toKeyspaceSettings(input: CreateKeyspaceInput): Partial<KeyspaceSettings> {
  const settings = withoutNulls<KeyspaceSettings & { name: string }>({
    ...input,
    rules: toRules(input.rules),
  });
  delete settings.name;
  return settings;
}

export function toKeyspaceChanges(
  input: Omit<UpdateKeyspaceInput, 'replicationFactor' | 'regions'>,
): KeyspaceChanges {
  return withoutNulls<KeyspaceChanges>({
    ...input,
    rules: toRules(input.rules),
    expectedRules: toRules(input.expectedRules),
  });
}

function withoutNulls<T>(input: { readonly [K in keyof T]?: T[K] | null }): Partial<T> {
  const entries = Object.entries(input).filter(([, value]) => orUndefined(value) !== undefined);
  return Object.fromEntries(entries) as Partial<T>;
}
