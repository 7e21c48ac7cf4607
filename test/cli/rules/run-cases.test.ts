import { expect, test } from '@jest/globals';
import { runAt } from '../../support/command.ts';
import { temporaryFiles } from './files.ts';

const { directory, save } = temporaryFiles();
const rules = `- keys: posts/{id}
  allow: [READ]
  when: value.owner == auth.sub || get('members', auth.sub).admin
- keys: posts/{id}
  allow: [CREATE, UPDATE]
  when: newValue.owner == auth.sub && now < timestamp('2030-01-01T00:00:00Z')
`;
save('rules.yaml', rules);
const header = `rules: { app: rules.yaml }
now: 2029-01-01T00:00:00Z
data:
  app: { posts/1: { owner: ada } }
  members: { 007: { admin: true } }
cases:
`;

/** The URL is invalid, so any attempt to reach a gateway would fail. */
const run = (text, ...args) =>
  runAt({ origin: 'nowhere' }, ['rules', 'test', save('cases.yaml', text), ...args]);

const cases = [
  ['allow', 'auth: { sub: ada }, operation: READ, key: posts/1'],
  ['deny', 'auth: { sub: bob }, operation: READ, key: posts/1'],
  ['deny', 'operation: READ, key: posts/1'],
  ['allow', 'auth: { sub: 007 }, operation: READ, key: posts/1'],
  ['deny', 'auth: { sub: 007 }, operation: READ, key: posts/1, data: { members: { 007: null } }'],
  ['deny', 'auth: { sub: ada }, operation: READ, key: constructor'],
  ['deny', 'auth: { sub: ada }, operation: DELETE, key: posts/1'],
  ['allow', 'auth: { sub: ada }, operation: CREATE, key: posts/2, newValue: { owner: ada }'],
  ['deny', 'auth: { sub: ada }, operation: UPDATE, key: posts/1, newValue: { owner: bob }'],
  [
    'deny',
    'auth: { sub: ada }, operation: CREATE, key: posts/2, newValue: { owner: ada }, now: 2031-01-01T00:00:00Z',
  ],
];
const table = (expectation) =>
  header +
  cases.map(([result, text]) => `- { ${text}, expect: ${expectation(result)} }\n`).join('');

test('evaluates stored values, look-ups, new values and the time without a gateway', async () => {
  expect(await run(table((result) => result))).toEqual({
    code: 0,
    out: '10 cases passed.\n',
    err: '',
  });
});

test('control: every case fails with the opposite expectation', async () => {
  const { code, out } = await run(
    table((result) => (result === 'deny' ? 'allow' : 'deny')),
    '--json',
  );
  expect(code).toBe(3);
  expect(JSON.parse(out)).toMatchObject({ passed: 0, failed: 10 });
  expect(JSON.parse(out).cases[3]).toMatchObject({
    position: `${directory}/cases.yaml:10:3`,
    allowed: true,
    rules: [{ index: 0, lookups: [{ keyspace: 'members', key: '007', exists: true }] }],
  });
});

test('a failure shows the case, its position and what each rule decided', async () => {
  const { out } = await run(
    `${header}- { name: Bob reads, auth: { sub: bob }, operation: READ, key: posts/1, expect: allow }`,
  );
  expect(out.replace(/error: .+/, 'error: …')).toBe(`FAIL ${directory}/cases.yaml:7:3: Bob reads
  READ of "posts/1" by user "bob" in app: expected allow, but it is denied.
  rules[0] posts/{id}: does not allow
    when value.owner == auth.sub || get('members', auth.sub).admin
    looked up "bob" in members: not found
    error: …

1 of 1 case failed.
`);
});

const read = 'cases: [{ operation: READ, key: k, expect: allow }]';

test('reads rules from a configuration, without needing its secrets', async () => {
  save(
    'quorate.yaml',
    `signingKeys: ["\${UNSET}"]
keyspaces:
  - { tenant: a, name: app, rules: [{ keys: k, allow: [READ] }] }
  - { tenant: b, name: app, rules: [] }`,
  );
  expect((await run(`config: quorate.yaml\ntenant: a\n${read}`)).code).toBe(0);
  expect((await run(`config: quorate.yaml\ntenant: b\n${read}`)).code).toBe(3);
  await expect(run(`config: quorate.yaml\n${read}`)).rejects.toThrow('set "tenant"');
});

test.each([
  ['a BOM and CRLF', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
])('reads files with %s, and finds the position of an error in them', async (_, encode) => {
  save('saved.yaml', encode(rules));
  const text = encode(table((result) => result).replace('rules.yaml', 'saved.yaml'));
  expect((await run(text)).code).toBe(0);
  save('saved.yaml', encode(rules.replace('now', 'today')));
  await expect(run(text)).rejects.toThrow(/saved\.yaml:6:39: \[1\]\.when: Unknown variable: today/);
});

const one = (text) => `${header}- { ${text}, expect: deny }`;

test.each([
  [
    one('operation: CREATE, key: posts/1'),
    ':7:3: cases[0]: "posts/1" is in "data", so a write is an UPDATE',
  ],
  [one('operation: UPDATE, key: posts/2'), '"posts/2" is not in "data", so a write is a CREATE'],
  [one('operation: CREATE, key: posts/2'), 'newValue is required, because rules[1] reads it'],
  [one('operation: READ, key: k, newValue: 1'), 'newValue applies only to CREATE and UPDATE'],
  [one('operation: READ, key: k, keyspace: ap'), 'must be a keyspace that has rules (app); got ap'],
  [
    one('operation: READ, key: k, data: { member: {} }'),
    'cases[0].data.member: is not a keyspace that',
  ],
  [
    one('operation: READ, key: k, aut: {}'),
    ':7:30: cases[0].aut: unknown setting; did you mean cases[0].auth?',
  ],
  [one('operation: READ, key: k, auth: {}'), 'cases[0].auth.sub: is required'],
  [one('operation: READ, key: k, now: today'), 'cases[0].now: must be a time with an offset'],
  [header, 'cases: is required'],
  [`${header}  []`, 'cases: must have at least 1 item'],
  [read, 'set exactly one of "schema", "config" and "rules"'],
  [`rules: rules.yaml\n${read}`, 'rules: must map each keyspace to a rules file'],
  [`rules: { app: none.yaml }\n${read}`, 'none.yaml: cannot be read: file not found'],
  [
    `rules: { app: [{ keys: k, allow: [READ], when: }] }\n${read}`,
    'rules.app[0].when: must be a string',
  ],
  [
    `rules: { app: [{ keys: {id}, allow: [READ] }] }\n${read}`,
    'keys: must be a string; put it in quotes',
  ],
  [
    `rules: { app: [{ keys: k, allow: [READ], when: x }] }\n${read}`,
    'cases.yaml:1:48: rules.app[0].when: ',
  ],
])('refuses a mistake instead of passing: %#', async (text, message) => {
  await expect(run(text)).rejects.toThrow(message);
});
