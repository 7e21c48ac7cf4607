import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { digestOf, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenOf, write, type Cell } from '../../src/replication/causality/cell.ts';
import type {
  ChangePosition,
  ChangeSession,
  ChangeFilter,
  KeyRange,
} from '../../src/replication/replica/change-source.ts';
import { tokenOf } from '../../src/replication/placement/token.ts';
import { refName, type CellRef } from '../../src/replication/replica/cell-ref.ts';
import { mayContain, KeyBloomFilter } from '../../src/replication/replica/key-bloom-filter.ts';
import { matchesKey } from '../../src/data/feed/selector.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';
import type { Replica } from '../../src/replication/replica/replica.ts';
import { systemClock, type Clock } from '../../src/base/runtime/clock.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { defaultSetting } from '../simulation/scenario.ts';
import { changeSource } from '../simulation/world/change-log.ts';
import { Link } from '../simulation/world/link.ts';
import { calm } from '../simulation/world/network.ts';
import { World } from '../simulation/world/world.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

/** A replica and its change log. `writes` is enough to fill more than one page. */
interface Subject {
  readonly replica: Replica;
  readonly session: ChangeSession;
  readonly clock: Clock;
  readonly writes: number;
  /** Advances time until `work` settles. */
  readonly done: <T>(work: Promise<T>) => Promise<T>;
  /** Clears the tokens, as in rows that an earlier version wrote. Returns false if that does not apply. */
  forgetTokens(keyspace: string): Promise<boolean>;
  close(): Promise<void>;
}

/** The simulator's change log, which the feed scenarios rely on. */
const memory = async (): Promise<Subject> => {
  const options = { ...defaultSetting, replicas: 1, gateways: 1, weather: calm, seed: 1 };
  const world = new World({ ...options, operationsMax: 1, trace: 'none', defects: {} });
  const { process } = world.gateways[0]!;
  const server = world.servers[0]!;
  const link = new Link(world, process, server);
  const done = <T>(work: Promise<T>): Promise<T> => world.schedule.run(work, 1e9);
  const events = { onWake: () => undefined, onLost: () => undefined };
  const session = await done(changeSource(process, server, link).open(events));
  const forgetTokens = async () => false;
  const close = async () => undefined;
  return { replica: link, session, clock: process.clock, writes: 60, done, forgetTokens, close };
};

const postgres = async (): Promise<Subject> => {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const [first] = cluster.replicas;
  const replica = openReplica(first!);
  const times = { clock: systemClock, connectMs: 10_000, queryTimeoutMs: 20_000 };
  const source = postgresChangeSource({ ...first!, ...times });
  const session = await source.open({ onWake: () => undefined, onLost: () => undefined });
  return {
    ...{ replica, session, clock: systemClock, writes: 1_500 },
    done: (work) => work,
    async forgetTokens(keyspace) {
      const sql = 'update changes set token = null where keyspace = $1';
      await cluster.query(first!.id, sql, [keyspace]);
      return true;
    },
    async close() {
      session.close();
      await replica.close();
      await cluster.stop();
    },
  };
};

const keyspaces = ['x', 'y'].flatMap((storageName) =>
  ['t', 'u'].map((tenant) => ({ tenant, storageName })),
);
const wholeOf = ({ tenant, storageName }: { tenant: string; storageName: string }): KeyRange => ({
  ...{ tenant, storageName, from: '', to: undefined },
});

describe.each([
  ['memory', memory],
  ['postgres', postgres],
] as const)('the change log of a %s replica', (kind, open) => {
  const random = seededRandom(3);
  let subject: Subject;
  let begin: ChangePosition;
  /** Every logged change, read without a Bloom filter. */
  let all: readonly string[];
  const refs: CellRef[] = [];

  beforeAll(async () => {
    subject = await open();
    begin = await subject.done(subject.session.head());
    await subject.done(writeMany());
    all = await readAll({ ranges: keyspaces.map(wholeOf) });
  });
  afterAll(() => subject.close());

  async function writeMany(): Promise<void> {
    const { replica, clock, writes } = subject;
    const cells = new Map<string, Cell>();
    for (let left = writes; left > 0; left -= 150)
      await Promise.all(
        Array.from({ length: Math.min(left, 150) }, (_, nth) => {
          // Each key appears once per batch. About half have been written before.
          const key = `${'ключ🔑 key'.slice(nth % 5)}${nth}.${Math.floor(random.next() * 2)}`;
          const ref = { ...keyspaces[nth % keyspaces.length]!, key };
          const before = cells.get(refName(ref)) ?? emptyCell;
          const dot = { actor: 'a', counter: left };
          const version = { dot, writeId: `${left}`, writtenAtUs: left, value: `"${left}"` };
          const next = write(before, seenOf(before), version);
          cells.set(refName(ref), next);
          refs.push(ref);
          const request = { expected: before === emptyCell ? 0n : digestOf(before), next };
          return replica.swap(ref, request, { deadlineMs: clock.monotonicMs() + 20_000 });
        }),
      );
  }

  /** Reads every page of the log. `next` gives the filter for each page; the last one repeats. */
  async function readAll(...next: readonly ChangeFilter[]): Promise<readonly string[]> {
    const { session, done } = subject;
    const lines: string[] = [];
    let position = begin;
    for (let page = 0, more = true; more; page += 1) {
      const wanted = next[Math.min(page, next.length - 1)]!;
      const read = await done(session.read(position, wanted));
      if (read.kind !== 'page') throw new Error(read.reason);
      lines.push(...read.changes.map((one) => `${refName(one)} ${encodeCell(one.cell).siblings}`));
      ({ position, more } = read);
    }
    // Filtering must not affect the reader's final position.
    expect(position.window).toBeUndefined();
    const rest = await done(session.read(position, { ranges: keyspaces.map(wholeOf) }));
    expect(rest).toMatchObject({ kind: 'page', changes: [], more: false });
    return lines;
  }

  function bloomFilterOf(names: ReadonlySet<string>): Uint8Array {
    const keys = [...names].map((name) => name.split('\0')[2]!);
    const filter = new KeyBloomFilter(() => keys);
    for (const key of keys) filter.add(key);
    return filter.bytes;
  }

  const drawn = (share: number): Set<string> =>
    new Set(refs.filter((_, nth) => nth === 0 || random.next() < share).map(refName));
  const of = (lines: readonly string[], names: ReadonlySet<string>): readonly string[] =>
    lines.filter((line) => names.has(line.slice(0, line.indexOf(' [{'))));

  test.each([0.02, 0.3, 1])(
    'a Bloom filter over %d of the keys returns all of their changes in order',
    async (share) => {
      const followed = drawn(share);
      const read = await readAll({
        ranges: [],
        keyFilter: { keyspaces, bloomFilter: bloomFilterOf(followed) },
      });
      expect(of(read, followed)).toEqual(of(all, followed));
      expect(of(all, followed).length).toBeGreaterThan(0);
      // Few other keys may match. Without the filter in the statement, all of them would.
      expect(read.filter((line) => !all.includes(line))).toEqual([]);
      if (share < 0.1) expect(read.length).toBeLessThan(all.length / 2);
    },
  );

  test('returns exactly the changes in any of several ranges, which may overlap or touch', async () => {
    const bounds = ['', ' key', ' key4', 'к', 'люч', 'ч', 'ч🔑 key3', '🔑', undefined];
    const pick = (from: number, to: number) => from + Math.floor(random.next() * (to - from));
    for (let round = 0; round < 12; round += 1) {
      const ranges = Array.from({ length: pick(1, 7) }, () => {
        const start = pick(0, bounds.length - 1);
        const to = bounds[pick(start + 1, bounds.length)];
        return { ...keyspaces[pick(0, keyspaces.length)]!, from: bounds[start]!, to };
      });
      const isInRange = (ref: CellRef) =>
        ranges.some(
          (range) =>
            range.tenant === ref.tenant &&
            range.storageName === ref.storageName &&
            matchesKey(range, ref.key),
        );
      expect(await readAll({ ranges })).toEqual(
        of(all, new Set(refs.filter(isInRange).map(refName))),
      );
    }
  });

  test('combines a whole-keyspace range with a Bloom filter for other keyspaces', async () => {
    const followed = drawn(0.05);
    const [whole, ...others] = keyspaces;
    const keyFilter = { keyspaces: others, bloomFilter: bloomFilterOf(followed) };
    const read = await readAll({ ranges: [wholeOf(whole!)], keyFilter });
    const isOfWhole = (line: string) =>
      line.startsWith(`${whole!.tenant}\0${whole!.storageName}\0`);
    expect(read.filter(isOfWhole)).toEqual(all.filter(isOfWhole));
    expect(of(read, followed)).toEqual(of(all, followed));
    expect(read.length).toBeLessThan(all.length * 0.75);
  });

  test('omits keyspaces that were not requested, even if their keys match', async () => {
    const [one] = keyspaces;
    const bloomFilter = bloomFilterOf(new Set(refs.map(refName)));
    const read = await readAll({ ranges: [], keyFilter: { keyspaces: [one!], bloomFilter } });
    expect(read).toEqual(
      all.filter((line) => line.startsWith(`${one!.tenant}\0${one!.storageName}\0`)),
    );
  });

  test('returns a key from the page on which it joins the filter', async () => {
    const [first, both] = [drawn(0.9), drawn(0.9)];
    for (const name of first) both.add(name);
    const asked = [first, both].map((names) => ({
      ranges: [],
      keyFilter: { keyspaces, bloomFilter: bloomFilterOf(names) },
    }));
    const read = await readAll(...asked);
    expect(of(read, first)).toEqual(of(all, first));
    const last = all.slice(-10);
    expect(read.slice(-of(last, both).length)).toEqual(of(last, both));
  });

  test('control: a key missing from the filter fails this comparison', async () => {
    const followed = drawn(0.02);
    const isLost = (name: string): boolean => {
      const filter = bloomFilterOf(new Set([...followed].filter((one) => one !== name)));
      return !mayContain(filter, tokenOf(name.split('\0')[2]!));
    };
    const lost = [...followed].find(isLost)!;
    const bloomFilter = bloomFilterOf(new Set([...followed].filter((one) => one !== lost)));
    const read = await readAll({ ranges: [], keyFilter: { keyspaces, bloomFilter } });
    expect(of(read, followed)).not.toEqual(of(all, followed));
    expect(of(read, new Set([lost]))).toEqual([]);
  });

  test('a scan passes every row once, and each row has the cell that it replaced', async () => {
    const { session, done } = subject;
    const rows = [];
    for (let window; !window || window.after < window.last;) {
      const step = await done(
        session.scan({ ranges: keyspaces.map(wholeOf), ageMs: 3_600_000, window }),
      );
      expect(step.isComplete).toBe(true);
      rows.push(...step.rows);
      ({ window } = step);
    }
    expect(rows.map((one) => `${refName(one)} ${encodeCell(one.cell).siblings}`)).toEqual(all);
    for (const row of rows.filter((_, index) => index % 150 < 30)) {
      const [found] = await done(session.replaced(row, [row.seq]));
      expect(found).toMatchObject({ seq: row.seq, key: row.key });
      const earlier = rows.findLast((one) => one.seq < row.seq && refName(one) === refName(row));
      expect(encodeCell(found.cell)).toEqual(encodeCell(earlier?.cell ?? emptyCell));
    }
    const stranger = { ...rows[0], tenant: 'v' };
    expect(await done(session.replaced(stranger, [rows[0].seq]))).toEqual([]);
  });

  // Only Postgres can hold log rows that an earlier version wrote.
  const onPostgres = kind === 'postgres' ? test : test.skip;
  onPostgres('always returns rows that have no token', async () => {
    expect(await subject.forgetTokens('x')).toBe(true);
    const read = await readAll({
      ranges: [],
      keyFilter: { keyspaces, bloomFilter: new Uint8Array(64) },
    });
    expect(read).toEqual(all.filter((line) => line.split('\0')[1] === 'x'));
  });
});
