import { describe, expect, test } from '@jest/globals';
import type { Operation } from '../simulation/history.ts';
import { checkAvailable, checkEmptied } from './checks.ts';
import type { Fault } from './faults.ts';

const freeze: Fault = {
  kind: 'freeze of a replica',
  target: 'replica-1',
  startNs: 100,
  endNs: 200,
};

function tries(count: number, result: Pick<Operation, 'status' | 'code'>): Operation[] {
  return Array.from({ length: count }, (_, at) => ({
    process: at,
    op: 'read',
    key: 'locks/a',
    level: 'LINEARIZABLE',
    start: 110 + at,
    end: 150 + at,
    ...result,
  }));
}

describe('availability while one of three replicas is down', () => {
  test('a level that never succeeds is reported with its attempts and error codes', () => {
    const refused = tries(7, { status: 'fail', code: 'QUORUM_UNAVAILABLE' });
    expect(checkAvailable(refused, [freeze])).toEqual([
      'during the freeze of a replica (replica-1) none of 7 requests at LINEARIZABLE succeeded: QUORUM_UNAVAILABLE',
    ]);
  });

  test('a level that succeeds once or has few attempts passes', () => {
    const refused = tries(7, { status: 'fail', code: 'CONTENDED' });
    expect(checkAvailable([...refused, ...tries(1, { status: 'ok' })], [freeze])).toEqual([]);
    expect(checkAvailable(refused.slice(0, 4), [freeze])).toEqual([]);
  });

  test('requests during a cut between regions do not count against another fault', () => {
    const refused = tries(7, { status: 'fail', code: 'QUORUM_UNAVAILABLE' });
    const cutUntil = (endNs) => ({
      kind: 'region cut off',
      target: 'all links',
      startNs: 0,
      endNs,
    });
    expect(checkAvailable(refused, [freeze, cutUntil(120)])).toEqual([]);
    expect(checkAvailable(refused, [freeze, cutUntil(105)])).toHaveLength(1);
  });

  test('a level that succeeds only outside the fault is reported', () => {
    const outside = tries(9, { status: 'ok' }).map((item, at) => ({
      ...item,
      start: at,
      end: 400,
    }));
    const inside = tries(6, { status: 'fail', code: 'READ_TIMEOUT' });
    expect(checkAvailable([...outside, ...inside], [freeze])).toHaveLength(1);
  });
});

test('a key left on a former member is a violation', () => {
  const held = (...keys: readonly string[]) => new Map(keys.map((key) => [key, {}]));
  const { violations } = checkEmptied('carts', [
    ['replica-4', held()],
    ['replica-5', held('carts/k1')],
  ]);
  expect(violations).toEqual(['replica-5 still holds carts/k1, which it no longer owns']);
});
