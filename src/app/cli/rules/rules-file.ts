import { z } from 'zod';
import { ConfigError, type Environment } from '../../../base/config/config.ts';
import { rulesSchema } from '../../../base/config/rules.ts';
import { isRecord, substitute } from '../../../base/config/yaml.ts';
import type { Rule } from '../../../data/rules/rule.ts';
import type { Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { queryGateway, RejectedError } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { type YamlFile, readYamlFile } from '../yaml-file.ts';
import { type RuleSource, locateRuleError } from './rule-source.ts';

export interface ConfiguredKeyspace extends Omit<RuleSource, 'rules'> {
  readonly name: string;
  /** Undefined in a file for `dev`, which has a default tenant. */
  readonly tenant: string | undefined;
  readonly isLww: boolean;
  readonly rules: readonly Rule[] | undefined;
}

const configSchema = z.object({
  keyspaces: z.array(
    z.object({
      tenant: z.string().optional(),
      name: z.string(),
      conflicts: z.string().optional(),
      rules: rulesSchema.optional(),
    }),
  ),
});

/** Reads the keyspaces of a configuration file. It ignores other settings, so their secrets need not be set. */
export function parseConfiguredKeyspaces(
  file: YamlFile,
  env: Environment,
): readonly ConfiguredKeyspace[] {
  const problems: string[] = [];
  const raw = isRecord(file.value) ? file.value['keyspaces'] : undefined;
  const keyspaces = substitute(raw, 'keyspaces', {
    env,
    problems,
    alternatives: new Map(),
  });
  if (problems.length > 0) throw new ConfigError(problems.map((line) => `${file.name}: ${line}`));
  return file.parse(configSchema, { keyspaces }).keyspaces.map((keyspace, index) => ({
    name: keyspace.name,
    tenant: keyspace.tenant,
    isLww: keyspace.conflicts === 'LAST_WRITE_WINS',
    rules: keyspace.rules,
    file,
    path: ['keyspaces', index, 'rules'],
  }));
}

export function parseRuleList(file: YamlFile): RuleSource {
  // An empty file is more often a failed redirection than a wish to lock out every user.
  if (file.value === null)
    throw new ConfigError([`${file.name}: is empty. To remove all rules, write [].`]);
  if (!Array.isArray(file.value))
    throw file.error({
      path: [],
      message: 'must be a list of rules, each starting with "- keys:"',
    });
  return { rules: file.parse(rulesSchema), file, path: [] };
}

/** Reads a list of rules, or the rules that a configuration file has for `keyspace` of the caller's tenant. */
export async function readRules(
  path: string,
  keyspace: string,
  flags: Flags,
  ctx: CliContext,
): Promise<RuleSource> {
  const file = await readYamlFile(path, ctx);
  if (!isRecord(file.value) || !('keyspaces' in file.value)) return parseRuleList(file);
  const configured = parseConfiguredKeyspaces(file, ctx.env);
  const { caller } = await queryGateway<{ caller: { tenant: string } }>(
    getGatewayAddress(flags, ctx),
    '{ caller { tenant } }',
    {},
  );
  const match = configured.find(
    ({ name, tenant = caller.tenant }) => name === keyspace && tenant === caller.tenant,
  );
  if (match?.rules) return { ...match, rules: match.rules };
  throw file.error({
    path: ['keyspaces'],
    message: `has no rules for keyspace "${keyspace}" of the API key's tenant, "${caller.tenant}"`,
  });
}

/** Runs a request that sends the rules of `source`, and points at the file if the gateway rejects one of them. */
export async function withRuleErrors<T>(
  source: RuleSource | undefined,
  request: () => Promise<T>,
): Promise<T> {
  try {
    return await request();
  } catch (error) {
    if (!source || !(error instanceof RejectedError)) throw error;
    throw locateRuleError(source, error.reason, error.extensions) ?? error;
  }
}
