import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenOf, write, type Cell } from '../../src/replication/causality/cell.ts';
import { settlementId, type Settlement } from '../../src/replication/causality/outcomes.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import type { Replica } from '../../src/replication/replica/replica.ts';
import type { DeadCell } from '../../src/replication/replica/retirement.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

interface Subject {
  readonly replica: Replica;
  /** Returns the keys that the log reports as expired, oldest first. */
  expired(keyspace: string): Promise<readonly string[]>;
  /** Runs SQL, to imitate a gateway that predates retirement. Undefined in memory. */
  readonly query: ((sql: string, values: unknown[]) => Promise<unknown>) | undefined;
  close(): Promise<void>;
}

const memory = async (): Promise<Subject> => {
  const options = { id: 'replica-1', incarnation: 'only-one', clock: systemClock };
  const replica = new MemoryReplica(options);
  const expired = async (keyspace: string) =>
    replica.changes.flatMap((one) =>
      one.expired && one.ref.storageName === keyspace ? [one.ref.key] : [],
    );
  return { replica, expired, query: undefined, close: () => replica.close() };
};

const postgres = async (): Promise<Subject> => {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]!);
  const log = 'select key from changes where expired and keyspace = $1 order by seq';
  return {
    replica,
    expired: async (keyspace) =>
      (await cluster.query<{ key: string }>('replica-1', log, [keyspace])).map(({ key }) => key),
    query: (sql, values) => cluster.query('replica-1', sql, values),
    close: async () => {
      await replica.close();
      await cluster.stop();
    },
  };
};

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
let keyspaces = 0;
let counter = 0;

/** Returns the cell after a write that replaces all of its versions. */
function next(cell: Cell, what: { value?: string | null; expiresAtMs?: number } = {}): Cell {
  counter += 1;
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
])('the retirement of cells %s', (where, open) => {
  let subject: Subject;
  let replica: Replica;
  let storageName: string;
  beforeAll(async () => {
    subject = await open();
    replica = subject.replica;
  });
  afterAll(() => subject.close());
  beforeEach(() => void (storageName = `k${(keyspaces += 1)}`));

  const ref = (key: string) => ({ tenant: 't', storageName, key });
  const put = async (key: string, cell: Cell, before: Cell = emptyCell): Promise<Cell> => {
    const request = { expected: digestOf(before), next: cell };
    expect(await replica.swap(ref(key), request, inTime())).toEqual({ status: 'swapped' });
    return cell;
  };
  const deleted = () => next(next(emptyCell), { value: null });
  const ended = async (byMs = 1_000_000): Promise<readonly DeadCell[]> => {
    const found = await replica.listDeadCells({ byMs, limit: 1_000 }, inTime());
    return found.filter((one) => one.ref.storageName === storageName);
  };
  const names = async (byMs?: number) => (await ended(byMs)).map((one) => one.ref.key);
  const listed = async () => {
    const stretch = { tenant: 't', storageName, reverse: false, limit: 100, bytes: 1_000_000 };
    const page = await replica.scan({ ...stretch, summed: true }, inTime());
    expect(await replica.pageDigest(stretch, inTime())).toEqual(page.sum);
    return page.cells.map(({ key }) => key);
  };
  const retireAll = async () => {
    for (const one of await ended()) expect(await replica.retire(one, inTime())).toBe(true);
  };

  test('lists dead cells, oldest first, in pages', async () => {
    await put('living', next(emptyCell));
    await put('later', next(emptyCell, { expiresAtMs: 5_000 }));
    await put('sooner', next(emptyCell, { expiresAtMs: 4_000 }));
    await put('gone', deleted());
    await replica.prepare(ref('promised'), 9, inTime());
    expect(await names()).toEqual(['gone', 'sooner', 'later']);
    expect(await names(4_999)).toEqual(['gone', 'sooner']);
    expect((await ended()).map(({ hasExpired }) => hasExpired)).toEqual([false, true, true]);
    const [first, ...others] = await ended();
    const after = await replica.listDeadCells(
      { byMs: 5_000, limit: 1_000, after: first },
      inTime(),
    );
    expect(after.filter((one) => one.ref.storageName === storageName)).toEqual(others);
  });

  test('hides a retired cell from scans but not from reads', async () => {
    const cell = await put('gone', deleted());
    await put('living', next(emptyCell));
    expect(await listed()).toEqual(['gone', 'living']);
    await retireAll();
    expect(await listed()).toEqual(['living']);
    expect(await names()).toEqual([]);
    expect((await replica.read(ref('gone'), inTime())).digest).toBe(digestOf(cell));
  });

  test.each([true, false])(
    'can be part of the swap that completes a majority (key exists: %s)',
    async (isThere) => {
      const before = isThere ? await put('key', next(emptyCell)) : emptyCell;
      const gone = next(before, { value: null });
      const request = { expected: digestOf(before), next: gone, retires: true };
      expect(await replica.swap(ref('key'), request, inTime())).toEqual({ status: 'swapped' });
      expect([...(await listed()), ...(await names())]).toEqual([]);
      await put('key', next(gone), gone);
      expect(await listed()).toEqual(['key']);
    },
  );

  test('is undone by any write, including another deletion', async () => {
    const cells = new Map<string, Cell>();
    for (const key of ['again', 'back']) cells.set(key, await put(key, deleted()));
    await retireAll();
    const before = cells.get('again')!;
    await put('again', next(before, { value: null }), before);
    await put('back', next(cells.get('back')!), cells.get('back'));
    expect(await listed()).toEqual(['again', 'back']);
    expect(await names()).toEqual(['again']);
  });

  test('happens once, only for the expected digest, and logs expiries', async () => {
    const cell = await put('held', deleted());
    await put('lock', next(emptyCell, { expiresAtMs: 1 }));
    const [held, lock] = (await ended()).toSorted((a, b) => (a.ref.key < b.ref.key ? -1 : 1));
    await put('held', next(cell, { value: null }), cell);
    expect(await replica.retire(held!, inTime())).toBe(false);
    const tries = [replica.retire(lock!, inTime()), replica.retire(lock!, inTime())];
    expect((await Promise.all(tries)).sort()).toEqual([false, true]);
    await retireAll();
    expect(await subject.expired(storageName)).toEqual(['lock']);
  });

  test('skips a cell with a write that is being resolved', async () => {
    for (const stage of ['doubted', 'condemned', 'fenced'] as const) {
      const settlement: Settlement = { stage };
      const record = { fingerprint: '', applied: false, atUs: 1, settlement };
      await put(stage, { ...deleted(), outcomes: new Map([[settlementId('w'), record]]) });
    }
    expect(await names()).toEqual(['fenced']);
  });

  // Older gateways cannot reach an in-memory replica.
  const onPostgres = where === 'in Postgres' ? test : test.skip;
  onPostgres('is undone by writes from gateways that predate it', async () => {
    await put('old', deleted());
    await replica.prepare(ref('promised'), 9, inTime());
    await retireAll();
    expect(await listed()).toEqual([]);
    // Sets exactly the columns that such a gateway sets.
    const sql = `update cells set siblings = $3, context = $4, digest = $5, stamp = '', pi = 0, outcomes = '', gone_at = null,
      updated_at = clock_timestamp() where keyspace = $1 and key = any ($2)`;
    const { siblings, context } = { siblings: '[]', context: '{"a":1}' };
    await subject.query(sql, [storageName, ['old', 'promised'], siblings, context, '5']);
    expect(await listed()).toEqual(['old', 'promised']);
  });
});
