import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { recordSchema } from '../../src/data/service/records/record-document.ts';
import { emptyCell, join, seenNothing } from '../../src/replication/causality/cell.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import { documentOrError } from '../../src/replication/coordinator/write/compose-document.ts';
import { mergedRecord } from '../../src/replication/merging/merged-cell.ts';
import { compile } from '../graphql/models/support.ts';
import { edit } from './world.ts';

const [{ shape }] = compile(
  'type Post @model { id: ID! title: String likes: Float! @counter }',
).models;
const ref = { keyspace: 'Post', key: 'p' };

/** Three replicas with one record. Only the first deletes and creates it, so that creations have an order. */
function openReplicas() {
  const cells = [emptyCell, emptyCell, emptyCell];
  let nowUs = 1_000_000;
  function mint(at, action, { edits, value = null, hasKey = false } = {}) {
    nowUs += 10;
    const [cell, actor, id] = [cells[at], 'abc'[at], `retryable-${nowUs}`];
    const schema = recordSchema({ ref, shape, action, edits });
    const change = {
      ...{ writeId: id, value, seen: seenNothing },
      retryable: hasKey ? { id, fingerprint: '' } : undefined,
      merging: { edits: edits ?? 'PUT', schema, maxValueBytes: 1e6, keyspace: 'Post' },
    };
    const next = finish(documentOrError(cell, change, { start: cell, actor, nowUs, nowMs: 0 }));
    if (next instanceof Error) throw next;
    // Without its idempotency record, the next update moves the increment into the total.
    const recorded = withIdempotencyRecord(next, change, nowUs, [actor, next.context.get(actor)]);
    cells[at] = { ...recorded, outcomes: undefined };
  }
  mint(0, 'create', { value: '{"likes":0}' });
  cells.fill(cells[0]);
  return {
    cells,
    pause: (us) => (nowUs += us),
    add: (at, amount, hasKey = false) =>
      mint(at, 'update', { edits: [edit('increment', '/likes', amount)], hasKey }),
    retitle: (at) => mint(at, 'update', { edits: [edit('set', '/title', `${nowUs}`)] }),
    replace(beforeCreation = () => undefined) {
      mint(0, 'delete');
      beforeCreation();
      mint(0, 'create', { value: '{"likes":0}' });
    },
  };
}

const likesIn = (cells) =>
  JSON.parse(
    mergedRecord(
      cells.reduce((a, b) => join(a, b)),
      0,
    )[0].value,
  ).likes;

test('a counter has exactly the increments since its record was last created', () => {
  const step = fc.record({
    does: fc.constantFrom('add', 'add', 'addOnce', 'addOnce', 'retitle', 'hear', 'hear', 'replace'),
    at: fc.nat(2),
    choice: fc.nat(30),
  });
  const property = fc.property(fc.array(step, { maxLength: 20, size: 'max' }), (history) => {
    const { cells, add, retitle, replace } = openReplicas();
    const states = [];
    let expected = 0;
    for (const [index, { does, at, choice }] of history.entries()) {
      if (does === 'hear') cells[at] = join(cells[at], states[choice] ?? cells[choice % 3]);
      else if (does === 'retitle') retitle(at);
      else if (does === 'replace') replace();
      else add(at, 2 ** index, does === 'addOnce');
      if (does === 'replace') expected = 0;
      else if (does.startsWith('add')) expected += 2 ** index;
      states.push(cells[does === 'replace' ? 0 : at]);
      expect([likesIn(cells), likesIn(states.toReversed().concat(cells))]).toEqual([
        expected,
        expected,
      ]);
    }
  });
  fc.assert(property, { numRuns: 300 });
});

test.each([false, true])(
  'a long history stays small, and is split at a pause (idempotent: %s)',
  (hasKey) => {
    const { cells, add, pause, replace } = openReplicas();
    for (let nth = 0; nth < 50; nth += 1) add(1, 1_000, hasKey);
    replace();
    pause(1_000);
    for (let nth = 0; nth < 200; nth += 1) add(1, 1, hasKey);
    expect(likesIn(cells)).toBe(200);
    expect(JSON.stringify(cells[1].siblings[0].parts).length).toBeLessThan(800);
  },
);

test('however long its history, a counter has all later increments, and none that the creation saw', () => {
  const run = fc.record({ count: fc.nat(40), hasKey: fc.boolean(), pauseUs: fc.nat(200) });
  const runs = fc.array(run, { maxLength: 3 });
  const property = fc.property(
    runs,
    runs,
    runs,
    fc.boolean(),
    (seen, unseen, later, isSeenLate) => {
      const { cells, add, pause, replace } = openReplicas();
      /** Each kind of increment has three decimal digits of the counter. Returns how many were added. */
      function addAll(all, amount) {
        for (const { count, hasKey, pauseUs } of all) {
          for (let nth = 0; nth < count; nth += 1) add(1, amount, hasKey);
          pause(pauseUs);
        }
        return all.reduce((sum, { count }) => sum + count, 0);
      }
      addAll(seen, 1_000_000);
      const [, shared] = cells;
      const hear = () => (cells[0] = join(cells[0], shared));
      const unseenCount = addAll(unseen, 1_000);
      if (!isSeenLate) hear();
      replace(hear);
      const laterCount = addAll(later, 1);
      const likes = likesIn(cells);
      expect(likes % 1_000).toBe(laterCount);
      expect(Math.floor(likes / 1_000)).toBeLessThanOrEqual(laterCount > 10 ? unseenCount : 0);
    },
  );
  fc.assert(property, { numRuns: 60 });
});

test('no later increment is lost if the history has no subtotal for the creation', () => {
  const { cells, add, replace } = openReplicas();
  for (let nth = 0; nth < 50; nth += 1) add(1, 1_000);
  replace();
  for (let nth = 0; nth < 900; nth += 1) add(1, 1);
  expect(likesIn(cells) % 1_000).toBe(900);
});
