import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { recordSchema } from '../../src/data/service/records/record-document.ts';
import {
  emptyCell,
  join,
  latestUs,
  seenNothing,
  withOutcome,
} from '../../src/replication/causality/cell.ts';
import {
  createConfirmation,
  generationId,
} from '../../src/replication/causality/record-retention.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import { documentOrError } from '../../src/replication/coordinator/write/compose-document.ts';
import { latestStart } from '../../src/replication/merging/generations.ts';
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
    const outcomes = [...(recorded.outcomes ?? [])].filter(([name]) => name !== id);
    cells[at] = { ...recorded, outcomes: new Map(outcomes) };
  }
  mint(0, 'create', { value: '{"likes":0}' });
  cells.fill(cells[0]);
  return {
    cells,
    /** Gives a replica the confirmation alone, although it may lack the record that was confirmed. */
    confirm(at, { missesCreation = false } = {}) {
      const id = generationId(latestStart(cells[missesCreation ? at : 0].siblings));
      cells[at] = withOutcome(cells[at], id, createConfirmation(latestUs(cells[at].context)));
    },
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
    does: fc.constantFrom(
      'add',
      'add',
      'addOnce',
      'addOnce',
      'retitle',
      'hear',
      'hear',
      'replace',
      'confirm',
      'confirm',
    ),
    at: fc.nat(2),
    choice: fc.nat(30),
  });
  const property = fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (history) => {
    const { cells, add, retitle, replace, confirm } = openReplicas();
    const states = [];
    let expected = 0;
    for (const [index, { does, at, choice }] of history.entries()) {
      if (does === 'hear') cells[at] = join(cells[at], states[choice] ?? cells[choice % 3]);
      else if (does === 'retitle') retitle(at);
      else if (does === 'replace') replace();
      else if (does === 'confirm') confirm(at);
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

test.each([false, true])('a confirmed history stays small (idempotent: %s)', (hasKey) => {
  const { cells, add, confirm } = openReplicas();
  for (let nth = 0; nth < 200; nth += 1) add(1, 1, hasKey);
  confirm(1);
  // Another replica drops the subtotals, because this one may never mint again.
  cells[2] = join(cells[2], cells[1]);
  add(2, 1, hasKey);
  expect(likesIn(cells)).toBe(201);
  expect(JSON.stringify(cells[2].siblings[0].parts).length).toBeLessThan(500);
});

test('however long its history, a counter has all later increments and no earlier one', () => {
  const run = fc.record({ count: fc.nat(40), hasKey: fc.boolean(), confirms: fc.boolean() });
  const runs = fc.array(run, { maxLength: 3 });
  const property = fc.property(
    runs,
    runs,
    runs,
    fc.boolean(),
    (seen, unseen, later, isSeenLate) => {
      const { cells, add, confirm, replace } = openReplicas();
      /** Returns how many were added. */
      function addAll(all, amount) {
        for (const { count, hasKey, confirms } of all) {
          for (let nth = 0; nth < count; nth += 1) add(1, amount, hasKey);
          if (confirms) confirm(1);
        }
        return all.reduce((sum, { count }) => sum + count, 0);
      }
      addAll(seen, 1_000_000);
      const [, shared] = cells;
      const hear = () => (cells[0] = join(cells[0], shared));
      addAll(unseen, 1_000);
      if (!isSeenLate) hear();
      replace(hear);
      const laterCount = addAll(later, 1);
      expect(likesIn(cells)).toBe(laterCount);
    },
  );
  fc.assert(property, { numRuns: 60 });
});

test('a creation that is in flight during a confirmation takes effect after it', () => {
  const { cells, add, confirm, replace } = openReplicas();
  for (let nth = 0; nth < 50; nth += 1) add(1, 1_000);
  replace();
  for (let nth = 0; nth < 5; nth += 1) add(1, 100);
  confirm(1, { missesCreation: true });
  for (let nth = 0; nth < 7; nth += 1) add(1, 1);
  expect(likesIn(cells)).toBe(7);
});
