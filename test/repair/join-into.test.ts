import { beforeEach, describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  withOutcome,
  seenNothing,
  seenOf,
  write,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import {
  lastWriteWins,
  keepSiblings,
  createLwwCell,
} from '../../src/replication/causality/convergence.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';

const ref = { tenant: 't', storageName: 'k', key: 'key' };
const version = (actor: string, counter = 1) => {
  return {
    dot: { actor, counter },
    writeId: `${actor}${counter}`,
    writtenAtUs: counter,
    value: `"${actor}"`,
  };
};
const a = write(emptyCell, seenNothing, version('a'));
const b = write(emptyCell, seenNothing, version('b'));

let clock: ManualClock;
let replica: FaultyReplica;
const options = () => ({ deadlineMs: clock.monotonicMs() + 1_000 });
const join = (cell: Cell, guess?: { cell: Cell; digest: bigint }) =>
  joinInto(
    replica,
    { ref, cell, convergence: keepSiblings, ...(guess ? { guess } : {}) },
    options(),
  );
const held = async () => (await replica.inner.read(ref)).cell;
const set = (next: Cell, expected = 0n) => replica.inner.swap(ref, { expected, next }, options());

beforeEach(() => {
  clock = new ManualClock();
  replica = new FaultyReplica({ id: 'replica-1', clock });
});

describe('joinInto', () => {
  test('takes one swap if the guess is right', async () => {
    await set(a);
    const next = write(a, seenOf(a), version('a', 2));
    expect(await join(next, { cell: a, digest: digestOf(a) })).toMatchObject({
      status: 'joined',
      wrote: true,
    });
    expect(replica.calls('swap')).toHaveLength(1);
    expect(await held()).toEqual(next);
  });

  test('takes one more swap if the guess is wrong, and loses nothing', async () => {
    await set(a);
    expect(await join(b)).toMatchObject({ status: 'joined', wrote: true });
    expect(replica.calls('swap')).toHaveLength(2);
    expect((await held()).siblings.map(({ value }) => value)).toEqual(['"a"', '"b"']);
  });

  test('writes and logs nothing if the replica is up to date', async () => {
    await set(a);
    await join(b);
    const { length } = replica.inner.changes;
    expect(await join(b)).toMatchObject({ status: 'joined', wrote: false });
    expect(replica.inner.changes).toHaveLength(length);
  });

  test('makes no call for an empty cell', async () => {
    expect(await join(emptyCell)).toMatchObject({ status: 'joined', wrote: false });
    expect(replica.seen).toEqual([]);
  });

  test('retries under contention, and eventually fails as not applied', async () => {
    let others = 0;
    const race = (rounds: number) => (call: string) => {
      if (call === 'swap' && others < rounds) {
        const current = replica.inner.snapshot().get('t\0k\0key');
        void set(
          write(current?.cell ?? emptyCell, seenNothing, version(`o${++others}`)),
          current?.digest ?? 0n,
        );
      }
      return undefined;
    };
    replica.fate = race(5);
    expect(await join(a)).toMatchObject({ status: 'joined', wrote: true });
    expect((await held()).siblings).toHaveLength(6);
    replica.fate = race(1_000);
    await expect(join(b)).rejects.toMatchObject({ fault: 'REFUSED', maybeApplied: false });
    expect((await held()).siblings.map(({ dot }) => dot.actor)).not.toContain('b');
  });

  test('is rejected if a newer ballot was promised', async () => {
    await replica.inner.prepare(ref, 9, options());
    const chosen = write(emptyCell, seenNothing, version('pi', 5));
    expect(await join(chosen)).toMatchObject({ status: 'refused', promised: 9 });
    expect(await held()).toEqual(emptyCell);
    expect(await join(a)).toMatchObject({ status: 'joined' });
  });

  test('propagates replica errors with their `maybeApplied` flag', async () => {
    replica.all('cut');
    await expect(join(a)).rejects.toMatchObject({ fault: 'DOWN', maybeApplied: true });
    replica.all('refuse');
    await expect(join(a)).rejects.toMatchObject({ fault: 'REFUSED', maybeApplied: false });
  });

  test('never replaces a newer version under LWW', async () => {
    const cell = (counter: number) => createLwwCell(version('g', counter));
    const newest = (counter: number) =>
      joinInto(replica, { ref, cell: cell(counter), convergence: lastWriteWins }, options());
    expect(await newest(2)).toMatchObject({ wrote: true });
    expect(await newest(1)).toMatchObject({ status: 'joined', wrote: false });
    expect(await held()).toEqual(cell(2));
  });

  test('ends although blind upserts keep changing a row that holds its cell', async () => {
    const record = { fingerprint: 'f', applied: true, atUs: 1 };
    const cell = withOutcome(createLwwCell(version('g', 1)), 'first', record);
    await joinInto(replica, { ref, cell, convergence: lastWriteWins }, options());
    // Like Postgres after a blind upsert, the row keeps its outcomes under a digest that ignores them.
    let counter = 1;
    replica.swap = async () => {
      const newer = createLwwCell(version('other', (counter += 1)));
      const current = { cell: { ...newer, outcomes: cell.outcomes }, digest: digestOf(newer) };
      return { status: 'mismatch', current: { ...current, promised: 0 } };
    };
    const join = (sent) =>
      joinInto(replica, { ref, cell: sent, convergence: lastWriteWins }, options());
    expect(await join(cell)).toMatchObject({ status: 'joined', wrote: false });
    expect(counter).toBe(3);
    await expect(join(withOutcome(cell, 'second', record))).rejects.toThrow('too much contention');
  });
});
