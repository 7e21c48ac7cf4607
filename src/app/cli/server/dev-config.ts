import {
  type Config,
  ConfigError,
  type Environment,
  checkConfig,
  parseSettings,
  withRuntimeVariables,
} from '../../../base/config/config.ts';
import {
  type ClusterSettings,
  placeholderCluster,
  withDemoKeyspaces,
  withDevDefaults,
} from '../../../base/config/dev-defaults.ts';
import { isRecord } from '../../../base/config/yaml.ts';
import type { ReplicaSelection } from '../../local-cluster/replica-selection.ts';
import { completeConfig } from '../config-file.ts';
import { readText } from '../yaml-file.ts';

/** The settings that come from the options of `dev`. */
export interface DevSettings {
  readonly selection: Pick<ReplicaSelection, 'members'> &
    Partial<Pick<ReplicaSelection, 'replicas'>>;
  readonly region: string | undefined;
  readonly replicationFactor: number;
  readonly listen: { readonly port: number; readonly host: string };
  readonly logLevel: string;
}

type Settings = Readonly<Record<string, unknown>>;

/** Ignoring these would hide a mistake, and a production `listen.host` would expose a gateway that needs no key. */
const unsupportedSettings = {
  replicas: 'it starts its own databases. Use --replicas and --zones, or "quorate serve"',
  signingKeys: 'it keeps its own key in the data directory',
  region: 'use --regions',
  partitions: 'the local cluster always has 256',
  replicationFactor: 'use --replication-factor',
  listen: 'use --port and --host',
  logLevel: 'use --log-level',
};

/**
 * Reads and validates the optional configuration file of `dev`, so that mistakes are reported before any database
 * starts. Returns a function that completes the configuration once the databases are running. Without an argument, it
 * uses placeholders for them.
 */
export function loadDevConfig(
  file: string | undefined,
  { selection, region, replicationFactor, listen, logLevel }: DevSettings,
  env: Environment,
): (cluster?: ClusterSettings) => Config {
  const source =
    file === undefined ? { file: 'quorate dev', text: '' } : { file, text: readText(file) };
  const { settings, alternatives } = parseSettings(source.text, source.file, env);
  const input = {
    ...withRuntimeVariables(withDevDefaults(checkSupported(settings ?? {}, source.file)), env),
    ...{ replicationFactor, listen, logLevel },
    ...(region && { region }),
  };
  const configure = (cluster = placeholderCluster(selection.members, selection.replicas)): Config =>
    withDemoKeyspaces(
      completeConfig(checkConfig({ ...input, ...cluster }, source.file, alternatives), source),
    );
  configure();
  return configure;
}

function checkSupported(settings: unknown, file: string): Settings {
  if (!isRecord(settings))
    throw new ConfigError([`${file}: must be a map of settings, such as "keyspaces" and "auth"`]);
  const problems = Object.entries(unsupportedSettings)
    .filter(([name]) => Object.hasOwn(settings, name))
    .map(([name, advice]) => `${file}: ${name}: is not supported by "quorate dev"; ${advice}`);
  if (problems.length > 0) throw new ConfigError(problems);
  return settings;
}
