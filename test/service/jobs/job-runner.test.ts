import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { runSlice } from '../../../src/data/service/jobs/checkpoint.ts';
import { JobRunner } from '../../../src/data/service/jobs/job-runner.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/** Starts a kind whose jobs are named `tenant/id`. */
function start(names, advance, overrides = {}) {
  const clock = new ManualClock();
  const lines = [];
  const log = { warn: (_fields, line) => lines.push(line), info: (line) => lines.push(line) };
  const metrics = createMetrics();
  const cluster = { topology: { epoch: 1 } };
  const attempts = [];
  const startMs = clock.monotonicMs();
  const loop = new JobRunner({ coordinator: { clock, log, metrics }, cluster }).start({
    name: 'CASCADE',
    everyMs: 1_000,
    maxRunning: 1,
    isInUse: () => true,
    list: async () => names.map((name) => ({ tenant: name[0], id: name })),
    async advance({ id }, signal) {
      attempts.push({ id, second: (clock.monotonicMs() - startMs) / 1_000, signal });
      return advance(id, clock);
    },
    ...overrides,
  });
  return { clock, lines, metrics, attempts, loop };
}
const fail = () => Promise.reject(new Error('disk full'));
const work = (_id, clock) => clock.sleep(700).then(() => 'MORE');

describe('the runner', () => {
  test.each([
    ['IDLE', async () => 'IDLE', [1, 2, 3, 4, 5, 6]],
    ['RETRY', async () => 'RETRY', [1, 2, 4, 8, 16, 24]],
    ['FAILED', fail, [1, 2, 4, 8, 16, 24]],
    ['BLOCKED', async () => 'BLOCKED', [1, 31]],
  ])('schedules and counts an attempt after %s', async (outcome, advance, seconds) => {
    const { clock, attempts, metrics } = start(['a/1'], advance);
    await clock.advance(40_000);
    expect(attempts.slice(0, 6).map(({ second }) => second)).toEqual(seconds);
    const { values } = await metrics.registry.getSingleMetric('quorate_job_attempts_total').get();
    expect(values).toMatchObject([
      { labels: { kind: 'CASCADE', outcome }, value: attempts.length },
    ]);
  });

  test("alternates between tenants, and between a tenant's jobs", async () => {
    const { clock, attempts } = start(['a/1', 'a/2', 'a/3', 'b/1'], work);
    await clock.advance(6_000);
    expect(attempts.map(({ id }) => id).join(' ')).toBe('a/1 b/1 a/2 b/1 a/3 b/1 a/1 b/1');
  });

  test('does not repeat a running job, even if a listing has missed it', async () => {
    const names = ['a/1', 'a/2', 'a/3'];
    const { clock, attempts } = start(names, () => new Promise(() => {}), { maxRunning: 2 });
    await clock.advance(2_000);
    names.splice(0, 3);
    await clock.advance(2_000);
    names.push('a/1', 'a/2', 'a/3');
    await clock.advance(2_000);
    expect(attempts.map(({ id }) => id)).toEqual(['a/1', 'a/2']);
  });

  test('logs a repeated failure once, and its end', async () => {
    let count = 0;
    const { clock, lines } = start(['a/1'], () => (++count < 4 ? fail() : 'IDLE'));
    await clock.advance(12_000);
    expect(lines).toEqual(['job failed; retrying', 'jobs recovered']);
  });

  test('waits for an index that is being built, without a warning', async () => {
    const building = () => Promise.reject(new StoreError('INDEX_BUILDING', 'not yet'));
    const { clock, lines, attempts } = start(['a/1'], building);
    await clock.advance(10_000);
    expect([lines, attempts.map(({ second }) => second)]).toEqual([[], [1, 2, 4, 8]]);
  });

  test.each([
    ['the feature is unused', { isInUse: () => false, list: fail }],
    ['no quorum responds', { list: () => Promise.reject(new StoreError('READ_TIMEOUT', 'late')) }],
  ])('does and logs nothing while %s', async (_name, overrides) => {
    const { clock, lines, attempts } = start(['a/1'], work, overrides);
    await clock.advance(5_000);
    expect([lines, attempts]).toEqual([[], []]);
  });

  test('aborts the attempt in flight when it stops, and starts no other', async () => {
    const { clock, attempts, loop } = start(['a/1'], work);
    await clock.advance(1_100);
    loop.stop();
    await clock.advance(5_000);
    expect(attempts.map(({ signal }) => signal.aborted)).toEqual([true]);
  });
});

describe('a slice', () => {
  function open() {
    const clock = new ManualClock();
    const job = { stored: { at: 0 } };
    const update = async (modify) => {
      const changed = modify(job.stored);
      if (changed) job.stored = JSON.parse(JSON.stringify(changed));
      return changed;
    };
    const step = (durationMs) =>
      runSlice(clock, update, async (slice) => {
        slice.save({ at: slice.checkpoint.at + 1 });
        await clock.sleep(durationMs);
        return true;
      });
    return { clock, job, update, step };
  }

  test('excludes other gateways, and cannot move the position back after its claim has ended', async () => {
    const { clock, job, step } = open();
    const frozen = step(60_000);
    expect(await step(0)).toBeUndefined();
    await clock.advance(15_000);
    await clock.settled(step(1));
    await clock.settled(step(1));
    await clock.settled(frozen);
    expect(job.stored).toEqual({ at: 2 });
  });

  test('advances even if every slice outlives its claim', async () => {
    const { clock, job, step } = open();
    for (let count = 0; count < 6; count++) {
      void step(20_000);
      await clock.advance(15_000);
    }
    expect(job.stored.at).toBe(3);
  });

  test('keeps its finished work and the obstacle when it fails, until one succeeds', async () => {
    const { clock, job, update, step } = open();
    const failing = runSlice(clock, update, (slice) => (slice.save({ at: 5 }), fail()));
    await expect(failing).rejects.toThrow('disk full');
    expect(job.stored).toEqual({ at: 5, obstacle: 'disk full' });
    await clock.settled(step(1));
    expect(job.stored).toEqual({ at: 6 });
  });
});
