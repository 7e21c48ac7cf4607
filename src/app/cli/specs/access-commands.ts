import type { OptionSpec } from '../args.ts';
import { gateway, help, json, type CommandSpec } from './options.ts';

const claim: OptionSpec = {
  value: 'NAME=VALUE',
  help: 'Another claim of the user; can be repeated. VALUE is JSON if it is true, false, null or a plain number, or starts with [, { or ". Otherwise it is a string',
  isRepeatable: true,
};

export const accessCommands = {
  rules: {
    summary: 'Manage and test the access rules for end users',
    description: [
      'get, set and check require the ADMIN role. A rules file is a YAML or JSON list of rules with "keys", "allow" and "when", or a configuration file that has rules for the keyspace. "-" reads standard input. If a rule is invalid, set changes nothing.',
      `test needs no gateway. Its FILE has these settings, with paths relative to the file:
  schema     A schema file. Its models are the keyspaces, with their types and defaults
  config     Alternatively, a configuration file with rules. Add "tenant" if it has several
  rules      Alternatively, a map from each keyspace to a rules file or a list of rules
  cases      A list of cases, each with "key", "operation", "expect" (allow or deny) and
             optionally "name", "auth" (the user's claims; omit for a visitor) and "newValue"
  keyspace   The keyspace of the cases. Optional if only one has rules
  data       Stored values, by keyspace and then key. null means that the key does not exist
  now        The time, in ISO 8601. Default: the current time
A case can override "keyspace", "now" and individual keys of "data".
For a model, "newValue" has only the fields that the write names, and the "field" of a READ
also tests the rules of that field.`,
    ],
    subcommands: {
      'get KEYSPACE': 'Print the rules in the format that set reads',
      'set KEYSPACE FILE': 'Replace the rules',
      'check KEYSPACE OPERATION KEY':
        'Explain whether a user may READ, CREATE, UPDATE or DELETE a key',
      'test FILE': 'Run a table of test cases',
    },
    options: {
      sub: { value: 'ID', help: "check: The user's ID", default: 'a visitor' },
      claim: { ...claim, help: 'check: Another claim of the user, as in "quorate token"' },
      'new-value': { value: 'JSON', help: 'check: The value after a CREATE or UPDATE' },
      rules: { value: 'FILE', help: 'check: Draft rules to use instead of the saved ones' },
      key: { value: 'KEY', help: 'check: Alternative to KEY if it starts with "-": --key=-1' },
      ...gateway,
      json,
      help,
    },
    examples: [
      'quorate rules set app rules.yaml',
      'quorate rules check app READ users/ada/notes --sub bob',
      'quorate rules test rules.test.yaml',
    ],
    exitCodes: { 3: 'check: Access is denied. test: A case failed' },
  },
  token: {
    summary: 'Print a token that signs in an end user',
    description: [
      "The token has the USER role in the API key's tenant, and needs no identity provider. Use it wherever an API key is accepted. Requires the ADMIN role.",
    ],
    options: {
      sub: { value: 'ID', help: "The user's ID, which rules see as auth.sub. Required" },
      claim,
      ttl: { value: 'SECONDS', help: 'Lifetime of the token, at most 86400', default: '3600' },
      ...gateway,
      json: { help: 'Print the token and its expiry as JSON' },
      help,
    },
    examples: [
      'quorate token --sub ada',
      `quorate token --sub bob --claim admin=true --claim 'teams=["red"]' --ttl 60`,
    ],
  },
} satisfies Record<string, CommandSpec>;
