import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { successorBallot, advanceBallot } from '../../src/replication/causality/ballot.ts';
import { digestOf, encodeCell, storedBytes } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  write,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import { lastWriteWins, createLwwCell } from '../../src/replication/causality/convergence.ts';
import { promiseGraceMs } from '../../src/replication/paxos/acceptor.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import {
  ReplicaError,
  SharedCells,
  type CellRef,
  type Replica,
  type ScanRequest,
} from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';
import { forReading } from '../../src/replication/causality/trimmed-cell.ts';

/** A replica, with access to its internals. */
interface Subject {
  readonly replica: Replica;
  /** Returns the change log of one keyspace, oldest first, as `key siblings`. */
  changes(keyspace: string): Promise<string[]>;
  /** Returns the number of transactions that wrote those changes. */
  batches(keyspace: string): Promise<number>;
  close(): Promise<void>;
}

const memory = async (): Promise<Subject> => {
  const replica = new MemoryReplica({
    id: 'replica-1',
    incarnation: 'only-one',
    clock: systemClock,
  });
  const changes = async (keyspace: string) =>
    replica.changes
      .filter(({ ref }) => ref.storageName === keyspace)
      .map(({ ref, cell }) => `${ref.key} ${encodeCell(cell).siblings}`);
  return { replica, changes, batches: async () => 1, close: () => replica.close() };
};

const postgres = async (): Promise<Subject> => {
  const cluster: TestCluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]!);
  const changes = async (keyspace: string) => {
    const sql = 'select key, siblings from changes where keyspace = $1 order by seq';
    const rows = await cluster.query<{ key: string; siblings: string }>('replica-1', sql, [
      keyspace,
    ]);
    return rows.map(({ key, siblings }) => `${key} ${siblings}`);
  };
  const batches = async (keyspace: string) => {
    const sql = 'select count(distinct xid)::int as batches from changes where keyspace = $1';
    const [row] = await cluster.query<{ batches: number }>('replica-1', sql, [keyspace]);
    return row!.batches;
  };
  const close = async () => {
    await replica.close();
    await cluster.stop();
  };
  return { replica, changes, batches, close };
};

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const late = () => ({ deadlineMs: systemClock.monotonicMs() - 1 });

let keyspaces = 0;
let counter = 0;

/** Returns the cell after a write that replaces all of its versions. */
function next(cell: Cell, value: string | null = `"${counter}"`): Cell {
  counter += 1;
  const version = {
    dot: { actor: 'a', counter },
    writeId: `w${counter}`,
    writtenAtUs: counter,
    value,
  };
  return write(cell, seenOf(cell), version);
}

/** Returns the cell with a consensus value at `ballot`. */
function withBallot(cell: Cell, ballot: number): Cell {
  const version = {
    dot: { actor: 'pi', counter: ballot },
    writeId: `b${ballot}`,
    writtenAtUs: ballot,
    value: '1',
  };
  return write(cell, seenOf(cell), version);
}

async function fault(work: Promise<unknown>): Promise<ReplicaError> {
  const error: unknown = await work.then(
    () => undefined,
    (caught: unknown) => caught,
  );
  if (error instanceof ReplicaError) return error;
  throw new Error(`expected a ReplicaError; got ${String(error)}`);
}

describe.each([
  ['in memory', memory],
  ['in Postgres', postgres],
])('a replica %s', (_, open) => {
  let subject: Subject;
  let replica: Replica;
  let storageName: string;

  beforeAll(async () => {
    subject = await open();
    replica = subject.replica;
    await replica.ping(inTime());
  });
  afterAll(() => subject.close());
  beforeEach(() => {
    storageName = `k${++keyspaces}`;
  });

  const ref = (key = 'key'): CellRef => ({ tenant: 't', storageName, key });
  const read = (key?: string) => replica.read(ref(key), inTime());
  const swap = (cell: Cell, expected: bigint, key?: string, more = {}) =>
    replica.swap(ref(key), { expected, next: cell, ...more }, inTime());

  describe('reading and swapping', () => {
    test('an absent key has no versions, digest 0 and no promise', async () => {
      expect(await read()).toEqual({ cell: emptyCell, digest: 0n, promised: 0 });
    });

    test('a swap with the expected digest replaces the cell', async () => {
      const first = next(emptyCell);
      expect(await swap(first, 0n)).toEqual({ status: 'swapped' });
      expect(await read()).toEqual({ cell: first, digest: digestOf(first), promised: 0 });
      const second = next(first, '{"a": 1}');
      expect(await swap(second, digestOf(first))).toEqual({ status: 'swapped' });
      expect((await read()).cell).toEqual(second);
    });

    test('a swap with another digest changes nothing and returns the stored cell', async () => {
      const first = next(emptyCell);
      await swap(first, 0n);
      const there = { cell: first, digest: digestOf(first), promised: 0 };
      expect(await swap(next(emptyCell), 0n)).toEqual({ status: 'mismatch', current: there });
      expect(await swap(next(emptyCell), 77n)).toEqual({ status: 'mismatch', current: there });
      expect(await read()).toEqual(there);
      const nothing = { cell: emptyCell, digest: 0n, promised: 0 };
      expect(await swap(first, 5n, 'absent')).toEqual({ status: 'mismatch', current: nothing });
      expect(await read('absent')).toEqual(nothing);
    });

    test('tenants and keyspaces are isolated even if their names concatenate alike', async () => {
      const cell = next(emptyCell);
      await replica.swap(
        { tenant: 'ab', storageName, key: 'c' },
        { expected: 0n, next: cell },
        inTime(),
      );
      expect((await replica.read({ tenant: 'a', storageName, key: 'bc' }, inTime())).digest).toBe(
        0n,
      );
      expect(
        (await replica.read({ tenant: 'ab', storageName: `${storageName}c`, key: '' }, inTime()))
          .digest,
      ).toBe(0n);
    });

    test('a mint for another incarnation is rejected and writes nothing', async () => {
      const refused = await fault(swap(next(emptyCell), 0n, 'key', { mintedBy: 'someone-else' }));
      expect(refused).toMatchObject({ fault: 'REFUSED', maybeApplied: false });
      expect((await read()).digest).toBe(0n);
      const own = { mintedBy: replica.incarnation };
      expect(await swap(next(emptyCell), 0n, 'key', own)).toEqual({ status: 'swapped' });
    });

    test('a call that arrives after its deadline has no effect', async () => {
      const cell = next(emptyCell);
      const stamped = { cell, stamp: '1' };
      const calls = [
        replica.swap(ref(), { expected: 0n, next: cell }, late()),
        replica.keepNewest(ref(), stamped, late()),
        replica.prepare(ref(), 5, late()),
      ];
      for (const call of calls) {
        // The call either expires unsent or is rejected on arrival.
        const failure = await fault(call);
        expect(failure.maybeApplied).toBe(false);
        expect(['TIMEOUT', 'REFUSED']).toContain(failure.fault);
      }
      expect(await read()).toEqual({ cell: emptyCell, digest: 0n, promised: 0 });
      expect(await subject.changes(storageName)).toEqual([]);
    });

    test.each([
      '%',
      '_',
      '\\',
      "'; drop table cells; --",
      '__proto__',
      ' ',
      '\n',
      '\u00e9',
      'e\u0301',
      '{}',
      'x'.repeat(1_024),
      '😀'.repeat(256),
    ])('key %j round-trips', async (key) => {
      const cell = next(emptyCell, JSON.stringify(key));
      await swap(cell, 0n, key);
      expect((await read(key)).cell).toEqual(cell);
      expect((await read(`${key}x`)).digest).toBe(0n);
    });

    test.each([
      '{"a":1,"a":2}',
      '9007199254740993',
      '1e400',
      ' [1 , 2]\n',
      '"\\u0000\\ud800"',
      `"${'é😀'.repeat(20)}"`,
    ])('value %j round-trips exactly', async (value) => {
      const cell = next(emptyCell, value);
      await swap(cell, 0n);
      expect((await read()).cell.siblings[0]!.value).toBe(value);
    });
  });

  test('a value of 100,000 characters round-trips exactly', async () => {
    const value = `"${'é😀'.repeat(50_000)}"`;
    await swap(next(emptyCell, value), 0n);
    expect((await read()).cell.siblings[0]!.value).toBe(value);
  });

  test('readMany preserves order, including absent and repeated keys', async () => {
    const cells = ['a', 'b'].map((value) => next(emptyCell, `"${value}"`));
    await Promise.all(cells.map((cell, nth) => swap(cell, 0n, `key-${nth}`)));
    const names = ['key-1', 'nothing', 'key-0', 'key-1'];
    const calls = [names, ['key-0'], names].map((keys) =>
      replica.readMany(
        keys.map((key) => ref(key)),
        inTime(),
      ),
    );
    const [b, absent, a, again] = [cells[1]!, emptyCell, cells[0]!, cells[1]!];
    const found = (await Promise.all(calls)).map((stored) => stored.map(({ cell }) => cell));
    expect(found).toEqual([[b, absent, a, again], [a], [b, absent, a, again]]);
    expect(await replica.readMany([], inTime())).toEqual([]);
  });

  // The two sizes are on either side of `largeCellBytes`.
  test('readDigests returns only the digest and promise of a large cell', async () => {
    const of = (chars: number) => next(emptyCell, `"${'x'.repeat(chars)}"`);
    const [small, large] = [of(3_000), of(5_000)];
    const names = ['small', 'large', 'nothing'];
    await Promise.all([swap(small, 0n, 'small'), swap(large, 0n, 'large')]);
    await replica.prepare(ref('large'), 8_192, inTime());
    const refs = names.map((name) => ref(name));
    const whole = await replica.readMany(refs, inTime());
    const shared = new SharedCells();
    const brief = await replica.readDigests(refs, { ...inTime(), shared });
    const { cell, ...state } = whole[1]!;
    expect([cell, state.digest, state.promised]).toEqual([large, digestOf(large), 8_192]);
    expect(brief).toEqual([whole[0], state, whole[2]]);
    // The shared cache must not mix up full and brief results.
    expect(await replica.readMany(refs, { ...inTime(), shared })).toEqual(whole);
    expect(await replica.readDigests(refs, { ...inTime(), shared })).toEqual(brief);
  });

  test('reads and prepares cells that are too large for one result', async () => {
    const names = Array.from({ length: 40 }, (_, nth) => `key-${nth}`);
    const cells = names.map((_, nth) => next(emptyCell, `"${'x'.repeat(nth % 4 ? 150_000 : 1)}"`));
    await Promise.all(cells.map((cell, nth) => swap(cell, 0n, names[nth])));
    const refs = names.map((name) => ref(name));
    const shared = new SharedCells();
    for (const options of [{}, { shared }, { shared }]) {
      const read = await replica.readMany(refs, { ...inTime(), ...options });
      expect(read.map(({ cell }) => digestOf(cell))).toEqual(cells.map(digestOf));
    }
    const prepared = await Promise.all(refs.map((one) => replica.prepare(one, 8_192, inTime())));
    expect(prepared.map(({ promised, stored }) => [promised, digestOf(stored.cell)])).toEqual(
      cells.map((cell) => [true, digestOf(cell)]),
    );
  });

  describe('concurrent swaps', () => {
    test('of different keys all succeed, in few statements', async () => {
      const cells = Array.from({ length: 300 }, () => next(emptyCell));
      const results = await Promise.all(cells.map((cell, nth) => swap(cell, 0n, `key-${nth}`)));
      expect(new Set(results.map(({ status }) => status))).toEqual(new Set(['swapped']));
      const read = await Promise.all(
        cells.map((_, nth) => replica.read(ref(`key-${nth}`), inTime())),
      );
      expect(read.map(({ digest }) => digest)).toEqual(cells.map(digestOf));
      expect(await subject.changes(storageName)).toHaveLength(300);
      expect(await subject.batches(storageName)).toBeLessThan(10);
    });

    test('of one key have exactly one winner', async () => {
      const base = next(emptyCell);
      await swap(base, 0n);
      const cells = Array.from({ length: 300 }, () => next(base));
      const results = await Promise.all(cells.map((cell) => swap(cell, digestOf(base))));
      const winners = results.flatMap(({ status }, nth) => (status === 'swapped' ? [nth] : []));
      expect(winners).toHaveLength(1);
      expect((await read()).cell).toEqual(cells[winners[0]!]);
      expect(await subject.changes(storageName)).toHaveLength(2);
    });

    test('of an absent key have exactly one winner', async () => {
      const cells = Array.from({ length: 40 }, () => next(emptyCell));
      const results = await Promise.all(cells.map((cell) => swap(cell, 0n)));
      expect(results.filter(({ status }) => status === 'swapped')).toHaveLength(1);
      expect(await subject.changes(storageName)).toHaveLength(1);
    });

    test('lose nothing when each loser joins and retries', async () => {
      const writers = Array.from({ length: 30 }, async (_, nth) => {
        for (let current = await read(); ;) {
          const version = {
            dot: { actor: `w${nth}`, counter: 1 },
            writeId: `w${nth}`,
            writtenAtUs: nth,
            value: `${nth}`,
          };
          const cell = write(current.cell, seenNothing, version);
          const result = await swap(cell, current.digest);
          if (result.status === 'swapped') return;
          current = result.current;
        }
      });
      await Promise.all(writers);
      expect((await read()).cell.siblings).toHaveLength(30);
      expect(await subject.changes(storageName)).toHaveLength(30);
    });
  });

  describe('the change log', () => {
    test('has one row with the complete cell for each successful swap', async () => {
      const first = next(emptyCell);
      const second = join(first, next(emptyCell));
      await swap(first, 0n);
      await swap(next(emptyCell), 0n);
      await swap(second, digestOf(first));
      await fault(swap(next(second), digestOf(second), 'key', { mintedBy: 'someone-else' }));
      await replica.prepare(ref(), 9, inTime());
      expect(await subject.changes(storageName)).toEqual(
        [first, second].map((cell) => `key ${encodeCell(cell).siblings}`),
      );
    });

    test('has the complete cell when only appended versions were sent', async () => {
      const value = `"${'ä\\"😀'.repeat(20_000)}"`;
      const cells = [join(emptyCell, next(emptyCell, value))];
      await swap(cells[0]!, 0n);
      for (const count of [1, 2, 3]) {
        const previous = cells.at(-1)!;
        const more = join(previous, next(emptyCell, count === 2 ? '2' : value));
        const swapped = await swap(more, digestOf(previous), 'key', { previous });
        expect(swapped).toEqual({ status: 'swapped' });
        cells.push(more);
      }
      expect((await read()).cell).toEqual(cells.at(-1));
      const logged = await subject.changes(storageName);
      expect(logged).toEqual(cells.map((cell) => `key ${encodeCell(cell).siblings}`));
      const resolved = next(cells.at(-1)!, value);
      await swap(resolved, digestOf(cells.at(-1)!), 'key', { previous: cells.at(-1) });
      expect((await read()).cell).toEqual(resolved);
    });

    test('has a row for each stored LWW write and none for a superseded one', async () => {
      for (const at of [2, 1, 3]) await replica.keepNewest(ref(), newest(at), inTime());
      const logged = await subject.changes(storageName);
      expect(logged.map((line) => /"value":"(\d)"/.exec(line)?.[1])).toEqual(['2', '3']);
    });
  });

  const newest = (at: number, actor = 'g') => {
    const cell = createLwwCell({
      dot: { actor, counter: at },
      writeId: `${actor}${at}`,
      writtenAtUs: at,
      value: `"${at}"`,
    });
    return { cell, stamp: lastWriteWins.stampOf(cell) };
  };

  describe('keepNewest', () => {
    test.each([[[1, 2, 3]], [[3, 2, 1]], [[2, 3, 1]], [[3, 3, 2]]])(
      'keeps version 3 when versions arrive as %j',
      async (order) => {
        for (const at of order) await replica.keepNewest(ref(), newest(at), inTime());
        expect((await read()).cell).toEqual(newest(3).cell);
      },
    );

    test('reports whether the version was stored', async () => {
      expect(await replica.keepNewest(ref(), newest(2), inTime())).toEqual({ stored: true });
      expect(await replica.keepNewest(ref(), newest(1), inTime())).toEqual({ stored: false });
      expect(await replica.keepNewest(ref(), newest(2), inTime())).toEqual({ stored: false });
      expect(await replica.keepNewest(ref(), newest(2, 'h'), inTime())).toEqual({ stored: true });
    });

    test('keeps the greatest of many concurrent writes', async () => {
      const order = Array.from({ length: 60 }, (_, nth) => ((nth * 37) % 60) + 1);
      await Promise.all(order.map((at) => replica.keepNewest(ref(), newest(at), inTime())));
      expect((await read()).cell).toEqual(newest(60).cell);
    });
  });

  describe('promising and accepting', () => {
    test('promises only a higher ballot, also on an absent key', async () => {
      expect(await replica.prepare(ref(), 5, inTime())).toEqual({
        promised: true,
        stored: { cell: emptyCell, digest: 0n, promised: 5 },
      });
      expect(await replica.prepare(ref(), 5, inTime())).toMatchObject({
        promised: false,
        stored: { promised: 5 },
      });
      expect(await replica.prepare(ref(), 4, inTime())).toMatchObject({
        promised: false,
        stored: { promised: 5 },
      });
      const later = advanceBallot(5, promiseGraceMs + 1);
      expect(await replica.prepare(ref(), later, inTime())).toMatchObject({
        promised: true,
        stored: { promised: later },
      });
      expect(await read()).toEqual({ cell: emptyCell, digest: 0n, promised: later });
    });

    test('only the same proposer can replace a promise during its grace period', async () => {
      const [mine, rival] = [advanceBallot(1, 1_000), advanceBallot(2, 1_001)];
      await replica.prepare(ref(), mine, inTime());
      expect(await replica.prepare(ref(), rival, inTime())).toMatchObject({
        promised: false,
        stored: { promised: mine },
      });
      expect(await replica.prepare(ref(), advanceBallot(mine, 1), inTime())).toMatchObject({
        promised: true,
      });
      const settled = withBallot(emptyCell, advanceBallot(mine, 1));
      await swap(settled, 0n);
      expect(await replica.prepare(ref(), advanceBallot(rival, 1), inTime())).toMatchObject({
        promised: true,
      });
    });

    test('a promise returns the stored cell and does not change its digest', async () => {
      const cell = next(emptyCell);
      await swap(cell, 0n);
      expect(await replica.prepare(ref(), 5, inTime())).toEqual({
        promised: true,
        stored: { cell, digest: digestOf(cell), promised: 5 },
      });
      expect(await replica.prepare(ref(), 3, inTime())).toEqual({
        promised: false,
        stored: { cell, digest: digestOf(cell), promised: 5 },
      });
    });

    test('rule A: a cell with a ballot below the promise is rejected', async () => {
      await replica.prepare(ref(), 7, inTime());
      const refused = await swap(withBallot(emptyCell, 6), 0n);
      expect(refused).toEqual({
        status: 'promised',
        promised: 7,
        current: { cell: emptyCell, digest: 0n, promised: 7 },
      });
      expect((await read()).digest).toBe(0n);
      const cell = next(emptyCell);
      await swap(cell, 0n, 'there');
      await replica.prepare(ref('there'), 7, inTime());
      expect(await swap(withBallot(cell, 6), digestOf(cell), 'there')).toMatchObject({
        status: 'promised',
        promised: 7,
      });
      expect((await read('there')).cell).toEqual(cell);
    });

    test('an ordinary write ignores and preserves the promise', async () => {
      await replica.prepare(ref(), 7, inTime());
      const cell = next(emptyCell);
      expect(await swap(cell, 0n)).toEqual({ status: 'swapped' });
      expect(await read()).toEqual({ cell, digest: digestOf(cell), promised: 7 });
    });

    test('accepts the promised ballot or a higher one, and raises the promise', async () => {
      await replica.prepare(ref(), 7, inTime());
      const accepted = withBallot(emptyCell, 7);
      expect(await swap(accepted, 0n)).toEqual({ status: 'swapped' });
      expect(await read()).toEqual({ cell: accepted, digest: digestOf(accepted), promised: 7 });
      const later = withBallot(accepted, 9);
      expect(await swap(later, digestOf(accepted))).toEqual({ status: 'swapped' });
      expect(await replica.prepare(ref(), 8, inTime())).toMatchObject({
        promised: false,
        stored: { promised: 9 },
      });
    });

    test('an accept can promise the next ballot, which has no grace period', async () => {
      const [first, second] = [advanceBallot(2, 1_000), advanceBallot(2, 2_000)];
      for (const [ballot, before] of [
        [first, emptyCell],
        [second, withBallot(emptyCell, first)],
      ] as const) {
        const accepted = withBallot(before, ballot);
        const promises = successorBallot(ballot);
        const vote = { acceptedBy: replica.incarnation, promises };
        expect(await swap(accepted, digestOf(before), 'key', vote)).toEqual({ status: 'swapped' });
        expect(await read()).toMatchObject({ digest: digestOf(accepted), promised: promises });
        const rival = withBallot(accepted, promises - 1);
        expect(await swap(rival, digestOf(accepted))).toMatchObject({
          status: 'promised',
          promised: promises,
        });
      }
      // Guard: if this promise had the usual grace period (`mayPromise`), a busy gateway would starve the others.
      const rival = successorBallot(second) + 1;
      expect(await replica.prepare(ref(), rival, inTime())).toMatchObject({ promised: true });
    });

    test('reserved ballots cannot be prepared, and only one of them is accepted', async () => {
      const [held, reserved] = [
        withBallot(emptyCell, advanceBallot(2, 1_000)),
        advanceBallot(0, 1_001),
      ];
      await swap(held, 0n, 'key', { promises: reserved });
      for (const number of [1, 2, 4_095])
        expect(await replica.prepare(ref(), reserved + number, inTime())).toMatchObject({
          promised: false,
        });
      const next = withBallot(held, reserved + 7);
      expect(
        await swap(next, digestOf(held), 'key', { promises: successorBallot(reserved) }),
      ).toEqual({
        status: 'swapped',
      });
      expect(await swap(withBallot(next, reserved + 8), digestOf(next))).toMatchObject({
        status: 'promised',
      });
      expect(await replica.prepare(ref(), advanceBallot(reserved + 1, 2), inTime())).toMatchObject({
        promised: true,
      });
    });

    test('a failed accept does not promise the next ballot', async () => {
      await replica.prepare(ref(), 9, inTime());
      const vote = { acceptedBy: replica.incarnation, promises: 4_104 };
      await swap(withBallot(emptyCell, 8), 0n, 'key', vote);
      await swap(withBallot(emptyCell, 9), 1n, 'key', { ...vote, promises: 4_105 });
      expect((await read()).promised).toBe(9);
    });

    test('a swap that leaves the ballot unchanged needs no promise', async () => {
      const accepted = withBallot(emptyCell, 7);
      await swap(accepted, 0n);
      await replica.prepare(ref(), 12, inTime());
      const beside = write(accepted, seenNothing, {
        dot: { actor: 'a', counter: 1 },
        writeId: 'x',
        writtenAtUs: 1,
        value: '2',
      });
      expect(await swap(beside, digestOf(accepted))).toEqual({ status: 'swapped' });
      expect((await read()).promised).toBe(12);
    });
  });

  describe('scanning', () => {
    const keys = [
      '',
      'A',
      'a',
      'a\u0001',
      'aa',
      'b%',
      'b_',
      'é',
      '\uffff',
      '😀',
      '\u{10ffff}',
    ].slice(1);
    const scan = async (more: Partial<ScanRequest>) => {
      const { cells, exhausted } = await replica.scan(
        { tenant: 't', storageName, reverse: false, limit: 100, bytes: 1_000_000, ...more },
        inTime(),
      );
      return { keys: cells.map(({ key }) => key), exhausted };
    };
    beforeEach(async () => {
      await Promise.all(keys.toReversed().map((key) => swap(next(emptyCell), 0n, key)));
      await replica.prepare(ref('promised-only'), 3, inTime());
      await replica.swap(
        { tenant: 'u', storageName, key: 'foreign' },
        { expected: 0n, next: next(emptyCell) },
        inTime(),
      );
    });

    test('uses byte order in both directions, skipping empty rows and other tenants', async () => {
      expect(await scan({})).toEqual({ keys, exhausted: true });
      expect(await scan({ reverse: true })).toEqual({ keys: keys.toReversed(), exhausted: true });
    });

    test('includes the lower bound and excludes the upper bound', async () => {
      expect((await scan({ from: 'a', to: 'b_' })).keys).toEqual(['a', 'a\u0001', 'aa', 'b%']);
      expect((await scan({ from: 'a', to: 'b_', reverse: true })).keys).toEqual([
        'b%',
        'aa',
        'a\u0001',
        'a',
      ]);
      expect((await scan({ from: '\uffff' })).keys).toEqual(['\uffff', '😀', '\u{10ffff}']);
      expect((await scan({ to: 'a', reverse: true })).keys).toEqual(['A']);
      expect(await scan({ from: 'b', to: 'a' })).toEqual({ keys: [], exhausted: true });
    });

    test('stops at the limit and reports whether the range is exhausted', async () => {
      expect(await scan({ limit: 3 })).toEqual({ keys: keys.slice(0, 3), exhausted: false });
      expect(await scan({ limit: 2, reverse: true })).toEqual({
        keys: keys.toReversed().slice(0, 2),
        exhausted: false,
      });
      expect((await scan({ limit: keys.length + 1 })).exhausted).toBe(true);
    });

    test('stops at the byte limit, but returns at least one cell', async () => {
      const weights = new Map<string, number>();
      for (const key of keys) weights.set(key, storedBytes((await read(key)).cell));
      const weightOf = (some: readonly string[]) =>
        some.reduce((bytes, key) => bytes + weights.get(key)!, 0);
      const page = (found: readonly string[], exhausted: boolean) => ({ keys: found, exhausted });
      const three = keys.slice(0, 3);
      expect(await scan({ bytes: weightOf(three) })).toEqual(page(three, false));
      expect(await scan({ bytes: weightOf(three) - 1 })).toEqual(page(three.slice(0, 2), false));
      expect(await scan({ bytes: 1 })).toEqual(page(three.slice(0, 1), false));
      const last = keys.toReversed().slice(0, 2);
      expect(await scan({ bytes: weightOf(last), reverse: true })).toEqual(page(last, false));
      expect(await scan({ bytes: weightOf(keys) })).toEqual(page(keys, true));
      const [end = ''] = last;
      expect(await scan({ bytes: 1, from: end })).toEqual(page([end], true));
      const within = { from: 'a', to: 'b_' };
      expect(await scan({ ...within, bytes: weightOf(['a', 'a\u0001']) })).toEqual(
        page(['a', 'a\u0001'], false),
      );
    });

    describe('pageDigest', () => {
      const whole = { tenant: 't', reverse: false, limit: 100, bytes: 1_000_000 } as const;
      const pageDigest = (more: Partial<ScanRequest>) =>
        replica.pageDigest({ ...whole, storageName, ...more }, inTime());

      test('matches the digest of the scanned page for any limits', async () => {
        const ends = [{}, { limit: 3 }, { limit: keys.length }, { bytes: 1 }, { bytes: 400 }];
        const asked = ends.flatMap((end) =>
          [{}, { from: 'a', to: 'b_' }, { to: 'aa' }, { from: 'b', to: 'a' }].flatMap((stretch) =>
            [true, false].map((reverse) => ({ ...end, ...stretch, reverse })),
          ),
        );
        const sums = await Promise.all(asked.map(pageDigest));
        for (const [nth, more] of asked.entries()) {
          const request = { ...whole, storageName, ...more, summed: true };
          const { exhausted, sum } = await replica.scan(request, inTime());
          expect(sums[nth]).toEqual(sum);
          expect(sums[nth]?.exhausted).toBe(exhausted);
        }
        expect(await replica.scan({ ...whole, storageName }, inTime())).not.toHaveProperty('sum');
      });

      test('differs for different pages', async () => {
        const same = new Set<string>();
        const look = async (more: Partial<ScanRequest> = {}) => {
          const { sum } = await pageDigest(more);
          expect(same).not.toContain(sum);
          same.add(sum);
        };
        for (const limit of [1, 2, 3, 100]) await look({ limit });
        for (const from of keys.slice(1)) await look({ from });
        const { cell, digest } = await read('aa');
        await swap(next(cell), digest, 'aa');
        await look();
        await swap(next(emptyCell), 0n, 'between');
        await look();
      });

      // Keys written together may have equal digests. Here the two keyspaces hold the same cells, swapped.
      test('distinguishes keys whose cells have equal digests', async () => {
        const [one, other] = [next(emptyCell), next(emptyCell)];
        const places = ['x', 'y'].map((name) => ({
          ...whole,
          storageName: `${storageName}-${name}`,
        }));
        for (const [nth, place] of places.entries()) {
          const cells = nth === 0 ? [one, other] : [other, one];
          for (const [at, key] of ['p', 'q'].entries()) {
            const request = { expected: 0n, next: cells[at]! };
            await replica.swap({ ...ref(key), storageName: place.storageName }, request, inTime());
          }
        }
        const sums = await Promise.all(places.map((place) => replica.pageDigest(place, inTime())));
        expect(sums[0]?.sum).not.toBe(sums[1]?.sum);
      });

      test('ignores promises', async () => {
        const before = await pageDigest({});
        await replica.prepare(ref('aa'), 9, inTime());
        expect(await pageDigest({})).toEqual(before);
      });
    });

    test('includes tombstones, which the coordinator needs for merging', async () => {
      const { cell, digest } = await read('aa');
      await swap(next(cell, null), digest, 'aa');
      expect((await scan({ from: 'aa', limit: 1 })).keys).toEqual(['aa']);
    });

    test('returns the same pages whether or not they are batched', async () => {
      const asked = keys.flatMap((from, index) =>
        [true, false].flatMap((reverse) => [
          { from, reverse, limit: 1 + index },
          { from, to: keys[index + 3], reverse, limit: 3, bytes: 200 },
        ]),
      );
      const alone = [];
      for (const one of asked) alone.push(await scan(one));
      const together = asked.map((one) => scan({ ...one, expected: 1_000 }));
      expect(await Promise.all(together)).toEqual(alone);
    });

    // Unless keys are quoted, these characters would be taken for separators.
    test('agrees with read for keys with special characters', async () => {
      const odd = [
        '\u001e',
        'x\u001fy',
        '"\\n"',
        'line\nfeed',
        '\\u001e',
        '\u007f',
        '{"',
        '\u2028',
      ];
      for (const key of odd) await swap(next(emptyCell, JSON.stringify(`${key}😀`)), 0n, key);
      await replica.prepare(ref('x\u001fy'), 7, inTime());
      await swap(join(next(emptyCell, ' [1,\n\t2] '), next(emptyCell, null)), 0n, 'beside');
      const request = { tenant: 't', storageName, reverse: false, limit: 100, bytes: 1_000_000 };
      const { cells } = await replica.scan(request, inTime());
      expect(cells.map(({ key }) => key)).toEqual(expect.arrayContaining([...odd, 'beside']));
      for (const { key, stored } of cells) expect(stored).toEqual(await read(key));
      // Rows that changed since the previous page must be decoded again.
      const { cell, digest } = await read('"\\n"');
      await swap(next(cell, '"changed"'), digest, '"\\n"');
      await swap(next(emptyCell), 0n, 'between');
      for (const { key, stored } of (await replica.scan(request, inTime())).cells)
        expect(stored).toEqual(await read(key));
    });
  });

  test('deleteKeyspace deletes all rows of that keyspace and no others', async () => {
    const cells = Array.from({ length: 1_200 }, () => next(emptyCell));
    await Promise.all(cells.map((cell, nth) => swap(cell, 0n, `key-${nth}`)));
    const other = { tenant: 't', storageName: `${storageName}-other`, key: 'key-1' };
    await replica.swap(other, { expected: 0n, next: next(emptyCell) }, inTime());
    await replica.deleteKeyspace({ tenant: 't', storageName }, inTime());
    const { cells: left } = await replica.scan(
      { tenant: 't', storageName, reverse: false, limit: 10, bytes: 1_000 },
      inTime(),
    );
    expect(left).toEqual([]);
    expect((await replica.read(other, inTime())).digest).not.toBe(0n);
  });

  const attempts = [
    ['a', 1],
    ['b', 2],
  ];
  test.each([
    ['one attempt', { minted: attempts.slice(1) }, true],
    ['a ballot', { ballot: 7, lineage: [3, 0] }, true],
    ['two attempts of a put', { minted: attempts }, false],
    ['two attempts of an edit', { edited: attempts }, false],
    ['a doubted write', { settlement: { stage: 'doubted' } }, false],
    ['a fence', { settlement: { stage: 'fenced' } }, false],
  ])('trims a record with %s as forReading does', async (_name, more, isTrimmed) => {
    const record = { fingerprint: 'f', applied: true, atUs: 1 };
    const cell = {
      ...next(emptyCell),
      outcomes: new Map([
        ['a', record],
        ['b', { ...record, ...more }],
      ]),
    };
    await swap(cell, 0n, 'k');
    expect(forReading(cell).isTrimmed === true).toBe(isTrimmed);
    const page = { tenant: 't', storageName, reverse: false, limit: 1, bytes: 1_000 };
    const reads = [true, false].map(async (trims) => {
      const stored = { cell: trims ? forReading(cell) : cell, digest: digestOf(cell), promised: 0 };
      expect(await replica.read(ref('k'), { ...inTime(), trims })).toEqual(stored);
      expect((await replica.scan({ ...page, trims }, inTime())).cells).toEqual([
        { key: 'k', stored },
      ]);
    });
    await Promise.all(reads);
  });

  test('sends only the digests of small cells on request', async () => {
    const [cell, keys] = [next(emptyCell), [...'abcdefgh']];
    for (const key of keys) await swap(cell, 0n, key);
    const digests = await replica.readDigests(
      keys.map((key) => ref(key)),
      { ...inTime(), omitsAll: true },
    );
    expect(digests).toEqual(keys.map(() => ({ digest: digestOf(cell), promised: 0 })));
  });
});
