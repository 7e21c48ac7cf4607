import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { putUnclaimed } from '../../service/indexes/unique-support.ts';
import { after, faults, refuse, startLossyGateway } from '../lossy-gateway.ts';
import { temporaryFiles } from '../rules/files.ts';

const { save } = temporaryFiles();
const clock = { ...systemClock, sleep: async () => undefined };
let assembled;
let edge;
let proxy;

const run = (line, options) => runAt(proxy, line.split(' '), { clock, ...options });
const output = async (...args) => (await run(...args)).out;
const keysOf = async (line) =>
  [...(await output(line)).matchAll(/"key":"(.*?)"/g)].map(([, key]) => key).join(' ');
const respond = (pattern, ...responses) => {
  for (const data of responses)
    proxy.intercept((_forward, response) => void response.end(JSON.stringify({ data })), pattern);
};

const tasks = {
  number: '{"who":"ada","n":5}',
  string: '{"who":"ada","n":"5"}',
  missing: '{"who":"ada"}',
  negative: '{"who":"ada","n":-5}',
  even: '{"who":"bob","n":9007199254740992}',
  odd: '{"who":"bob","n":9007199254740993}',
  list: '{"who":["ada"]}',
  'object\u001b': '{"who":{}}',
};

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  edge = await startMemoryEdge({ store: assembled.store });
  proxy = await startLossyGateway(edge);
  for (const name of ['tasks', 'other', 'empty']) await run(`keyspace create ${name}`);
  for (const [key, value] of Object.entries(tasks))
    await run(`put tasks ${key} ${value} --level ALL`);
});
afterEach(() => expect(proxy.pending.splice(0)).toEqual([]));
afterAll(async () => {
  proxy.close();
  await edge.close();
  await assembled.close();
});

test('create indexes the existing keys and reports those that it leaves out', async () => {
  expect(await run('index create tasks byWho /who /n')).toMatchObject({
    code: 0,
    out: expect.stringMatching(
      /^Created index "byWho" of keyspace "tasks" on \/who \/n. It is ready.\nIt leaves out data of 2 keys/,
    ),
  });
  expect(await output('index list tasks')).toMatch(/byWho +READY +100% +\/who \/n +1 \w+, 1 \w+\n/);
  expect(await output('keyspace show tasks')).toContain('index byWho: /who /n (READY)\n');
  await expect(run('index create tasks byWho /who /n')).rejects.toThrow('(BAD_USER_INPUT)');
});

test('create --unique lists the duplicates, and succeeds once they are gone', async () => {
  const create = 'index create users byEmail /email --unique';
  await run('keyspace create users');
  await expect(run(create)).rejects.toThrow('--minimum-write-level LINEARIZABLE');
  await run('keyspace update users --minimum-write-level LINEARIZABLE');
  for (const key of ['ada', 'eve']) await run(`put users ${key} {"email":"a"}`);
  const duplicate = '  "eve" has the same value as "ada".\n';
  expect(await run(create)).toMatchObject({ code: 3, out: expect.stringContaining(duplicate) });
  const list = await output('index list users');
  expect(list).toMatch(/byEmail +FAILED .* \/email \(unique\)/);
  expect(list).toContain(duplicate);
  await run('delete users eve');
  await run('index drop users byEmail');
  expect(await output(create)).toMatch(/^Created unique index "byEmail" .* It is ready.\n$/);
  await expect(run('put users eve {"email":"a"}')).rejects.toThrow(
    'Key "eve" would duplicate "ada". (UNIQUE_VIOLATION)',
  );
  expect(await output('keyspace show users')).toContain('index byEmail: /email (unique, READY)\n');
});

test('import names the row that violates a unique index, and succeeds once it is fixed', async () => {
  await run('keyspace create members --minimum-write-level LINEARIZABLE');
  await run('index create members byEmail /email --unique');
  await run('put members ada {"email":"a"}');
  const file = save('members.csv', 'id,email\nbob,b\neve,a\n');
  const refusal =
    /^Line 3: "\/email" must be unique, but the stored key "ada" has .*"byEmail".*\nNothing was written/;
  await expect(run(`import members ${file} --key id`)).rejects.toThrow(refusal);
  await run('keyspace update members --strict-context');
  await expect(run(`import members ${file} --key id`)).rejects.toThrow(refusal);
  expect(await keysOf('range members --json')).toBe('ada');
  save('members.csv', 'id,email\nbob,b\neve,e\n');
  await run(`import members ${file} --key id`);
  expect(await keysOf('range members --json')).toBe('ada bob eve');
});

test.each([
  ['raced', '', 'key "ada"'],
  ['racedStrictly', ' --strict-context', 'another key'],
])(
  'import into %s names the row whose value is taken after the check',
  async (name, flag, other) => {
    await run(`keyspace create ${name} --minimum-write-level LINEARIZABLE${flag}`);
    await run(`index create ${name} byEmail /email --unique`);
    proxy.intercept(after(() => runAt(edge, ['put', name, 'ada', '{"email":"a"}'])));
    const file = save('raced.csv', 'id,email\neve,a\n');
    await expect(run(`import ${name} ${file} --key id`)).rejects.toThrow(
      new RegExp(`^Line 2: key "eve" has the same value as ${other} in .* Other rows may`),
    );
  },
);

test('skipped lists the keys by reason, as printable text', async () => {
  expect(await output('index skipped tasks byWho')).toMatch(
    /^LIST: A field .*\n {2}list\nOBJECT: A field .*\n {2}object\\u001b\n2 keys\n$/,
  );
  expect(await keysOf('index skipped tasks byWho --json --limit 1')).toBe('list');
  expect(await output('index skipped tasks byWho --json --reason object')).toBe(
    '{"key":"object\\u001b","reason":"OBJECT"}\n',
  );
});

describe('find', () => {
  test.each([
    ['--equal "ada"', 'missing negative number string'],
    ['--equal "ada" --reverse --limit 3', 'string number negative'],
    ['--equal "ada" --equal 5', 'number'],
    ['--equal "ada" --equal "5"', 'string'],
    ['--text --equal ada --equal 5', 'string'],
    ['--equal "ada" --equal null', 'missing'],
    ['--equal "ada" --equal -5', 'negative'],
    ['--equal "ada" --from -5 --to 5.0', 'negative'],
    ['--equal "bob" --equal 9007199254740993', 'odd'],
    ['--equal "bob" --to 9007199254740993 --level all', 'even'],
    ['--prefix b', 'even odd'],
    ['--equal "ada" --key-prefix n', 'negative number'],
  ])('%s lists %s', async (conditions, keys) => {
    expect(await keysOf(`find tasks byWho ${conditions}`)).toBe(keys);
  });

  test('prints the same as range, on a terminal and in a pipe', async () => {
    for (const options of [{}, { columns: 100 }])
      expect(await output('find tasks byWho --equal "bob" --reverse --limit 1', options)).toBe(
        await output('range tasks --prefix odd', options),
      );
  });

  test('continues after an empty page and a lost response', async () => {
    const pageInfo = { hasNextPage: true, endCursor: null };
    respond(/find\(/, { find: { nodes: [], pageInfo, session: '' } });
    proxy.intercept(faults.lostResponse, /find\(/);
    expect(await keysOf('find tasks byWho --prefix b')).toBe('even odd');
  });

  test('reports an unknown index and too many values', async () => {
    await expect(run('find tasks byWhom')).rejects.toThrow('Its indexes are "byWho"');
    await expect(run('find tasks byWho --equal 1 --equal 2 --equal 3')).rejects.toThrow('3 values');
  });
});

test.each(['lostResponse', 'lostRequest'])('create and drop survive a %s', async (fault) => {
  for (const [line, names] of [
    ['create other byA /a', ['byA']],
    ['drop other byA', []],
  ]) {
    proxy.intercept(faults[fault]);
    expect((await run(`index ${line}`)).code).toBe(0);
    const { indexes } = JSON.parse(await output('index list other --json'));
    expect(indexes.map(({ name }) => name)).toEqual(names);
  }
  expect(await run('index drop other byA')).toMatchObject({
    code: 1,
    out: 'Index "byA" of keyspace "other" not found.\n',
  });
});

describe('a long build', () => {
  const index = { name: 'slow', fields: ['/a'], state: 'BUILDING' };
  const polled = (more) => ({ keyspace: { indexes: [{ ...index, progress: 0.5, ...more }] } });
  const create = (flags = '') => {
    respond(/createIndex/, { createIndex: index });
    return run(`index create other slow /a${flags}`);
  };

  test('is awaited through an outage', async () => {
    respond(/progress/, polled());
    for (let count = 0; count < 8; count++) proxy.intercept(faults.lostRequest, /progress/);
    respond(/progress/, polled({ state: 'READY' }));
    const { code, out, err } = await create(' --json');
    expect([code, JSON.parse(out)]).toEqual([0, { createIndex: { ...index, state: 'READY' } }]);
    expect(err).toContain('Press Ctrl-C to stop waiting');
  });

  test('is not awaited with --no-wait', async () => {
    expect(await create(' --no-wait')).toMatchObject({
      code: 0,
      out: expect.stringContaining('The build continues in the background'),
    });
    expect(proxy.requests.at(-1).query).toContain('createIndex');
  });

  test('ends if the index is dropped', async () => {
    await expect(create()).rejects.toThrow('was dropped before it was ready');
  });

  test('is reported as running if the wait fails', async () => {
    proxy.intercept(refuse({ code: 'UNAUTHENTICATED' }), /progress/);
    await expect(create()).rejects.toThrow(/UNAUTHENTICATED\)\nThe index was created/);
  });
});

test('list waits for a gateway whose cache lacks a new index', async () => {
  respond(/progress/, { keyspace: { indexes: [] } });
  expect(await output('index list tasks')).toContain('byWho');
  await expect(run('index list nowhere')).rejects.toThrow('Keyspace "nowhere" not found');
});

describe('verify', () => {
  const page = (more) => ({
    verifyIndex: { checked: 10, differences: [], uncheckedReplicas: [], ...more },
  });

  test('checks every index, and rejects an unknown name', async () => {
    await run('index create tasks byN /n');
    const { code, out } = await run('index verify tasks');
    expect([code, out.match(/"by\w+".*no differences in [1-9]/g).length]).toEqual([0, 2]);
    expect(await output('index verify tasks byN')).not.toContain('byWho');
    expect(await output('index verify empty')).toBe('Keyspace "empty" has no indexes.\n');
    await expect(run('index verify tasks byN byM')).rejects.toThrow('"byM" of keyspace');
  });

  test('counts the differences of all pages, prints the first and exits with 3', async () => {
    const differences = Array(15).fill({ replica: 'r2', key: 'k\u0007', problem: 'MISSING' });
    respond(/verifyIndex/, page({ differences, hasNextPage: true, endCursor: 'next' }));
    proxy.intercept(faults.lostRequest, /verifyIndex/);
    respond(/verifyIndex/, page({ differences }));
    const { code, out } = await run('index verify tasks byWho');
    expect([code, proxy.requests.at(-1).variables.after]).toEqual([3, 'next']);
    expect(out).toMatch(/: 30 differences in 20 rows.\n.*\n(r2 +MISSING +k\\u0007\n){20}… and 10/);
    expect(out).toContain('drop tasks byWho\n  quorate index create tasks byWho /who /n\n');
  });

  test('lists duplicates and missing claims, and repairs the claims', async () => {
    await run('keyspace create people --minimum-write-level LINEARIZABLE');
    await run('put people ada {"email":"a"}');
    await run('index create people byEmail /email --unique');
    const keyspace = (await assembled.directory.all()).find(({ name }) => name === 'people');
    await putUnclaimed(assembled, keyspace, 'eve', { email: 'a' });
    await putUnclaimed(assembled, keyspace, 'bob', { email: 'b' });
    const { code, out } = await run('index verify people');
    expect(code).toBe(3);
    expect(out).toMatch(/2 differences.*"eve" has the same value as "ada".*missing.*"bob"/s);
    await run('put people eve {"email":"e"}');
    const repaired = await run('index verify people --repair --json');
    expect(JSON.parse(repaired.out)).toMatchObject({
      ok: true,
      indexes: [{ uniqueness: { isChecked: true, repairedCount: 1, unclaimedKeys: [] } }],
    });
  });

  test('says that an older gateway cannot check or repair claims', async () => {
    const invalid = refuse({ code: 'GRAPHQL_VALIDATION_FAILED' });
    proxy.intercept(invalid, /violations/);
    expect(await run('index verify people')).toMatchObject({
      code: 0,
      out: expect.stringContaining('Uniqueness was not checked'),
    });
    proxy.intercept(invalid, /repairClaims/);
    await expect(run('index verify people --repair')).rejects.toThrow('too old to repair claims');
  });

  test('exits with 5 if any page missed a replica', async () => {
    respond(/verifyIndex/, page({ uncheckedReplicas: ['r3'], hasNextPage: true }), page());
    const { code, out } = await run('index verify tasks byWho --json');
    expect(code).toBe(5);
    expect(JSON.parse(out)).toMatchObject({ ok: false, indexes: [{ uncheckedReplicas: ['r3'] }] });
  });
});
