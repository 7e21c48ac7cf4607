import type { z } from 'zod';
import { booleanSpellings, parseBoolean } from './booleans.ts';
import { applyOtelEnvironment } from './otel-environment.ts';
import { parsePostgresUrl } from './parse-postgres-url.ts';
import { configSchema } from './schema.ts';
import { formatProblem, validate } from './validate.ts';
import {
  type AlternativeValues,
  type Environment,
  isRecord,
  parseYaml,
  substitute,
} from './yaml.ts';

export type { Environment };

/**
 * A validated configuration with defaults applied. Unknown settings are errors, so that a misspelled limit is not
 * silently ignored.
 */
export type Config = z.output<typeof configSchema>;
/** A configuration before defaults are applied. */
export type ConfigInput = z.input<typeof configSchema>;
export type ReplicaConfig = Config['replicas'][number];
export type ApiKeyConfig = Config['auth']['apiKeys'][number];
export type JwtConfig = NonNullable<Config['auth']['jwt']>;
export type KeyspaceConfig = Config['keyspaces'][number];
export type Role = ApiKeyConfig['role'];

/** Lists every problem in a configuration, one per line. The message never contains secrets. */
export class ConfigError extends Error {
  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'ConfigError';
  }
}

/**
 * Parses a YAML or JSON configuration, or throws a `ConfigError`.
 *
 * `${NAME}` in a string is replaced by that environment variable, and `$${` is a literal `${`. Variables such as PORT
 * and QUORATE_SIGNING_KEYS override the file.
 */
export function parseConfig(text: string, fileName: string, env: Environment): Config {
  const { settings, alternatives } = parseSettings(text, fileName, env);
  return checkConfig(withEnvironment(settings, env), fileName, alternatives);
}

/** Parses a configuration and expands `${NAME}`, without validating the settings. */
export function parseSettings(
  text: string,
  fileName: string,
  env: Environment,
): { readonly settings: unknown; readonly alternatives: AlternativeValues } {
  const alternatives: AlternativeValues = new Map();
  const { value, problems: syntaxErrors } = parseYaml(text, alternatives);
  if (syntaxErrors.length > 0)
    throw new ConfigError(syntaxErrors.map((line) => `${fileName}:${line}`));
  const problems: string[] = [];
  const settings = substitute(value, '', { env, problems, alternatives });
  if (problems.length > 0) throw new ConfigError(problems.map((line) => `${fileName}: ${line}`));
  return { settings, alternatives };
}

/** Validates a configuration object, or throws a `ConfigError` whose lines start with `source`. */
export function checkConfig(
  input: unknown,
  source: string,
  alternatives?: AlternativeValues,
): Config {
  const result = validate(configSchema, input, alternatives);
  if ('data' in result) return result.data;
  throw new ConfigError(result.problems.map((problem) => formatProblem(source, problem)));
}

export function withoutPassword(url: string): string {
  const parsed = parsePostgresUrl(url);
  if (!parsed) return '(not a URL)';
  if (parsed.password !== '') parsed.password = '***';
  for (const secret of ['password', 'sslpassword'])
    if (parsed.searchParams.has(secret)) parsed.searchParams.set(secret, '***');
  parsed.hash = ''; // The fragment may hold the alternate password.
  return parsed.href;
}

/** Applies every environment variable that overrides a setting of `serve`. */
export function withEnvironment(raw: unknown, env: Environment): unknown {
  if (!isRecord(raw)) return raw;
  const signingKeys = (env['QUORATE_SIGNING_KEYS'] ?? '')
    .split(',')
    .map((key) => key.trim())
    .filter((key) => key !== '');
  const listen = {
    ...(env['PORT'] ? { port: Number(env['PORT']) } : {}),
    ...(env['HOST'] ? { host: env['HOST'] } : {}),
  };
  const configured = raw['listen'] ?? {};
  return {
    ...withRuntimeVariables(raw, env),
    ...(env['QUORATE_REGION'] ? { region: env['QUORATE_REGION'] } : {}),
    ...(env['QUORATE_ZONE'] ? { zone: env['QUORATE_ZONE'] } : {}),
    signingKeys: signingKeys.length > 0 ? signingKeys : (raw['signingKeys'] ?? []),
    listen: isRecord(configured) ? { ...configured, ...listen } : configured,
  };
}

/** Applies the variables that `dev` and `serve` share: QUORATE_FAST_LANE, QUORATE_HTTP_SHORTCUT and `OTEL_*`. */
export function withRuntimeVariables(
  raw: Readonly<Record<string, unknown>>,
  env: Environment,
): Record<string, unknown> {
  const fastLane = readBoolean(env, 'QUORATE_FAST_LANE');
  const httpShortcut = readBoolean(env, 'QUORATE_HTTP_SHORTCUT');
  const { tracing } = applyOtelEnvironment(raw['tracing'], env);
  return {
    ...raw,
    ...(fastLane === undefined ? {} : { fastLane }),
    ...(httpShortcut === undefined ? {} : { httpShortcut }),
    tracing,
  };
}

function readBoolean(env: Environment, name: string): boolean | undefined {
  const text = env[name]?.trim() ?? '';
  const value = parseBoolean(text);
  if (text !== '' && value === undefined)
    throw new ConfigError([`${name} must be ${booleanSpellings}; got "${text}".`]);
  return value;
}
