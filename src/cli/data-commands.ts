import { bounds, data } from './data-options.ts';
import { configFile, dataDir, help, type CommandSpec } from './options.ts';
import { transferCommands } from './transfer-commands.ts';

const file = {
  value: 'FILE',
  help: 'read the value from a file; "-" is standard input, which is read where no value is given',
} as const;
const asText = { help: 'the value is a text, taken as it is, and no JSON' } as const;
const ttl = { value: 'SECONDS', help: 'until the value expires' } as const;
const keepExpiry = {
  help: 'keep the expiry that the key has; --ttl then applies only to a new key',
} as const;
const context = {
  value: 'CONTEXT',
  help: 'what you have seen of the key, from the JSON of an earlier answer',
} as const;
const answers =
  'Exit codes, beside 0, 1 and 2: 3 the key does not exist · 4 it has several versions.';

/** The part of the table of commands that is about data. */
export const dataCommands = {
  get: {
    summary: 'read a key',
    takes: 'KEYSPACE KEY',
    options: {
      value: { help: 'print the value alone, as it is stored' },
      text: { help: 'print the characters of a text alone, without quotes' },
      ...data,
      help,
    },
    notes: [answers],
  },
  put: {
    summary: 'write a key, in place of the value that is there',
    takes: 'KEYSPACE KEY [VALUE]',
    options: {
      file,
      text: asText,
      ttl,
      'keep-expiry': keepExpiry,
      resolve: { help: 'replace all versions of a key that is in conflict' },
      overwrite: { help: 'replace whatever is there, without reading it first' },
      beside: { help: 'replace nothing: what is there stays as another version' },
      context: { ...context, help: `replace just that: ${context.help}` },
      ...data,
      help,
    },
    notes: [
      'The value is JSON: 1.50, true, \'"Ada"\', \'{"name":"Ada"}\'; with --text, Ada is enough.',
      'It replaces what a read just before has found. Where that is several versions, which you have',
      'not seen, nothing is written, and they are shown: exit code 4. The same happens at LINEARIZABLE',
      'if the key changed after it was read.',
    ],
  },
  delete: {
    summary: 'delete a key',
    takes: 'KEYSPACE KEY',
    options: {
      context: { ...context, help: `delete just that: ${context.help}` },
      ...data,
      help,
    },
    notes: [
      'Exit code 4: the key changed after --context was read, and this keyspace or level cannot keep',
      'the newer version. Nothing was deleted.',
    ],
  },
  cas: {
    summary: 'compare and set: write a key only if it is as expected, as if there were one copy',
    takes: 'KEYSPACE KEY [VALUE]',
    options: {
      expect: { value: 'JSON', help: 'the key has this value' },
      absent: { help: 'the key does not exist' },
      exists: { help: 'the key exists' },
      context: { ...context, help: `nothing was written since: ${context.help}` },
      delete: { help: 'delete the key instead of writing a value' },
      file,
      text: { help: 'both values are texts, taken as they are, and no JSON' },
      ttl,
      'keep-expiry': keepExpiry,
      url: data.url,
      'api-key': data['api-key'],
      session: data.session,
      'timeout-ms': data['timeout-ms'],
      json: data.json,
      help,
    },
    notes: ['Exit code 3: it was not as expected, and nothing was written.'],
  },
  range: {
    summary: 'list keys and their values in byte order',
    takes: 'KEYSPACE',
    options: {
      ...bounds,
      limit: { value: 'N', help: 'at most so many keys; default: all' },
      reverse: { help: 'from the end' },
      ...data,
      help,
    },
  },
  watch: {
    summary: 'follow the changes of a key, a prefix or a keyspace, until Ctrl-C',
    takes: 'KEYSPACE [KEY]',
    options: {
      ...bounds,
      count: { value: 'N', help: 'end after so many changes' },
      snapshot: { help: 'begin with what is there; after a lost connection, too' },
      after: { value: 'CURSOR', help: 'go on behind an event that was printed as JSON' },
      url: data.url,
      'api-key': data['api-key'],
      level: {
        ...data.level,
        help: 'how well confirmed a change must be: ONE, QUORUM or ALL',
        choices: ['ONE', 'QUORUM', 'ALL'],
      },
      'timeout-ms': data['timeout-ms'],
      json: data.json,
      help,
    },
    notes: [
      'It goes on by itself where it was when the gateway restarts or the connection is lost.',
    ],
  },
  ...transferCommands,
  backup: {
    summary: 'write all that a cluster or a tenant holds to one file, while it serves',
    takes: '[verify] FILE',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      tenant: { value: 'TENANT', help: 'only this tenant' },
      keyspace: { value: 'NAME', help: 'only keyspaces of this name' },
      'timeout-ms': { value: 'MS', help: 'for connecting to a replica (default 5000)' },
      help,
    },
    notes: [
      'With conflicts, deletions, expiry, tenants and their API keys (as hashes). Every write that was',
      'acknowledged by a majority before it began is in it; each key is as of its own moment.',
      '"backup verify FILE" checks the counts and checksums of a backup; it needs no database.',
      'FILE "-" is standard output, or standard input for verify.',
      'Exit code 5: the file is written or intact, but unavailable replicas left a keyspace incomplete.',
    ],
  },
  restore: {
    summary: 'bring what a backup holds to a cluster, of whatever shape',
    takes: 'FILE',
    options: {
      config: { ...configFile, help: `${configFile.help}; without it, the local cluster` },
      'data-dir': dataDir,
      tenant: { value: 'TENANT', help: 'only this tenant' },
      keyspace: { value: 'NAME', help: 'only keyspaces of this name, and their tenants' },
      replace: { help: 'drop keyspaces that are there, and bring them back as they were' },
      'accept-loss': { help: 'allow --replace with a backup that is marked as incomplete' },
      open: { help: 'let clients use keyspaces that are not whole yet' },
      'into-recreated': {
        help: 'bring data also to tenants created since under the same name; no old API keys',
      },
      'timeout-ms': { value: 'MS', help: 'for connecting to a replica (default 5000)' },
      help,
    },
    notes: [
      'A keyspace that is there is joined with the backup: what was written since stays. To go back',
      'in time, say --replace. A keyspace that is not there is closed to clients until it is whole.',
      'Repeated without --replace, it goes on where it was cut off.',
      'The whole file is verified before anything is written. FILE "-" is standard input.',
      'Exit code 5: the backup was restored, but it is marked as incomplete.',
    ],
  },
  completion: {
    summary: 'print what makes a shell complete these commands: bash, zsh or fish',
    takes: 'SHELL',
    options: { help },
    notes: [
      'bash  source <(quorate completion bash)            in ~/.bashrc',
      'zsh   source <(quorate completion zsh)             in ~/.zshrc, after compinit',
      'fish  quorate completion fish | source             in ~/.config/fish/config.fish',
    ],
  },
} as const satisfies Record<string, CommandSpec>;
