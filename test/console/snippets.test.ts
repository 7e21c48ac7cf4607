import { execFileSync } from 'node:child_process';
import { runInNewContext } from 'node:vm';
import { expect, test } from '@jest/globals';
import { jsString, shellWord, snippetsFor } from '../../console/src/connect/snippets.ts';

const texts = [
  '',
  'plain-1.0',
  "it's",
  'a "b" $HOME `c` \\',
  'http://[::1]:80',
  'a\nb',
  '*',
  '~',
  "\\'",
];
const target = { origin: 'http://[::1]:8080', keyspace: `a'b "$c"`, needsKey: true };

/** Runs a snippet with `curl` and `npx quorate` replaced by functions that print their arguments. */
function argumentsOf(code) {
  const prelude =
    'QUORATE_API_KEY=secret; curl() { printf "%s\\n" "$@"; }; npx() { shift; curl "$@"; }';
  return execFileSync('sh', ['-c', `${prelude}\n${code}`], { encoding: 'utf8' }).split('\n');
}

test('a shell reads quoted words back unchanged', () => {
  const command = `printf '%s|' ${texts.map(shellWord).join(' ')}`;
  expect(execFileSync('sh', ['-c', command], { encoding: 'utf8' })).toBe(`${texts.join('|')}|`);
});

test('JavaScript reads quoted strings back unchanged', () => {
  expect(texts.map((text) => runInNewContext(jsString(text)))).toEqual(texts);
});

test('the URL, the key and the keyspace reach curl and the CLI intact', () => {
  const [curl, cli] = snippetsFor(target).map(({ code }) => code);
  const [url, , authorization, , , , body] = argumentsOf(curl);
  expect([url, authorization]).toEqual([
    `${target.origin}/graphql`,
    'Authorization: Bearer secret',
  ]);
  expect(JSON.parse(body).variables).toEqual({ keyspace: target.keyspace });
  expect(argumentsOf(cli).slice(0, 2)).toEqual(['put', target.keyspace]);
});

test('no snippet sends a key to a gateway that needs none', () => {
  for (const { code } of snippetsFor({ ...target, needsKey: false }))
    expect(code).not.toContain('QUORATE_API_KEY');
});

test('the snippets of a model only read, and select no field that needs a selection', () => {
  const fields = ['scalar', 'object', 'list', 'enum'].map((kind) => ({
    name: kind,
    type: { kind },
  }));
  const model = { name: 'Person', names: { many: 'people' }, shape: { fields } };
  const snippets = snippetsFor({ ...target, model });
  expect(snippets[0].code).toContain('people(first: 10) { nodes { id scalar enum } }');
  for (const { code } of snippets) expect(code).not.toMatch(/\bput\b/);
});
