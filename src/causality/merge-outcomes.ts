import {
  isRetry,
  noOutcomes,
  type Attempts,
  type OutcomeRecord,
  type Outcomes,
} from './outcomes.ts';
import { confirmationId, expiredRecords } from './record-retention.ts';

/**
 * The records of both sides, without those that have expired.
 *
 * Law: associative, commutative, idempotent. Past the limits of `record-retention`, the order of joins can decide
 * which surplus records are kept; replicas still converge.
 */
export function mergeOutcomes(a: Outcomes, b: Outcomes, latestUs: number): Outcomes {
  const [more, fewer] = a.size >= b.size ? [a, b] : [b, a];
  if (more.size === 0) return noOutcomes;
  // Usually one side has all records of the other. Returning it unchanged reuses its cached text.
  let merged: Map<string, OutcomeRecord> | undefined;
  for (const [id, record] of fewer) {
    const other = more.get(id);
    const joined = other ? (id === confirmationId ? later : joinedRecord)(other, record) : record;
    if (joined !== other) (merged ??= new Map(more)).set(id, joined);
  }
  const all = merged ?? more;
  const expired = expiredRecords(all, latestUs);
  if (expired.length === 0) return all;
  const kept = new Map(all);
  for (const id of expired) kept.delete(id);
  return kept;
}

function later(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  return b.atUs > a.atUs ? b : a;
}

/** Law: associative, commutative, idempotent. */
function joinedRecord(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  if (isSame(a, b)) return a;
  const kept = first(a, b);
  const differ = a.fingerprint !== b.fingerprint || a.disputed || b.disputed;
  const minted = joinedAttempts(a.minted, b.minted);
  const edited = joinedAttempts(a.edited, b.edited);
  if (areSame(minted, kept.minted) && areSame(edited, kept.edited))
    return differ && !kept.disputed ? { ...kept, disputed: true } : kept;
  // One of them is of an ordinary write, and so is the first. In this order: the text is part of the digest.
  const { fingerprint, applied, atUs } = kept;
  const attempts = { ...(minted.length > 0 && { minted }), ...(edited.length > 0 && { edited }) };
  return { fingerprint, applied, atUs, ...attempts, ...(differ && { disputed: true }) };
}

/** Whether they say the same; of records that say more than what became of a write, they may all the same. */
function isSame(a: OutcomeRecord, b: OutcomeRecord): boolean {
  if (a === b) return true;
  const isPlain = isRetry(a) && isRetry(b) && a.disputed === b.disputed;
  const isOne = a.fingerprint === b.fingerprint && a.applied === b.applied && a.atUs === b.atUs;
  const haveSameAttempts = areSame(a.minted, b.minted) && areSame(a.edited, b.edited);
  return isPlain && isOne && a.ballot === b.ballot && haveSameAttempts;
}

function areSame(a: Attempts = [], b: Attempts = []): boolean {
  return a.length === b.length && a.every((dot) => isAmong(dot, b));
}

function joinedAttempts(a: Attempts = [], b: Attempts = []): Attempts {
  const all = [...a, ...b.filter((dot) => !isAmong(dot, a))];
  return all.sort(([one, x], [other, y]) => x - y || (one < other ? -1 : 1));
}

function isAmong([actor, counter]: Attempts[number], dots: Attempts): boolean {
  return dots.some((dot) => dot[0] === actor && dot[1] === counter);
}

/**
 * Of two attempts that were both recorded, the one that counts everywhere: the first, and of
 * consensus writes the one of the greater ballot, which fenced the other off or carried it on. A
 * fence goes before everything, and one with a verdict before one without.
 */
function first(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  const byFence = finality(b) - finality(a);
  if (byFence !== 0) return byFence < 0 ? a : b;
  if (a.ballot !== b.ballot) return (b.ballot ?? Infinity) < (a.ballot ?? Infinity) ? a : b;
  if (a.atUs !== b.atUs) return a.atUs < b.atUs ? a : b;
  return JSON.stringify(a) < JSON.stringify(b) ? a : b;
}

function finality({ settlement }: OutcomeRecord): number {
  if (settlement?.stage !== 'fenced') return 0;
  return settlement.verdict === undefined ? 1 : 2;
}
