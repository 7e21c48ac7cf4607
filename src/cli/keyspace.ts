import { keyspaceSchema } from '../config/keyspaces.ts';
import { type GivenOptions, UsageError, textOf } from './command-line.ts';
import { type Act, runAct } from './acts.ts';
import type { Surroundings } from './surroundings.ts';
import { table } from './table.ts';

interface KeyspaceAnswer {
  readonly name: string;
  readonly conflicts: string;
  readonly partitioner: string;
  readonly replication: string;
  readonly replicationFactor: number;
  readonly defaultReadLevel: string;
  readonly defaultWriteLevel: string;
}

const fields =
  'name conflicts resolve partitioner replication replicationFactor defaultReadLevel defaultWriteLevel minimumReadLevel minimumWriteLevel maxValueBytes maxSiblings defaultTtlSeconds';

/**
 * `quorate keyspace …`: what an ADMIN does in the own tenant, through GraphQL, at a gateway that runs.
 */
export function keyspaceCommand(
  given: GivenOptions,
  around: Surroundings,
  words: readonly string[],
): Promise<number> {
  const [verb = '', name, ...rest] = words;
  const act = Object.hasOwn(acts, verb) ? acts[verb as keyof typeof acts] : undefined;
  const said = `"keyspace ${words.join(' ')}"`;
  if (!act || rest.length > 0) throw new UsageError(`${said} is nothing that can be done.`);
  if ((verb !== 'list') !== (name !== undefined))
    throw new UsageError(`${said} needs ${verb === 'list' ? 'no' : 'a'} name.`);
  return runAct(act(name ?? '', given), given, around);
}

const acts = {
  list: (): Act<{ keyspaces: readonly KeyspaceAnswer[] }> => ({
    query: `{ keyspaces { ${fields} } }`,
    variables: {},
    tell: ({ keyspaces }) =>
      table(
        ['KEYSPACE', 'CONFLICTS', 'PARTITIONER', 'COPIES', 'READS', 'WRITES', 'REPLICATION'],
        keyspaces.map(row),
      ),
  }),
  create: (name: string, given: GivenOptions): Act<{ createKeyspace: KeyspaceAnswer }> => ({
    query: `mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { ${fields} } }`,
    variables: { input: { name, ...settingsOf(given) } },
    tell: ({ createKeyspace }) =>
      `Keyspace ${name} is there: ${createKeyspace.conflicts}, ${createKeyspace.replicationFactor} copies of each key${createKeyspace.replication === 'LEADER' ? ', with leaders' : ''}.\n`,
  }),
  drop: (name: string): Act<{ dropKeyspace: boolean }> => ({
    query: 'mutation ($name: String!) { dropKeyspace(name: $name) }',
    variables: { name },
    tell: ({ dropKeyspace }) =>
      dropKeyspace
        ? `Keyspace ${name} is dropped; its rows are being removed.\n`
        : `There is no keyspace ${name}.\n`,
    isInVain: ({ dropKeyspace }) => !dropKeyspace,
  }),
};

function row(keyspace: KeyspaceAnswer): readonly string[] {
  const { name, conflicts, partitioner, replicationFactor: copies } = keyspace;
  const { defaultReadLevel, defaultWriteLevel, replication } = keyspace;
  return [
    name,
    conflicts,
    partitioner,
    String(copies),
    defaultReadLevel,
    defaultWriteLevel,
    replication,
  ];
}

/** Every option that `createKeyspace` takes, by the name it has there. */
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
} as const;

const readings = {
  name: (text: string) => text.toUpperCase().replaceAll('-', '_'),
  list: (text: string) => text.split(','),
  number: Number,
} as const;

function settingsOf(given: GivenOptions): Readonly<Record<string, unknown>> {
  const found = Object.entries(settings).flatMap(([option, kind]) => {
    const text = textOf(given, option);
    return text === undefined ? [] : [[option, readings[kind](text)] as const];
  });
  for (const [option, value] of found) {
    const schema = keyspaceSchema.unwrap().shape[fieldOf(option) as 'conflicts'];
    const { error } = schema.safeParse(value);
    const problem = error?.issues[0]?.message;
    if (problem !== undefined) throw new UsageError(`--${option}: ${problem}.`);
  }
  return Object.fromEntries(found.map(([option, value]) => [fieldOf(option), value]));
}

function fieldOf(option: string): string {
  return option.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}
