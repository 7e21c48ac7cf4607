import { bounds, gateway, help, jsonLines, level, type CommandSpec } from './options.ts';

const file = { value: 'FILE', help: 'Read the value from a file, or from standard input for "-"' };
const expiry = {
  ttl: {
    value: 'SECONDS',
    help: 'Time until the value expires',
    default: "the keyspace's default TTL",
  },
  'keep-expiry': { help: "Keep the key's current expiry. --ttl then applies only to a new key" },
};
const session = {
  value: 'FILE',
  help: 'File that stores the session token between commands',
  env: 'QUORATE_SESSION',
};
const common = { session, ...gateway, json: jsonLines, help };
const valueSyntax = `VALUE is JSON, such as 1.50, true, '"Ada"' or '{"name":"Ada"}'. Without VALUE or --file, it is read from standard input.`;
const conditionSyntax = `the values of --equal, --from and --to are JSON: 5 is a number, '"5"' is a string, and null also matches a missing field. With --text, they are all strings. Values sort as null, false, true, numbers, strings.`;
const equal = {
  value: 'JSON',
  help: "Value of the index's first field. Repeat the option for the following fields",
  isRepeatable: true,
};
const keyPrefix = { value: 'TEXT', help: 'Require the key to have this prefix' };
const textConditions = {
  help: 'Treat --equal, --from and --to as strings instead of parsing them as JSON',
};
const staleness = {
  'max-staleness-ms': {
    value: 'MS',
    help: 'Accept a result that is at most this old, which the gateway may serve from memory',
  },
};
const limit = { value: 'N', help: 'Maximum number of keys', default: 'no limit' };

export const dataCommands = {
  get: {
    summary: 'Read a key',
    operands: 'KEYSPACE KEY',
    options: {
      value: { help: 'Print only the value, exactly as stored' },
      text: { help: 'Print only the contents of a string value, without quotes' },
      level,
      ...staleness,
      ...common,
    },
    examples: ['quorate get demo name', 'quorate get demo name --level LINEARIZABLE --text'],
    exitCodes: { 3: 'The key does not exist', 4: 'The key has conflicting versions' },
  },
  put: {
    summary: 'Write a key',
    description: [
      valueSyntax,
      'By default, put reads the key and replaces the version that it read. If the key has conflicting versions, it prints them and writes nothing. Use at most one of --resolve, --overwrite, --beside and --context to change this.',
    ],
    operands: 'KEYSPACE KEY [VALUE]',
    options: {
      file,
      text: { help: 'Store the value as a string instead of parsing it as JSON' },
      ...expiry,
      resolve: { help: 'Replace all versions of a key in conflict' },
      overwrite: { help: 'Replace the current value without checking it' },
      beside: { help: 'Add the value as a sibling, without replacing any version' },
      context: {
        value: 'CONTEXT',
        help: 'Replace only the versions covered by this context, from the JSON output of an earlier command',
      },
      level,
      ...common,
    },
    examples: [
      `quorate put demo user '{"name":"Ada"}'`,
      'quorate put demo name Ada --text --ttl 60',
    ],
    exitCodes: {
      4: 'Nothing was written: the key has conflicting versions, or changed after it was read',
    },
  },
  delete: {
    summary: 'Delete a key',
    operands: 'KEYSPACE KEY',
    options: {
      context: {
        value: 'CONTEXT',
        help: 'Delete only the versions covered by this context, from the JSON output of an earlier command',
        default: 'delete all versions',
      },
      level,
      ...common,
    },
    examples: ['quorate delete demo name'],
    exitCodes: {
      4: 'Nothing was deleted: the key changed after --context was read, and the keyspace or level cannot preserve the newer version',
    },
  },
  cas: {
    summary: 'Write or delete a key if a condition holds (compare-and-set)',
    description: [
      'Pass exactly one of --expect, --absent, --exists and --context. The operation is always LINEARIZABLE.',
      valueSyntax,
    ],
    operands: 'KEYSPACE KEY [VALUE]',
    options: {
      expect: { value: 'JSON', help: 'Require the key to have this value' },
      absent: { help: 'Require the key not to exist' },
      exists: { help: 'Require the key to exist' },
      context: {
        value: 'CONTEXT',
        help: 'Require the key to be unchanged since this context was read',
      },
      delete: { help: 'Delete the key instead of writing a value' },
      file,
      text: { help: 'Treat VALUE and --expect as strings instead of parsing them as JSON' },
      ...expiry,
      ...common,
    },
    examples: [
      'quorate cas demo lock worker-1 --text --absent --ttl 30',
      'quorate cas demo lock --delete --text --expect worker-1',
    ],
    exitCodes: { 3: 'The condition did not hold, so nothing was written' },
  },
  transact: {
    summary: 'Write several keys atomically if all checks hold',
    description: [
      'FILE is a JSON object with the arguments of the transact mutation: checks, writes and optionally idempotencyKey. Use "-" for standard input. For example:',
      `  {
    "checks": [{ "keyspace": "accounts", "key": "ada", "expect": { "value": 100 } }],
    "writes": [
      { "put": { "keyspace": "accounts", "key": "ada", "value": 70 } },
      { "delete": { "keyspace": "holds", "key": "ada" } }
    ]
  }`,
      'A check expects one of absent, value and context. A write is one of put, update and delete. Every keyspace must have the minimum write level LINEARIZABLE.',
    ],
    operands: 'FILE',
    options: {
      'idempotency-key': {
        value: 'KEY',
        help: 'Return the first outcome if the transaction is repeated with this key within 10 minutes',
        default: "the file's idempotencyKey, or a random key",
      },
      encoding: {
        value: 'NAME',
        help: 'Encoding of the file, such as windows-1252',
        default: 'UTF-8 or UTF-16',
      },
      ...common,
    },
    examples: ['quorate transact transfer.json', 'quorate transact - --idempotency-key order-17'],
    exitCodes: {
      2: 'Invalid command line or file',
      3: 'A check did not hold, so nothing was written',
    },
  },
  snapshot: {
    summary: 'Read several keys as they all were at one moment',
    description: [
      'Every keyspace must have the minimum write level LINEARIZABLE. The JSON output has the context of each key, for the checks of "quorate transact". A missing key is not an error.',
    ],
    operands: 'KEYSPACE/KEY...',
    options: common,
    examples: ['quorate snapshot accounts/ada accounts/bob'],
  },
  range: {
    summary: 'List keys and values in byte order',
    operands: 'KEYSPACE',
    options: {
      ...bounds,
      limit,
      reverse: { help: 'List keys in descending order' },
      level,
      ...staleness,
      ...common,
    },
    examples: ['quorate range demo --prefix user/ --limit 10'],
  },
  find: {
    summary: 'List keys and values by an index',
    description: [
      '--equal fixes the leading fields of the index, and --from, --to or --prefix limit the next one. Results are ordered by the fields and then by key, and are fetched a page at a time.',
      `As in put, ${conditionSyntax}`,
    ],
    operands: 'KEYSPACE INDEX',
    options: {
      equal,
      from: { value: 'JSON', help: 'Lowest value of the next field, inclusive' },
      to: { value: 'JSON', help: 'Upper bound of the next field, exclusive' },
      prefix: { value: 'TEXT', help: 'Require the next field to be a string with this prefix' },
      'key-prefix': keyPrefix,
      text: textConditions,
      limit,
      reverse: { help: 'List entries in descending order' },
      level,
      ...staleness,
      ...common,
    },
    examples: [
      'quorate find tasks byAssignee --text --equal ada --to 2027-02-01',
      `quorate find tasks byPriority --equal '"open"' --from 3 --reverse --limit 10`,
      'quorate find tasks byAssignee --equal null',
    ],
  },
  watch: {
    summary: 'Stream changes to keys, a key range, an index selection or a keyspace',
    description: [
      'Runs until you press Ctrl-C. If the connection is lost or the gateway restarts, watch reconnects and resumes after the last event.',
      'With --index, watch follows the entries that "quorate find" would list, and reports when one leaves the selection. --prefix, --from and --to then apply to a field instead of the key.',
      `With --index, ${conditionSyntax}`,
    ],
    operands: 'KEYSPACE [KEY...]',
    options: {
      ...bounds,
      index: { value: 'NAME', help: 'Select entries by this index' },
      equal,
      'key-prefix': keyPrefix,
      text: textConditions,
      count: { value: 'N', help: 'Exit after N changes' },
      snapshot: { help: 'Print the current entries first, and again after a reconnect' },
      after: {
        value: 'CURSOR',
        help: 'Resume after this cursor, from the JSON output of an event',
      },
      level: {
        value: 'LEVEL',
        help: 'Number of replicas that must confirm a change: ONE, LOCAL_QUORUM, QUORUM, EACH_QUORUM or ALL',
        default: "the weakest level that the keyspace's minimum read level allows",
        choices: ['ONE', 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM', 'ALL'],
      },
      ...gateway,
      json: jsonLines,
      help,
    },
    examples: [
      'quorate watch demo --prefix user/ --snapshot',
      'quorate watch tasks --index byAssignee --text --equal ada',
    ],
  },
} satisfies Record<string, CommandSpec>;
