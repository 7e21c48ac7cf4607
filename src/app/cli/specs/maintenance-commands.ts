import type { OptionTable } from '../args.ts';
import {
  config,
  databases,
  gateway,
  help,
  json,
  jsonLines,
  timeout,
  type CommandSpec,
} from './options.ts';

const tenant = { value: 'TENANT', help: 'Include only this tenant' };
const keyspace = { value: 'NAME', help: 'Include only keyspaces with this name' };

/** The options of `restore` that need `--revert`. */
export const revertOptions = {
  to: {
    value: 'TIME',
    help: 'Revert to this time instead of a backup: a time with a UTC offset, or an age such as "10 minutes ago"',
  },
  prefix: { value: 'TEXT', help: 'Revert only keys with this prefix' },
  key: { value: 'KEY', help: 'Revert only this key. Repeatable', isRepeatable: true },
  'only-deleted': { help: 'Revert only deleted keys, and keep all other changes' },
  'keep-new': { help: 'Do not delete keys that were created after the time or the backup' },
  'with-children': { help: 'Also undo what onDelete does to the children of the reverted records' },
  'allow-orphans': { help: 'Also revert records whose parent is missing, deleted or expired' },
  'dry-run': { help: 'List what a revert would change, and write nothing' },
  values: { help: 'List each reverted key with its values before and after' },
  json: jsonLines,
  url: gateway.url,
  'api-key': gateway['api-key'],
} satisfies OptionTable;

export const maintenanceCommands = {
  status: {
    summary: 'Show the status of each replica',
    description: [
      'Queries the gateway at --url, which requires the OPERATOR role. Without a URL, or if the gateway is unreachable, it connects to the replicas directly.',
      [
        "INCARNATION  Identity of the replica's data",
        'PARTITIONS   Hash partitions that it stores; 0 if it is not a member',
        'HINTS        Writes that other replicas store for this one because it missed them',
        'LAG          Age of the oldest hint',
        'P50, P99     Recent read latency at the gateway, or of 20 small statements if queried directly',
        "CLOCK        Offset from the median of the replicas' clocks",
      ].join('\n'),
    ],
    options: {
      url: { ...gateway.url, default: 'query the replicas directly' },
      'api-key': gateway['api-key'],
      ...databases,
      'timeout-ms': timeout('each response', 2_000),
      json,
      help,
    },
    examples: ['quorate status', 'quorate status --config quorate.yaml --json'],
    exitCodes: {
      0: 'Every replica that holds data is UP',
      1: 'A replica that holds data is not UP, or the command failed',
    },
  },
  migrate: {
    summary: 'Apply schema migrations to every database',
    description: [
      'A failure on one database does not stop the others. --config, QUORATE_CONFIG or --data-dir is required.',
    ],
    options: {
      config,
      'data-dir': { value: 'DIR', help: 'Use the running local cluster in this directory' },
      finalize: {
        help: 'Then lock out the gateways of earlier releases, which rules out a rollback',
      },
      'timeout-ms': timeout('connecting and waiting for locks', 60_000),
      help,
    },
    examples: ['quorate migrate --config quorate.yaml'],
  },
  repair: {
    summary: 'Compare the replicas and repair differences now',
    description: [
      'Runs the anti-entropy repair that gateways run in the background. It connects to the databases directly and is safe while gateways serve requests.',
    ],
    options: {
      ...databases,
      tenant,
      keyspace,
      replica: { value: 'ID', help: 'Include only partitions that this replica stores' },
      'timeout-ms': timeout('connecting to a replica', 2_000),
      help,
    },
    examples: ['quorate repair --config quorate.yaml --tenant acme --keyspace carts'],
    exitCodes: { 1: 'Some data could not be compared or repaired, or the command failed' },
  },
  admit: {
    summary: 'Readmit replicas that lost their data, accepting data loss',
    description: [
      'Use this only if several replicas lost their data at the same time, so that each waits for the others and there is no quorum. Gateways automatically readmit a single replica that lost its data.',
    ],
    options: {
      ...databases,
      replica: {
        value: 'ID',
        help: 'Replica to admit',
        default: 'every reachable replica that is REPAIRING',
      },
      'accept-loss': {
        help: 'Confirm that writes stored only on the lost disks are lost. Required',
      },
      'timeout-ms': timeout('connecting to a replica', 2_000),
      help,
    },
    examples: ['quorate admit --config quorate.yaml --accept-loss'],
  },
  pause: {
    summary: 'Pause all writes, to move or upgrade the databases without data loss',
    description: [
      'Reads continue. The pause is stored with the data. Each database accepts writes again when a gateway detects that it was restored from a dump or upgraded with pg_upgrade. If any database cannot be paused, none is.',
    ],
    options: { ...databases, 'timeout-ms': timeout('each database', 10_000), help },
    examples: ['quorate pause --config quorate.yaml'],
  },
  resume: {
    summary: 'Resume writes after "quorate pause" without moving the databases',
    options: { ...databases, 'timeout-ms': timeout('each database', 10_000), help },
    examples: ['quorate resume --config quorate.yaml'],
  },
  backup: {
    summary: 'Back up a running cluster to a file, or verify a backup',
    description: [
      'The backup includes conflicts, deletions, expiry times, index definitions, tenants and hashed API keys. It shows the cluster at one moment, with whole transactions and every write that a majority acknowledged before it started. Writes pause briefly for that. If they cannot, the backup is still written, and says so.',
      '"quorate backup verify FILE" checks the counts, checksums and unique values of a backup without connecting to a database. If FILE is "-", backup writes to standard output and verify reads standard input.',
      'With --base and --at, it writes an earlier state: that of the latest mark up to TIME, computed from the base and the change logs. See "quorate marks".',
    ],
    operands: '[verify] FILE',
    options: {
      ...databases,
      tenant,
      keyspace,
      base: { value: 'FILE', help: 'A backup from before --at' },
      at: {
        value: 'TIME',
        help: 'A time with a UTC offset, such as 2026-03-02T14:05:00Z, or an age, such as 10m',
      },
      'timeout-ms': timeout('connecting to a replica', 5_000),
      json,
      help,
    },
    examples: [
      'quorate backup monday.backup --config quorate.yaml',
      'quorate backup verify monday.backup',
      'quorate backup before.backup --base monday.backup --at 10m',
    ],
    exitCodes: {
      3: 'The file is valid, but verify found a unique value twice',
      5: 'The file is valid, but unavailable replicas left a keyspace incomplete',
    },
  },
  marks: {
    summary: 'List or take the marks that "backup --at" can return to',
    description: [
      'A mark is one moment of the cluster. Taking one briefly pauses all writes. Gateways take marks if markEverySeconds is set, and marks expire with the change log.',
    ],
    subcommands: { list: 'List the marks, oldest first (default)', take: 'Take a mark now' },
    hasDefaultSubcommand: true,
    options: {
      ...databases,
      base: { value: 'FILE', help: 'Also show which marks this backup reaches' },
      'timeout-ms': timeout('connecting to a replica', 5_000),
      json: { help: 'Print JSON, one line per mark' },
      help,
    },
    examples: ['quorate marks take', 'quorate marks list --base monday.backup'],
  },
  restore: {
    summary: 'Restore a backup, or undo a mistake',
    description: [
      'Verifies the entire file before writing anything. An existing keyspace is merged with the backup, so newer writes are preserved; use --replace to roll it back instead. A new keyspace rejects clients until it is complete.',
      'To resume an interrupted restore, run it again without --replace. If FILE is "-", restore reads standard input.',
      '--revert undoes a mistake in the keyspaces that --keyspace names. It connects to a gateway instead of the databases, and writes earlier values as new writes: deleted keys return, changed keys are replaced, and newer keys are deleted. A key that a client changes meanwhile is reported and left alone. With --to, the values come from the change logs, which needs the ADMIN role and no FILE.',
    ],
    operands: '[FILE]',
    options: {
      ...databases,
      tenant,
      keyspace: {
        ...keyspace,
        help: `${keyspace.help}, and their tenants. With --revert, it can be a model, and is repeatable`,
        isRepeatable: true,
      },
      replace: { help: 'Drop existing keyspaces before restoring them' },
      'accept-loss': {
        help: 'Allow --replace with a backup that is marked as incomplete, or let --revert discard later writes',
      },
      open: { help: 'Let clients use keyspaces before they are fully restored' },
      'into-recreated': {
        help: 'Also restore into tenants that were recreated under the same name. Their old API keys are not restored',
      },
      revert: { help: 'Return keys to their values at a time or in a backup, with new writes' },
      ...revertOptions,
      'timeout-ms': timeout('connecting to a replica', 5_000),
      help,
    },
    examples: [
      'quorate restore monday.backup --config quorate.yaml --tenant acme',
      'quorate restore --revert --to 10m --keyspace Board --only-deleted --with-children',
      'quorate restore monday.backup --revert --keyspace orders --prefix 2026/ --dry-run',
    ],
    exitCodes: {
      3: 'The backup was restored, but the data violates a unique index, which is not enforced. With --revert: some keys were skipped',
      4: 'Some keys were not reverted, because they were changed meanwhile',
      5: 'The backup was restored, but it is marked as incomplete',
    },
  },
} satisfies Record<string, CommandSpec>;
