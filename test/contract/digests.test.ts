import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { digestOf, storedBytes } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenOf, write, type Cell } from '../../src/replication/causality/cell.ts';
import { createLwwCell } from '../../src/replication/causality/convergence.ts';
import { deletedAtMs } from '../../src/replication/causality/deleted-at.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import { createConfirmation } from '../../src/replication/causality/record-retention.ts';
import { tokenOf } from '../../src/replication/placement/token.ts';
import {
  bucketOf,
  emptyBucket,
  tokensOfArcs,
  fullRing,
  withRow,
  type BucketDigest,
  type Bucketing,
} from '../../src/replication/replica/buckets.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import type { CellRef, Replica } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

interface Subject {
  readonly replica: Replica;
  /** Clears the tokens, as in rows that an earlier version wrote. Undefined if that does not apply. */
  readonly forgetTokens: (() => Promise<unknown>) | undefined;
  close(): Promise<void>;
}

const memory = async (): Promise<Subject> => {
  const options = { id: 'replica-1', incarnation: 'only-one', clock: systemClock };
  const replica = new MemoryReplica(options);
  return { replica, forgetTokens: undefined, close: () => replica.close() };
};

const postgres = async (): Promise<Subject> => {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]!);
  return {
    replica,
    forgetTokens: () => cluster.query('replica-1', 'update cells set token = null, gone_at = null'),
    close: async () => {
      await replica.close();
      await cluster.stop();
    },
  };
};

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const late = () => ({ deadlineMs: systemClock.monotonicMs() - 1 });
const second = 1_000_000;
let keyspaces = 0;
let counter = 0;

/** Returns the cell after a write that replaces all of its versions. */
function next(
  cell: Cell,
  what: { value?: string | null; expiresAtMs?: number; atUs?: number } = {},
) {
  counter = Math.max(counter + 1, what.atUs ?? 0);
  const { value = `"${counter}"`, expiresAtMs } = what;
  return write(cell, seenOf(cell), {
    dot: { actor: 'a', counter },
    writeId: `w${counter}`,
    writtenAtUs: counter,
    value,
    ...(expiresAtMs === undefined ? {} : { expiresAtMs }),
  });
}

describe.each([
  ['in memory', memory],
  ['in Postgres', postgres],
])('the digests of a replica %s', (_, open) => {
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

  const ref = (key: string): CellRef => ({ tenant: 't', storageName, key });
  const put = async (key: string, cell = next(emptyCell)): Promise<Cell> => {
    const { digest } = await replica.read(ref(key), inTime());
    await replica.swap(ref(key), { expected: digest, next: cell }, inTime());
    return cell;
  };
  const some = async (count: number): Promise<ReadonlyMap<string, Cell>> =>
    new Map(
      await Promise.all(
        Array.from({ length: count }, async (_, nth): Promise<[string, Cell]> => {
          const key = `${['a', 'é', '\uffff', '😀'][nth % 4]}${nth}`;
          return [key, await put(key)];
        }),
      ),
    );
  const expected = (
    cells: ReadonlyMap<string, Cell>,
    bucketing: Bucketing,
    isInScope: (key: string) => boolean = () => true,
  ): ReadonlyMap<number, BucketDigest> => {
    const buckets = new Map<number, BucketDigest>();
    for (const [key, cell] of cells) {
      if (!isInScope(key)) continue;
      const bucket = bucketOf(bucketing, key);
      buckets.set(bucket, withRow(buckets.get(bucket) ?? emptyBucket, key, digestOf(cell)));
    }
    return buckets;
  };
  const scope = () => ({ tenant: 't', storageName });
  const buckets = (bucketing: Bucketing, more = {}) =>
    replica.bucketDigests({ ...scope(), tokens: fullRing, bucketing, ...more }, inTime());

  test.each<[string, Bucketing]>([
    ['arcs of the ring', { arcs: 7 }],
    ['many arcs', { arcs: 2 ** 31 }],
    ['remainders', { divisor: 3 }],
    ['split keys', { splitKeys: ['a3', 'é', '\uffff'] }],
    ['arcs within ranges', { splitKeys: ['a3', 'é'], arcsPerRange: 5 }],
  ])('match the reference implementation, by %s', async (_, bucketing) => {
    const cells = await some(40);
    expect(await buckets(bucketing)).toEqual(expected(cells, bucketing));
  });

  const atUs = 1.8e15;
  const record = { fingerprint: 'f', applied: true, atUs };
  const attempts = ['a', 'b'].map((actor) => [actor, atUs]);

  test.each([
    ['a consensus write', { ...record, ballot: 1 }, true],
    ['one attempt', { ...record, edited: attempts.slice(1) }, true],
    ['a later write', { ...record, atUs: atUs + 1 }, false],
    ['two attempts', { ...record, minted: attempts }, false],
    ['a fence', { ...record, settlement: { stage: 'fenced' } }, false],
  ])('report whether the record of %s can be trimmed', async (_name, outcome, isDue) => {
    const outcomes = new Map([
      ['a', outcome],
      ['confirmed', createConfirmation(atUs)],
    ]);
    await Promise.all([put('plain'), put('k', { ...next(emptyCell), outcomes })]);
    const request = { tenant: 't', storageName, tokens: fullRing, bucketing: { arcs: 1 } };
    const buckets = await replica.bucketDigests({ ...request, recordsUpToUs: atUs }, inTime());
    expect(buckets.get(0).trimmable).toEqual(isDue ? [tokenOf('k')] : undefined);
    const survey = { limit: 1_000, maxRows: 10, recordsUpToUs: atUs };
    const summaries = await replica.summarizeKeyspaces(survey, inTime());
    const { isTrimmable = false } = summaries.find((one) => one.storageName === storageName);
    expect(isTrimmable).toBe(isDue);
  });

  test('report that a counter can be trimmed', async () => {
    const { siblings, context } = next(emptyCell);
    const parts = { dots: [], runs: [], more: [{ at: '/n', kind: 'once' }] };
    await put('k', {
      siblings: [{ ...siblings[0], parts }],
      context,
      outcomes: new Map([['a', record]]),
    });
    const request = { tenant: 't', storageName, tokens: fullRing, bucketing: { arcs: 1 } };
    const buckets = await replica.bucketDigests({ ...request, recordsUpToUs: atUs }, inTime());
    expect(buckets.get(0).trimmable).toEqual([tokenOf('k')]);
  });

  test('follow a trim, which needs the expected digest', async () => {
    const cell = next(emptyCell);
    const stored = await put('k', { ...cell, outcomes: new Map([['a', record]]) });
    const trim = (digest) =>
      replica.trimRecords(ref('k'), { expected: digest, next: cell }, inTime());
    expect([await trim(1n), await trim(digestOf(stored))]).toEqual([false, true]);
    expect(await replica.read(ref('k'), inTime())).toEqual({
      cell,
      digest: digestOf(cell),
      promised: 0,
    });
  });

  test('cover only the requested scope', async () => {
    const cells = await some(60);
    const tokens = tokensOfArcs(4, 1, 2);
    const modulo = { divisor: 3, remainder: 1 };
    const keys = { from: 'a', to: 'é5' };
    const isInScope = (key: string): boolean =>
      tokenOf(key) >= tokens.from && tokenOf(key) < tokens.to && tokenOf(key) % 3 === 1;
    const isBetween = (key: string): boolean => Buffer.from(key) < Buffer.from('é5');
    const bucketing = { arcs: 16 };
    const found = await buckets(bucketing, { tokens, modulo });
    expect(found.size).toBeGreaterThan(0);
    expect(found).toEqual(expected(cells, bucketing, isInScope));
    expect(await buckets(bucketing, { keys })).toEqual(expected(cells, bucketing, isBetween));
    expect((await buckets(bucketing, { storageName: 'other' })).size).toBe(0);
  });

  test('come with samples of the rows that follow a token', async () => {
    const cells = await some(40);
    await replica.prepare(ref('promised'), 4_097, inTime());
    const start = 4e9;
    const distanceOf = (key: string): number => (tokenOf(key) - start) >>> 0;
    const keys = [...cells.keys(), 'promised'].sort((a, b) => distanceOf(a) - distanceOf(b));
    const sample = (limit: number) => {
      const rows = keys
        .slice(0, limit)
        .filter((key) => cells.has(key))
        .map((key) => [key, Buffer.byteLength(key) + storedBytes(cells.get(key)!)] as const);
      const span = limit < keys.length ? distanceOf(keys[limit]!) : fullRing.to;
      return { span, count: rows.length, bytes: rows.reduce((sum, [, n]) => sum + n, 0), rows };
    };
    const requests = [
      { ...scope(), start, limit: 10, listsKeys: true },
      { ...scope(), storageName: 'other', start, limit: 10, listsKeys: true },
      { ...scope(), start, limit: keys.length, listsKeys: false },
    ];
    expect(await replica.sampleSizes(requests, inTime())).toEqual([
      sample(10),
      { span: fullRing.to, count: 0, bytes: 0, rows: [] },
      { ...sample(keys.length), rows: [] },
    ]);
  });

  test('ignore rows that are only promised or were purged', async () => {
    await replica.prepare(ref('promised'), 4_097, inTime());
    const cell = await put('collected', next(emptyCell, { value: null }));
    await replica.collect(ref('collected'), digestOf(cell), inTime());
    expect((await buckets({ arcs: 4 })).size).toBe(0);
    const tokens = [fullRing];
    const page = await replica.keyDigests({ ...scope(), tokens, limit: 10 }, inTime());
    expect(page).toEqual({ keys: [], exhausted: true });
  });

  test('summarize small keyspaces page by page', async () => {
    const tenant = `summarized-${storageName}`;
    const [live, other] = [next(emptyCell), next(emptyCell)];
    const deleted = next(live, { value: null, atUs: 9_000 * second });
    const contents = {
      a: { x: live, y: other },
      b: { y: other, x: live },
      c: { x: other, y: live },
      d: { x: deleted },
      e: { x: live, y: live, z: live, zz: live },
    };
    for (const [name, cells] of Object.entries(contents))
      for (const [key, cell] of Object.entries(cells))
        await replica.swap(
          { tenant, storageName: name, key },
          { expected: 0n, next: cell },
          inTime(),
        );
    for (const name of ['b', 'f'])
      await replica.prepare({ tenant, storageName: name, key: 'promised' }, 5, inTime());
    const page = (after: string, limit: number) =>
      replica.summarizeKeyspaces(
        { after: { tenant, storageName: after }, limit, maxRows: 3 },
        inTime(),
      );
    const all = [...(await page('', 2)), ...(await page('b', 4))];
    expect(all.map((summary) => summary.storageName).join('')).toBe('abcdef');
    const [a, b, c, d, e, f] = all;
    expect(a).toMatchObject({
      tenant,
      rows: 2,
      digest: expect.any(String),
      deadSinceMs: undefined,
    });
    expect(a).not.toHaveProperty('emptyForMs');
    expect(b).toEqual({ ...a, storageName: 'b', emptyForMs: expect.any(Number) });
    expect(c!.digest).not.toBe(a!.digest);
    expect(d!.deadSinceMs).toBe(deletedAtMs(deleted));
    expect(e!.digest).toBeUndefined();
    expect(f).toMatchObject({ rows: 0, digest: '' });
    await subject.forgetTokens?.();
    if (subject.forgetTokens) expect((await page('', 1))[0]!.digest).toBeUndefined();
    while ((await replica.fillTokens(1_000, inTime())) > 0);
  });

  test('reflect LWW writes', async () => {
    const cell = createLwwCell(next(emptyCell).siblings[0]!);
    await replica.keepNewest(ref('newest'), { cell, stamp: '1' }, inTime());
    expect(await buckets({ arcs: 1 })).toEqual(expected(new Map([['newest', cell]]), { arcs: 1 }));
  });

  test('list the keys of the requested ranges in token order, page by page', async () => {
    const cells = await some(50);
    const tokens = [tokensOfArcs(8, 1), tokensOfArcs(8, 4, 5)];
    const wanted = [...cells.keys()]
      .filter((key) => tokens.some(({ from, to }) => tokenOf(key) >= from && tokenOf(key) < to))
      .sort((a, b) => tokenOf(a) - tokenOf(b));
    const found: string[] = [];
    for (let after: string | undefined; ;) {
      const request = { ...scope(), tokens, limit: 4, after };
      const { keys, exhausted } = await replica.keyDigests(request, inTime());
      for (const { key, digest } of keys) expect(digest).toBe(digestOf(cells.get(key)!));
      found.push(...keys.map(({ key }) => key));
      if (exhausted) break;
      after = keys.at(-1)?.key;
    }
    expect(wanted.length).toBeGreaterThan(8);
    expect(found).toEqual(wanted);
  });

  test('can list only the consensus versions that are not marked as chosen', async () => {
    const dot = { actor: PI, counter: 4_097 };
    const version = { dot, writeId: 'w', writtenAtUs: 1, value: '{"a":1,"chosen":true,"b":2}' };
    const marks = {
      unmarked: {},
      marked: { isChosen: true },
      deleted: { isChosen: true, value: null },
    };
    await put('ordinary', next(emptyCell));
    for (const [key, mark] of Object.entries(marks))
      await put(key, { siblings: [{ ...version, ...mark }], context: new Map([[PI, 4_097]]) });
    const request = { ...scope(), tokens: [fullRing], limit: 10, onlyUnmarked: true };
    expect((await replica.keyDigests(request, inTime())).keys).toMatchObject([{ key: 'unmarked' }]);
  });

  test('include rows of an earlier version once their tokens are backfilled', async () => {
    if (!subject.forgetTokens) return expect(await replica.fillTokens(1, inTime())).toBe(0);
    const cells = await some(20);
    const gone = await put('gone', next(cells.get('a0')!, { value: null, atUs: second }));
    await subject.forgetTokens();
    expect((await buckets({ arcs: 1 })).size).toBe(0);
    let filled = 0;
    for (let step = 1; step > 0; filled += step) {
      step = await replica.fillTokens(7, inTime());
      expect(step).toBeLessThanOrEqual(7);
    }
    expect(filled).toBeGreaterThanOrEqual(21);
    const bucketing = { arcs: 9 };
    expect(await buckets(bucketing)).toEqual(
      expected(new Map([...cells, ['gone', gone]]), bucketing),
    );
    const request = { ...scope(), beforeMs: Infinity, limit: 9 };
    expect(
      await replica.listTombstones({ ...request, beforeMs: 10 * second }, inTime()),
    ).toMatchObject([{ key: 'gone' }]);
  });

  describe('tombstones', () => {
    const gone = (more = {}) =>
      replica.listTombstones({ ...scope(), beforeMs: 10_000, limit: 100, ...more }, inTime());

    test('are the cells whose versions are all deleted or expired', async () => {
      const deleted = next(emptyCell, { value: null, atUs: counter + second });
      const atMs = (cell: Cell): number => Math.ceil(Math.max(...cell.context.values()) / 1_000);
      await put('deleted', deleted);
      await put('live');
      const soon = atMs(deleted) + 5_000;
      const expiring = await put('expiring', next(emptyCell, { expiresAtMs: soon }));
      const mixed = write(
        { ...expiring },
        { context: new Map(), writeIds: [] },
        { dot: { actor: 'b', counter: 1 }, writeId: 'b', writtenAtUs: 1, value: '1' },
      );
      await put('mixed', mixed);
      expect(await gone({ beforeMs: soon - 1 })).toEqual([
        { key: 'deleted', deadSinceMs: atMs(deleted) },
      ]);
      const both = [
        { key: 'deleted', deadSinceMs: atMs(deleted) },
        { key: 'expiring', deadSinceMs: soon },
      ];
      expect(await gone({ beforeMs: soon })).toEqual(both);
      expect(await gone({ beforeMs: soon, limit: 1, after: both[0] })).toEqual([both[1]]);
      await put('deleted', next(deleted));
      expect((await gone({ beforeMs: soon })).map(({ key }) => key)).toEqual(['expiring']);
    });

    test('are purged only with the expected digest and before the deadline', async () => {
      const first = await put('key', next(emptyCell, { value: null }));
      const second = await put('key', next(first, { value: null }));
      expect(await replica.collect(ref('key'), digestOf(first), inTime())).toBe(false);
      await expect(replica.collect(ref('key'), digestOf(second), late())).rejects.toThrow();
      expect((await replica.read(ref('key'), inTime())).cell).toEqual(second);
      expect(await replica.collect(ref('key'), digestOf(second), inTime())).toBe(true);
      const absent = { cell: emptyCell, digest: 0n, promised: 0 };
      expect(await replica.read(ref('key'), inTime())).toEqual(absent);
      expect(await replica.collect(ref('key'), digestOf(second), inTime())).toBe(false);
    });

    test('record a handover, which a later mint must acknowledge', async () => {
      // Guard: `emptied`. Without it, the next dot would cover versions that moved to other replicas.
      const cell = await put('key');
      const handedOver = { ...inTime(), isHandedOver: true } as const;
      expect(await replica.collect(ref('key'), digestOf(cell), handedOver)).toBe(true);
      const empty = { cell: emptyCell, digest: 0n, promised: 0, emptied: 1 };
      expect(await replica.read(ref('key'), inTime())).toEqual(empty);
      expect((await buckets({ arcs: 1 })).size).toBe(0);

      const again = next(emptyCell);
      const minted = { expected: 0n, next: again, mintedBy: replica.incarnation! };
      const unaware = await replica.swap(ref('key'), minted, inTime());
      expect(unaware).toEqual({ status: 'mismatch', current: empty });
      const aware = { ...minted, emptied: 1 };
      expect(await replica.swap(ref('never'), aware, inTime())).toMatchObject({
        status: 'mismatch',
      });
      expect(await replica.swap(ref('key'), aware, inTime())).toEqual({ status: 'swapped' });
      expect(await replica.swap(ref('key'), minted, inTime())).toMatchObject({
        status: 'mismatch',
        current: { cell: again, emptied: 1 },
      });
      expect(await replica.prepare(ref('key'), 4_097, inTime())).toMatchObject({
        promised: true,
        stored: { emptied: 1 },
      });
      expect(await replica.collect(ref('key'), digestOf(again), inTime())).toBe(true);
      expect(await replica.read(ref('key'), inTime())).toEqual({ ...empty, promised: 4_097 });
    });

    test('keep their promise after a purge, so older ballots are rejected (rule A)', async () => {
      const ballot = 9 * 4_096 + 1;
      const version = {
        dot: { actor: 'pi', counter: ballot },
        writeId: 'b',
        writtenAtUs: 1,
        value: null,
      };
      const chosen = write(emptyCell, seenOf(emptyCell), version);
      await put('key', chosen);
      expect(await replica.collect(ref('key'), digestOf(chosen), inTime())).toBe(true);
      const stored = await replica.read(ref('key'), inTime());
      expect(stored).toEqual({ cell: emptyCell, digest: 0n, promised: ballot });
      const older = write(emptyCell, seenOf(emptyCell), {
        ...version,
        dot: { actor: 'pi', counter: ballot - 4_096 },
        value: '1',
      });
      const swap = await replica.swap(ref('key'), { expected: 0n, next: older }, inTime());
      expect(swap.status).toBe('promised');
      const { promised } = await replica.prepare(ref('key'), ballot - 1, inTime());
      expect(promised).toBe(false);
    });
  });

  describe('repair leases', () => {
    const claim = (owner: string, more = {}) =>
      replica.claimRepair(
        { ...scope(), owner, partitions: 4, leaseMs: 60_000, everyMs: 60_000, ...more },
        inTime(),
      );
    const figures = { compared: 1, different: 0, repaired: 0, bytes: 16, failed: 0 };
    const note = (owner: string, reached: number) =>
      replica.reportRepair({ ...scope(), owner, reached, leaseMs: 60_000, ...figures }, inTime());

    test('admit one gateway per keyspace, and let another resume after expiry', async () => {
      expect(await claim('one', { leaseMs: 0 })).toBe(0);
      expect(await note('one', 2)).toBe(true);
      expect(await claim('two')).toBeUndefined();
      expect(await claim('one', { leaseMs: -1 })).toBe(2);
      expect(await claim('two')).toBe(2);
      expect(await note('one', 3)).toBe(false);
    });

    test('start a new pass only when it is due', async () => {
      expect(await claim('one')).toBe(0);
      expect(await note('one', 4)).toBe(true);
      expect(await claim('two')).toBeUndefined();
      expect(await claim('two', { everyMs: -1 })).toBe(0);
      expect(await claim('one', { everyMs: -1 })).toBeUndefined();
    });
  });
});
