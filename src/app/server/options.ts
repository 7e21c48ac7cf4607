import type { ConfigInput } from '../../base/config/config.ts';
import type { Extensions } from '../../api/graphql/extensions/extensions.ts';
import type { AnyModels } from '../../api/graphql/extensions/store/models-api.ts';

export interface EmbeddedOptions {
  /** The number of Postgres servers, from 1 to 16. Default: 3, or the number that `directory` already has. */
  readonly replicas?: number | undefined;
  /** Keeps the data in this directory. Default: a temporary directory, which `close` removes. */
  readonly directory?: string | undefined;
}

type Auth = NonNullable<ConfigInput['auth']>;
/** A list whose items may omit `tenant` if `embedded` is set. */
type WithOptionalTenant<List> = List extends readonly (infer Item)[]
  ? readonly (Omit<Item, 'tenant'> & { readonly tenant?: string })[]
  : never;

/** The settings of `quorate.yaml`, except those of its HTTP servers. `replicas` is required unless `embedded` is set. */
export interface QuorateSettings extends Partial<
  Omit<ConfigInput, 'listen' | 'metrics' | 'httpShortcut' | 'auth' | 'keyspaces'>
> {
  readonly keyspaces?: WithOptionalTenant<ConfigInput['keyspaces']>;
  readonly auth?: Omit<Auth, 'apiKeys' | 'identityProviders'> & {
    readonly apiKeys?: WithOptionalTenant<Auth['apiKeys']>;
    readonly identityProviders?: WithOptionalTenant<Auth['identityProviders']>;
  };
}

export interface QuorateConfig<Schema = AnyModels> extends QuorateSettings, Extensions<Schema> {
  /** The path or the text of a schema file, which is pushed to `tenant` at startup. */
  readonly schema?: string | URL | undefined;
  /** Reads the settings from this YAML or JSON file instead. Changes to its `replicas` apply without a restart. */
  readonly configFile?: string | undefined;
  /**
   * Starts local Postgres servers and uses the defaults of `quorate dev`, where a request without credentials is an
   * OPERATOR. For development and tests only. Default: false.
   */
  readonly embedded?: boolean | EmbeddedOptions | undefined;
  /** The tenant that `store` acts as, and that gets `schema`. Default: the only tenant that the settings name. */
  readonly tenant?: string | undefined;
}
