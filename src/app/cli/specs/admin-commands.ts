import { gateway, help, json, levelNames, type CommandSpec } from './options.ts';

const common = { ...gateway, json, help };

export const adminCommands = {
  keyspace: {
    summary: 'Manage keyspaces',
    description: [
      "Operates on the API key's tenant. Every subcommand except list requires the ADMIN role. The defaults below apply to create; update changes only the settings that you pass.",
      `LEVEL is one of ${levelNames.join(', ')}.`,
    ],
    subcommands: {
      list: 'List keyspaces',
      'show NAME': 'Show the settings, indexes and access rules of a keyspace',
      'create NAME': 'Create a keyspace',
      'update NAME': 'Change the settings of a keyspace',
      'drop NAME': 'Delete a keyspace and all its data',
    },
    options: {
      conflicts: {
        value: 'POLICY',
        help: 'Conflict policy: SIBLINGS, MERGE or LAST_WRITE_WINS. Cannot be changed later',
        default: 'SIBLINGS',
      },
      resolve: {
        value: 'RULE',
        help: 'Value to return for a key in conflict: NONE, NEWEST, LARGEST, SMALLEST or UNION',
        default: 'NONE',
      },
      partitioner: {
        value: 'NAME',
        help: 'Partitioner: CONSISTENT_HASH, MODULO_HASH or RANGE. Cannot be changed later',
        default: 'CONSISTENT_HASH',
      },
      'split-keys': { value: 'A,B', help: 'Initial range boundaries of a new RANGE keyspace' },
      'replication-factor': {
        value: 'N',
        help: 'Copies of each key. Changing it moves data; "quorate topology watch" shows the progress',
        default: "the cluster's replication factor",
      },
      regions: {
        value: 'A=N,B=N',
        help: 'Copies of each key in each region. Changing them moves data',
        default: 'the default factor in every region, unless --replication-factor is given',
      },
      'no-regions': { help: 'Place the copies without regard to regions' },
      'leader-region': { value: 'REGION', help: 'Region whose replicas lead a LEADER keyspace' },
      'no-leader-region': { help: 'Let any region lead. This is the default' },
      replication: {
        value: 'KIND',
        help: 'Replication mode: LEADERLESS or LEADER',
        default: 'LEADERLESS',
      },
      'strict-context': {
        help: 'Reject a LINEARIZABLE write that would replace a version its context does not cover',
      },
      'no-strict-context': {
        help: 'Let a LINEARIZABLE write replace every version. This is the default',
      },
      'default-read-level': {
        value: 'LEVEL',
        help: 'Level of reads that do not specify one',
        default: 'QUORUM',
      },
      'default-write-level': {
        value: 'LEVEL',
        help: 'Level of writes that do not specify one',
        default: 'QUORUM',
      },
      'minimum-read-level': { value: 'LEVEL', help: 'Reject weaker reads', default: 'ONE' },
      'minimum-write-level': { value: 'LEVEL', help: 'Reject weaker writes', default: 'ONE' },
      'max-value-bytes': { value: 'N', help: 'Maximum size of a value', default: '262144' },
      'max-siblings': { value: 'N', help: 'Maximum concurrent versions per key', default: '100' },
      'default-ttl-seconds': {
        value: 'N',
        help: 'TTL of writes that do not specify one; 0 removes it',
        default: 'no expiry',
      },
      'default-max-staleness-ms': {
        value: 'N',
        help: 'Staleness bound of reads that name no level; 0 removes it',
        default: 'none',
      },
      rules: {
        value: 'FILE',
        help: 'Access rules for end users, as in "quorate rules set"',
        default: 'none, so users have no access',
      },
      ...common,
    },
    examples: [
      'quorate keyspace create carts --conflicts MERGE',
      'quorate keyspace update carts --default-ttl-seconds 86400',
      'quorate keyspace create orders --regions eu=3,us=3',
    ],
  },
  tenant: {
    summary: 'Manage tenants, their API keys and identity providers',
    description: ['Requires the OPERATOR role.'],
    subcommands: {
      list: 'List tenants',
      'show NAME': "Show a tenant's quota and identity providers",
      'create NAME': 'Create a tenant',
      'update NAME': "Replace a tenant's quota, its identity providers or both",
      'drop NAME': 'Delete a tenant and all its data',
      'key list NAME': "List a tenant's API keys",
      'key create NAME --role ROLE': 'Create an API key for a tenant and print its secret',
      'key revoke PREFIX': 'Revoke an API key',
    },
    options: {
      role: {
        value: 'ROLE',
        help: 'Role of the new key: USER, READER, WRITER, ADMIN or OPERATOR. A USER key is for visitors who have not signed in',
        choices: ['USER', 'READER', 'WRITER', 'ADMIN', 'OPERATOR'],
      },
      name: { value: 'TEXT', help: 'Name of the new key, such as the service that uses it' },
      keyspaces: {
        value: 'A,B*',
        help: 'Keyspaces that the new key may access. * matches any characters',
        default: 'all',
      },
      expires: {
        value: 'TIME',
        help: 'Expiry of the new key, as an ISO 8601 date or time',
        default: 'never',
      },
      quota: {
        value: 'JSON',
        help: 'Quota for create or update, such as {"keys":1000,"userRequestsPerSecond":20}',
      },
      'identity-providers': {
        value: 'FILE',
        help: 'YAML or JSON list of identity providers for create or update, with the fields of IdentityProviderInput. "-" reads standard input',
      },
      ...common,
    },
    examples: [
      `quorate tenant create shop --quota '{"requestsPerSecond":500}'`,
      'quorate tenant key create shop --role WRITER --name checkout --expires 2030-01-31',
      'quorate tenant update shop --identity-providers providers.yaml',
    ],
  },
  topology: {
    summary: 'Add, remove and replace replicas, and manage key ranges',
    description: [
      'Requires the OPERATOR role. The cluster continues to serve requests while data moves.',
      "ranges, split, merge and move apply to keyspaces with the RANGE partitioner. A range is identified by its first key, which is '' for the first range.",
    ],
    subcommands: {
      plan: 'Preview a change and print its plan ID, without changing anything',
      'commit ID': 'Start a planned change',
      watch: 'Show the progress of the current and queued changes until they finish',
      pause: 'Pause the current change',
      resume: 'Resume a paused change',
      cancel: 'Cancel the current change and return to the previous topology',
      sizes: 'Show how full each replica is, and where the largest tenants are',
      'ranges [KEYSPACE]': 'List key ranges, or a summary if there are many',
      'split KEYSPACE KEY': 'Start a new range at KEY, without moving data',
      'merge KEYSPACE KEY': 'Merge the range that starts at KEY into the previous range',
      'move KEYSPACE KEY --to A,B': 'Move the range that starts at KEY to other replicas',
    },
    options: {
      add: { value: 'A,B', help: 'plan: Replicas to add. They must be in the configuration' },
      remove: { value: 'A,B', help: 'plan: Replicas to remove' },
      replace: {
        value: 'OLD=NEW',
        help: 'plan: Replace a replica with an empty database. Separate several pairs with commas',
      },
      'accept-loss': {
        help: 'plan: Treat unreachable replicas that leave as permanently lost, with any data that only they stored',
      },
      to: { value: 'A,B', help: 'move: Replicas to move the range to' },
      tenant: {
        value: 'TENANT',
        help: 'Tenant that owns the keyspace. For sizes, a part of the names to list',
        default: "the API key's tenant",
      },
      key: {
        value: 'KEY',
        help: 'Alternative to the KEY argument if it starts with "-": --key=-1',
      },
      ...common,
    },
    examples: [
      'quorate topology plan --add replica-4',
      'quorate topology watch',
      'quorate topology split orders m',
    ],
  },
  leader: {
    summary: 'List leaders, or move leadership off a replica',
    description: ['Applies to keyspaces with LEADER replication. Requires the OPERATOR role.'],
    subcommands: {
      list: 'Show how many partitions each replica leads (default)',
      'move REPLICA': 'Move leadership off a replica, for example before maintenance',
      'return REPLICA': 'Return leadership to a replica',
    },
    hasDefaultSubcommand: true,
    options: {
      to: {
        value: 'REPLICA',
        help: 'move: Replica that takes over',
        default: 'spread evenly across the others',
      },
      ...common,
    },
    examples: ['quorate leader move replica-2', 'quorate leader return replica-2'],
  },
} satisfies Record<string, CommandSpec>;
