import { expect, test } from '@jest/globals';
import { changeView } from '../../src/data/topology/change-view.ts';
import { progressAfter } from '../../src/data/topology/move-progress.ts';
import {
  advanceChange,
  startChange,
  cancelChange,
  setPaused,
} from '../../src/data/topology/record.ts';

const members = (...ids) => ids.map((id) => ({ id }));
const plan = { plan: '7c1e', to: members('a', 'b', 'c', 'd'), lost: [] };
const filling = startChange({ epoch: 7, partitions: 16, members: members('a', 'b', 'c') }, plan);

/** Returns the stored progress after each report, which covers one minute of work. */
const after = (...reports) =>
  reports.reduce((before, [record, more]) => {
    const idle = { done: 0, of: 16, copiedKeys: 0, copiedBytes: 0, waitsFor: '', atMs: 0 };
    const report = { ...idle, epoch: record.epoch, gateway: 'g1', workedMs: 60_000, ...more };
    return progressAfter(record, before, report);
  }, undefined);

const view = (record, progress, more = {}) => {
  const gateways = [{ gateway: 'g1', named: ['a', 'b', 'c', 'd'] }];
  return changeView(record, { progress, expectedKeys: 10_000, factor: 3, gateways, ...more });
};
const half = [filling, { copiedKeys: 5_000, done: 8 }];

test('progress never decreases on a takeover or a new stage', () => {
  const taken = after(half, [filling, { gateway: 'g2', copiedKeys: 100, done: 1 }]);
  expect(taken).toMatchObject({ copiedKeys: 5_100, done: 8, workedMs: 120_000 });
  expect(view(filling, taken).done).toBeGreaterThan(view(filling, after(half)).done);
  expect(view(advanceChange(filling), taken)).toMatchObject({ done: 0.7, progress: taken });
});

test('a plan restarted after a cancel counts from zero and keeps the measured rate', () => {
  const back = cancelChange(filling);
  const again = startChange(advanceChange(back), plan);
  const before = after(half, [back, {}]);
  expect(view(again, before)).toMatchObject({ done: undefined, progress: undefined });
  const told = after(half, [back, {}], [again, { copiedKeys: 10 }]);
  expect(told).toMatchObject({ copiedKeys: 10, keysPerMinute: 5_000 });
});

test('the estimate covers all copying, and is omitted while paused or blocked', () => {
  expect(view(filling, after(half)).minutesLeft).toBeCloseTo(0.65 / 0.35);
  expect(view(setPaused(filling, true), after(half)).minutesLeft).toBeUndefined();
  const waiting = view(filling, after(half, [filling, { waitsFor: 'd is full' }]));
  expect(waiting).toMatchObject({ waitsFor: 'd is full', minutesLeft: undefined });
});

test('a change reports that its gateway has died', () => {
  const gateways = [{ gateway: 'g2', named: [] }];
  expect(view(filling, after(half), { gateways }).waitsFor).toContain(
    '"g1" stopped while moving the data',
  );
});
