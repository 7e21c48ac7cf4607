import { isDeepStrictEqual } from 'node:util';
import type { z } from 'zod';
import { keyspaceSchema } from '../../../base/config/keyspaces.ts';
import { totalCopies, type RegionCopies } from '../../../replication/placement/regions.ts';
import type { Rule } from '../../../data/rules/rule.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { type Flags, UsageError, stringFlag } from '../args.ts';
import { type Action, type SendQuery, runAction } from '../client/action.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { describeFields } from '../indexes/format.ts';
import { summaryFields, type IndexData } from '../indexes/index-client.ts';
import { formatRegions } from '../output/regions.ts';
import { formatTable } from '../output/table.ts';
import { type RuleData, formatRules, ruleFields } from '../rules/format.ts';
import { readRules, withRuleErrors } from '../rules/rules-file.ts';
import { parseRegionSettings } from './keyspace-regions.ts';

interface KeyspaceData {
  readonly name: string;
  readonly conflicts: string;
  readonly partitioner: string;
  /** Absent from the responses of older gateways. */
  readonly targetPartitioner?: string | null;
  readonly replication: string;
  readonly replicationFactor: number;
  /** Older gateways return neither this field nor `strictContext`. */
  readonly targetReplicationFactor?: number | null;
  readonly strictContext?: boolean;
  /** Older gateways have no regions. */
  readonly regions?: readonly RegionCopies[];
  readonly targetRegions?: readonly RegionCopies[] | null;
  readonly leaderRegion?: string | null;
  readonly defaultTtlSeconds?: number | null;
  readonly defaultMaxStalenessMs?: number | null;
  readonly defaultReadLevel: string;
  readonly defaultWriteLevel: string;
}

interface KeyspaceDetails extends KeyspaceData {
  /** Older gateways have no rules and no indexes. */
  readonly rules?: readonly RuleData[];
  readonly indexes?: readonly IndexData[];
}

interface RulesInput {
  readonly rules: readonly Rule[];
}

const fields = `name conflicts resolve partitioner replication replicationFactor defaultReadLevel defaultWriteLevel minimumReadLevel minimumWriteLevel maxValueBytes maxSiblings defaultTtlSeconds ${newField('strictContext')} ${newField('defaultMaxStalenessMs')} ${newField('targetReplicationFactor')} ${newField('regions', 'region copies')} ${newField('targetRegions', 'region copies')} ${newField('leaderRegion')} ${newField('targetPartitioner')}`;

const immutableOptions = ['conflicts', 'partitioner', 'split-keys'];

export async function keyspaceCommand(
  flags: Flags,
  ctx: CliContext,
  operands: readonly string[],
): Promise<number> {
  const [verb, name = ''] = operands;
  const file = stringFlag(flags, 'rules');
  const source = file === undefined ? undefined : await readRules(file, name, flags, ctx);
  const action = actions[verb as keyof typeof actions](
    name,
    flags,
    source && { rules: source.rules },
  );
  return withRuleErrors(source, () => runAction(action, flags, ctx));
}

const actions = {
  list: (): Action<{ keyspaces: readonly KeyspaceData[] }> => ({
    query: `{ keyspaces { ${fields} } }`,
    variables: {},
    format: ({ keyspaces }) =>
      formatTable(
        ['KEYSPACE', 'CONFLICTS', 'PARTITIONER', 'COPIES', 'READS', 'WRITES', 'REPLICATION', ''],
        keyspaces.map(toRow),
      ),
  }),
  show: (name: string): Action<{ keyspace: KeyspaceDetails | null }> => ({
    query: `query ($name: String!) { keyspace(name: $name) { ${fields} ${newField('rules', ruleFields)} ${newField('indexes', summaryFields)} } }`,
    variables: { name },
    format: ({ keyspace }) =>
      keyspace ? formatDetails(keyspace) : `Keyspace "${name}" not found.\n`,
    isNoop: ({ keyspace }) => !keyspace,
  }),
  create: (
    name: string,
    flags: Flags,
    rules?: RulesInput,
  ): Action<{ createKeyspace: KeyspaceData }> => ({
    query: `mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { ${fields} } }`,
    variables: { input: { name, ...parseSettings(flags), ...rules } },
    format: ({ createKeyspace }) =>
      `Created keyspace "${name}" (${createKeyspace.conflicts}, ${describeCopies(createKeyspace.replicationFactor, createKeyspace.regions)}${createKeyspace.replication === 'LEADER' ? ', LEADER replication' : ''}${createKeyspace.strictContext ? ', strict context' : ''}${rules ? `, ${plural(rules.rules.length, 'rule')}` : ''}).\n`,
    confirm: async (sendQuery) => {
      const existing = await findKeyspace(sendQuery, name);
      return existing && { createKeyspace: existing };
    },
  }),
  update: (
    name: string,
    flags: Flags,
    rules?: RulesInput,
  ): Action<{ updateKeyspace: KeyspaceData }> => {
    const input = parseChanges(flags);
    return {
      query: `mutation ($name: String!, $input: UpdateKeyspaceInput!) { updateKeyspace(name: $name, input: $input) { ${fields} } }`,
      variables: { name, input: { ...input, ...rules } },
      format: ({ updateKeyspace }) =>
        `Updated keyspace "${name}".\n${formatMoveNotice(updateKeyspace)}`,
      confirm: async (sendQuery) => {
        // `findKeyspace` does not read rules, and setting them twice is harmless.
        const existing = rules ? undefined : await findKeyspace(sendQuery, name);
        return existing && hasSettings(existing, input) ? { updateKeyspace: existing } : undefined;
      },
    };
  },
  drop: (name: string): Action<{ dropKeyspace: boolean }> => ({
    query: 'mutation ($name: String!) { dropKeyspace(name: $name) }',
    variables: { name },
    format: ({ dropKeyspace }) =>
      dropKeyspace
        ? `Dropped keyspace "${name}". Its data is being deleted in the background.\n`
        : `Keyspace "${name}" not found.\n`,
    isNoop: ({ dropKeyspace }) => !dropKeyspace,
    confirm: async (sendQuery) =>
      (await findKeyspace(sendQuery, name)) ? undefined : { dropKeyspace: true },
  }),
};

/** Searches `keyspaces`, which is read from a majority, because `keyspace(name:)` may be cached. */
async function findKeyspace(sendQuery: SendQuery, name: string): Promise<KeyspaceData | undefined> {
  const { keyspaces } = await sendQuery<{ keyspaces: readonly KeyspaceData[] }>(
    `{ keyspaces { ${fields} } }`,
  );
  return keyspaces.find((keyspace) => keyspace.name === name);
}

function hasSettings(keyspace: KeyspaceData, input: Readonly<Record<string, unknown>>): boolean {
  const replicationFactor = keyspace.targetReplicationFactor ?? keyspace.replicationFactor;
  const actual: Record<string, unknown> = {
    ...keyspace,
    replicationFactor,
    regions: keyspace.targetRegions ?? keyspace.regions,
    leaderRegion: keyspace.leaderRegion ?? '',
    defaultTtlSeconds: keyspace.defaultTtlSeconds ?? 0,
    defaultMaxStalenessMs: keyspace.defaultMaxStalenessMs ?? 0,
  };
  return Object.entries(input).every(([field, value]) => isDeepStrictEqual(actual[field], value));
}

function describeCopies(total: number, regions: readonly RegionCopies[] = []): string {
  const where = regions.length === 0 ? '' : ` as ${formatRegions(regions)}`;
  return `${plural(total, 'copy', 'copies')} of each key${where}`;
}

function formatMoveNotice({ targetReplicationFactor, targetRegions }: KeyspaceData): string {
  const target = targetRegions?.[0] ? totalCopies(targetRegions) : targetReplicationFactor;
  return typeof target === 'number'
    ? `Started moving to ${describeCopies(target, targetRegions ?? [])}. Run "quorate topology watch" to follow the progress.\n`
    : '';
}

function formatDetails({ rules = [], indexes = [], ...settings }: KeyspaceDetails): string {
  const [regions, targetRegions] = [settings.regions, settings.targetRegions].map((list) =>
    list?.[0] ? formatRegions(list) : null,
  );
  const lines = Object.entries<unknown>({ ...settings, regions, targetRegions })
    .filter(([, value]) => value !== null)
    .map(([setting, value]) => `${setting}: ${String(value)}\n`);
  for (const { name, unique, state, ...index } of indexes)
    lines.push(`index ${name}: ${describeFields(index)} (${unique ? 'unique, ' : ''}${state})\n`);
  return `${lines.join('')}rules:${rules.length === 0 ? ' ' : '\n'}${formatRules(rules)}`;
}

function toRow(keyspace: KeyspaceData): readonly string[] {
  const { name, conflicts, partitioner, targetPartitioner, regions, targetRegions } = keyspace;
  const { defaultReadLevel, defaultWriteLevel, replication } = keyspace;
  const copies = regions?.[0] ? formatRegions(regions) : keyspace.replicationFactor;
  const target = targetRegions?.[0]
    ? formatRegions(targetRegions)
    : (keyspace.targetReplicationFactor ?? copies);
  return [
    name,
    conflicts,
    targetPartitioner ? `${partitioner} → ${targetPartitioner}` : partitioner,
    target === copies ? String(copies) : `${copies} → ${target}`,
    defaultReadLevel,
    defaultWriteLevel,
    replication,
    keyspace.strictContext ? 'strict context' : '',
  ];
}

/** The value type of each option that maps to a field of `CreateKeyspaceInput`. */
const settings = {
  conflicts: 'name',
  resolve: 'name',
  partitioner: 'name',
  'split-keys': 'list',
  replication: 'name',
  'replication-factor': 'number',
  'default-read-level': 'name',
  'default-write-level': 'name',
  'minimum-read-level': 'name',
  'minimum-write-level': 'name',
  'max-value-bytes': 'number',
  'max-siblings': 'number',
  'default-ttl-seconds': 'number',
  'default-max-staleness-ms': 'number',
} as const;

const parsers = {
  name: (text: string) => text.toUpperCase().replaceAll('-', '_'),
  list: (text: string) => text.split(','),
  number: Number,
} as const;

function parseSettings(flags: Flags): Readonly<Record<string, unknown>> {
  const parsed = Object.entries(settings).flatMap(([option, kind]) => {
    const text = stringFlag(flags, option);
    return text === undefined ? [] : [[option, parsers[kind](text)] as const];
  });
  for (const [option, value] of parsed) {
    const schema = keyspaceSchema.unwrap().shape[toCamelCase(option) as 'conflicts'];
    const issue = schema.safeParse(value).error?.issues[0];
    if (issue)
      throw new UsageError(`--${option} ${describeIssue(issue)}; got "${String(flags[option])}".`);
  }
  const fieldValues = Object.fromEntries(
    parsed.map(([option, value]) => [toCamelCase(option), value]),
  );
  return { ...fieldValues, ...parseStrictContext(flags), ...parseRegionSettings(flags) };
}

function describeIssue(issue: z.core.$ZodIssue): string {
  if (issue.code === 'invalid_value') return `must be one of ${issue.values.join(', ')}`;
  if (issue.code === 'invalid_type') return 'must be an integer';
  if (issue.code === 'too_small' && issue.origin === 'number')
    return `must be at least ${issue.minimum}`;
  if (issue.code === 'too_big' && issue.origin !== 'array')
    return `must be at most ${issue.maximum}`;
  return `is invalid (${issue.message})`;
}

function parseStrictContext(flags: Flags): { readonly strictContext?: boolean } {
  const [isOn, isOff] = [flags['strict-context'] === true, flags['no-strict-context'] === true];
  if (isOn && isOff)
    throw new UsageError('--strict-context and --no-strict-context cannot be used together.');
  return isOn || isOff ? { strictContext: isOn } : {};
}

function parseChanges(flags: Flags): Readonly<Record<string, unknown>> {
  const immutable = immutableOptions.find((option) => flags[option] !== undefined);
  if (immutable !== undefined)
    throw new UsageError(`--${immutable} cannot be changed after a keyspace is created.`);
  const { 'default-ttl-seconds': ttl, ...otherFlags } = flags;
  const changes =
    ttl === '0' ? { ...parseSettings(otherFlags), defaultTtlSeconds: 0 } : parseSettings(flags);
  if (Object.keys(changes).length === 0 && flags['rules'] === undefined)
    throw new UsageError(
      '"keyspace update" requires a setting to change, such as --strict-context.',
    );
  return changes;
}

function toCamelCase(option: string): string {
  return option.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}
