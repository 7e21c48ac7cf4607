import { beforeEach, expect, test } from '@jest/globals';
import {
  emptyCell,
  seenNothing,
  withOutcome,
  write,
} from '../../src/replication/causality/cell.ts';
import {
  createLwwCell,
  keepSiblings,
  lastWriteWins,
} from '../../src/replication/causality/convergence.ts';
import { joinInTurn } from '../../src/replication/repair/join-queue.ts';
import { StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

const ref = { tenant: 't', storageName: 'k', key: 'key' };
const version = (actor, counter = 1, value = `"${actor}"`) => ({
  dot: { actor, counter },
  writeId: `${actor}${counter}`,
  writtenAtUs: counter,
  value,
});
const cellOf = (...args) => write(emptyCell, seenNothing, version(...args));

let clock;
let replica;
beforeEach(() => {
  clock = new ManualClock();
  replica = new FaultyReplica({ id: 'replica-1', clock });
  replica.all({ afterMs: 10 });
});

/** Resolves with the outcome or the error, and the time that it took. */
function join(cell, { timeoutMs = 2_000, ...request } = {}) {
  const startMs = clock.monotonicMs();
  const options = { deadlineMs: startMs + timeoutMs };
  return joinInTurn(clock, replica, { ref, cell, convergence: keepSiblings, ...request }, options)
    .catch(({ fault, maybeApplied }) => ({ fault, maybeApplied }))
    .then((result) => ({ ...result, tookMs: clock.monotonicMs() - startMs }));
}
async function finish(...joins) {
  await clock.advance(10_000);
  return Promise.all(joins);
}
/** Gives each call in turn its fault. */
function failInTurn(...faults) {
  replica.fate = () => faults.shift() ?? { afterMs: 10 };
}
const actors = async () =>
  (await replica.inner.read(ref)).cell.siblings.map(({ dot }) => dot.actor);

test('joins that wait share one swap, and each outcome has its cell', async () => {
  const names = [...'abcdefgh'];
  const outcomes = await finish(...names.map((name) => join(cellOf(name))));
  expect(replica.calls('swap')).toHaveLength(2);
  expect(await actors()).toEqual(names);
  expect(outcomes.map(({ cell }, index) => cell.context.has(names[index]))).not.toContain(false);
});

test('a group that adds nothing logs nothing', async () => {
  const outcomes = await finish(join(cellOf('a')), join(cellOf('a')), join(cellOf('a')));
  expect(outcomes.map(({ wrote }) => wrote)).toEqual([true, false, false]);
  expect(replica.inner.changes).toHaveLength(1);
});

test('a join waits for a silent one for 500 ms, or for half of its time', async () => {
  for (const [timeoutMs, waitMs] of [
    [2_000, 500],
    [100, 50],
  ]) {
    failInTurn('lost-reply');
    const request = { timeoutMs, ref: { ...ref, key: String(timeoutMs) } };
    const silent = join(cellOf('a'), { ...request, timeoutMs: 5_000 });
    const [, outcome] = await finish(silent, join(cellOf('b'), request));
    expect(outcome).toMatchObject({ status: 'joined', tookMs: waitMs + 20 });
  }
});

test('a short deadline neither fails the rest of its group nor is exceeded', async () => {
  failInTurn({ afterMs: 10 }, 'frozen');
  const joins = [join(cellOf('a')), join(cellOf('b')), join(cellOf('c'), { timeoutMs: 100 })];
  const [, patient, hurried] = await finish(...joins);
  expect(patient.status).toBe('joined');
  expect(hurried).toEqual({ fault: 'TIMEOUT', maybeApplied: true, tookMs: 100 });
  replica.thaw();
  expect(await actors()).toEqual(['a', 'b']);
});

test.each([
  ['cut', true],
  ['refuse', false],
])(
  'after a group fails with "%s", its members report maybeApplied: %s',
  async (fault, maybeApplied) => {
    failInTurn({ afterMs: 10 }, fault, 'refuse', 'refuse');
    const [, ...failures] = await finish(...[...'abc'].map((name) => join(cellOf(name))));
    expect(failures).toMatchObject([{ maybeApplied }, { maybeApplied }]);
  },
);

test('a member that meets a new epoch after its group was cut off reports both', async () => {
  const request = { convergence: keepSiblings, ref: { ...ref, epoch: 1 } };
  replica.fate = () => {
    const { length } = replica.calls('swap');
    if (length > 2) void replica.inner.raiseFence(2, { deadlineMs: Infinity });
    return length === 2 ? 'cut' : { afterMs: 10 };
  };
  const [, error] = await finish(
    ...[...'abc'].map((name) =>
      joinInTurn(
        clock,
        replica,
        { ...request, cell: cellOf(name) },
        { deadlineMs: clock.monotonicMs() + 2_000 },
      ).catch((failure) => failure),
    ),
  );
  expect(error).toBeInstanceOf(StaleTopologyError);
  expect([error.maybeApplied, error.epoch, error.message]).toEqual([
    true,
    2,
    expect.stringContaining('topology'),
  ]);
});

test('a join that has almost no time leaves the group alone', async () => {
  const joins = [join(cellOf('a')), join(cellOf('b')), join(cellOf('c'))];
  join(cellOf('a'), { timeoutMs: 1 });
  expect((await finish(...joins)).map(({ tookMs }) => tookMs)).toEqual([10, 20, 20]);
});

test('only the members that added something have written', async () => {
  const outcomes = await finish(...[...'aab'].map((name) => join(cellOf(name))));
  expect(outcomes.map(({ wrote }) => wrote)).toEqual([true, false, true]);
});

test('a refused ballot is not acknowledged with an ordinary cell, nor does it fail one', async () => {
  await replica.inner.prepare(ref, 9, { deadlineMs: Infinity });
  const outcomes = await finish(join(cellOf('a')), join(cellOf('pi', 5)), join(cellOf('b')));
  expect(outcomes.map(({ status }) => status)).toEqual(['joined', 'refused', 'joined']);
});

test('a cell of an old epoch does not pass the fence with a newer one', async () => {
  await replica.inner.raiseFence(2, { deadlineMs: Infinity });
  const inEpoch = (name, epoch) => join(cellOf(name), { ref: { ...ref, epoch } });
  await finish(inEpoch('a', 2), inEpoch('b', 2), inEpoch('old', 1));
  expect(await actors()).toEqual(['a', 'b']);
});

test('at most a megabyte waits, so that the in-flight limit counts the rest', async () => {
  const value = JSON.stringify('x'.repeat(400_000));
  const joins = [...'abcde'].map((name) => join(cellOf(name, 1, value)));
  expect(replica.calls('swap')).toHaveLength(3);
  await finish(...joins);
  expect(await actors()).toEqual([...'abcde']);
});

test('a stream of blind upserts lets a cell with an idempotency record through', async () => {
  const lww = { convergence: lastWriteWins };
  const record = { fingerprint: 'f', applied: true, atUs: 1 };
  await finish(join(createLwwCell(version('first')), lww));
  const keyed = join(withOutcome(createLwwCell(version('keyed', 2)), 'id', record), lww);
  const blind = [];
  for (let counter = 3; counter < 50; counter += 1) {
    blind.push(join(createLwwCell(version('blind', counter)), lww));
    await clock.advance(3);
  }
  expect((await finish(keyed, ...blind))[0]).toMatchObject({ status: 'joined', tookMs: 20 });
  const { cell } = await replica.inner.read(ref);
  expect([cell.siblings[0].writeId, [...cell.outcomes.keys()]]).toEqual(['blind49', ['id']]);
});
