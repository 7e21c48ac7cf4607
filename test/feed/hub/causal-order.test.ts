import { describe, expect, test } from '@jest/globals';
import { CausalOrder, type LogItem } from '../../../src/data/feed/hub/causal-order.ts';
import type { Cell } from '../../../src/replication/causality/cell.ts';
import { chain, changeOf, valuesOf } from '../support.ts';

const [v1, v2] = chain('a', ['v1', 'v2']) as [Cell, Cell];
const item = (key: string, cell: Cell): LogItem => ({
  kind: 'change',
  change: changeOf(key, cell),
});
const drained = (order: CausalOrder): string[] => {
  const texts: string[] = [];
  order.drain(({ replica, item: args, early }) => {
    const text =
      args.kind === 'change' ? `${args.change.key}=${valuesOf(args.change.cell)}` : args.kind;
    texts.push(`${replica}:${text}${early ? '!' : ''}`);
  });
  return texts;
};

describe('CausalOrder', () => {
  test('holds a change until the other logs are read, then releases it after the one it replaced', () => {
    const order = new CausalOrder();
    order.offer('B', { items: [item('x', v2)], needs: new Map([['A', 7]]) });
    order.markReadFinished('A', 6);
    expect(drained(order)).toEqual([]);
    order.offer('A', { items: [item('y', v1), item('x', v1)], needs: new Map([['B', 3]]) });
    order.markReadFinished('A', 7);
    expect(drained(order)).toEqual(['A:x=v1!', 'B:x=v2']);
    order.markReadFinished('B', 3);
    expect(drained(order)).toEqual(['A:y=v1', 'A:x=v1']);
  });

  test('repeats an early release for new subscribers, and never releases an equal state early', () => {
    const order = new CausalOrder();
    order.offer('A', { items: [item('x', v1)], needs: new Map([['B', 9]]) });
    order.offer('B', { items: [item('x', v1), item('x', v2)], needs: new Map() });
    order.offer('C', { items: [item('x', v2)], needs: new Map([['B', 1]]) });
    expect(drained(order)).toEqual(['B:x=v1', 'A:x=v1!', 'B:x=v2']);
    order.resetEarlyReleases('A');
    order.markReadFinished('B', 1);
    expect(drained(order)).toEqual(['A:x=v1!', 'C:x=v2']);
  });

  test('does not wait for a failed replica', () => {
    const order = new CausalOrder();
    order.offer('B', { items: [item('x', v2)], needs: new Map([['A', 7]]) });
    expect([...order.awaitedReplicas()]).toEqual(['A']);
    order.stopWaitingFor('A');
    expect(drained(order)).toEqual(['B:x=v2']);
    expect([...order.awaitedReplicas()]).toEqual([]);
  });

  test('releases an empty window immediately, but never before earlier changes of its replica', () => {
    const order = new CausalOrder();
    const end: LogItem = {
      kind: 'end',
      position: { incarnation: 'i', seen: '1:1:' },
      windowStart: 1,
    };
    order.offer('A', { items: [end], needs: new Map() });
    expect(drained(order)).toEqual(['A:end']);
    order.offer('A', { items: [item('x', v1)], needs: new Map([['B', 1]]) });
    order.offer('A', { items: [end], needs: new Map() });
    expect(drained(order)).toEqual([]);
    order.markReadFinished('B', 1);
    expect(drained(order)).toEqual(['A:x=v1', 'A:end']);
  });
});
