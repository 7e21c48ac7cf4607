import { expect, test } from '@jest/globals';
import { UsageError } from '../../src/app/cli/args.ts';
import { commands } from '../../src/app/cli/help.ts';
import { runAt } from '../support/command.ts';

/** No command gets far enough to contact it. */
const gateway = { origin: 'http://127.0.0.1:1' };

/** The program prints a UsageError without a stack and exits with code 2; see integration/dev-command. */
async function expectUsageError(args: readonly string[], message: string): Promise<void> {
  const error = await runAt(gateway, args).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  expect((error as Error).message).toContain(message);
  expect((error as Error).message).not.toContain('\n');
}

test.each([
  [['dev', 'fast'], "Unexpected argument 'fast'."],
  [['dev', '--replicas', 'many'], '--replicas must be an integer from 1 to 16'],
  [['dev', '--replicas', '2', '--replication-factor', '3', '--data-dir', '/tmp'], 'at most 2'],
  [['dev', '--zones', 'a,,b'], '--zones must be names separated by commas'],
  [
    ['get', 'demo', 'a', '--consistency', 'ONE'],
    "'--consistency'. Expected one of: --value, --text, --level,",
  ],
  [['serve'], 'A configuration file is required'],
  [['tenant'], 'Missing subcommand. Expected one of: list, show, create, update, drop, key list,'],
  [['tenant', 'key', 'fly'], 'Unknown subcommand "key fly".'],
  [['tenant', 'key', 'revoke'], 'Missing PREFIX.'],
  [['keyspace', 'create', 'a', '--replication', 'x'], 'one of LEADERLESS, LEADER; got "x".'],
  [['keyspace', 'create', 'a', '--max-siblings', 'x'], 'must be an integer; got "x".'],
  [['keyspace', 'create', 'a', '--max-siblings', '0'], 'must be at least 1; got "0".'],
  [['keyspace', 'create', 'a', '--max-siblings', '1001'], 'must be at most 1000; got "1001".'],
  [['token'], '--sub is required.'],
  [['token', '--claim', 'a=1'], '--claim requires --sub'],
  [
    ['token', '--sub', 'a', '--claim', 'admin'],
    'must be NAME=VALUE, such as plan=pro; got "admin".',
  ],
  [['token', '--sub', 'a', '--claim', 'sub=b'], 'The claim "sub" is set twice.'],
  [['token', '--sub', 'a', '--claim', 'teams=[a,b]'], '--claim teams is not valid JSON: [a,b].'],
  [['token', '--sub', 'a', '--ttl', '1h'], '--ttl must be an integer from 1 to 86400; got "1h".'],
  [['rules', 'set', 'app'], 'Missing FILE.'],
  [['rules', 'get', 'app', '--sub', 'a'], '--sub applies only to "rules check".'],
  [['rules', 'check', 'app', 'READ'], 'Missing KEY.'],
  [['rules', 'check', 'app', 'WRITE', 'k'], 'one of READ, CREATE, UPDATE, DELETE; got "WRITE".'],
  [['rules', 'check', 'app', 'READ', 'k', '--new-value', '1'], 'only to CREATE and UPDATE'],
  [['rules', 'check', 'app', 'CREATE', 'k', '--new-value', '{'], '--new-value must be JSON'],
  [['index', 'create', 'ks', 'byA'], 'Missing FIELD.'],
  [['index', 'create', 'ks', '/a', '/b'], 'Missing NAME before the field "/a".'],
  [['index', 'create', 'ks', 'by a', '/a'], 'Invalid index name "by a".'],
  [['index', 'drop', 'ks', 'a', 'b'], 'Unexpected argument "b"'],
  [['index', 'verify'], 'Missing KEYSPACE.'],
  [['index', 'list', 'ks', '--no-wait'], '--no-wait applies only to "index create".'],
  [['index', 'skipped', 'ks', 'a', '--reason', 'big'], 'must be one of OBJECT, LIST,'],
  [['find', 'ks'], 'Missing INDEX.'],
  [['find', 'ks', 'a', '--equal', 'ada'], `use --text or quote it: '"ada"'.`],
  [['find', 'ks', 'a', '--equal', '[1,2]'], 'got [1,2]. Repeat --equal for each field.'],
  [['find', 'ks', 'a', '--from', '{}'], '--from must be a string, number, boolean or null'],
  [['find', 'ks', 'a', '--to', 'null'], '--to null matches nothing'],
  [['find', 'ks', 'a', '--to', '1', '--prefix', 'a'], '--prefix cannot be used with --from'],
  [['watch', 'ks', '--equal', '1'], '--equal requires --index.'],
  [['watch', 'ks', 'key', '--index', 'a'], 'KEY cannot be used with --index.'],
  [['leader', 'move'], 'Missing REPLICA.'],
  [['leader', 'list', 'a'], 'Unexpected argument "a" after list.'],
  [['leader', '--to', 'a'], '--to applies only to "leader move".'],
])('%j is a usage error of one line', expectUsageError);

test.each(Object.keys(commands))('%s names an unknown option', (name) =>
  expectUsageError([name, '--fly'], '--fly'),
);
