import { hash } from 'node:crypto';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import pg from 'pg';
import { emptyCell, seenOf, write } from '../../src/replication/causality/cell.ts';
import { digestOf, storedBytes } from '../../src/replication/causality/cell-codec.ts';
import { emptyCatalog, indexLimits } from '../../src/replication/indexing/definition.ts';
import { positionOf } from '../../src/replication/indexing/terms.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { postgresGossipTable } from '../../src/replication/replica/postgres/postgres-gossip-table.ts';
import { IndexNotReadyError, StaleIndexesError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { eventually, openReplica } from '../support/store.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';

let cluster, postgres;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  postgres = openReplica(cluster.replicas[0], { writeConnections: 4 });
  await postgres.ping(inTime());
});
afterAll(async () => {
  await postgres.close();
  await cluster.stop();
});

let replica, keyspace;
let counter = 0;
const useNewKeyspace = () => (keyspace = { tenant: 't', storageName: `k${(counter += 1)}` });
beforeEach(() => void useNewKeyspace());

const inTime = (ms = 20_000) => ({ deadlineMs: systemClock.monotonicMs() + ms });
const ref = (key) => ({ ...keyspace, key });
const termsAt = (version, ...terms) => ({ version, terms });
const longTerms = Array.from({ length: 20 }, (_, n) => `1:${n}`.padEnd(2_000, 'x'));
const read = (key) => replica.read(ref(key), inTime());

function next(
  cell = emptyCell,
  value = `"${counter}"`,
  dot = { actor: 'a', counter: counter + 1 },
) {
  counter += 1;
  return write(cell, seenOf(cell), { dot, writeId: `w${counter}`, writtenAtUs: counter, value });
}

async function put(key, terms, { value, ...request } = {}) {
  const { cell: before, digest: expected } = await read(key);
  const cell = next(before, value);
  const result = await replica.swap(
    ref(key),
    { expected, next: cell, terms, ...request },
    inTime(),
  );
  expect(result).toEqual({ status: 'swapped' });
  return cell;
}

/** Overwrites an existing cell with a Paxos accept, which has its own statements in Postgres. */
function accept(key, before, terms) {
  const cell = next(before, '1', { actor: 'pi', counter: 4_096 * counter + 1 });
  const request = {
    expected: digestOf(before),
    next: cell,
    acceptedBy: replica.incarnation,
    terms,
  };
  return replica.swap(ref(key), request, inTime());
}

const keep = (key, stamp, terms) =>
  replica.keepNewest(ref(key), { cell: next(), stamp, terms }, inTime());

const catalogAt = (version, ids = ['1']) => ({
  ...{ version, merges: false },
  indexes: ids.map((id) => ({ id, name: `index-${id}`, fields: ['/a'] })),
});
const install = (version, ids) =>
  replica.installIndexes(keyspace, catalogAt(version, ids), inTime());
const state = () => replica.readIndexes(keyspace, inTime());
const readTerms = (request) =>
  replica.readTerms({ ...keyspace, after: '', limit: 100, bytes: 1e6, ...request }, inTime());
const writeTerms = (batch) =>
  replica.writeTerms(
    { ...keyspace, version: 1, after: '', upTo: undefined, scanned: 0, rows: [], ...batch },
    inTime(),
  );
const rowOf = (key, cell, ...terms) => ({ key, digest: digestOf(cell), terms });

/** Installs a catalog and declares it ready without a backfill. */
async function build(version = 1, ids = ['1']) {
  await install(version, ids);
  expect(await writeTerms({ version })).toBe(true);
}

const scanOf = (request) => ({
  ...keyspace,
  index: '1',
  reverse: false,
  limit: 5_000,
  bytes: 1e9,
  ...request,
});
const scan = (request) => replica.scan(scanOf(request), inTime());
const positions = async (request) => (await scan(request)).cells.map(({ key }) => key);
/** Returns the entries as "term key". */
const entries = async (request) =>
  (await positions(request)).map((at) => at.replace('\u0001', ' '));
const count = (request) =>
  replica.countEntries({ ...keyspace, from: '', to: '~', limit: 5_000, ...request }, inTime());

/** Returns the removed terms of each of the key's log rows. */
async function removedTermsOf(key) {
  const isOwn = (one) => one.key === key && one.storageName === keyspace.storageName;
  if (replica !== postgres)
    return replica.changes.filter((one) => isOwn(one.ref)).map((one) => one.removedTerms);
  const times = { clock: systemClock, connectMs: 10_000, queryTimeoutMs: 20_000 };
  const log = await postgresChangeSource({ ...cluster.replicas[0], ...times }).open({
    onLost() {},
  });
  const { position } = await log.since(600_000);
  const page = await log.read(position, { ranges: [{ ...keyspace, from: '' }], wanted: isOwn });
  log.close();
  return page.changes.map((one) => one.removedTerms);
}

describe.each(['memory', 'Postgres'])('indexes in %s', (kind) => {
  beforeAll(() => {
    const options = { id: 'replica-1', incarnation: 'only-one', clock: systemClock };
    replica = kind === 'memory' ? new MemoryReplica(options) : postgres;
  });

  test.each([
    ['a swap', (key, terms) => put(key, terms)],
    ['an accept', async (key, terms) => accept(key, (await read(key)).cell, terms)],
    ['a last-write-wins write', (key, terms) => keep(key, String(1e9 + counter), terms)],
  ])('the log has the terms that %s removes', async (_name, store) => {
    const overflow = '1!TOO_MANY_ELEMENTS';
    const steps = [
      [['1:a', '1:b!TOO'], undefined],
      [['1:a', '1:b!TOO'], undefined],
      [['1:a', '1:b!TOO', '1:c'], undefined],
      [['1:b!TOO'], ['1:a', '1:c']],
      [[overflow], ['1:b!TOO']],
      [[overflow], [overflow]],
      [[], [overflow]],
    ];
    await build();
    // The other key shares the statement, and removes nothing.
    for (const [terms] of steps)
      await Promise.all([store('a', termsAt(1, ...terms)), store('b', termsAt(1, '1:a'))]);
    expect(await removedTermsOf('a')).toEqual(steps.map(([, removed]) => removed));
    expect(await removedTermsOf('b')).toEqual(steps.map(() => undefined));
  });

  test.each([
    [{ transaction: 'tx1' }, ['1:a']],
    [{}, ['1:a', '?']],
  ])('the log marks the terms that may be those of a dropped intent: %j', async (last, removed) => {
    const intent = { transaction: 'tx1', attemptUs: 1, gateway: 'g', startedUs: 1, deadlineMs: 1 };
    await build();
    for (const [members, ...terms] of [
      [{ intent }, '1:a', '1:b'],
      [last, '1:b'],
    ]) {
      const { context, siblings } = next(emptyCell, '1', {
        actor: 'pi',
        counter: 4_096 * counter + 1,
      });
      await put('a', termsAt(1, ...terms), {
        next: { context, siblings: [{ ...siblings[0], ...members }] },
      });
    }
    expect(await removedTermsOf('a')).toEqual([undefined, removed]);
  });

  describe('a distinct scan', () => {
    const distinct = { prefix: '1:c', window: 100 };
    const range = { from: '1:c', to: '1:d', distinct };

    test.each([
      [{}, 'c1 a,c2 s,c3 b', 'exhausted'],
      [{ reverse: true }, 'c6 s,c3 b,c1 a', 'exhausted'],
      [{ from: '1:c3' }, 'c3 b,c4 s', 'exhausted'],
      [{ from: '1:c3', reverse: true }, 'c6 s,c3 b', 'exhausted'],
      [{ window: 3 }, 'c1 a,c2 s,c3 a', 'window'],
      [{ window: 2, reverse: true }, 'cé a', 'window'],
      [{ window: 3, limit: 2 }, 'c1 a,c2 s', 'cut'],
      [{ window: 3, bytes: 1 }, 'c1 a', 'cut'],
    ])('with %j lists %s', async ({ window = 100, ...changes }, expected, end) => {
      await build();
      await put('a', termsAt(1, '1:b', '1:c1', '1:c3', '1:cé', '1:d'));
      await put('b', termsAt(1, '1:c3', '1:cé'));
      const version = { dot: { actor: 'b', counter: 1 }, writeId: 'b', writtenAtUs: 1, value: '1' };
      const conflict = write(next(), seenOf(emptyCell), version);
      await put('s', termsAt(1, '1:c2', '1:c4', '1:c6'), { next: conflict });
      const request = { ...range, ...changes, distinct: { ...distinct, window }, summed: true };
      expect((await entries(request)).join().replaceAll('1:', '')).toBe(expected);
      const { exhausted, endsWindow = false, sum } = await scan(request);
      expect([exhausted, endsWindow]).toEqual([end === 'exhausted', end === 'window']);
      expect(await replica.pageDigest(scanOf(request), inTime())).toEqual(sum);
    });

    test('gets past large cells that it leaves out', async () => {
      await build();
      const value = JSON.stringify('x'.repeat(900_000));
      for (let n = 0; n < 20; n++) await put(`k${n}`, termsAt(1, '1:c1', '1:c2'), { value });
      await put('z', termsAt(1, '1:c3'));
      const { cells, exhausted } = await scan({ ...range, from: '1:c2' });
      expect([cells.length, exhausted]).toEqual([1, kind === 'memory']);
      expect(await entries({ ...range, from: cells[0].key })).toEqual(['1:c3 z']);
    });
  });

  describe('the catalog', () => {
    test('is empty until one is installed, and never goes back', async () => {
      expect(await state()).toEqual({ catalog: emptyCatalog, ready: [], backfill: undefined });
      await Promise.all([put('a'), put('b'), replica.prepare(ref('absent'), 4_097, inTime())]);
      const backfill = { after: '', scanned: 0, total: 2 };
      expect(await install(2)).toEqual({ catalog: catalogAt(2), ready: [], backfill });
      await writeTerms({ version: 2, upTo: 'a', scanned: 1 });
      const advanced = {
        catalog: catalogAt(2),
        ready: [],
        backfill: { after: 'a', scanned: 1, total: 2 },
      };
      for (const version of [2, 1]) expect(await install(version, ['9'])).toEqual(advanced);
      expect(await state()).toEqual(advanced);
    });

    test('keeps the remaining indexes ready, and restarts the backfill', async () => {
      await build(1, ['1', '2']);
      expect(await state()).toMatchObject({ ready: ['1', '2'], backfill: undefined });
      expect(await install(2, ['2', '3'])).toMatchObject({ ready: ['2'], backfill: { after: '' } });
      const results = await Promise.allSettled(['1', '2', '3'].map((index) => scan({ index })));
      expect(results.map(({ reason }) => reason?.name)).toEqual([
        'IndexNotReadyError',
        undefined,
        'IndexNotReadyError',
      ]);
      await expect(replica.pageDigest(scanOf({ index: '3' }), inTime())).rejects.toThrow(
        IndexNotReadyError,
      );
      expect(await install(3, [])).toMatchObject({ ready: [] });
    });

    test('applies to every page of a call, and to no other call of the statement', async () => {
      await build(1, ['1', '2']);
      for (const key of 'abc') await put(key, termsAt(1, `1:${key}`, `2:${key}`));
      await put('long', termsAt(1, '2!TOO_MANY_ELEMENTS'));
      const scansOf = (index) =>
        [...'abcd'].map((from) =>
          scanOf({ index, from: `${index}:${from}`, limit: 2, summed: true, expected: 100 }),
        );
      for (const [one, many] of [
        ['scan', 'scanMany'],
        ['pageDigest', 'pageDigests'],
      ]) {
        const calls = ['1', '2', '3'].map(scansOf);
        const alone = await Promise.allSettled(
          calls.map((scans) =>
            Promise.all(scans.map((request) => replica[one](request, inTime()))),
          ),
        );
        const together = await Promise.allSettled(
          calls.map((scans) => replica[many](scans, inTime())),
        );
        expect(together).toEqual(alone);
        expect(together.map(({ value, reason }) => reason?.name ?? value[3].hasOverflow)).toEqual([
          undefined,
          true,
          'IndexNotReadyError',
        ]);
      }
    });

    test('is deleted with its keyspace, along with the entries', async () => {
      await build();
      await put('a', termsAt(1, '1:x'));
      const other = keyspace;
      useNewKeyspace();
      await build();
      const many = Array.from({ length: 300 }, (_, n) => `1:${String(n).padStart(1_000, '0')}`);
      for (const key of ['a', 'b']) await put(key, termsAt(1, ...many));
      await replica.deleteKeyspace(keyspace, inTime());
      expect([await count(), (await state()).catalog]).toEqual([0, emptyCatalog]);
      await expect(scan()).rejects.toThrow(IndexNotReadyError);
      expect(await entries(other)).toEqual(['1:x a']);
    });
  });

  describe('entries', () => {
    beforeEach(() => build());

    test('follow swaps, unless the swap loses', async () => {
      await put('a', termsAt(1, '1:x', '1:y'));
      await put('a', termsAt(1, '1:y', '1:z'));
      await replica.swap(
        ref('a'),
        { expected: 0n, next: next(), terms: termsAt(1, '1:lost') },
        inTime(),
      );
      expect(await entries()).toEqual(['1:y a', '1:z a']);
      await put('a', termsAt(1));
      expect(await entries()).toEqual([]);
    });

    test.each([[['a']], [['a', 'b']]])('follow accepts of %j', async (keys) => {
      const cells = await Promise.all(keys.map((key) => put(key, termsAt(1, '1:old'))));
      await Promise.all(keys.map((key, n) => accept(key, cells[n], termsAt(1, '1:new'))));
      expect(await entries()).toEqual(keys.map((key) => `1:new ${key}`));
    });

    test('follow the newest stamp', async () => {
      await keep('a', 's2', termsAt(1, '1:two'));
      await keep('a', 's1', termsAt(1, '1:one'));
      expect(await entries()).toEqual(['1:two a']);
      await Promise.all([5, 3, 4].map((n) => keep('a', `s${n}`, termsAt(1, `1:${n}`))));
      expect(await entries()).toEqual(['1:5 a']);
    });

    test('are removed when the cell is retired, and return with the next write', async () => {
      const dead = await put('a', termsAt(1, '1:x'), { value: null });
      await put('b', termsAt(1, '1:x'));
      await put('b', termsAt(1, '1:x'), { value: null, retires: true });
      expect(await entries()).toEqual(['1:x a']);
      await replica.retire({ ref: ref('a'), digest: digestOf(dead), hasExpired: false }, inTime());
      expect(await entries()).toEqual([]);
      await put('a', termsAt(1, '1:x'));
      expect(await entries()).toEqual(['1:x a']);
    });

    test.each([false, true])('are removed by collect (handed over: %s)', async (isHandedOver) => {
      const cell = await put('a', termsAt(1, '1:x'));
      await replica.collect(ref('a'), 1n, { ...inTime(), isHandedOver });
      expect(await count()).toBe(1);
      await replica.collect(ref('a'), digestOf(cell), { ...inTime(), isHandedOver });
      expect(await count()).toBe(0);
    });

    test('are added for the rows that a copy stores', async () => {
      const cells = {};
      for (const key of ['held', 'absent', 'promised'])
        cells[key] = await put(key, termsAt(1, '1:source'), { value: `"${key}"` });
      const rows = await replica.copyOut(
        { ...keyspace, tokens: fullRing, limit: 9, bytes: 1e6 },
        inTime(),
      );
      expect(new Set(rows.decode().map(digestOf))).toEqual(
        new Set(Object.values(cells).map(digestOf)),
      );
      for (const key of ['absent', 'promised'])
        await replica.collect(ref(key), digestOf(cells[key]), inTime());
      await replica.prepare(ref('promised'), 4_097, inTime());
      const byRow = rows.decode().map(({ siblings }) => [`1:${JSON.parse(siblings[0].value)}`]);
      const copy = (terms) => replica.copyIn(rows, { ...inTime(), epoch: 1, terms });
      await expect(copy(undefined)).rejects.toThrow(StaleIndexesError);
      await expect(copy({ version: 2, byRow })).rejects.toThrow(StaleIndexesError);
      expect(await copy({ version: 1, byRow })).toBe(2);
      expect(await entries()).toEqual(['1:absent absent', '1:promised promised', '1:source held']);
    });

    test('are kept if UTF-16 would order their terms differently', async () => {
      await put('a', termsAt(1, '1:\u{10000}', '1:\uffff'));
      await put('a', termsAt(1, '1:\uffff'));
      expect(await entries()).toEqual(['1:\uffff a']);
    });

    test('equal the last terms of each key, in byte order', async () => {
      // U+FFFF and U+10000 sort differently in UTF-8 and UTF-16.
      const text = fc.string({
        unit: fc.constantFrom(...'aB"\\\u0002\u001e\uffff\u{10000}'),
        maxLength: 2,
      });
      const key = fc.constantFrom('k', 'k\u0001', '\u0001é"', '\u{10000}');
      const writes = fc.array(fc.tuple(key, fc.uniqueArray(text, { maxLength: 6 })), {
        minLength: 4,
      });
      const property = fc.asyncProperty(writes, async (sequence) => {
        useNewKeyspace();
        await build();
        for (const [name, texts] of sequence)
          await put(name, termsAt(1, ...texts.map((one) => `1:${one}`).sort()));
        const expected = [...new Map(sequence)].flatMap(([name, texts]) =>
          texts.map((one) => positionOf(`1:${one}`, name)),
        );
        expect(await positions()).toEqual(expected.sort(compareKeys));
        for (const { terms } of (await readTerms()).rows) expect(terms).toEqual(terms.toSorted());
      });
      await fc.assert(property, { seed: 1, numRuns: 15 });
    });

    test('fit with the longest term, key and names', async () => {
      // Hashes do not compress, so the b-tree has to hold every byte.
      const noise = (seed, length) =>
        Array.from({ length: 16 }, (_, n) => hash('sha512', `${seed}${n}`, 'base64url'))
          .join('')
          .slice(0, length);
      const generation = `@${Number.MAX_SAFE_INTEGER}`;
      keyspace = { tenant: noise('t', 63) + generation, storageName: noise('s', 63) + generation };
      const index = noise('i', 36);
      await build(1, [index]);
      const [term, key] = [`${index}:${noise('v', indexLimits.termBytes)}`, noise('k', 1_024)];
      await put(key, termsAt(1, term));
      expect(await positions({ index })).toEqual([positionOf(term, key)]);
    });
  });

  describe('a scan', () => {
    let cells;
    beforeEach(async () => {
      await build(1, ['1', '12']);
      cells = {
        a: await put('a', termsAt(1, '12:x', '1:x', '1:z')),
        b: await put('b', termsAt(1, '1!LIST', '1:y')),
      };
    });

    test('returns the entries of one index with their cells, in both directions', async () => {
      const all = ['1!LIST b', '1:x a', '1:y b', '1:z a'];
      expect(await entries()).toEqual(all);
      expect(await entries({ reverse: true, from: '', to: '~' })).toEqual(all.toReversed());
      expect(await entries({ index: '12' })).toEqual(['12:x a']);
      expect(await entries({ from: positionOf('1:x', 'a'), to: positionOf('1:z', 'a') })).toEqual([
        '1:x a',
        '1:y b',
      ]);
      const page = await scan({ from: '1:y' });
      expect(page.cells.map(({ stored }) => stored)).toEqual([await read('b'), await read('a')]);
    });

    test('stops at its row and byte limits', async () => {
      const sizeOf = async (request) => {
        const page = await scan(request);
        return [page.cells.length, page.exhausted];
      };
      expect(await sizeOf({ limit: 5 })).toEqual([4, true]);
      expect(await sizeOf({ limit: 4 })).toEqual([4, false]);
      expect(await sizeOf({ bytes: 1 })).toEqual([1, false]);
      expect(await sizeOf({ bytes: storedBytes(cells.a) + storedBytes(cells.b) })).toEqual([
        2,
        false,
      ]);
    });

    test('has a digest that changes with a position or a cell', async () => {
      const digest = () => replica.pageDigest(scanOf(), inTime());
      const first = await digest();
      expect((await scan({ summed: true })).sum).toEqual(first);
      const cell = await put('b', termsAt(1, '1!LIST', '1:y'));
      const second = await digest();
      await replica.swap(
        ref('b'),
        { expected: digestOf(cell), next: cell, terms: termsAt(1, '1!LIST', '1:yy') },
        inTime(),
      );
      expect(new Set([first, second, await digest()].map(({ sum }) => sum)).size).toBe(3);
    });

    test.each(['TOO_LONG', 'TOO_MANY_ELEMENTS', 'INVALID_STRING'])(
      'says whether its index has an overflow entry, also outside its bounds: %s',
      async (reason) => {
        const request = { from: '1:y', to: '1:z' };
        const flags = async () => {
          const digest = await replica.pageDigest(scanOf(request), inTime());
          return [(await scan(request)).hasOverflow, digest.hasOverflow];
        };
        await put('c', termsAt(1, '1!NOT_A_LIST', '1!OBJECT', `12!${reason}`));
        expect(await flags()).toEqual([undefined, undefined]);
        await put('d', termsAt(1, `1!${reason}`));
        expect(await flags()).toEqual([true, true]);
      },
    );

    test('of an unready index does not fail the others in its batch', async () => {
      const results = await Promise.allSettled(
        ['12', '7', '1'].map((index) => entries({ index, expected: 100, from: '12', to: '1:' })),
      );
      expect(results.map(({ value, reason }) => value ?? reason.name)).toEqual([
        ['12:x a'],
        'IndexNotReadyError',
        [],
      ]);
    });

    test('can be replaced by a count, up to a limit', async () => {
      expect(await count({ from: '1:x', to: positionOf('1:z', 'a') })).toBe(2);
      expect([await count(), await count({ limit: 3 })]).toEqual([5, 3]);
    });
  });

  describe('the version fence', () => {
    const writes = {
      insert: (key, _, terms) =>
        replica.swap(ref(`${key}+`), { expected: 0n, next: next(), terms }, inTime()),
      swap: (key, cell, terms) =>
        replica.swap(ref(key), { expected: digestOf(cell), next: next(cell), terms }, inTime()),
      accept,
      'keepNewest of a new key': (key, _, terms) => keep(`${key}+`, 's', terms),
      keepNewest: (key, _, terms) => keep(key, 's', terms),
    };

    test.each(Object.keys(writes))(
      'rejects a stale %s, but not the rest of its batch',
      async (name) => {
        const sent = [undefined, termsAt(1, '1:old'), termsAt(2, '1:current'), termsAt(3, '1:new')];
        const cells = await Promise.all(sent.map((_, n) => put(`k${n}`)));
        const unindexed = keyspace;
        useNewKeyspace();
        const before = await Promise.all(sent.map((_, n) => put(`k${n}`)));
        await build(2);
        const indexed = keyspace;
        const calls = sent.map((terms, n) => writes[name](`k${n}`, before[n], terms));
        keyspace = unindexed;
        calls.push(writes[name]('k0', cells[0], undefined), writes[name]('k1', cells[1], sent[2]));
        keyspace = indexed;
        const results = await Promise.allSettled(calls);
        expect(results.map(({ reason }) => reason instanceof StaleIndexesError)).toEqual([
          true,
          true,
          false,
          true,
          false,
          true,
        ]);
        expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(2);
        expect(await entries()).toEqual([expect.stringMatching(/^1:current k2/)]);
        const unchanged = new Set(before.map(digestOf));
        const { rows } = await readTerms();
        expect(rows.filter(({ digest }) => !unchanged.has(digest))).toHaveLength(1);
      },
    );

    test('does not let a stale write with a newer stamp fail a current one', async () => {
      await build(2);
      const results = await Promise.allSettled([
        keep('a', 's1', termsAt(2, '1:current')),
        keep('a', 's2', termsAt(1, '1:old')),
      ]);
      expect(results).toMatchObject([
        { value: { stored: true } },
        { reason: { name: 'StaleIndexesError' } },
      ]);
      expect(await entries()).toEqual(['1:current a']);
    });
  });

  describe('a backfill', () => {
    test('reads pages of listed cells with their terms', async () => {
      const a = await put('a');
      await put('retired', undefined, { value: null, retires: true });
      await replica.prepare(ref('absent'), 4_097, inTime());
      await install(1);
      const b = await put('b', termsAt(1, '1:x', '1:y'));
      const page = await readTerms();
      expect({ ...page, rows: page.rows.map((row) => ({ ...row, cell: row.cell })) }).toEqual({
        rows: [
          { ...rowOf('a', a), cell: (await read('a')).cell },
          { ...rowOf('b', b, '1:x', '1:y'), cell: (await read('b')).cell },
        ],
        exhausted: true,
        incarnation: replica.incarnation,
      });
      for (const request of [
        { limit: 1 },
        { bytes: 1 },
        { bytes: storedBytes(a) + storedBytes(b) },
      ])
        expect(await readTerms(request)).toMatchObject({ rows: [{ key: 'a' }], exhausted: false });
      expect(await readTerms({ after: 'a', bytes: 1 })).toMatchObject({
        rows: [{ key: 'b' }],
        exhausted: true,
      });
      expect(await readTerms({ after: 'b' })).toMatchObject({ rows: [], exhausted: true });
    });

    test('skips rows that were rewritten, retired or collected, and logs nothing', async () => {
      const rows = [];
      for (const key of ['kept', 'rewritten', 'retired', 'collected'])
        rows.push(
          rowOf(
            key,
            await put(key, undefined, key === 'retired' ? { value: null } : {}),
            '1:filled',
          ),
        );
      await install(1);
      await put('rewritten', termsAt(1, '1:written'));
      await replica.retire(
        { ref: ref('retired'), digest: rows[2].digest, hasExpired: false },
        inTime(),
      );
      await replica.collect(ref('collected'), rows[3].digest, inTime());
      const logged = async () =>
        replica.changes?.length ?? (await cluster.query('replica-1', 'select from changes')).length;
      const before = [await logged(), await read('kept')];
      expect(await writeTerms({ rows })).toBe(true);
      expect(await entries()).toEqual(['1:filled kept', '1:written rewritten']);
      expect([await logged(), await read('kept')]).toEqual(before);
      expect((await read('collected')).digest).toBe(0n);
    });

    test('does not lose a row to the trimming of its records', async () => {
      const trimmed = next();
      const outcomes = new Map([['w', { fingerprint: 'f', applied: true, atUs: 1 }]]);
      const cell = { ...trimmed, outcomes };
      await replica.swap(ref('a'), { expected: 0n, next: cell }, inTime());
      const trim = () =>
        replica.trimRecords(ref('a'), { expected: digestOf(cell), next: trimmed }, inTime());
      await install(1);
      await trim();
      await writeTerms({ rows: [rowOf('a', cell, '1:x')] });
      expect([await trim(), await entries()]).toEqual([true, ['1:x a']]);
    });

    test('writes nothing unless the incarnation, catalog and position are as expected', async () => {
      const rows = [rowOf('a', await put('a'), '1:x')];
      expect(await writeTerms({ rows })).toBe(false);
      await install(1);
      for (const wrong of [{ version: 2 }, { after: 'a' }, { incarnation: 'another' }])
        expect(await writeTerms({ rows, ...wrong })).toBe(false);
      expect([await count(), (await state()).backfill.after]).toEqual([0, '']);
      const page = { rows, upTo: 'a', scanned: 1, incarnation: replica.incarnation };
      expect((await Promise.all([writeTerms(page), writeTerms(page)])).sort()).toEqual([
        false,
        true,
      ]);
      expect(await state()).toMatchObject({ ready: [], backfill: { after: 'a', scanned: 1 } });
      expect([await writeTerms({ after: 'a' }), await writeTerms({ after: 'a' })]).toEqual([
        true,
        false,
      ]);
      expect(await entries()).toEqual(['1:x a']);
    });

    test('clears the entries of a dropped index', async () => {
      await build(1, ['1', '2']);
      const cell = await put('a', termsAt(1, '1:x', '2:x'));
      await install(2, ['1']);
      await writeTerms({ version: 2, rows: [rowOf('a', cell, '1:x')] });
      expect([await count(), await entries()]).toEqual([1, ['1:x a']]);
    });
  });
});

test('a memory replica saves, restores and wipes its indexes with its cells', async () => {
  replica = new MemoryReplica({ id: 'replica-1', incarnation: 'first', clock: systemClock });
  await build();
  await put('a', termsAt(1, '1:saved'));
  const saved = replica.save();
  await install(2, []);
  await put('a', termsAt(2));
  replica.restore(saved);
  expect(await entries()).toEqual(['1:saved a']);
  replica.wipe('second');
  expect([await count(), (await state()).catalog]).toEqual([0, emptyCatalog]);
});

describe('indexes in Postgres only', () => {
  let session;
  beforeEach(async () => {
    replica = postgres;
    session = new pg.Client({ connectionString: cluster.url('replica-1') });
    await session.connect();
  });
  afterEach(() => session.end());

  test.each([
    [
      'retire',
      (key, digest) => replica.retire({ ref: ref(key), digest, hasExpired: false }, inTime()),
    ],
    [
      'collect',
      (key, digest) => replica.collect(ref(key), digest, { ...inTime(), isHandedOver: true }),
    ],
  ])('%s spreads rows with many entries over several statements', async (_, remove) => {
    await build();
    const terms = Array.from({ length: 220 }, (__, n) => `1:${n}`.padEnd(500, 'x'));
    const rows = [];
    for (const key of 'abcdefgh')
      rows.push([key, digestOf(await put(key, termsAt(1, ...terms), { value: null }))]);
    expect(await Promise.all(rows.map((row) => remove(...row)))).not.toContain(false);
    expect(await count()).toBe(0);
    const sql =
      'select count(*)::int as size from cells where keyspace = $1 group by xmin::text order by 1 desc';
    expect((await session.query(sql, [keyspace.storageName])).rows[0].size).toBeLessThanOrEqual(2);
  });

  describe.each([
    [
      'swap',
      (key, before, terms) =>
        replica.swap(ref(key), { expected: digestOf(before), next: next(before), terms }, inTime()),
    ],
    ['accept', accept],
    ['keepNewest', (key, _, terms) => keep(key, 'z', terms)],
  ])('%s', (_, overwrite) => {
    test.each([
      ['removes few entries shares one statement', longTerms.slice(1), ['abcdef']],
      ['removes many entries follows the others in small batches', [], ['cf', 'ab', 'de']],
    ])('that %s', async (__, kept, statements) => {
      await build();
      const rows = [];
      for (const key of 'abcdef') {
        const [before, after] = 'cf'.includes(key) ? [['1:a'], []] : [longTerms, kept];
        rows.push([key, await put(key, termsAt(1, ...before)), termsAt(1, ...after)]);
      }
      for (const reply of await Promise.all(rows.map((row) => overwrite(...row))))
        expect([{ status: 'swapped' }, { stored: true }]).toContainEqual(reply);
      expect(await count()).toBe(4 * kept.length);
      const written = await sql(
        `select string_agg(key, '' order by key) as keys from cells where keyspace = $1 group by xmin::text`,
      );
      expect(written.map(({ keys }) => keys).sort()).toEqual(statements.toSorted());
    });
  });

  test('a write is not acknowledged on behalf of a newer one that was postponed', async () => {
    await build();
    await keep('a', 'b', termsAt(1, ...longTerms));
    expect(await keep('a', 'a', termsAt(1))).toEqual({ stored: false });
    const [older, newer] = await Promise.all(
      ['c', 'd'].map((stamp) => keep('a', stamp, termsAt(1))),
    );
    expect([older, newer]).toEqual([{ stored: false, by: expect.anything() }, { stored: true }]);
    expect(await count()).toBe(0);
  });

  test('an entry without a cell does not end a distinct scan', async () => {
    await build();
    await put('a', termsAt(1, '1:c1', '1:c3'));
    await session.query("insert into index_entries values ('t', $1, $2)", [
      keyspace.storageName,
      positionOf('1:c2', 'lost'),
    ]);
    const request = { from: '1:c', to: '1:d', distinct: { prefix: '1:c', window: 2 } };
    expect(await entries(request)).toEqual(['1:c1 a', '1:c3 a']);
  });

  test('a count passes an entry without a cell, and finds keys that contain the separator', async () => {
    await build();
    for (const key of ['a', 'a\u0001', 'a\u0001é', 'c']) await put(key, termsAt(1, '1:c'));
    await sql(`insert into index_entries values ('t', $1, '${positionOf('1:c', 'b')}')`);
    const terms = { indexes: ['1'], ranges: [{ from: '1:c', to: '1:d' }], doubtful: [] };
    const request = {
      terms,
      limit: 4,
      maxEntries: 9,
      nowMs: 1,
      except: [],
      bucketing: { arcs: 1 },
    };
    expect(await replica.countRows({ ...keyspace, ...request }, inTime())).toMatchObject({
      tallies: [{ count: 3 }],
      stoppedAt: 'b',
    });
  });

  const sql = (text) => cluster.query('replica-1', text, [keyspace.storageName]);
  /** Runs a statement in a transaction that stays open. */
  async function hold(text) {
    await session.query('begin');
    await session.query(text, [keyspace.storageName]);
  }
  const untilBlocked = () =>
    eventually(async () => {
      const waiting = `select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'`;
      expect(await cluster.query('replica-1', waiting)).toHaveLength(1);
    });

  test('installIndexes waits for a write that passed the fence and is blocked on a row lock', async () => {
    await put('a');
    await hold('select from cells where keyspace = $1 for update');
    const writing = put('a');
    await untilBlocked();
    // The second call finds the catalog installed, and must still wait.
    for (let call = 0; call < 2; call += 1) {
      await expect(replica.installIndexes(keyspace, catalogAt(1), inTime(500))).rejects.toThrow(
        /timed out/,
      );
      await eventually(async () => expect((await state()).catalog.version).toBe(1));
    }
    const reading = install(1).then(() => readTerms());
    await session.query('commit');
    expect((await reading).rows).toMatchObject([{ digest: digestOf(await writing) }]);
  });

  test.each([
    ['a prepare, and still fills the row', 'promised = 4097', '1:filled a'],
    ['a write, and keeps its terms', `digest = 7, terms = '1:written'`, '1:written a'],
  ])('writeTerms waits for %s', async (_, change, entry) => {
    const rows = [rowOf('a', await put('a'), '1:filled')];
    await install(1);
    await hold(`update cells set ${change} where keyspace = $1`);
    const filling = writeTerms({ rows });
    await untilBlocked();
    await session.query('commit');
    expect(await filling).toBe(true);
    expect(await entries()).toEqual([entry]);
  });

  test('writeTerms that waits for a newer catalog writes nothing', async () => {
    const rows = [rowOf('a', await put('a'), '1:filled')];
    await install(1);
    await hold('update index_catalogs set version = 2 where keyspace = $1');
    const filling = writeTerms({ rows });
    await untilBlocked();
    await session.query('commit');
    expect([await filling, await count(), (await state()).ready]).toEqual([false, 0, []]);
  });

  test.each([
    ['updated', `update cells set stamp = 's2', terms = '1:rival' where keyspace = $1`],
    [
      'inserted',
      `insert into cells (tenant, keyspace, key, siblings, context, digest, stamp, terms)
       values ('t', $1, 'a', '[]', '{}', 7, 's2', '1:rival')`,
    ],
  ])('keepNewest replaces the entries of a row that was %s while it waited', async (how, rival) => {
    await build();
    if (how === 'updated') await keep('a', 's1', termsAt(1, '1:first'));
    await hold(rival);
    const keeping = keep('a', 's3', termsAt(1, '1:first', '1:last'));
    await untilBlocked();
    await session.query('commit');
    expect(await keeping).toEqual({ stored: true });
    expect(await entries()).toEqual(['1:first a', '1:last a']);
  });

  test('readTerms leaves out a term whose entry was lost', async () => {
    await build();
    await put('a', termsAt(1, '1:x', '1:y'));
    await sql(`delete from index_entries where keyspace = $1 and position like '1:x%'`);
    expect((await readTerms()).rows).toMatchObject([{ terms: ['1:y'] }]);
  });

  test('the stored bytes of a tenant include its entries', async () => {
    keyspace = { ...keyspace, tenant: 'measured' };
    await build();
    const cell = await put('ké', termsAt(1));
    const { url } = cluster.replicas[0];
    const options = { id: 'replica-1', url, clock: systemClock, connectMs: 20_000 };
    const table = postgresGossipTable({ ...options, metrics: createMetrics() });
    const measure = async () =>
      (await table.sizes({ tenant: 'measured', limit: 9 }, inTime())).sizes[0].bytes;
    const before = await measure();
    const terms = termsAt(1, '1:x', '1:é');
    await replica.swap(ref('ké'), { expected: digestOf(cell), next: cell, terms }, inTime());
    const after = await measure().finally(() => table.close());
    expect(after - before).toBe(Buffer.byteLength('1:x ké' + '1:é ké'));
  });

  test.each([1, 3, 20])(
    'a batch in which one of %i writes removes a term does not search its log rows for each',
    async (step) => {
      await build();
      const keys = Array.from({ length: 256 }, (_, n) => String(n));
      await Promise.all(keys.map((key) => put(key, termsAt(1, `1:${key}`))));
      await session.query(
        'begin; set local enable_seqscan = off; set local enable_indexscan = on; set local plan_cache_mode = force_generic_plan',
      );
      const fetched = async () => {
        const { rows } = await session.query(
          `select seq_tup_read + idx_tup_fetch as n from pg_stat_xact_user_tables where relname = 'changes'`,
        );
        return Number(rows[0].n);
      };
      const inSession = async (text) => (await session.query(text, [keyspace.storageName])).rows;
      const before = await fetched();
      await inSession(`with written as (
        update cells set digest = ~digest, terms = case when key::int % ${step} <> 0 then terms end where keyspace = $1 returning *)
      insert into changes (tenant, keyspace, key, siblings, context) select tenant, keyspace, key, siblings, context from written`);
      const searched = (await fetched()) - before;
      const logged = await inSession(
        'select key, removed_terms from changes where keyspace = $1 and removed_terms is not null order by key::int',
      );
      await session.query('rollback');
      expect(logged).toEqual(
        keys.filter((key) => key % step === 0).map((key) => ({ key, removed_terms: `1:${key}` })),
      );
      expect(searched).toBeLessThan(20 * keys.length);
    },
  );

  test('a write changes only the entries that differ, and its update is HOT', async () => {
    await session.query('truncate cells, index_entries');
    await build();
    const versions = () =>
      sql('select xmin::text, ctid::text from index_entries where keyspace = $1 order by position');
    await put('a', termsAt(1, '1:x', '1:y'));
    const before = await versions();
    await put('a', termsAt(1, '1:x', '1:y'));
    expect(await versions()).toEqual(before);
    // An update that is not HOT adds a pointer to the primary key, which a bitmap scan counts.
    const pointers = async () => {
      await session.query('set enable_seqscan = off; set enable_indexscan = off');
      const { rows } = await session.query(
        `explain (analyze, format json) select siblings from cells where tenant = 't'`,
      );
      return rows[0]['QUERY PLAN'][0].Plan.Plans[0]['Actual Rows'];
    };
    await put('a', termsAt(1, '1:x', '1:z'));
    const [x, z] = await versions();
    expect(x).toEqual(before[0]);
    expect(z).not.toEqual(before[1]);
    expect(await pointers()).toBe(1);
    await sql('update cells set token = token + 1 where keyspace = $1');
    expect(await pointers()).toBe(2);
  });

  test.each([
    ['the whole ring', 'true', 30_000],
    ['half of the partitions', 'token / 16777216 % 2 = 0', 15_000],
  ])('the total of a large keyspace is estimated on a replica with %s', async (_, isHeld, keys) => {
    await sql(`
      insert into cells (tenant, keyspace, key, siblings, context, digest, token)
      select 't', $1, 'key-' || n, '[]', '{}', 1, token
      from generate_series(1, 30000) n, lateral (select hashint8(n)::int8 + 2147483648 as token) t where ${isHeld}`);
    const { total } = (await install(1)).backfill;
    expect(total / keys).toBeCloseTo(1, 0.4);
  });
});
