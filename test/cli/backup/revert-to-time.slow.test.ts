import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { sdl as boards, until, useGateways } from '../../client/models/support.ts';
import { runAt } from '../../support/command.ts';
import { runSeed } from '../../support/seed.ts';
import { intercepting, revert as revertAt } from './revert-support.ts';

const child = (name, parent, action) =>
  `type ${name} @model @index(name: "byParent", fields: ["parentId"]) {
    id: ID! text: String parentId: ID parent: ${parent} @belongsTo(field: "parentId", onDelete: ${action}) }`;
const world = useGateways(`${boards}
  type Step @model @index(name: "byShelf", fields: ["shelfId"]) @index(name: "byNext", fields: ["nextId"]) {
    id: ID! shelfId: ID! shelf: Shelf @belongsTo(field: "shelfId", onDelete: CASCADE)
    nextId: ID next: Step @belongsTo(field: "nextId", onDelete: SET_NULL) }
  type Shelf @model { id: ID! text: String }
  ${child('Folder', 'Shelf', 'CASCADE')}
  ${child('Sheet', 'Folder', 'CASCADE')}
  ${child('Pin', 'Folder', 'SET_NULL')}`);
let count = 0;

const revert = (time, args, options) => revertAt(world.edge, `--to=${time}`, args, options);
const run = (args, options) => runAt(world.edge, ['restore', '--revert', ...args], options);

/** Returns a time after all earlier writes and before all later ones, even if the gateways' clocks differ a little. */
async function now() {
  await sleep(100);
  const time = new Date().toISOString();
  await sleep(100);
  return time;
}

async function create(settings = '') {
  const name = `k${++count}`;
  await world.admin(`mutation { createKeyspace(input: { name: "${name}" ${settings} }) { name } }`);
  return name;
}

/** Writes keys in order. Null deletes one. */
async function write(keyspace, values, overwrite = true) {
  for (const [key, value] of Object.entries(values))
    await world.admin(
      value === null
        ? 'mutation ($keyspace: String!, $key: String!) { delete(keyspace: $keyspace, key: $key) { writeId } }'
        : `mutation ($keyspace: String!, $key: String!, $value: JSON!) { put(keyspace: $keyspace, key: $key, value: $value, overwrite: ${overwrite}) { writeId } }`,
      { keyspace, key, value },
    );
}

async function read(keyspace, prefix = '') {
  const { range } = await world.admin(
    `{ range(keyspace: "${keyspace}", prefix: "${prefix}", first: 100) { nodes { key current { value inConflict siblings { value deleted } } } } }`,
  );
  const valueOf = ({ value, inConflict, siblings }) =>
    inConflict ? new Set(siblings.flatMap((one) => (one.deleted ? [] : [one.value]))) : value;
  return Object.fromEntries(range.nodes.map(({ key, current }) => [key, valueOf(current)]));
}

const onReplicas = (sql, values, replicas = world.edge.cluster.replicas) =>
  Promise.all(replicas.map(({ id }) => world.edge.cluster.query(id, sql, values)));

/** Leaves the logs as if the keys had been written long ago. */
const forgetWrites = (keyspace) =>
  onReplicas('delete from changes where keyspace = $1', [keyspace]);

const kinds = [
  '',
  'conflicts: MERGE',
  'conflicts: LAST_WRITE_WINS',
  'replication: LEADER',
  'minimumWriteLevel: LINEARIZABLE, defaultWriteLevel: LINEARIZABLE',
];

test.each(kinds)(
  'random writes are undone without the rows that stored the old values: { %s }',
  async (settings) => {
    const [keyspace, random] = [await create(settings), seededRandom(runSeed)];
    const scramble = async () => {
      for (let step = 0; step < 30; step += 1) {
        const key = `${random.next() < 0.8 ? 'in' : 'out'}/${Math.floor(random.next() * 10)}`;
        const value = random.next() < 0.3 ? null : { n: ++count };
        await write(keyspace, { [key]: value }, settings !== '' || random.next() < 0.7);
      }
    };
    await scramble();
    const saved = await read(keyspace, 'in/');
    await forgetWrites(keyspace);
    const time = await now();
    await scramble();
    const outside = await read(keyspace, 'out/');
    expect(await read(keyspace, 'in/')).not.toEqual(saved);
    const args = `--keyspace ${keyspace} --prefix in/ --accept-loss`;
    const dry = await revert(time, `${args} --dry-run`);
    expect(await revert(time, args)).toMatchObject({ code: 0, counts: dry.counts });
    expect(await read(keyspace)).toEqual({ ...saved, ...outside });
    expect(Object.keys((await revert(time, args)).counts)).toEqual(['unchanged']);
  },
);

test('--only-deleted brings back the last values, also of keys that are newer than the time', async () => {
  const keyspace = await create();
  await write(keyspace, { old: 1, edited: 1, kept: 1, gone: 1 });
  await write(keyspace, { gone: null });
  const time = await now();
  await write(keyspace, { edited: 2, kept: 2, newer: 1 });
  await write(keyspace, { old: null, edited: null, newer: null, gone: null });
  const plain = await revert(time, `--keyspace ${keyspace} --key newer`);
  expect(plain.err).toContain(`${keyspace}/newer was created after that time, and then deleted`);
  const result = await revert(time, `--keyspace ${keyspace} --only-deleted`);
  expect(result).toMatchObject({ code: 0, counts: { restored: 3, unchanged: 2 } });
  expect(await read(keyspace)).toEqual({ old: 1, edited: 2, newer: 1, kept: 2 });
});

test.each(kinds)(
  '--only-deleted asks for an earlier time if a key has had no value since: { %s }',
  async (settings) => {
    const keyspace = await create(settings);
    const early = await now();
    await write(keyspace, { gone: 1 });
    await write(keyspace, { gone: null });
    const args = `--keyspace ${keyspace} --key gone --key typo --only-deleted --accept-loss`;
    const reason = expect.stringContaining('no value since that time');
    expect(await revert(await now(), args)).toMatchObject({
      code: 3,
      lines: [{ reason }, { reason }],
    });
    expect((await revert(early, args)).lines).toMatchObject([{ key: 'typo', reason }]);
    expect(await read(keyspace)).toEqual({ gone: 1 });
  },
);

test("an age needs no preparation, and a user's open list shows the rows again", async () => {
  const board = await world.board('abc');
  const column = (await world.open('ada')).column({ boardId: board.boardId });
  await column.shows('abc');
  await world.admin('mutation { deleteRange(keyspace: "Task") { deleted } }');
  await column.shows('');
  const { code } = await run(['--to', '10 minutes ago', '--keyspace', 'Task', '--only-deleted']);
  expect(code).toBe(0);
  await column.shows('abc');
});

test('a parent comes back with the descendants and links that it had when it was deleted', async () => {
  await write('Shelf', { a: { text: 'old' }, aOther: {} });
  await write('Folder', { a1: { parentId: 'a' }, aOther: { parentId: 'aOther' } });
  await write('Sheet', { a1: { parentId: 'a1' }, aOther: { parentId: 'aOther' } });
  await write('Pin', { a1: { parentId: 'a1' }, a2: {} });
  const time = await now();
  await write('Shelf', { a: { text: 'new' } });
  await write('Folder', { a2: { parentId: 'a' } });
  await write('Sheet', {
    a1: { parentId: 'a1', text: 'new' },
    a2: { parentId: 'a2' },
    aOther: null,
  });
  await write('Pin', { a2: { parentId: 'a2' } });
  const readChildren = () => Promise.all(['Folder', 'Sheet', 'Pin'].map((name) => read(name, 'a')));
  const saved = await readChildren();
  await now();
  await write('Shelf', { a: null });
  await until(async () =>
    expect((await readChildren()).slice(1)).toEqual([
      {},
      { a1: { parentId: null }, a2: { parentId: null } },
    ]),
  );
  const args = '--keyspace Shelf --key a --with-children';
  for (const more of [' --dry-run', ''])
    expect((await revert(time, args + more)).counts).toEqual({ restored: 5, relinked: 2 });
  expect((await revert(time, args)).counts).toEqual({ unchanged: 7 });
  expect(await readChildren()).toEqual(saved);
  expect((await read('Shelf')).a).toEqual({ text: 'old' });
});

test.each(['--keyspace Folder', '--keyspace Folder --keyspace Pin'])(
  'only the links that a cascade has cleared return, each to its last parent: %s',
  async (keyspaces) => {
    const id = (name) => `link${count}${name}`;
    count += 1;
    const link = (pins) =>
      write(
        'Pin',
        Object.fromEntries(
          Object.entries(pins).map(([key, to]) => [
            id(key),
            to === undefined ? null : { parentId: to && id(to) },
          ]),
        ),
      );
    const remove = async (folder) => {
      await now();
      await write('Folder', { [id(folder)]: null });
      await until(async () =>
        expect(
          Object.values(await read('Pin', id(''))).map(({ parentId }) => parentId),
        ).not.toContain(id(folder)),
      );
    };
    await write('Folder', { [id('a')]: {}, [id('b')]: {}, [id('renamed')]: {} });
    await link({ early: 'a', moved: 'a', left: 'b', leftRenamed: 'renamed', again: 'b' });
    const time = await now();
    await link({ moved: 'b', left: null, again: undefined });
    await remove('a');
    await write('Folder', { [id('renamed')]: { text: 'new' } });
    await link({ newer: 'b', again: 'b', leftRenamed: null });
    const saved = { ...(await read('Pin', id(''))), [id('early')]: { parentId: id('a') } };
    await remove('b');
    const result = await revert(
      time,
      `${keyspaces} --prefix ${id('')} --only-deleted --with-children`,
    );
    expect(result).toMatchObject({ code: 0, counts: { restored: 2, relinked: 4 } });
    expect(await read('Pin', id(''))).toEqual(saved);
  },
);

test('a child returns with the link that a cascade had cleared before the child was deleted', async () => {
  await write('Shelf', { steps: {} });
  await write('Step', { b: { shelfId: 'steps' }, a: { shelfId: 'steps', nextId: 'b' } });
  const [saved, time] = [await read('Step'), await now()];
  await write('Step', { b: null });
  await until(async () => expect((await read('Step')).a.nextId).toBe(null));
  await write('Shelf', { steps: null });
  await until(async () => expect(await read('Step')).toEqual({}));
  const args =
    '--keyspace Shelf --keyspace Step --only-deleted --with-children --key steps --key b';
  expect((await revert(time, args)).code).toBe(0);
  expect(await read('Step')).toEqual(saved);
});

test('a key that is written and deleted during the revert is not given an outdated value', async () => {
  const keyspace = await create();
  const time = await now();
  await write(keyspace, { a: 1 });
  const args = `--keyspace ${keyspace} --only-deleted`;
  const overtake = async (send) => {
    await write(keyspace, { a: 2 });
    await write(keyspace, { a: null });
    return send();
  };
  expect(await intercepting(/getMany/, overtake, () => revert(time, args))).toMatchObject({
    code: 4,
    counts: { conflicts: 1 },
  });
  await revert(time, args);
  expect(await read(keyspace)).toEqual({ a: 2 });
});

test.each([
  ['--keyspace Shelf --key ID --with-children'],
  ['--keyspace Shelf --keyspace Folder --keyspace Sheet --prefix ID'],
])('children that a cascade deletes after the first scan are not missed: %s', async (args) => {
  const id = `race${++count}x`;
  await write('Shelf', { [id]: {} });
  await write('Folder', { [id]: { parentId: id } });
  await write('Sheet', { [id]: { parentId: id } });
  const time = await now();
  await write('Shelf', { [id]: null });
  await until(async () => expect(await read('Sheet', id)).toEqual({}));
  // The rows of the cascade reach the logs only when the revert first looks up a value.
  const rename = (from, to) =>
    onReplicas(
      `update changes set tenant = $2 where tenant = $1 and key = $3 and keyspace <> 'Shelf'`,
      [from, to, id],
    );
  const [[{ tenant }]] = await onReplicas('select tenant from changes where key = $1', [id]);
  await rename(tenant, 'hidden');
  const reveal = (send) => rename('hidden', tenant).then(send);
  const result = await intercepting(/pastEntries/, reveal, () =>
    revert(time, args.replace('ID', id)),
  );
  expect(result).toMatchObject({ code: 0, counts: { restored: 3 } });
});

test('a key whose earlier value is unknown is named, and the command fails', async () => {
  const keyspace = await create();
  await write(keyspace, { a: 1, b: 1 });
  const time = await now();
  await world.admin(
    `mutation { deleteRange(keyspace: "${keyspace}", consistency: ALL) { deleted } }`,
  );
  // An older gateway logs no replaced values.
  await onReplicas(
    `update changes set replaced_siblings = null where keyspace = $1 and key = 'b'`,
    [keyspace],
  );
  expect(await revert(time, `--keyspace ${keyspace}`)).toMatchObject({
    code: 3,
    counts: { restored: 1, skipped: 1 },
    lines: [{ key: 'b', reason: expect.stringContaining('Its earlier value is unknown') }],
  });
  expect(await read(keyspace)).toEqual({ a: 1 });
});

test.each([
  ['committed', 'replaced_siblings', { a: 2, b: 2 }],
  ['aborted', "replace(replaced_siblings, $2, repeat('0', length($2)))", { a: 1, b: 1 }],
])(
  'the replaced cells still have the intents of a transaction that %s',
  async (_, siblings, expected) => {
    const keyspace = await create(
      'minimumWriteLevel: LINEARIZABLE, defaultWriteLevel: LINEARIZABLE',
    );
    await write(keyspace, { a: 1, b: 1 });
    const writes = ['a', 'b'].map(
      (key) => `{ put: { keyspace: "${keyspace}", key: "${key}", value: 2 } }`,
    );
    await world.admin(`mutation { transact(writes: [${writes}]) { applied } }`);
    const finishes = `select key, replaced_siblings, replaced_context, replaced_outcomes from changes
      where keyspace = $1 and replaced_siblings like '%attemptUs%'`;
    await until(async () =>
      expect((await onReplicas(finishes, [keyspace])).map(({ length }) => length)).toEqual([
        2, 2, 2,
      ]),
    );
    const [[{ replaced_siblings: locked }]] = await onReplicas(finishes, [keyspace]);
    const [, transaction] = /"transaction":"(.+?)"/.exec(locked);
    const time = await now();
    await write(keyspace, { a: 3, b: null });
    await now();
    // As if no replica had seen the transaction end.
    await onReplicas(
      `update changes c set (replaced_siblings, replaced_context, replaced_outcomes) = (
         select ${siblings}, replaced_context, replaced_outcomes from (${finishes}) f where f.key = c.key and $2::text <> '')
       where keyspace = $1 and at > $3`,
      [keyspace, transaction, time],
    );
    expect(await revert(time, `--keyspace ${keyspace} --accept-loss`)).toMatchObject({ code: 0 });
    expect(await read(keyspace)).toEqual(expected);
  },
);

test('a minority of the logs may be too short, but not a majority', async () => {
  const keyspace = await create();
  await write(keyspace, { a: 1 });
  const time = await now();
  await world.admin(
    `mutation { delete(keyspace: "${keyspace}", key: "a", consistency: ALL) { writeId } }`,
  );
  const [first, second] = world.edge.cluster.replicas;
  try {
    await onReplicas('update changes_trimmed set at = now()', [], [first]);
    expect(await revert(time, `--keyspace ${keyspace} --dry-run`)).toMatchObject({
      counts: { restored: 1 },
      err: expect.stringContaining(`the log of ${first.id} was not used`),
    });
    await onReplicas('update changes_trimmed set at = now()', [], [second]);
    await expect(revert(time, `--keyspace ${keyspace}`)).rejects.toThrow(
      `The log of ${second.id} does not reach back that far`,
    );
  } finally {
    await onReplicas('update changes_trimmed set at = null');
  }
});

test('large values are read in smaller batches', async () => {
  const keyspace = await create();
  const keys = Array.from({ length: 80 }, (_, index) => `k${index}`);
  await write(keyspace, Object.fromEntries(keys.map((key) => [key, key.repeat(80_000)])));
  const time = await now();
  await write(keyspace, Object.fromEntries(keys.map((key) => [key, null])));
  expect((await revert(time, `--keyspace ${keyspace} --dry-run`)).counts).toEqual({ restored: 80 });
});

test('history has the version that the oldest logged write replaced', async () => {
  const keyspace = await create();
  await world.admin(
    `mutation { put(keyspace: "${keyspace}", key: "a", value: 1, consistency: ALL) { writeId } }`,
  );
  await forgetWrites(keyspace);
  await write(keyspace, { a: null });
  const { history } = await world.admin(
    `{ history(keyspace: "${keyspace}", key: "a") { versions { version { value } replacedAt } } }`,
  );
  expect(history.versions).toEqual([
    { version: { value: null }, replacedAt: null },
    { version: { value: 1 }, replacedAt: expect.any(String) },
  ]);
});

test('a keyspace that was dropped since is refused', async () => {
  const keyspace = await create();
  const time = await now();
  await world.admin(`mutation { dropKeyspace(name: "${keyspace}") }`);
  await world.admin(`mutation { createKeyspace(input: { name: "${keyspace}" }) { name } }`);
  await expect(revert(time, `--keyspace ${keyspace}`)).rejects.toThrow(
    'was dropped or replaced since then',
  );
  expect((await revert(await now(), `--keyspace ${keyspace}`)).code).toBe(0);
});

test.each([
  [[], 'needs a time'],
  [['--to', '1h', 'night.backup'], 'either --to or a backup'],
  [['--to', '1h', '--into-recreated'], 'only to a backup'],
  [['--to', 'yesterday'], '--to must be a valid time'],
  [['--to', '2026-03-02T14:05:00'], 'with a UTC offset'],
  [['--to', '2999-01-01T00:00:00Z'], 'in the future'],
])('%j is refused', async (args, message) => {
  await expect(run([...args, '--keyspace', 'Shelf'])).rejects.toThrow(message);
});
