import { expect, test } from '@jest/globals';
import { AuditQueue } from '../../src/security/audit/audit-queue.ts';
import { toAuditRecord, type AuditRecord } from '../../src/security/audit/audit-record.ts';
import { ManualClock } from '../support/manual-clock.ts';

const throttle = { burst: 2, everyMs: 1_000, maxPending: 3 };
const record = (reason: string, atMs = 1): AuditRecord =>
  toAuditRecord(
    { tenant: 'shop', actor: 'qk_1', role: 'READER' },
    { action: 'Mutation.put', target: { reason }, outcome: 'FORBIDDEN' },
    atMs,
  );
const countIn = (taken: readonly { record: AuditRecord }[]): number =>
  taken.reduce((sum, item) => sum + item.record.count, 0);

test('merges identical events into one record with a count and a time span', () => {
  const queue = new AuditQueue(new ManualClock(), throttle);
  const isFirst = [5, 3, 9].map((atMs) => queue.add('shop', record('a', atMs)));
  expect(isFirst).toEqual([true, false, false]);
  expect(queue.take()).toEqual([
    { stream: 'shop', record: { ...record('a'), count: 3, atMs: 3, lastMs: 9 } },
  ]);
  expect(queue.take()).toEqual([]);
});

// Guards the throttle in `take` and the capacity check in `add`.
test('condenses a flood of distinct rejections into a few records without losing any', async () => {
  const clock = new ManualClock();
  const queue = new AuditQueue(clock, throttle);
  for (let i = 0; i < 10_000; i++) queue.add('shop', record(`reason ${i}`));
  const taken = [...queue.take()];
  expect(taken).toHaveLength(2);
  expect(queue.take()).toEqual([]);
  for (let second = 0; second < 3; second++) {
    await clock.advance(1_000);
    const more = queue.take();
    expect(more.length).toBeLessThanOrEqual(1);
    taken.push(...more);
  }
  expect([taken.length, countIn(taken)]).toEqual([4, 10_000]);
  expect(taken.at(-1)?.record).toMatchObject({ actor: 'various', action: 'various', target: {} });
});

test('a flooded stream does not delay other streams', () => {
  const queue = new AuditQueue(new ManualClock(), throttle);
  for (let i = 0; i < 100; i++) queue.add('loud', record(`reason ${i}`));
  queue.add('quiet', record('a'));
  expect(queue.take().map(({ stream }) => stream)).toEqual(['loud', 'loud', 'quiet']);
});

test('requeues a failed record and refunds its token', () => {
  const queue = new AuditQueue(new ManualClock(), throttle);
  queue.add('shop', record('a'));
  for (const { stream, record: taken } of queue.take()) queue.requeue(stream, taken);
  queue.add('shop', record('a'));
  queue.add('shop', record('b'));
  const taken = queue.take();
  expect([taken.length, countIn(taken)]).toEqual([2, 3]);
});

test('truncates client-controlled text', () => {
  const long = 'x'.repeat(5_000);
  const many = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`name${i}`, long]));
  const created = toAuditRecord(
    { tenant: 't', actor: long },
    { action: long, target: many, outcome: 'OK' },
    1,
  );
  expect(JSON.stringify(created).length).toBeLessThan(3_000);
});
