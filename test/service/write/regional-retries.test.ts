import { describe, expect, test } from '@jest/globals';
import { mergeOutcomes } from '../../../src/replication/causality/merge-outcomes.ts';
import {
  createConfirmation,
  sharingId,
} from '../../../src/replication/causality/record-retention.ts';
import { counterValue } from '../../../src/replication/merging/counter.ts';
import { rejectionOf } from '../../support/bench.ts';
import { twoRegions } from './two-regions.ts';

const once = { idempotencyKey: 'once' };
const quorum = { level: 'QUORUM' };
const lww = { conflicts: 'LAST_WRITE_WINS' };

describe.each([
  ['with an idempotency key', once],
  ['control: without one', {}],
])('a write that is repeated in the other region during a cut, %s', (_, args) => {
  const isOnce = args === once;

  test.each(['ONE', 'SESSION', 'LOCAL_QUORUM'])('a put at %s', async (level) => {
    const { eu, us, cut, converge } = await twoRegions();
    cut();
    await eu.put('a', args, { level });
    await us.put('a', args, { level });
    expect(await converge()).toEqual(isOnce ? ['a'] : ['a', 'a']);
  });

  test('a put whose first attempt was replaced', async () => {
    const { eu, us, cut, converge } = await twoRegions();
    cut();
    await eu.put('a', args);
    await eu.put('b', { context: await eu.context() });
    await us.put('a', args);
    expect((await converge()).sort()).toEqual(isOnce ? ['b'] : ['a', 'b']);
  });

  test('an increment', async () => {
    const { eu, us, cut, converge } = await twoRegions({ conflicts: 'MERGE' });
    cut();
    await eu.edit('increment', 1, args);
    await us.edit('increment', 1, args);
    await us.edit('increment', 10);
    expect(await converge()).toEqual([{ field: isOnce ? 11 : 12 }]);
  });

  test('an append whose first attempt was removed', async () => {
    const { eu, us, cut, converge } = await twoRegions({ conflicts: 'MERGE' });
    await eu.put({ field: ['a'] }, {}, { level: 'ALL' });
    cut();
    await eu.edit('add', 'b', args);
    await eu.edit('remove', 'b');
    await us.edit('add', 'b', args);
    await us.edit('add', 'c');
    expect(await converge()).toEqual([{ field: isOnce ? ['a', 'c'] : ['a', 'b', 'c'] }]);
  });
});

describe('one idempotency key with different arguments in two regions', () => {
  test('keeps both puts, and then refuses retries', async () => {
    const { eu, us, cut, converge } = await twoRegions();
    cut();
    await eu.put('a', once);
    expect((await rejectionOf(eu.put('b', once))).code).toBe('BAD_USER_INPUT');
    await us.put('b', once);
    expect((await converge()).sort()).toEqual(['a', 'b']);
    expect((await rejectionOf(eu.put('a', once))).code).toBe('BAD_USER_INPUT');
  });

  test('counts both increments', async () => {
    const { eu, us, cut, converge } = await twoRegions({ conflicts: 'MERGE' });
    cut();
    await eu.edit('increment', 1, once);
    await us.edit('increment', 10, once);
    expect(await converge()).toEqual([{ field: 11 }]);
  });
});

test('an increment counts once if its keyspace gains regions between two attempts', () => {
  const part = (id, counter) => ({
    kind: 'once',
    at: '',
    text: '1',
    id,
    dot: { actor: 'a', counter },
  });
  expect(counterValue([part('retryable-1', 1), part('retryable-1-ab', 2)])).toBe('1');
  expect(counterValue([part('retryable-2', 1), part('retryable-1-ab', 2)])).toBe('2');
});

describe('LAST_WRITE_WINS', () => {
  test('a retry at QUORUM never beats a later write, even in a region that missed both', async () => {
    const { eu, us, cut, reconnect, converge } = await twoRegions(lww, { eu: 3, us: 1 });
    cut();
    await eu.put('a', once, quorum);
    await eu.put('b', {}, quorum);
    await reconnect();
    await us.put('a', once, quorum);
    expect(await converge()).toEqual(['b']);
  });
});

test('a retry at QUORUM that misses its first attempt locally counts once', async () => {
  const { eu, us, cut, reconnect, converge } = await twoRegions(
    { conflicts: 'MERGE' },
    { eu: 3, us: 1 },
  );
  cut();
  await eu.edit('increment', 1, once, quorum);
  await reconnect();
  await us.edit('increment', 1, once, quorum);
  expect(await converge()).toEqual([{ field: 1 }]);
});

test('no limit evicts a regional record before every region has it', () => {
  const records = (extra) =>
    new Map(
      Array.from({ length: 4_000 }, (_, index) => [
        `write ${index}`,
        { fingerprint: 'f', applied: true, atUs: index + 1, edited: [['a', index]], ...extra },
      ]),
    );
  const regional = records({ regional: true });
  const shared = new Map([[sharingId, createConfirmation(4_000)]]);
  expect(mergeOutcomes(regional, new Map(), 4_000).size).toBe(4_000);
  expect(mergeOutcomes(regional, shared, 4_000).size).toBe(3_201);
  expect(mergeOutcomes(records(), new Map(), 4_000).size).toBe(3_200);
});
