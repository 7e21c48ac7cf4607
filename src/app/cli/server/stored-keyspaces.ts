import type { Config } from '../../../base/config/config.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { queryGateway } from '../client/graphql-client.ts';

type Stored = Pick<Config['keyspaces'][number], 'name' | 'conflicts'>;

/**
 * Returns the configuration with the conflict policy that each of the default tenant's keyspaces really has. A keyspace
 * from an earlier run keeps its policy, whatever the configuration says now.
 */
export async function withStoredPolicies(
  config: Config,
  gateway: { readonly url: string; readonly clock: Clock },
): Promise<Config> {
  const address = { ...gateway, apiKey: undefined, timeoutMs: 2_000 };
  const query = '{ keyspaces { name conflicts } }';
  // The query fails if the configuration allows only trusted documents, for example.
  const found = await queryGateway<{ keyspaces: readonly Stored[] }>(address, query, {}).catch(
    () => undefined,
  );
  const keyspaces = config.keyspaces.map((keyspace) => {
    const isOwn = keyspace.tenant === config.auth.anonymousTenant;
    return { ...keyspace, ...found?.keyspaces.find(({ name }) => isOwn && name === keyspace.name) };
  });
  return { ...config, keyspaces };
}
