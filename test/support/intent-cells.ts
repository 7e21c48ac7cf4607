import { PI } from '../../src/replication/causality/dot.ts';

/** Returns an intent that writes `value`. */
export function intentFor(transaction, value = '"prepared"') {
  const version = { writeId: `write-of-${transaction}`, writtenAtUs: 5, value };
  const attempt = { transaction, attemptUs: 1_800_000_000_000_001, gateway: 'g' };
  return { ...attempt, startedUs: 1, deadlineMs: 2, write: { version, past: [] } };
}

/** Returns a cell that holds only a consensus version. */
export function consensusCell(ballot, fields = {}) {
  const version = { writeId: 'committed', writtenAtUs: 1, value: '"committed"', ...fields };
  return {
    siblings: [{ dot: { actor: PI, counter: ballot }, ...version }],
    context: new Map([[PI, ballot]]),
  };
}
