import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { UsageError, parseCommandLine } from '../../../src/app/cli/args.ts';
import {
  RejectedError,
  newField,
  withNewFields,
} from '../../../src/app/cli/client/graphql-client.ts';
import { parseConditions } from '../../../src/app/cli/data/conditions.ts';
import { commands } from '../../../src/app/cli/help.ts';
import { checkDefinition } from '../../../src/app/cli/indexes/fields.ts';
import { formatFields, formatIndexes, skipReasons } from '../../../src/app/cli/indexes/format.ts';
import { createProgressLine } from '../../../src/app/cli/output/progress.ts';
import { stringifyResult } from '../../../src/base/json/raw.ts';
import { skipReasons as allReasons } from '../../../src/replication/indexing/encoding.ts';
import { temporaryFiles } from '../rules/files.ts';

describe('the conditions of find', () => {
  const parse = (...args) => {
    const { options, operands } = commands.find;
    const { flags } = parseCommandLine(['ks', 'index', ...args], options, operands);
    return stringifyResult(parseConditions(flags));
  };

  test.each([
    ['--equal 5 --equal "5" --equal null --equal "null"', '{"equal":[5,"5",null,"null"]}'],
    ['--text --equal 5 --equal null --to true', '{"equal":["5","null"],"to":"true"}'],
    ['--equal -5 --from -1.50 --to 1e400', '{"equal":[-5],"from":-1.50,"to":1e400}'],
    ['--equal 9007199254740993', '{"equal":[9007199254740993]}'],
    ['--equal false --prefix 5', '{"equal":[false],"prefix":"5"}'],
  ])('%s are sent as %s', (line, sent) => expect(parse(...line.split(' '))).toBe(sent));

  test('can be empty strings', () => {
    expect(parse('--text', '--equal', '', '--from', '')).toBe('{"equal":[""],"from":""}');
  });
});

describe('the fields of index create', () => {
  const { directory, save } = temporaryFiles();

  test.each([
    ['assignee', "Did you mean '/assignee'?"],
    ['address.city', "Did you mean '/address/city'?"],
    ['$.tags[*]', "Did you mean '/tags/*'?"],
    ['C:/Program Files/Git/tags', 'MSYS_NO_PATHCONV=1'],
    ['/a//b', 'empty segment'],
  ])('%s is refused with a hint', (field, hint) => {
    expect(() => checkDefinition('byField', ['/ok', field])).toThrow(UsageError);
    expect(() => checkDefinition('byField', ['/ok', field])).toThrow(hint);
  });

  test.each([[['/owner,/due']], [['/owner,', '/due']]])('%j gets a warning', (fields) => {
    expect(checkDefinition('byOwner', fields)).toContain(`The comma in "${fields[0]}"`);
  });

  test('all files of a directory are refused, one is a warning, and some are accepted', () => {
    mkdirSync(join(directory, 'tags'));
    save('tags/.hidden', '');
    const first = save('tags/a', '');
    expect(checkDefinition('byTag', [first])).toContain(`in quotes: '${directory}/tags/*'`);
    const second = save('tags/b', '');
    expect(() => checkDefinition('byTag', ['/due', first, second])).toThrow(
      `The shell expanded ${directory}/tags/* to 2 file names`,
    );
    expect(checkDefinition('byTag', [first])).toBeUndefined();
    expect(checkDefinition('byTag', [`${directory}/tags/*`, ''])).toBeUndefined();
  });

  test('are printed so that a shell reads them back, without control characters', () => {
    expect(formatFields(['/a/b', '/tags/*', '', "/it's", '/\u001b[2J'])).toBe(
      String.raw`/a/b '/tags/*' '' '/it'\''s' '/\u001b[2J'`,
    );
  });
});

test('the list of indexes shows state, progress, fields and skipped keys', () => {
  const skipped = [
    { reason: 'OBJECT', keys: 1_200 },
    { reason: 'LIST', keys: 1 },
  ];
  const indexes = [
    { name: 'byDue', state: 'READY', progress: 1, fields: ['/who', '/due'], skipped: [] },
    { name: 'byTag', state: 'BUILDING', progress: 0.999, fields: ['/tags/*'], skipped },
  ];
  expect(formatIndexes('tasks', indexes)).toBe(`INDEX  STATE     BUILT  FIELDS     SKIPPED
byDue  READY      100%  /who /due  0
byTag  BUILDING    99%  '/tags/*'  1,200 OBJECT, 1 LIST
"quorate index skipped tasks byTag" lists the skipped keys.
`);
});

test('every reason for skipping a key is explained and offered for completion', () => {
  expect(Object.keys(skipReasons)).toEqual(allReasons);
  expect(commands.index.options.reason.choices).toEqual(allReasons);
});

test('a progress line without rows has a bar and the time left', () => {
  let [nowMs, drawn] = [0, ''];
  const progress = createProgressLine({
    streams: { isErrorTty: true },
    clock: { monotonicMs: () => nowMs },
    printErr: (text) => (drawn = text),
  });
  nowMs = 3_000;
  progress.show({ done: 0.25 });
  expect(drawn).toMatch(/K█{6}░{18} 25% {2}9 s left$/);
});

test('a gateway that lacks only indexes still returns the other new fields', async () => {
  const query = `{ name ${newField('rules', 'keys')} ${newField('indexes', 'name')} }`;
  const gatewayWithout = (missing) => async (text) => {
    const field = missing.find((name) => text.includes(name));
    if (field === undefined) return text.match(/name|rules|indexes/g);
    const message = `Cannot query field "${field}" on type "Keyspace".`;
    throw new RejectedError({ message, extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } });
  };
  expect(await withNewFields(query, gatewayWithout(['indexes']))).toEqual(['name', 'rules']);
  expect(await withNewFields(query, gatewayWithout(['rules', 'indexes']))).toEqual(['name']);
  await expect(withNewFields(query, gatewayWithout(['name']))).rejects.toThrow('"name"');
  const nested = `{ name ${newField('indexes', `state ${newField('unique')}`)} }`;
  expect(await withNewFields(nested, gatewayWithout(['unique']))).toEqual(['name', 'indexes']);
  expect(await withNewFields(nested, gatewayWithout(['indexes']))).toEqual(['name']);
});
