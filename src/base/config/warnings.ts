import type { Config, Environment } from './config.ts';
import { applyOtelEnvironment } from './otel-environment.ts';
import { parsePostgresUrl } from './parse-postgres-url.ts';
import { ignoredParameters } from './postgres-url.ts';

/** Returns one log message for each URL parameter and `OTEL_*` variable that has no effect. */
export function configWarnings(config: Config, env: Environment): readonly string[] {
  const urlWarnings = config.replicas.flatMap(({ id, url }) =>
    ignoredParameters(parsePostgresUrl(url)).map(
      (name) => `parameter "${name}" in the URL of replica "${id}" is ignored`,
    ),
  );
  return [...urlWarnings, ...applyOtelEnvironment(config.tracing, env).warnings];
}
