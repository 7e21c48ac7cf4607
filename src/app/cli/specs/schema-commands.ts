import { gateway, help, json, timeout, type CommandSpec } from './options.ts';

/** A push may read every record of a model. */
export const pushTimeoutMs = 300_000;

export const schemaCommands = {
  check: {
    summary: 'Check a schema file without a gateway',
    description: [
      'Prints the errors and warnings of the file, and the levels at which users can write each model. If there is a server.ts beside the file, it is imported, and its fields and triggers are checked too.',
      'Only "quorate push --dry-run" can compare the file with the stored data and the previous version.',
    ],
    operands: 'FILE',
    options: {
      'print-api': { help: 'Print the schema of /app/graphql instead, for a code generator' },
      'print-types': { help: 'Print the TypeScript types of the models instead, for server.ts' },
      json,
      help,
    },
    examples: [
      'quorate check schema.graphql',
      'quorate check schema.graphql --print-api > api.graphql',
      'quorate check schema.graphql --print-types > server.generated.ts',
    ],
  },
  push: {
    summary: "Make a schema file the tenant's typed API",
    description: [
      'Checks the file and the stored data, creates or updates the keyspace of each model, prints the plan, and waits for new indexes. Requires the ADMIN role.',
      'A refused push changes nothing, and no push deletes data. Repeating a push changes nothing, or completes one that was interrupted.',
    ],
    operands: '[FILE]',
    options: {
      version: {
        value: 'N',
        help: 'Push this earlier version again instead of a file. It is checked like a file, and gets a new version',
      },
      'dry-run': { help: 'Run all checks and print the plan, without applying it' },
      force: {
        help: 'Allow changes that can break clients, and an empty file, which removes all models. Stored data must still fit',
      },
      'expected-version': {
        value: 'N',
        help: 'Fail unless this is the current version of the schema; 0 means that there is none',
      },
      'no-wait': { help: 'Exit without waiting for indexes to be built' },
      ...gateway,
      'timeout-ms': timeout('each request to the gateway', pushTimeoutMs),
      json,
      help,
    },
    examples: [
      'quorate push schema.graphql --dry-run',
      'quorate push schema.graphql',
      'quorate push --version 3',
    ],
    exitCodes: {
      3: 'The schema was pushed, but records written meanwhile violate a new unique index',
      130: 'Interrupted by Ctrl-C while waiting for an index. The build continues',
    },
  },
  schema: {
    summary: "Print the tenant's schema file, as last pushed",
    description: [
      'The last 20 versions are kept. --json adds the version. Requires the ADMIN role.',
    ],
    options: {
      history: { help: 'List the kept versions, with their times and authors' },
      version: { value: 'N', help: 'Print this version instead of the current one' },
      ...gateway,
      json,
      help,
    },
    examples: ['quorate schema', 'quorate schema --history', 'quorate schema --version 3'],
    exitCodes: { 3: 'No schema has been pushed, or the version is not kept' },
  },
  jobs: {
    summary: 'Show the progress of index builds, pushes, cascades and triggers',
    description: [
      "Lists the tenant's unfinished background jobs, and the obstacle of any that is stuck. Every gateway reports the same jobs. Requires the ADMIN role.",
    ],
    options: { wait: { help: 'Show the progress until no job is left' }, ...gateway, json, help },
    examples: ['quorate jobs', 'quorate jobs --wait'],
    exitCodes: { 130: 'Interrupted by Ctrl-C while waiting. The jobs continue' },
  },
} satisfies Record<string, CommandSpec>;
