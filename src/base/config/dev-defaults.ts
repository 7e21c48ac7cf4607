import type { Config } from './config.ts';
import { isRecord } from './yaml.ts';

/** The settings that a local cluster determines. */
export type ClusterSettings = Pick<Config, 'replicas' | 'signingKeys'>;
type Settings = Readonly<Record<string, unknown>>;

const demoKeyspaces = [
  { name: 'demo', conflicts: 'SIBLINGS' },
  { name: 'profiles', conflicts: 'LAST_WRITE_WINS' },
] as const;

/** Stands in for a local cluster, so that the other settings can be validated before it starts. */
export function placeholderCluster(
  ids: readonly string[],
  specs: readonly { readonly id: string; readonly region?: string | undefined }[] = [],
): ClusterSettings {
  return {
    replicas: ids.map((id) => {
      const region = specs.find((spec) => spec.id === id)?.region;
      return { id, ...(region && { region }), url: `postgres://localhost/${id}` };
    }),
    signingKeys: ['a placeholder that never signs anything'],
  };
}

/** Applies the defaults of `quorate dev`. Values of the wrong type pass through, so that validation reports them. */
export function withDevDefaults(settings: Settings): Settings {
  const auth = settings['auth'] ?? {};
  if (!isRecord(auth)) return settings;
  const tenant = auth['anonymousTenant'] ?? 'demo';
  const withTenant = (list: unknown): unknown =>
    Array.isArray(list)
      ? list.map((item: unknown) => (isRecord(item) ? { tenant, ...item } : item))
      : list;
  return {
    overwriteRules: true,
    ...settings,
    auth: {
      ...auth,
      anonymousTenant: tenant,
      apiKeys: withTenant(auth['apiKeys']),
      identityProviders: withTenant(auth['identityProviders']),
    },
    keyspaces: withTenant(settings['keyspaces']),
  };
}

/** Runs after validation, so that the indexes in error messages match the file. */
export function withDemoKeyspaces(config: Config): Config {
  const { anonymousTenant: tenant = 'demo' } = config.auth;
  const missing = demoKeyspaces
    .filter(
      ({ name }) => !config.keyspaces.some((own) => own.tenant === tenant && own.name === name),
    )
    .map((keyspace) => ({ tenant, ...keyspace, ...copiesInEveryRegion(config) }));
  return { ...config, keyspaces: [...missing, ...config.keyspaces] };
}

function copiesInEveryRegion({ replicas }: Config) {
  const names = replicas.flatMap(({ region }) => region ?? []).toSorted();
  const regions = [...Map.groupBy(names, (name) => name)].map(([region, { length }]) => ({
    region,
    copies: length,
  }));
  return regions.length === 0 ? {} : { regions, replicationFactor: names.length };
}
