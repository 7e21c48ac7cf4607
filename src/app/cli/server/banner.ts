import type { Config } from '../../../base/config/config.ts';
import type { LocalReplica } from '../../local-cluster/cluster.ts';
import { regionsOf } from '../../local-cluster/regions.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { formatRegions } from '../output/regions.ts';

export interface BannerOptions {
  readonly url: string;
  readonly replicas: readonly LocalReplica[];
  readonly dataDirectory: string;
  readonly config: Pick<Config, 'auth' | 'keyspaces' | 'region' | 'replicationFactor'>;
  /** The simulated delay between the gateway and other regions. */
  readonly roundTripMs?: number;
  readonly color: boolean;
}

export function formatBanner(options: BannerOptions): string {
  const { url, replicas, dataDirectory, config } = options;
  const style = createStyles(options.color);
  const replicaLines = replicas.map(({ id, region, zone, url: connection }) => {
    // Omit the query string, which would need quoting in a shell.
    const [baseUrl] = connection.split('?');
    const location = region ?? zone;
    return `  ${style.bold(id)}${location === undefined ? '' : ` (${location})`}  ${baseUrl}`;
  });
  return [
    '',
    `${style.green('●')} ${style.bold('Quorate is ready')} at ${style.bold(url)}`,
    '',
    `Console:   ${style.bold(`${url}/console`)}`,
    `GraphiQL:  ${url}/graphql`,
    `App API:   ${url}/app/graphql (your models, with their own GraphiQL)`,
    '',
    ...formatTenants(config),
    `Data:      ${dataDirectory}`,
    ...formatLayout(options),
    '',
    ...replicaLines,
    '',
    style.dim('# 1. Write a value and see which replicas stored it'),
    putExample,
    '',
    style.dim('# 2. Read it from a majority. The receipt shows how the read was served'),
    getExample,
    '',
    style.dim("# 3. Write again without the read's context. Both values are kept as siblings"),
    conflictExample,
    '',
    style.dim('# 4. Sign in as an end user, who can do only what access rules allow'),
    'npx quorate token --sub ada',
    '',
    style.dim('Press Ctrl-C to stop. The data is preserved for the next run.'),
    '',
  ].join('\n');
}

function formatLayout({ replicas, config, roundTripMs = 0 }: BannerOptions): readonly string[] {
  const copies = plural(config.replicationFactor, 'copy', 'copies');
  const { region: home, keyspaces } = config;
  if (home === undefined) return [`Replicas:  ${replicas.length}, with ${copies} of each key`];
  const distance = roundTripMs === 0 ? 'no added delay' : `${roundTripMs} ms round trip, simulated`;
  const others = regionsOf(replicas).filter((region) => region !== home);
  const layouts = keyspaces.flatMap(({ name, regions }) =>
    regions ? [`${name} (${formatRegions(regions)})`] : [],
  );
  return [
    `Regions:   ${home} (this gateway), ${others.map((region) => `${region} (${distance})`).join(', ')}`,
    ...(layouts.length === 0 ? [] : [`Copies:    ${layouts.join(', ')}`]),
    `Levels:    LOCAL_QUORUM waits only for ${home}. Compare the levels on the console's Levels page`,
    `Replicas:  ${replicas.length}. A keyspace without regions has ${copies} of each key`,
  ];
}

function formatTenants({ auth, keyspaces }: BannerOptions['config']): readonly string[] {
  const byTenant = Map.groupBy(keyspaces, ({ tenant }) => tenant);
  return [...byTenant].flatMap(([tenant, owned]) => {
    const names = owned.map(({ name, conflicts = 'SIBLINGS', rules }) =>
      rules ? `${name} (${conflicts}, ${plural(rules.length, 'rule')})` : `${name} (${conflicts})`,
    );
    const note = tenant === auth.anonymousTenant ? '' : ' (requires an API key)';
    return [`Tenant:    ${tenant}${note}`, `Keyspaces: ${names.join(', ')}`];
  });
}

const putExample = `mutation { put(keyspace: "demo", key: "cart", value: ["apples"]) {
  entry { current { value } } receipt { replicas { replica status elapsedMs } } } }`;

const getExample = `query { get(keyspace: "demo", key: "cart", consistency: QUORUM) {
  entry { current { value context } } receipt { level required answered stale repaired } } }`;

const conflictExample = `mutation { put(keyspace: "demo", key: "cart", value: ["pears"]) {
  entry { current { inConflict siblings { value } context } } } }`;

interface Styles {
  readonly bold: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly green: (text: string) => string;
}

function createStyles(color: boolean): Styles {
  const wrap = (code: number) => (text: string) =>
    color ? `\u001b[${code}m${text}\u001b[0m` : text;
  return { bold: wrap(1), dim: wrap(2), green: wrap(32) };
}
