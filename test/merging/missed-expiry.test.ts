import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { emptyCell, join, seenNothing } from '../../src/replication/causality/cell.ts';
import { compose } from '../../src/replication/coordinator/write/compose.ts';
import { mergedVersions } from '../../src/replication/merging/merged-cell.ts';
import { edit } from './world.ts';

test('a replica that missed an expiry brings back no increment that its write had seen', () => {
  const step = fc.record({ at: fc.nat(2), hasKey: fc.boolean(), hears: fc.option(fc.nat(2)) });
  const steps = fc.array(step, { maxLength: 8 });
  const property = fc.property(steps, fc.boolean(), steps, (before, isEdited, after) => {
    const cells = [emptyCell, emptyCell, emptyCell];
    let nowMs = 1;
    function add(at, amount, { hasKey = false, expiresAtMs = undefined, path = '/n' } = {}) {
      const id = `retryable-${(nowMs += 1)}`;
      const change = {
        ...{ writeId: id, value: null, seen: seenNothing, expiresAtMs },
        retryable: hasKey ? { id, fingerprint: '' } : undefined,
        merging: { edits: [edit('increment', path, amount)], maxValueBytes: 1e6, keyspace: 'k' },
      };
      const clocks = { clock: { nowMs: () => nowMs }, hybridClock: { tick: () => nowMs * 1_000 } };
      const site = { incarnation: `r${at}`, ...clocks };
      const { cell } = finish(compose({ cell: cells[at] }, [{ change }], site));
      // Without its idempotency record, the next update moves the increment into the total.
      cells[at] = { ...cell, outcomes: undefined };
    }
    const joinAll = () => cells.reduce((a, b) => join(a, b));
    for (const { at, hasKey } of [{ at: 1, hasKey: false }, ...before]) add(at, 1_000, { hasKey });
    cells.fill(joinAll());
    add(0, 1_000, { expiresAtMs: 50 });
    if (isEdited) {
      cells[2] = join(cells[2], cells[0]);
      add(2, 1, { path: '/other' });
    }
    nowMs = 100;
    for (const [index, { at, hasKey, hears }] of after.entries()) {
      cells[at] = join(cells[at], cells[hears ?? at]);
      add(at, 1, { hasKey });
      expect(JSON.parse(mergedVersions(joinAll(), nowMs)[0].value).n).toBe(index + 1);
    }
  });
  fc.assert(property, { numRuns: 1_000 });
});
