import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  FairQueue,
  type QueueItem,
} from '../../src/replication/replica/postgres/batching/fair-queue.ts';

interface Call extends QueueItem {
  readonly nth: number;
  settled: boolean;
}

let nth = 0;
function call(flow: string, more: Partial<Call> = {}): Call {
  nth += 1;
  return {
    kind: 'read',
    key: `${flow}-${nth}`,
    flow,
    size: 1,
    rows: 1,
    settled: false,
    nth,
    ...more,
  };
}

function queueOf(calls: readonly Call[], weights: Record<string, number> = {}): FairQueue<Call> {
  const queue = new FairQueue<Call>({ weightOf: (flow) => weights[flow] ?? 1, max: 100_000 });
  for (const one of calls) queue.push(one);
  return queue;
}

const flowsOf = (calls: readonly Call[]): string => calls.map(({ flow }) => flow).join('');
const many = (flow: string, count: number, more: Partial<Call> = {}): Call[] =>
  Array.from({ length: count }, () => call(flow, more));

/** The control: a FIFO queue, in which B's calls wait behind all of A's. */
function firstInFirstOut(calls: readonly Call[], most: number): readonly Call[] {
  return calls.slice(0, most);
}

describe('a fair queue', () => {
  test('serves one tenant immediately despite the backlog of another, unlike FIFO', () => {
    const waiting = [...many('a', 1_000), call('b')];
    expect(flowsOf(queueOf(waiting).takeBatch(4))).toContain('b');
    expect(flowsOf(firstInFirstOut(waiting, 4))).toBe('aaaa');
  });

  test('serves a tenant whose calls cannot share the batches of a backlog', () => {
    const queue = queueOf([...many('a', 1_000, { kind: 'shrink' }), call('b')]);
    expect([1, 2, 3].map(() => flowsOf(queue.takeBatch(4)))).toEqual(['aaaa', 'b', 'aaaa']);
  });

  test('serves tenants round-robin, continuing across batches', () => {
    const queue = queueOf([...many('a', 6), ...many('b', 6), ...many('c', 2)]);
    const batches = Array.from({ length: 4 }, () => flowsOf(queue.takeBatch(4)));
    expect(batches).toEqual(['abca', 'bcab', 'abab', 'ab']);
    expect(queue.size).toBe(0);
  });

  test('sends a large call in its own batch', () => {
    const large = call('a', { rows: Infinity });
    const queue = queueOf([...many('a', 2), large, ...many('a', 2)]);
    const batches = Array.from({ length: 3 }, () => queue.takeBatch(10));
    expect(batches.map((batch) => batch.map(({ rows }) => rows))).toEqual([
      [1, 1, 1, 1],
      [Infinity],
      [],
    ]);
  });

  test('serves tenants by weight and call cost', () => {
    const queue = queueOf([...many('a', 900), ...many('b', 900)], { b: 3 });
    expect(flowsOf(queue.takeBatch(8))).toBe('abbbabbb');
    const large = queueOf([...many('a', 90, { size: 10 }), ...many('b', 90)]);
    const batch = large.takeBatch(22);
    expect(batch.filter(({ flow }) => flow === 'a')).toHaveLength(2);
  });

  test('batches one kind without repeating or reordering a key', () => {
    const first = call('a', { key: 'k' });
    const second = call('a', { key: 'k' });
    const write = call('a', { kind: 'write' });
    const queue = queueOf([first, second, write, call('b')]);
    expect(queue.takeBatch(10).map(({ nth: one }) => one)).toEqual([first.nth, second.nth + 2]);
    expect(queue.takeBatch(10)).toEqual([second]);
    expect(queue.takeBatch(10)).toEqual([write]);
    expect(queue.takeBatch(10)).toEqual([]);
  });

  // Guard: `nextKind` also checks `mustWait`. Without that, the second batch is empty although a read is ready.
  test('skips blocked calls and serves the others, of any kind', () => {
    const locked = new Set(['hot']);
    const mustWait = ({ kind, key }: Call): boolean => kind === 'write' && locked.has(key);
    const queue = new FairQueue<Call>({ weightOf: () => 1, max: 100, mustWait });
    const hot = { kind: 'write', key: 'hot' };
    const [first, second] = [call('a', hot), call('a', hot)];
    const [write, read] = [call('a', { kind: 'write' }), call('b', { key: 'hot' })];
    for (const one of [first, second, write, read]) queue.push(one);
    expect([queue.countReady(10), queue.countReady(1)]).toEqual([2, 1]);
    expect(queue.takeBatch(10)).toEqual([write]);
    expect(queue.takeBatch(10)).toEqual([read]);
    expect([queue.nextKind(), queue.takeBatch(10), queue.size]).toEqual([undefined, [], 2]);
    locked.clear();
    expect(queue.takeBatch(10)).toEqual([first]);
    expect(queue.takeBatch(10)).toEqual([second]);
  });

  // Guard: blocked items do not count as skipped. Otherwise every batch would be empty.
  test('finds eligible calls behind any number of blocked ones', () => {
    const mustWait = ({ key }: Call): boolean => key === 'hot';
    const queue = new FairQueue<Call>({ weightOf: () => 1, max: 100_000, mustWait });
    const locked = many('a', 50, { kind: 'write', key: 'hot' });
    const [read, write] = [call('a'), call('b', { kind: 'write' })];
    for (const one of [...locked, read, write]) queue.push(one);
    expect(queue.takeBatch(10)).toEqual([read]);
    expect(queue.takeBatch(10)).toEqual([write]);
    expect([queue.takeBatch(10), queue.size]).toEqual([[], 50]);
  });

  test('leaves capacity for other tenants during a flood', () => {
    const queue = new FairQueue<Call>({ weightOf: () => 1, max: 800 });
    let a = 0;
    for (; !queue.isFull('a') && a < 1_000; a += 1) queue.push(call('a'));
    expect(a).toBe(700);
    expect(queue.isFull('b')).toBe(false);
    let b = 0;
    for (; !queue.isFull('b') && b < 1_000; b += 1) queue.push(call('b'));
    expect(b).toBeGreaterThan(80);
    expect(queue.isFull('c')).toBe(false);
  });

  test('drops calls whose callers have given up', () => {
    const calls = many('a', 10);
    const queue = queueOf(calls);
    for (const one of calls.slice(0, 9)) one.settled = true;
    expect([...queue.takeBatch(1)]).toEqual([calls[9]]);
    expect(queue.size).toBe(0);
  });
});

const random = fc.array(
  fc.record({
    flow: fc.constantFrom('a', 'b', 'c', 'd'),
    kind: fc.constantFrom('read', 'read', 'read', 'scan'),
    key: fc.constantFrom('', '', '', 'k'),
    size: fc.constantFrom(1, 1, 1, 2, 9),
  }),
  { maxLength: 120 },
);

describe('for any queued calls', () => {
  test('each is sent once, in valid batches and in per-key order', () => {
    fc.assert(
      fc.property(random, fc.integer({ min: 1, max: 20 }), (list, most) => {
        const calls = list.map(({ flow, key, ...more }) =>
          call(flow, { ...more, ...(key === '' ? {} : { key: `${flow}-${key}` }) }),
        );
        const queue = queueOf(calls);
        const left: Call[] = [];
        while (queue.size > 0) {
          const batch = queue.takeBatch(most);
          expect(batch.length).toBeGreaterThan(0);
          expect(batch.length).toBeLessThanOrEqual(most);
          expect(new Set(batch.map(({ kind }) => kind)).size).toBe(1);
          expect(new Set(batch.map(({ key }) => key)).size).toBe(batch.length);
          left.push(...batch);
        }
        expect(left.map((one) => one.nth).toSorted((x, y) => x - y)).toEqual(
          calls.map((one) => one.nth),
        );
        for (const { key, kind } of calls) {
          const order = left.filter((one) => one.key === key && one.kind === kind);
          expect(order).toEqual(order.toSorted((x, y) => x.nth - y.nth));
        }
      }),
    );
  });

  test('two backlogged tenants are served by weight, to within one round and one call', () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 8 }), { minLength: 400, maxLength: 400 });
    const weight = fc.integer({ min: 1, max: 5 });
    fc.assert(
      fc.property(sizes, weight, weight, (list, ofA, ofB) => {
        const calls = list.flatMap((size) => [call('a', { size }), call('b', { size: 9 - size })]);
        const queue = queueOf(calls, { a: ofA, b: ofB });
        const got = { a: 0, b: 0 };
        const left = { a: 400, b: 400 };
        while (left.a > 0 && left.b > 0) {
          for (const { flow, size } of queue.takeBatch(7)) {
            got[flow as 'a'] += size;
            left[flow as 'a'] -= 1;
          }
          if (left.a === 0 || left.b === 0) break;
          expect(Math.abs(got.a / ofA - got.b / ofB)).toBeLessThanOrEqual(1 + 8 / ofA + 8 / ofB);
        }
      }),
      { numRuns: 30 },
    );
  });
});
