import { expect, test } from '@jest/globals';
import type { Operation } from '../simulation/history.ts';
import type { Fault } from './faults.ts';
import { checkCuts } from './region-checks.ts';

const cut: Fault = { kind: 'region cut off', target: 'all links', startNs: 100, endNs: 200 };

function reads(region: string, level: string, status: 'ok' | 'fail'): Operation[] {
  return Array.from({ length: 5 }, (_, index) => ({
    ...{ process: index, op: 'read' as const, key: 'regional/k1', region, level, status },
    ...{ start: 110 + index, end: 150 + index },
    ...(status === 'fail' && { code: 'QUORUM_UNAVAILABLE' }),
  }));
}

test('during a cut, local requests may succeed and global ones may fail', () => {
  const history = [...reads('eu', 'LOCAL_QUORUM', 'ok'), ...reads('eu', 'EACH_QUORUM', 'fail')];
  expect(checkCuts(history, [cut])).toEqual([]);
});

test('a region that serves no local request is reported, even if the other does', () => {
  const history = [...reads('eu', 'LOCAL_QUORUM', 'ok'), ...reads('us', 'LOCAL_QUORUM', 'fail')];
  expect(checkCuts(history, [cut])).toEqual([
    'while us was cut off, none of 5 requests at LOCAL_QUORUM succeeded: QUORUM_UNAVAILABLE',
  ]);
});

test('a success at EACH_QUORUM is reported only if it lies entirely within the cut', () => {
  const [read] = reads('eu', 'EACH_QUORUM', 'ok');
  expect(checkCuts([read!], [cut])).toEqual([expect.stringContaining('without the other region')]);
  expect(checkCuts([{ ...read!, end: 201 }], [cut])).toEqual([]);
});
