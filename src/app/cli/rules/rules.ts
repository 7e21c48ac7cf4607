import { type Operation, type Rule, operations } from '../../../data/rules/rule.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { type Flags, UsageError, stringFlag } from '../args.ts';
import { getGatewayAddress, runAction } from '../client/action.ts';
import { queryGateway } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { parseClaims } from './claims.ts';
import {
  type RuleData,
  type RuleResultData,
  describeRequest,
  formatRuleResults,
  formatRules,
  ruleFields,
  toRule,
} from './format.ts';
import { readRules, withRuleErrors } from './rules-file.ts';
import { withStoredMembers } from '../../../data/models/current-names.ts';
import { fetchShape } from '../transfer/model-shape.ts';
import { createDataClient } from '../data/data-client.ts';

type Subcommand = (flags: Flags, ctx: CliContext, args: readonly string[]) => Promise<number>;

const checkOptions = ['sub', 'claim', 'new-value', 'rules', 'key'];

const subcommands = {
  get: getRules,
  set: setRules,
  check: checkAccess,
  // The CEL library is loaded only when it is needed.
  test: async (...args) => (await import('./run-cases.ts')).testRules(...args),
} satisfies Record<string, Subcommand>;

export function rulesCommand(
  flags: Flags,
  ctx: CliContext,
  [verb, ...args]: readonly string[],
): Promise<number> {
  const misplaced = checkOptions.find((option) => flags[option] !== undefined);
  if (verb !== 'check' && misplaced !== undefined)
    throw new UsageError(`--${misplaced} applies only to "rules check".`);
  return subcommands[verb as keyof typeof subcommands](flags, ctx, args);
}

async function getRules(flags: Flags, ctx: CliContext, [name]: readonly string[]): Promise<number> {
  const { keyspace } = await queryGateway<{ keyspace: { rules: readonly RuleData[] } | null }>(
    getGatewayAddress(flags, ctx),
    `query ($name: String!) { keyspace(name: $name) { rules { ${ruleFields} } } }`,
    { name },
  );
  if (!keyspace) throw new Error(`Keyspace "${name}" does not exist. (KEYSPACE_NOT_FOUND)`);
  const { rules } = keyspace;
  ctx.print(
    flags['json'] === true
      ? `${JSON.stringify(rules.map(toRule), undefined, 2)}\n`
      : formatRules(rules),
  );
  return 0;
}

async function setRules(
  flags: Flags,
  ctx: CliContext,
  [name = '', file = '']: readonly string[],
): Promise<number> {
  const source = await readRules(file, name, flags, ctx);
  const { rules } = source;
  const action = {
    query: `mutation ($name: String!, $rules: [AccessRuleInput!]) {
      updateKeyspace(name: $name, input: { rules: $rules }) { name rules { ${ruleFields} } } }`,
    variables: { name, rules },
    format: () =>
      rules.length === 0
        ? `Removed the rules of keyspace "${name}". Users have no access to it.\n`
        : `Set ${plural(rules.length, 'rule')} on keyspace "${name}".\n`,
  };
  const exitCode = await withRuleErrors(source, () => runAction(action, flags, ctx));
  // The rules are in force, so a failure to look for mistakes must not fail the command.
  for (const warning of await warningsFor(rules, flags, ctx).catch(() => []))
    ctx.printErr(`Warning: ${printable(warning)}\n`);
  return exitCode;
}

async function warningsFor(rules: readonly Rule[], flags: Flags, ctx: CliContext) {
  const { keyspaces } = await queryGateway<{ keyspaces: readonly { name: string }[] }>(
    getGatewayAddress(flags, ctx),
    '{ keyspaces { name } }',
    {},
  );
  const { findLikelyMistakes } = await import('./warnings.ts');
  return findLikelyMistakes(
    rules,
    keyspaces.map(({ name }) => name),
  );
}

const checkQuery = `query ($keyspace: String!, $key: String!, $operation: AccessOperation!, $claims: JSON, $newValue: JSON, $rules: [AccessRuleInput!]) {
  checkAccess(keyspace: $keyspace, key: $key, operation: $operation, claims: $claims, newValue: $newValue, rules: $rules) {
    allowed rules { index rule { ${ruleFields} } allowed error lookups { keyspace key exists } } } }`;

async function checkAccess(
  flags: Flags,
  ctx: CliContext,
  [name = '', operationArg = '', keyArg]: readonly string[],
): Promise<number> {
  const operation = parseOperation(operationArg);
  const key = keyArg ?? stringFlag(flags, 'key');
  if (key === undefined) throw new UsageError('Missing KEY.');
  const claims = parseClaims(flags);
  const given = parseNewValue(flags, operation);
  const file = stringFlag(flags, 'rules');
  const draft = file === undefined ? undefined : await readRules(file, name, flags, ctx);
  // Rules use the stored names of a renamed model and its fields.
  const shape = await fetchShape(createDataClient(flags, ctx), name);
  const keyspace = shape?.name ?? name;
  const newValue = shape ? withStoredMembers(shape, given) : given;
  const variables = { keyspace, key, operation, claims, newValue, rules: draft?.rules };
  const { checkAccess: result } = await withRuleErrors(draft, () =>
    queryGateway<{ checkAccess: { allowed: boolean; rules: readonly RuleResultData[] } }>(
      getGatewayAddress(flags, ctx),
      checkQuery,
      variables,
    ),
  );
  const request = describeRequest(operation, key, claims?.['sub']);
  ctx.print(
    flags['json'] === true
      ? `${JSON.stringify(result, undefined, 2)}\n`
      : `${result.allowed ? 'Allowed' : 'Denied'}: ${request}.\n${formatRuleResults(result.rules)}`,
  );
  return result.allowed ? exitCodes.ok : exitCodes.noMatch;
}

function parseOperation(text: string): Operation {
  const operation = operations.find((name) => name === text.toUpperCase());
  if (operation) return operation;
  throw new UsageError(`OPERATION must be one of ${operations.join(', ')}; got "${text}".`);
}

function parseNewValue(flags: Flags, operation: Operation): unknown {
  const text = stringFlag(flags, 'new-value');
  if (text === undefined) return undefined;
  if (operation === 'READ' || operation === 'DELETE')
    throw new UsageError(`--new-value applies only to CREATE and UPDATE; got ${operation}.`);
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(`--new-value must be JSON, such as '{"owner":"ada"}'; got ${text}.`);
  }
}
