import { expect, test } from '@jest/globals';
import { seededRandom } from '../../src/base/runtime/random.ts';
import {
  abort,
  commit,
  fail,
  fence,
  idempotencyWindowMs,
  verdictOf,
} from '../../src/replication/transactions/record.ts';

const attempts = [1, 2, 2, 3, 4, 5].map((attemptUs, n) => ({ attemptUs, gateway: `g${n}` }));
const steps = { abort, commit, fence, fail: (record, proposal) => fail(record, proposal, [0]) };

/** Applies random steps to one record, and returns the first broken invariant. */
function findFault(seed, { stepMs, transitions = steps }) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  const verdicts = new Map();
  let record;
  for (let step = 0; step < 12; step += 1) {
    const proposal = { attempt: pick(attempts), nowMs: step * stepMs, fingerprint: 'f' };
    record = JSON.parse(JSON.stringify(pick(Object.values(transitions))(record, proposal)));
    for (const attempt of attempts) {
      const [before, now] = [verdicts.get(attempt), verdictOf(record, attempt)];
      if (before && before !== now) return 'a verdict changed';
      verdicts.set(attempt, now);
    }
    if (stepMs === 0 && record.committed.length > 1) return 'a request committed twice';
  }
  return undefined;
}

const faults = (options) =>
  new Set(Array.from({ length: 300 }, (_, seed) => findFault(seed + 1, options)).filter(Boolean));

test.each([0, idempotencyWindowMs / 3])(
  'verdicts are final, with %d ms between steps',
  (stepMs) => {
    expect(faults({ stepMs })).toEqual(new Set());
  },
);

test('control: a commit that ignores the record is caught', () => {
  const transitions = { ...steps, commit: (_, proposal) => commit(undefined, proposal) };
  expect(faults({ stepMs: 0, transitions })).toContain('a verdict changed');
});
