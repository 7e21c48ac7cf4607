import { dataCommands } from './data-commands.ts';
import {
  apiKey,
  configFile,
  dataDir,
  gateway,
  help,
  level,
  port,
  type CommandSpec,
} from './options.ts';

const tenantActs = [
  'list',
  'create NAME',
  'update NAME --quota JSON',
  'drop NAME',
  'key list NAME',
  'key create NAME --role ROLE',
  'key revoke PREFIX',
] as const;

const workers = {
  value: 'N',
  help: 'processes behind the one port, for several cores (default 1)',
} as const;

/** THE TABLE of commands: what the program reads from the command line, and what --help says. */
export const commands = {
  dev: {
    summary: 'start local Postgres databases and a gateway over them, until Ctrl-C',
    options: {
      replicas: {
        value: 'N',
        help: 'how many databases (default 3); where there is data, it is moved while it is served',
      },
      'replication-factor': {
        value: 'N',
        help: 'copies of each key in new keyspaces (default 3, at most --replicas)',
      },
      zones: {
        value: 'A,B,C',
        help: 'deal the replicas over these zones; fixed once there is data',
      },
      port,
      host: { value: 'HOST', help: 'address to listen on (HOST; default 127.0.0.1)' },
      'data-dir': dataDir,
      workers,
      'log-level': { value: 'LEVEL', help: 'trace, debug, info, warn (default), error or silent' },
      help,
    },
  },
  serve: {
    summary: 'run a gateway over the databases of a configuration; as many gateways as you like',
    options: {
      config: configFile,
      port: { ...port, help: 'instead of the one in the configuration (PORT)' },
      host: { value: 'HOST', help: 'instead of the one in the configuration (HOST)' },
      workers,
      help,
    },
  },
  migrate: {
    summary: 'bring every database of a configuration to the schema of this version',
    options: {
      config: configFile,
      'timeout-ms': {
        value: 'MS',
        help: 'for connecting, and waiting for locks (default 60000)',
      },
      help,
    },
  },
  pause: {
    summary: 'stop all writes, so that the databases can be moved or upgraded at once without loss',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      'timeout-ms': { value: 'MS', help: 'for each database (default 10000)' },
      help,
    },
    notes: [
      'Reads go on. A database takes writes again when a gateway finds it in its new place: restored',
      'from a dump, or upgraded by pg_upgrade. The mark goes along with the data.',
    ],
  },
  resume: {
    summary: 'end a pause where the databases are',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      'timeout-ms': { value: 'MS', help: 'for each database (default 10000)' },
      help,
    },
  },
  repair: {
    summary: 'compare the replicas now, and bring them to the same state',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      tenant: { value: 'TENANT', help: 'only keyspaces of this tenant' },
      keyspace: { value: 'NAME', help: 'only keyspaces of this name' },
      replica: { value: 'ID', help: 'only partitions of which this replica holds a copy' },
      'timeout-ms': { value: 'MS', help: 'for connecting to a replica (default 2000)' },
      help,
    },
  },
  admit: {
    summary:
      'give a replica its vote back although no other replica can vouch for what it has lost',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      replica: { value: 'ID', help: 'only this one; default: all that wait for each other' },
      'accept-loss': { help: 'what only lost disks held is lost, and you accept that' },
      'timeout-ms': { value: 'MS', help: 'for connecting to a replica (default 2000)' },
      help,
    },
    notes: [
      'Only for replicas that lost their data at the same time: each waits for the other, and no',
      'quorum votes. A replica that has lost its data alone is admitted by the gateways.',
    ],
  },
  status: {
    summary: 'print the cluster as a table; exit code 1 unless all replicas that hold data are UP',
    options: {
      url: {
        value: 'URL',
        help: 'of the gateway to ask (QUORATE_URL); without it, the replicas themselves',
      },
      'api-key': apiKey,
      config: {
        ...configFile,
        help: `whose replicas to ask when no gateway is, or it does not answer`,
      },
      'data-dir': { ...dataDir, help: `or whose local cluster (QUORATE_DATA_DIR)` },
      'timeout-ms': { value: 'MS', help: 'how long an answer may take (default 2000)' },
      json: { help: 'print JSON' },
      help,
    },
    notes: [
      'HINTS  writes that other replicas keep for this one, because it did not take them',
      'LAG    the age of the oldest of those',
      'P50    half of its reads took at most this long, lately, at that gateway; asked directly:',
      '       of 20 small statements',
      'P99    99 of 100 did',
    ],
  },
  topology: {
    summary: 'change which replicas hold the data, at a running gateway, as an OPERATOR',
    words: [
      ...['plan', 'commit ID', 'watch', 'pause', 'resume', 'cancel'],
      ...['ranges [KEYSPACE]', 'split KEYSPACE KEY', 'merge KEYSPACE KEY'],
      'move KEYSPACE KEY --to A,B',
    ],
    options: {
      url: gateway.url,
      'api-key': apiKey,
      add: { value: 'A,B', help: 'for plan: databases of the configuration that are to hold data' },
      remove: { value: 'A,B', help: 'for plan: replicas that are to hold no data any more' },
      replace: {
        value: 'OLD=NEW',
        help: 'for plan: an empty database takes the place of a replica; several with commas',
      },
      'accept-loss': {
        help: 'for plan: those that leave and do not answer are gone for good, with what only they held',
      },
      to: { value: 'A,B', help: 'for move: replicas that are to hold the range' },
      tenant: { value: 'TENANT', help: 'whose keyspace is cut; default: that of the API key' },
      key: { value: 'KEY', help: 'instead of the word KEY, if it begins with "-": --key=-1' },
      json: gateway.json,
      'timeout-ms': gateway['timeout-ms'],
      help,
    },
    notes: [
      'plan shows what would move, and changes nothing; commit begins it, and requests go on. watch',
      'draws how far it is until it is over. cancel brings the data back to where it was.',
      '',
      'Keyspaces of the partitioner RANGE are cut into ranges. split begins a new one at KEY, and',
      'moves nothing; merge joins the range that begins at KEY to the one before; move brings it to',
      "other replicas. The first range begins at ''.",
    ],
  },
  leader: {
    summary: 'show which replicas lead, or move leaders off one, as an OPERATOR',
    words: ['list', 'move REPLICA', 'return REPLICA'],
    options: {
      url: gateway.url,
      'api-key': apiKey,
      to: { value: 'REPLICA', help: 'for move: leads in its place; default: the others, evenly' },
      json: gateway.json,
      'timeout-ms': gateway['timeout-ms'],
      help,
    },
  },
  tenant: {
    summary: 'manage tenants and their API keys at a running gateway, as an OPERATOR',
    words: tenantActs,
    options: {
      url: gateway.url,
      'api-key': apiKey,
      role: { value: 'ROLE', help: 'READER, WRITER, ADMIN or OPERATOR, for key create' },
      keyspaces: { value: 'A,B*', help: 'limits a new key to these; default: all of the tenant' },
      expires: { value: 'TIME', help: 'when a new key ends, in ISO 8601; default: never' },
      quota: { value: 'JSON', help: 'such as {"keys":1000}; update replaces the whole quota' },
      json: gateway.json,
      'timeout-ms': gateway['timeout-ms'],
      help,
    },
  },
  keyspace: {
    summary:
      'create, update, list and drop keyspaces at a running gateway, as an ADMIN of their tenant',
    words: ['list', 'create NAME', 'update NAME', 'drop NAME'],
    options: {
      url: gateway.url,
      'api-key': { ...apiKey, help: 'of an ADMIN; better in QUORATE_API_KEY' },
      conflicts: {
        value: 'POLICY',
        help: 'SIBLINGS (default), MERGE or LAST_WRITE_WINS; fixed for good',
      },
      resolve: {
        value: 'RULE',
        help: 'what a key in conflict shows: NONE (default), NEWEST, LARGEST, SMALLEST or UNION',
      },
      partitioner: {
        value: 'NAME',
        help: 'CONSISTENT_HASH (default), MODULO_HASH or RANGE; fixed for good',
      },
      'split-keys': { value: 'A,B', help: 'where the partitions of RANGE are cut' },
      'replication-factor': {
        value: 'N',
        help: 'copies of each key; default: that of the cluster',
      },
      replication: { value: 'KIND', help: 'LEADERLESS (default) or LEADER' },
      'strict-context': {
        help: 'refuse a LINEARIZABLE write that would replace a version its context has not seen',
      },
      'no-strict-context': { help: 'let a LINEARIZABLE write replace every version (default)' },
      'default-read-level': { value: 'LEVEL', help: `for reads that name none: ${level}` },
      'default-write-level': { value: 'LEVEL', help: 'for writes that name none' },
      'minimum-read-level': { value: 'LEVEL', help: 'weaker reads are refused' },
      'minimum-write-level': { value: 'LEVEL', help: 'weaker writes are refused' },
      'max-value-bytes': { value: 'N', help: 'of one value (default 262144)' },
      'max-siblings': { value: 'N', help: 'versions of one key side by side (default 100)' },
      'default-ttl-seconds': { value: 'N', help: 'until values expire; default: they do not' },
      json: gateway.json,
      'timeout-ms': gateway['timeout-ms'],
      help,
    },
    notes: [
      'update changes only the settings that you give. It cannot change --conflicts, --partitioner or',
      '--split-keys. A new --replication-factor starts a move; "quorate topology watch" shows its progress.',
    ],
  },
  ...dataCommands,
} as const satisfies Record<string, CommandSpec>;

export type CommandName = keyof typeof commands;

export function isCommand(word: string): word is CommandName {
  return Object.hasOwn(commands, word);
}

/** The text of `quorate --help`. */
export function generalHelp(): string {
  const rows = Object.entries(commands).map(([name, { summary }]) => [name, summary] as const);
  return [
    'Quorate: a GraphQL key-value service with tunable consistency over plain Postgres.',
    '',
    'Usage: quorate <command> [options]',
    '',
    'Commands:',
    ...aligned(rows),
    '',
    'Options:',
    ...aligned([
      ['--help', 'this text; after a command, its options'],
      ['--version', 'the version of this program'],
    ]),
    '',
    'Options override environment variables, and those override the configuration file.',
    'QUORATE_SIGNING_KEYS (comma separated) replaces the signing keys of the configuration.',
    'Exit codes: 0 stopped as asked · 1 could not do it · 2 not a command line it understands.',
    'Commands for data have 3 and 4, too: the key does not exist, or it has several versions.',
    '',
  ].join('\n');
}

/** The text of `quorate <command> --help`. */
export function commandHelp(name: CommandName): string {
  const { summary, options: table, words, takes = '', notes = [] }: CommandSpec = commands[name];
  const rows = Object.entries(table).map(([option, { value, help: text }]) => {
    return [`--${option}${value === undefined ? '' : ` ${value}`}`, text] as const;
  });
  const usages = (words ?? [takes]).map((act) => `quorate ${name} ${act}`.trimEnd());
  return [
    ...usages.map((usage, nth) => `${nth === 0 ? 'Usage: ' : '       '}${usage} [options]`),
    '',
    `  ${summary}`,
    '',
    ...aligned(rows),
    ...(notes.length === 0 ? [] : ['', ...notes.map((line) => `  ${line}`)]),
    '',
  ].join('\n');
}

function aligned(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = Math.max(...rows.map(([left]) => left.length));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`);
}
