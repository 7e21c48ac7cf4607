import { gateway, help, json, type CommandSpec } from './options.ts';

export const indexCommands = {
  index: {
    summary: 'Manage the secondary indexes of a keyspace',
    description: [
      'Every subcommand except list requires the ADMIN role. Use "quorate find" to query an index.',
      "A FIELD is a JSON Pointer, such as /address/city. One field can index each element of a list, as in '/tags/*'. Quote it, so that the shell does not expand it.",
      'The gateways build a new index while reads and writes continue. create waits for the build, and Ctrl-C stops only the waiting.',
    ],
    subcommands: {
      'list KEYSPACE': 'List indexes with their state, fields and skipped keys',
      'create KEYSPACE NAME FIELD...': 'Create an index and wait until it is ready',
      'drop KEYSPACE NAME': 'Delete an index. The data is not affected',
      'skipped KEYSPACE NAME': 'List the keys with data that an index leaves out, and why',
      'verify KEYSPACE [NAME...]':
        'Compare indexes with the data on every replica, and check uniqueness. Without NAME, checks them all',
    },
    options: {
      unique: {
        help: 'create: Refuse writes that give two keys the same values. The keyspace needs --minimum-write-level LINEARIZABLE',
      },
      'no-wait': { help: 'create: Exit as soon as the build has started' },
      reason: {
        value: 'REASON',
        help: 'skipped: List only keys that are left out for this reason',
        choices: [
          'OBJECT',
          'LIST',
          'NOT_A_LIST',
          'TOO_LONG',
          'TOO_MANY_ELEMENTS',
          'INVALID_STRING',
        ],
      },
      limit: { value: 'N', help: 'skipped: Maximum number of keys', default: 'no limit' },
      repair: {
        help: 'verify: First write the missing claims of unique indexes. No value is changed',
      },
      ...gateway,
      json: { help: `${json.help}. skipped prints one line per key` },
      help,
    },
    examples: [
      'quorate index create tasks byAssignee /assignee /due',
      "quorate index create tasks byTag '/tags/*' --no-wait",
      'quorate index create users byEmail /email --unique',
      'quorate index verify tasks',
    ],
    exitCodes: {
      3: 'verify: An index differs from the data, or a unique one has a duplicate or a missing claim. create: Existing keys violate a unique index',
      5: 'verify: No difference was found, but a replica could not be checked',
      130: 'create: Interrupted by Ctrl-C. The build continues',
    },
  },
} satisfies Record<string, CommandSpec>;
