import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { componentsOf } from '../../../src/app/cli/transfer/write/components.ts';
import { runSeed } from '../../support/seed.ts';
import { eventually } from '../../support/store.ts';
import { intercepting } from '../backup/revert-support.ts';
import { useImports } from './import-support.ts';

const boss = (model) => `bossId: ID  boss: ${model} @belongsTo(field: "bossId", mustExist: true)`;
const { load, stored, run } = useImports(`
  type Member @model { id: ID!  email: String @unique @caseInsensitive  fee: Decimal @unique  ${boss('Member')} }
  type Seat @model @index(name: "byPlace", fields: ["row", "number"], unique: true) { id: ID!  row: String  number: Int }
  type Twin @model @index(name: "byTwin", fields: ["twinId"]) {
    id: ID!  name: String @unique  twinId: ID  twin: Twin @belongsTo(field: "twinId", onDelete: CASCADE)
  }
  type Mate @model @index(name: "byMate", fields: ["mateId"]) {
    id: ID!  mateId: ID  mate: Mate @belongsTo(field: "mateId", onDelete: CASCADE, mustExist: true)
  }
  type Pair @model @index(name: "byMate", fields: ["mateId"]) {
    id: ID!  mateId: ID!  mate: Pair @belongsTo(field: "mateId", onDelete: CASCADE)
  }
  type Peer @model { id: ID!  ${boss('Peer')} }`);
const times = (length, make) => Array.from({ length }, (_, at) => make(at));
const byId = (rows) => Object.fromEntries(rows.map(({ id, ...record }) => [id, record]));

test('a file is imported entirely if its result is valid, and otherwise not at all, as its dry run says', async () => {
  const maybe = (max) => fc.option(fc.nat(max), { nil: undefined });
  const row = fc.tuple(fc.nat(4), maybe(5), maybe(4));
  const seen = new Set();
  let state = {};
  for (const drawn of fc.sample(fc.array(row, { minLength: 2, maxLength: 7 }), {
    numRuns: 60,
    seed: runSeed,
  })) {
    const rows = drawn.map(([id, email, bossId]) => ({
      id: `p${id}`,
      email: email?.toString(),
      bossId: bossId === undefined ? undefined : `p${bossId}`,
    }));
    const next = { ...state, ...byId(rows) };
    const emails = Object.values(next).flatMap(({ email }) => email ?? []);
    const isValid =
      new Set(emails).size === emails.length &&
      Object.values(next).every(({ bossId }) => !bossId || next[bossId]);
    for (const options of [['--dry-run'], []])
      expect([rows, await load('Member', rows, '--replace', ...options)]).toEqual([
        rows,
        isValid ? expect.any(Object) : expect.stringMatching(/Nothing was written.$/),
      ]);
    if (isValid) state = next;
    expect(await stored('Member', 'p')).toEqual(state);
    seen.add(isValid);
  }
  expect(seen.size).toBe(2);
});

test.each([
  ['Member', 'id,email\na,Ann\nb,ANN', /^Line 3: "email" must be unique, but record "a" on line 2/],
  ['Member', 'id,fee\na,1.5\nb,1.50', /^Line 3: "fee" must be unique/],
  ['Member', `id,email\na,${'x'.repeat(2_000)}`, /^Line 2: .*cannot hold this value/],
  ['Seat', 'id,number\na,2', /^Line 2: "row" and "number" .* the stored record "b"/],
  [
    'Seat',
    `id,row,number\n${times(150, (at) => `n${at},A,${at + 2}\n`).join('')}`,
    /^Line 2: .*"b".*\nNothing/,
  ],
  ['Peer', 'id,bossId\na,none', /^Line 2: .*Peer "none", which does not exist.*--allow-orphans/],
])('a dry run finds what the gateway would refuse: %s %#', async (model, file, message) => {
  await load('Seat', 'id,row,number\na,A,1\nb,A,2\n');
  expect(await load(model, `${file}\n`, '--dry-run')).toMatch(message);
});

const seats = (row, count, shift) =>
  times(count, (at) => ({ id: row + at, row, number: (at + shift) % count }));

test('up to 100 rows exchange their values, and more are refused before any write', async () => {
  await load('Seat', seats('r', 101, 0));
  expect(await load('Seat', seats('r', 101, 1))).toMatch(
    /^Line \d+: 101 keys .*limit is 100 keys.*\nNothing/,
  );
  expect(await load('Seat', seats('r', 100, 1))).toMatchObject({ written: 100 });
  expect(await stored('Seat', 'r')).toMatchObject(byId(seats('r', 100, 1)));
});

test('an exchange survives a lost response, and gives way to another client', async () => {
  await load('Seat', seats('s', 2, 0));
  const lose = (send) => send().then(() => Promise.reject(new TypeError('fetch failed')));
  expect(await intercepting(/transact/, lose, () => load('Seat', seats('s', 2, 1)))).toMatchObject({
    written: 2,
  });
  const race = (send) => run(['delete', 'Seat', 's0']).then(send);
  expect(await intercepting(/transact/, race, () => load('Seat', seats('s', 2, 0)))).toMatchObject({
    conflicts: 2,
  });
  expect(await stored('Seat', 's')).toEqual({ s1: { row: 's', number: 0 } });
});

test.each([
  [
    'children above their parents',
    times(20, (at) => ({ id: `c${at}`, bossId: `c${Math.min(at + 1, 19)}` })),
  ],
  ['a short cycle', times(3, (at) => ({ id: `d${at}`, bossId: `d${(at + 1) % 3}` }))],
  ['a long cycle', times(120, (at) => ({ id: `e${at}`, bossId: `e${(at + 1) % 120}` }))],
  [
    'a chain at level ONE',
    times(30, (at) => ({ id: `o${at}`, bossId: `o${Math.min(at + 1, 29)}` })),
    ['--level', 'ONE'],
    ['Peer'],
  ],
  ['an orphan, on request', [{ id: 'f', bossId: 'none' }], ['--allow-orphans']],
])('mustExist accepts %s', async (_name, rows, options = [], models = ['Peer', 'Member']) => {
  for (const model of models)
    expect(await load(model, rows, ...options)).toMatchObject({ written: rows.length });
});

test('a cycle that a cascade has deleted is imported again, and stays', async () => {
  const pairOf = (a, b) => [
    { id: a, twinId: b },
    { id: b, twinId: a },
  ];
  const cascade = async (id) => {
    await load('Twin', pairOf(id, `${id}2`));
    await run(['delete', 'Twin', id]);
    await eventually(async () => expect(await stored('Twin', id)).toEqual({}));
  };
  await cascade('a');
  expect(await load('Twin', pairOf('a', 'a2'))).toMatchObject({ written: 2 });
  await cascade('later');
  expect(await stored('Twin')).toEqual(byId(pairOf('a', 'a2')));
});

const ring = (name) => times(3, (at) => ({ id: name + at, mateId: name + ((at + 1) % 3) }));

/** Waits until a cascade has deleted a new ring, and so has passed every earlier write too. */
async function deleteRing(model, name) {
  await load(model, ring(name));
  await run(['delete', model, `${name}0`]);
  await eventually(async () => expect(await stored(model, name)).toEqual({}));
}

test.each([[[]], [['--allow-orphans']]])(
  'a deleted cycle that fits no transaction is imported again, and stays: %j',
  async (options) => {
    const name = `a${options.length}`;
    await deleteRing('Mate', name);
    const result = await load('Mate', ring(name), ...options);
    expect([result.written, result.kept, result.unknown]).toEqual([3, 0, undefined]);
    await deleteRing('Mate', `later${name}`);
    expect(await stored('Mate', name)).toEqual(byId(ring(name)));
  },
);

test('--allow-orphans refuses rows that the import itself would delete, and warns about others', async () => {
  await deleteRing('Pair', 'p');
  expect(await load('Pair', ring('p'), '--allow-orphans')).toMatch(/cycle.*\nNothing was written/);
  const { err } = await load('Pair', [{ id: 'q', mateId: 'p0' }], '--allow-orphans');
  expect(err).toMatch('onDelete will delete this record');
});

test('the advice to resume never skips a row that was waiting', async () => {
  const input = 'id,bossId\ng1,\ng2,g3\ng3,\n';
  const interrupt = (send) => (process.listeners('SIGINT').at(-1)(), send());
  const { err } = await intercepting(/putMany/, interrupt, () =>
    run(['import', 'Peer'], { input }),
  );
  expect(err).toMatch(/storing 2 rows.*--skip 1,/);
});

test('a chain as long as a large file is ordered', () => {
  const components = [...componentsOf(['100000'], (node) => [String(Math.max(0, node - 1))])];
  expect([components.length, components[0]]).toEqual([100_001, ['0']]);
});
