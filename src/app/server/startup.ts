import { configuredTenants } from '../assembly/bootstrap.ts';
import { checkSchema, importExtensions, toExtensions } from '../assembly/extensions.ts';
import type { CoreOptions } from '../assembly/gateway-core.ts';
import { loadDocumentPolicy } from '../assembly/trusted-documents.ts';
import { type Config, ConfigError, type Environment } from '../../base/config/config.ts';
import { type ClusterSettings, placeholderCluster } from '../../base/config/dev-defaults.ts';
import { configWarnings } from '../../base/config/warnings.ts';
import type { LoadedExtensions } from '../../api/graphql/extensions/extensions.ts';
import { defaultReplicationFactor } from '../local-cluster/replica-selection.ts';
import { type Log, createLog } from '../../base/runtime/log.ts';
import { planCluster, startCluster } from './embedded.ts';
import { readSchemaOption, type StartupSchema } from './schema-option.ts';
import {
  followConfigFile,
  inCode,
  splitInput,
  toEmbeddedConfig,
  toProductionConfig,
} from './settings.ts';

export interface Startup {
  readonly options: CoreOptions;
  /** The candidates for the tenant of `store`. */
  readonly tenants: readonly string[];
  readonly schema: StartupSchema | undefined;
}

type Input = ReturnType<typeof splitInput>;

/** Validates the argument of `createQuorate`, and then starts the embedded databases if it asks for them. */
export async function prepareStartup(
  argument: unknown,
  env: Environment,
  defer: (task: () => Promise<void>) => void,
): Promise<Startup> {
  const input = splitInput(argument, env);
  const { source, embedded, configFile, tenant } = input;
  const choose = (tenants: ReadonlySet<string>) => (tenant === undefined ? [...tenants] : [tenant]);
  const schemaFor = (tenants: ReadonlySet<string>, extensions: LoadedExtensions | undefined) =>
    input.schema === undefined
      ? undefined
      : {
          ...readSchemaOption(input.schema, extensions),
          tenant: onlyTenant(choose(tenants), 'schema'),
        };
  if (!embedded) {
    const config = toProductionConfig(source, env);
    const extensions = await loadExtensions(input, config);
    const schema = schemaFor(configuredTenants(config), extensions);
    const readReplicas = configFile === undefined ? undefined : followConfigFile(configFile, env);
    return {
      options: { config, log: openLog(config, env), mode: 'serve', extensions, readReplicas },
      tenants: choose(configuredTenants(config)),
      schema,
    };
  }
  const selection = planCluster(embedded);
  const defaultFactor = defaultReplicationFactor(selection);
  const configure = (cluster: ClusterSettings) =>
    toEmbeddedConfig(source, { ...cluster, defaultFactor }, env);
  const { config: draft, tenants } = configure(placeholderCluster(selection.members));
  const extensions = await loadExtensions(input, draft);
  const schema = schemaFor(tenants, extensions);
  await loadDocumentPolicy(draft.documents);
  const log = openLog(draft, env);
  const { config } = configure(await startCluster(embedded, selection, { log, defer }));
  const { initialMembers } = selection;
  return {
    options: { config, log, mode: 'dev', extensions, initialMembers },
    tenants: choose(tenants),
    schema,
  };
}

/** Returns the tenant that `store` or `schema` applies to. */
export function onlyTenant(tenants: readonly string[], subject: 'store' | 'schema'): string {
  const [first] = tenants;
  if (first !== undefined && tenants.length === 1) return first;
  const examples = tenants.slice(0, 3).join(', ') + (tenants.length > 3 ? ', …' : '');
  const found = first === undefined ? 'none' : `${tenants.length} (${examples})`;
  const advice = subject === 'store' ? 'Call storeFor(tenant), or set' : 'Set';
  throw new Error(
    `"${subject}" needs exactly one configured tenant; found ${found}. ${advice} the "tenant" option of createQuorate.`,
  );
}

async function loadExtensions(
  { extensions: passed, source }: Input,
  { extensions: file }: Config,
): Promise<LoadedExtensions | undefined> {
  const [name] = Object.keys(passed);
  if (file === undefined && name === undefined) return undefined;
  if (file !== undefined && name !== undefined)
    throw new ConfigError([
      `${source.file}: extensions: cannot be combined with the option "${name}"; import the module and pass its exports instead`,
    ]);
  const extensions =
    file === undefined ? toExtensions(passed, inCode) : await importExtensions(file);
  checkSchema(extensions);
  return extensions;
}

function openLog(config: Config, env: Environment): Log {
  const log = createLog(config.logLevel);
  for (const warning of configWarnings(config, env)) log.warn(warning);
  return log;
}
