import { z } from 'zod';
import type { ReadReplicas } from '../assembly/follow-replicas.ts';
import { completeConfig, pollReplicas } from '../cli/config-file.ts';
import { readText } from '../cli/yaml-file.ts';
import { nameSchema } from '../../base/config/auth.ts';
import {
  type Config,
  ConfigError,
  type Environment,
  checkConfig,
  parseSettings,
  withEnvironment,
  withRuntimeVariables,
} from '../../base/config/config.ts';
import {
  type ClusterSettings,
  withDemoKeyspaces,
  withDevDefaults,
} from '../../base/config/dev-defaults.ts';
import { formatProblem, validate } from '../../base/config/validate.ts';
import { type AlternativeValues, isRecord } from '../../base/config/yaml.ts';
import { maxLocalReplicas } from '../local-cluster/replica-selection.ts';
import { configuredTenants } from '../assembly/bootstrap.ts';

type Settings = Readonly<Record<string, unknown>>;

/** Starts the error messages about settings that are passed in code. */
export const inCode = 'createQuorate';

const optionsSchema = z.object({
  configFile: z.string().min(1).optional(),
  tenant: nameSchema.optional(),
  schema: z
    .union([z.string().min(1), z.instanceof(URL)], 'must be the path or the text of a schema file')
    .optional(),
  embedded: z
    .preprocess(
      (value) => (typeof value === 'boolean' ? (value ? {} : undefined) : value),
      z
        .strictObject(
          {
            replicas: z.int().min(1).max(maxLocalReplicas).optional(),
            directory: z.string().min(1).optional(),
          },
          'must be true, false or { replicas, directory }',
        )
        .optional(),
    )
    .optional(),
});

const serverSettings = {
  listen: 'your own HTTP server listens, and sets headers such as HSTS',
  metrics: 'it opens no port. Serve the result of metrics() from a route of your own',
  httpShortcut: 'every request goes through Yoga',
};
const clusterSettings = {
  replicas: 'it starts its own databases. Use embedded.replicas to choose how many',
  signingKeys: 'it keeps its own key in the data directory',
  partitions: 'the local cluster always has 256',
};

/** Settings that are not validated yet. `text` is empty if they were passed in code. */
export interface SettingsSource {
  readonly file: string;
  readonly text: string;
  readonly settings: Settings;
  readonly alternatives?: AlternativeValues;
}

/** Separates the argument of `createQuorate` into its own options, the extensions and the settings. */
export function splitInput(input: unknown, env: Environment) {
  if (!isRecord(input))
    throw new ConfigError([`${inCode}: expected an object, such as { embedded: true }`]);
  const { configFile, tenant, schema, embedded, ...others } = input;
  const { typeDefs, resolvers, triggers, plugins, ...rest } = others;
  const result = validate(optionsSchema, { configFile, tenant, schema, embedded });
  if ('problems' in result)
    throw new ConfigError(result.problems.map((problem) => formatProblem(inCode, problem)));
  const { configFile: file } = result.data;
  const settings = withoutUndefined(rest);
  const extensions = withoutUndefined({ typeDefs, resolvers, triggers, plugins });
  if (file !== undefined && Object.keys(settings).length > 0)
    throw new ConfigError(
      Object.keys(settings).map(
        (name) => `${inCode}: ${name}: cannot be combined with configFile; set it in ${file}`,
      ),
    );
  const source: SettingsSource =
    file === undefined
      ? { file: inCode, text: '', settings }
      : parseFile(file, readText(file), env);
  return { ...result.data, extensions, source };
}

/** Validates the settings with the defaults of `quorate serve`. */
export function toProductionConfig(source: SettingsSource, env: Environment): Config {
  rejectSettings(source, serverSettings, 'createQuorate');
  // PORT and HOST belong to the application.
  const input = withEnvironment(source.settings, { ...env, PORT: undefined, HOST: undefined });
  return completeConfig(checkConfig(input, source.file, source.alternatives), source);
}

/** Validates the settings with the defaults of `quorate dev`. `tenants` omits `demo` if only those defaults name it. */
export function toEmbeddedConfig(
  source: SettingsSource,
  cluster: ClusterSettings & { readonly defaultFactor: number },
  env: Environment,
): { readonly config: Config; readonly tenants: ReadonlySet<string> } {
  rejectSettings(source, serverSettings, 'createQuorate');
  rejectSettings(source, clusterSettings, '"embedded"');
  const { settings, file, alternatives } = source;
  const { defaultFactor: replicationFactor, replicas, signingKeys } = cluster;
  const input = {
    ...{ logLevel: 'warn', replicationFactor },
    ...withRuntimeVariables(withDevDefaults(settings), env),
    ...{ replicas, signingKeys },
  };
  const config = completeConfig(checkConfig(input, file, alternatives), source);
  const isNamed = isRecord(settings['auth']) && settings['auth']['anonymousTenant'] !== undefined;
  const auth = isNamed ? config.auth : { ...config.auth, anonymousTenant: undefined };
  const named = configuredTenants({ ...config, auth });
  return {
    config: withDemoKeyspaces(config),
    tenants: named.size > 0 ? named : configuredTenants(config),
  };
}

export function followConfigFile(file: string, env: Environment): ReadReplicas {
  return pollReplicas(file, (text) => toProductionConfig(parseFile(file, text, env), env));
}

function parseFile(file: string, text: string, env: Environment): SettingsSource {
  const { settings: parsed, alternatives } = parseSettings(text, file, env);
  const settings = parsed ?? {};
  if (isRecord(settings)) return { file, text, settings, alternatives };
  throw new ConfigError([`${file}: must be a map of settings, such as "keyspaces" and "auth"`]);
}

/** An empty block, whose lines are all commented out, counts as absent. */
function rejectSettings(
  { file, settings }: SettingsSource,
  reasons: Readonly<Record<string, string>>,
  subject: string,
): void {
  const problems = Object.entries(reasons)
    .filter(([name]) => (settings[name] ?? undefined) !== undefined)
    .map(([name, reason]) => `${file}: ${name}: is not supported by ${subject}; ${reason}`);
  if (problems.length > 0) throw new ConfigError(problems);
}

function withoutUndefined(settings: Settings): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}
