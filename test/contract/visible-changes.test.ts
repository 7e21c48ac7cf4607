import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { emptyCell, seenOf, write } from '../../src/replication/causality/cell.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCatalog } from '../../src/replication/indexing/definition.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { IndexNotReadyError, StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { isLockChange } from '../../src/replication/transactions/lock-changes.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { openReplica } from '../support/store.ts';

// A validated read is correct only if a poll reveals every change that an ordinary read would see.

const memory = new MemoryReplica({ id: 'r', incarnation: 'only-one', clock: systemClock });
let cluster, postgres;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  postgres = openReplica(cluster.replicas[0]);
  await postgres.ping(inTime());
});
afterAll(async () => {
  await postgres.close();
  await cluster.stop();
});

let replica, keyspace, terms, copied;
let [counter, epoch] = [0, 1];
const key = 'k';
const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const ref = () => ({ ...keyspace, key, epoch });
const read = () => replica.read(ref(), inTime());
const catalogOf = (version, ...ids) => ({
  ...emptyCatalog,
  version,
  indexes: ids.map((id) => ({ id, name: id, fields: ['/a'] })),
});

function versionAfter(cell, { actor = 'a', ...more } = {}) {
  counter += 1;
  const dot = { actor, counter: 4_096 * counter + 1 };
  const version = { dot, writeId: `w${counter}`, writtenAtUs: counter, value: `${counter}` };
  return write(cell, seenOf(cell), { ...version, ...more });
}

async function swap(change, request = {}) {
  const { cell, digest: expected } = await read();
  await replica.swap(ref(), { expected, next: change(cell), terms, ...request }, inTime());
}
const put = (version, request) => swap((cell) => versionAfter(cell, version), request);
const acceptedBy = () => ({ acceptedBy: replica.incarnation });
const accept = () => put({ actor: 'pi' }, acceptedBy());
const remove = () => put({ value: null });
const keepNewest = () => {
  const cell = versionAfter(emptyCell);
  return replica.keepNewest(ref(), { cell, stamp: `${1e6 + counter}`, terms }, inTime());
};

/** Takes or drops a lock, which the change feed ignores. */
const setIntent = (intent, request) =>
  swap((cell) => {
    const [{ writeId, writtenAtUs, value }] = cell.siblings;
    const retagged = versionAfter(cell, { writeId, writtenAtUs, value, actor: 'pi' });
    const next = {
      ...retagged,
      siblings: [{ ...retagged.siblings[0], ...(intent && { intent }) }],
    };
    expect(isLockChange(cell, next)).toBe(true);
    return next;
  }, request);
const intent = { transaction: 'x', attemptUs: 1, gateway: 'g', startedUs: 1, deadlineMs: 1 };
const lock = (request) => setIntent(intent, request);

async function retire() {
  const dead = await replica.listDeadCells({ byMs: Date.now(), limit: 1_000 }, inTime());
  const own = dead.find((cell) => cell.ref.storageName === keyspace.storageName);
  expect(await replica.retire(own, inTime())).toBe(true);
}

async function collect(options) {
  const { digest } = await replica.read({ ...keyspace, key }, inTime());
  expect(await replica.collect(ref(), digest, { ...inTime(), ...options })).toBe(true);
}

async function reapEmptyRow(isNeeded) {
  await replica.reapEmptyRow(ref(), { promised: 3, minAgeMs: 0, isNeeded }, inTime());
}

const outcomes = new Map([['w', { fingerprint: 'f', applied: true, atUs: 1 }]]);
const putWithRecord = () => swap((cell) => ({ ...versionAfter(cell), outcomes }));

async function trimRecords() {
  const { cell, digest: expected } = await read();
  const next = { siblings: cell.siblings, context: cell.context };
  expect(await replica.trimRecords(ref(), { expected, next }, inTime())).toBe(true);
}

async function copyOut() {
  await put();
  copied = await replica.copyOut({ ...keyspace, tokens: fullRing, limit: 1, bytes: 1 }, inTime());
  await collect();
}

async function copyIn() {
  const byRow = terms && { terms: { version: terms.version, byRow: [terms.terms] } };
  expect(await replica.copyIn(copied, { ...inTime(), epoch, ...byRow })).toBe(1);
}

const install = (...catalog) => replica.installIndexes(keyspace, catalogOf(...catalog), inTime());

async function backfill(version, rows = []) {
  const batch = { ...keyspace, version, after: '', upTo: undefined, scanned: rows.length, rows };
  expect(await replica.writeTerms(batch, inTime())).toBe(true);
}

async function buildIndex() {
  const { digest } = await read();
  await backfill(2, [{ key, digest, terms: [...(terms?.terms ?? []), 'new:1'].sort() }]);
}

/** Returns the cells that a read, a scan and a scan of the index "old" find. */
async function observe() {
  const scan = async (more) => {
    const request = { ...keyspace, reverse: false, limit: 10, bytes: 100_000, epoch, ...more };
    return (await replica.scan(request, inTime())).cells.map(({ stored }) => stored.cell);
  };
  const listed = terms ? await scan({ index: 'old' }) : [];
  return [[(await read()).cell], await scan(), listed];
}

const digestsOf = (lists) => lists.map((cells) => cells.map(digestOf));
const valuesOf = (lists) =>
  lists.flat().flatMap(({ siblings }) => siblings.filter(({ value }) => value !== null));

function poll(after) {
  const keyspaces = [{ storageName: keyspace.storageName, needsCells: true }];
  const request = { tenant: 't', keyspaces, after, epoch, limit: 100, bytes: 100_000 };
  return replica.pollChanges(request, inTime());
}

/** The reasons why a call cannot make a cached result wrong. Each checks what it can see on one replica. */
const reasons = {
  'is logged'({ before, after, changes }) {
    expect(digestsOf(after)).not.toEqual(digestsOf(before));
    expect(changes).toMatchObject([{ key, cell: { siblings: after[0][0].siblings } }]);
  },
  'changes no cell'({ before, after }) {
    expect(digestsOf(after)).toEqual(digestsOf(before));
  },
  'changes no value'({ before, after }) {
    expect(digestsOf(after)).not.toEqual(digestsOf(before));
    expect([valuesOf(before), valuesOf(after)]).toEqual([[], []]);
  },
  'changes no version'({ before, after, changes }) {
    expect([valuesOf(after), changes]).toEqual([valuesOf(before), []]);
  },
  // Reads count the replica for this key only in other epochs, and a span of the log never continues across epochs.
  async 'belongs to one epoch'({ position }, call) {
    await replica.raiseFence(epoch + 1, inTime());
    try {
      await expect(poll(position)).rejects.toBeInstanceOf(StaleTopologyError);
      await expect(call()).rejects.toBeInstanceOf(StaleTopologyError);
    } finally {
      epoch += 1;
    }
  },
  // A keyspace of the same name gets another storage name. See "a keyspace that is created again" in data/service/cache.
  'ends a generation'({ after }) {
    expect(valuesOf(after)).toEqual([]);
  },
};

const scanNewIndex = () =>
  replica.scan({ ...keyspace, index: 'new', reverse: false, limit: 1, bytes: 1 }, inTime());

async function withUnbuiltIndex() {
  await put();
  await install(2, 'old', 'new');
  await expect(scanNewIndex()).rejects.toBeInstanceOf(IndexNotReadyError);
}

const promise = () => replica.prepare(ref(), 3, inTime());

const expired = () => put({ expiresAtMs: 1 });

/** Every way in which a method writes `cells` or `index_entries`: [method, case, reason, setup, call]. */
const writes = [
  ['swap', 'an insert', 'is logged', () => {}, put],
  ['swap', 'an update', 'is logged', put, put],
  ['swap', 'a deletion', 'is logged', put, remove],
  ['swap', 'a retired deletion', 'is logged', put, () => put({ value: null }, { retires: true })],
  ['swap', 'an accept', 'is logged', put, accept],
  ['swap', 'a lock', 'is logged', accept, lock],
  ['swap', 'an accepted lock', 'is logged', accept, () => lock(acceptedBy())],
  ['swap', 'an unlock', 'is logged', () => accept().then(lock), () => setIntent(undefined)],
  ['keepNewest', 'an insert', 'is logged', () => {}, keepNewest],
  ['keepNewest', 'an update', 'is logged', keepNewest, keepNewest],
  ['prepare', 'a new key', 'changes no cell', () => {}, () => replica.prepare(ref(), 1, inTime())],
  ['prepare', 'a stored key', 'changes no cell', put, () => replica.prepare(ref(), 1, inTime())],
  ['fillTokens', 'a stored key', 'changes no cell', put, () => replica.fillTokens(10, inTime())],
  ['installIndexes', 'a new index', 'changes no cell', put, () => install(2, 'old', 'new')],
  ['writeTerms', 'an index that is not ready', 'changes no cell', withUnbuiltIndex, buildIndex],
  ['retire', 'an expiry', 'is logged', expired, retire],
  ['retire', 'a deletion', 'changes no value', remove, retire],
  ['collect', 'a tombstone', 'changes no value', remove, collect],
  ['collect', 'a handover', 'belongs to one epoch', put, () => collect({ isHandedOver: true })],
  ['reapEmptyRow', 'a promise', 'changes no cell', promise, () => reapEmptyRow(false)],
  ['reapEmptyRow', 'a needed promise', 'changes no cell', promise, () => reapEmptyRow(true)],
  ['trimRecords', 'an expired record', 'changes no version', putWithRecord, trimRecords],
  ['copyIn', 'a fill', 'belongs to one epoch', copyOut, copyIn],
  ['deleteKeyspace', 'a drop', 'ends a generation', put, dropKeyspace],
];

async function dropKeyspace() {
  await replica.deleteKeyspace(keyspace, inTime());
  terms = undefined;
}

/** The methods that only read, or write other tables. */
const others =
  `ping close read readMany readDigests scan scanMany pageDigest pageDigests pollChanges history claimNumber raiseFence
  readIndexes readTerms countEntries countRows listIntents listDeadCells listTombstones bucketDigests keyDigests copyOut
  listEmptyRows raisePromiseFloor
  sampleSizes summarizeKeyspaces claimRepair reportRepair putHint claimHints removeHints countHints hasHintFor expireHints openBarrier`.split(
    /\s+/,
  );

/** For each file that writes the two tables, the method behind each such clause, in order. */
const clauses = {
  'accept-statement.ts': ['swap'],
  'digest-statements.ts': ['fillTokens'],
  // The last marks rows that are empty already, for `quorate migrate --finalize`.
  'empty-row-statements.ts': ['reapEmptyRow', 'reapEmptyRow', 'migration'],
  'index-statements.ts': ['writeTerms', 'writeTerms', 'writeTerms'],
  'insert-statement.ts': ['swap', 'swap'],
  'retirement-statements.ts': ['retire'],
  'row-copy-statements.ts': ['copyIn'],
  'statements.ts': ['deleteKeyspace'],
  'tombstone-statements.ts': ['collect', 'collect', 'trimRecords'],
  'write-statements.ts': ['swap', 'swap', 'keepNewest', 'keepNewest', 'prepare'],
  // It ran once, on empty rows, before any gateway had a cache.
  '0014_retired_cells.sql': ['migration'],
  // The entries follow `cells.terms`, within the statement that changes it.
  '0024_secondary_indexes.sql': ['trigger', 'trigger'],
  '0031_log_removed_terms.sql': ['trigger', 'trigger'],
  '0032_find_log_rows_in_order.sql': ['trigger', 'trigger'],
};

describe.each([
  { name: 'memory', isIndexed: false },
  { name: 'memory', isIndexed: true },
  { name: 'Postgres', isIndexed: false },
  { name: 'Postgres', isIndexed: true },
])('on $name (indexed: $isIndexed)', ({ name, isIndexed }) => {
  beforeEach(async () => {
    replica = name === 'memory' ? memory : postgres;
    keyspace = { tenant: 't', storageName: `k${(counter += 1)}` };
    terms = isIndexed ? { version: 1, terms: ['old:1'] } : undefined;
    if (isIndexed) await install(1, 'old').then(() => backfill(1));
  });

  test.each(writes)('%s of %s %s', async (_method, _case, reason, setup, call) => {
    await setup();
    const [before, { position }] = [await observe(), await poll(undefined)];
    await call();
    const [after, { changes }] = [await observe(), await poll(position)];
    await reasons[reason]({ before, after, position, changes }, call);
  });
});

test('the table has every method of a replica', () => {
  const methods = Object.getOwnPropertyNames(MemoryReplica.prototype)
    .concat(Object.keys(memory))
    .filter((name) => name !== 'constructor' && typeof postgres[name] === 'function');
  const listed = new Set([...writes.map(([method]) => method), ...others]);
  expect([...listed].sort()).toEqual(methods.sort());
});

test('the table has every clause that writes cells or index entries', () => {
  const writing =
    /\b(insert\s+into|merge\s+into|update|delete\s+from|truncate(\s+table)?|copy)\s+(only\s+)?(\S+\.)?(cells|index_entries)\b/gi;
  const found = {};
  for (const folder of ['src', 'migrations']) {
    const root = fileURLToPath(new URL(`../../${folder}`, import.meta.url));
    for (const file of readdirSync(root, { recursive: true, withFileTypes: true })) {
      if (!file.isFile()) continue;
      const code = readFileSync(join(file.parentPath, file.name), 'utf8');
      const count = code.replaceAll(/^\s*(\/?\*|\/\/|--).*$/gm, '').match(writing)?.length;
      if (count) found[file.name] = (found[file.name] ?? 0) + count;
    }
  }
  const counts = Object.entries(clauses).map(([file, { length }]) => [file, length]);
  expect(found).toEqual(Object.fromEntries(counts));
  const covered = [...writes.map(([method]) => method), 'migration', 'trigger'];
  expect(covered).toEqual(expect.arrayContaining(Object.values(clauses).flat()));
});
