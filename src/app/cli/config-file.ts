import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { ReadReplicas } from '../assembly/follow-replicas.ts';
import { type Config, type Environment, parseConfig } from '../../base/config/config.ts';
import { type Flags, UsageError, integerFlag, stringFlag } from './args.ts';
import { findIndexProblems } from './indexes/index-problems.ts';
import { compileSource } from './rules/compile-source.ts';
import { YamlFile, readText } from './yaml-file.ts';

/** Loads the file named by `--config` or QUORATE_CONFIG, then applies `--port` and `--host`. */
export function loadConfig(flags: Flags, env: Environment): Config {
  const file = stringFlag(flags, 'config', env['QUORATE_CONFIG']);
  if (file === undefined) {
    throw new UsageError(
      'A configuration file is required. Pass --config FILE or set QUORATE_CONFIG.',
    );
  }
  return buildConfig({ text: readText(file), file }, flags, env);
}

function buildConfig(
  { text, file }: { readonly text: string; readonly file: string },
  flags: Flags,
  env: Environment,
): Config {
  const port = integerFlag(flags, 'port', { min: 0, max: 65_535 });
  const host = stringFlag(flags, 'host');
  // Flags override environment variables, which override the file.
  const config = parseConfig(text, file, {
    ...env,
    ...(port === undefined ? {} : { PORT: String(port) }),
    ...(host === undefined ? {} : { HOST: host }),
  });
  return completeConfig(config, { text, file });
}

/** Checks the access rules and indexes, and resolves paths. Both need the file, not only its settings. */
export function completeConfig(
  config: Config,
  { text, file }: { readonly text: string; readonly file: string },
): Config {
  const source = new YamlFile(file, text);
  for (const [index, { rules = [], conflicts }] of config.keyspaces.entries())
    compileSource(
      { rules, file: source, path: ['keyspaces', index, 'rules'] },
      { isLww: conflicts === 'LAST_WRITE_WINS' },
    );
  const problems = config.keyspaces.flatMap(({ indexes = [] }, position) =>
    findIndexProblems(indexes).map(({ path, message }) => ({
      path: ['keyspaces', position, 'indexes', ...path],
      message,
    })),
  );
  if (problems.length > 0) throw source.error(...problems);
  const { documents, extensions } = config;
  return {
    ...config,
    documents: { ...documents, path: resolvePath(documents.path, file) },
    ...(extensions !== undefined && { extensions: resolve(dirname(file), extensions) }),
  };
}

export function createReplicaReader(flags: Flags, env: Environment): ReadReplicas {
  const file = stringFlag(flags, 'config', env['QUORATE_CONFIG']) ?? '';
  return pollReplicas(file, (text) => buildConfig({ text, file }, flags, env));
}

/**
 * Returns a function that polls the configuration file and returns its replicas when it has changed. Two consecutive
 * reads must match, because a half-written file can be valid. The function throws `ConfigError` once for each invalid
 * version of the file.
 */
export function pollReplicas(file: string, parse: (text: string) => Config): ReadReplicas {
  let lastRead: string | undefined;
  let lastApplied: string | undefined;
  return () => {
    const text = readText(file);
    // Trust the first read: a replacement worker starts with a configuration that may be outdated.
    const isStable = lastRead === undefined || lastRead === text;
    lastRead = text;
    if (!isStable || text === lastApplied) return undefined;
    lastApplied = text;
    return parse(text).replicas;
  };
}

/** Resolves `path` against the working directory, or else against the configuration's directory. */
function resolvePath(path: string | undefined, file: string): string | undefined {
  if (path === undefined || existsSync(path)) return path;
  const nextToConfig = resolve(dirname(file), path);
  return existsSync(nextToConfig) ? nextToConfig : path;
}
