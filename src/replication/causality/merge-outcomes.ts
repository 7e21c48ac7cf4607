import {
  isIdempotencyRecord,
  noOutcomes,
  type Attempts,
  type OutcomeRecord,
  type Outcomes,
} from './outcomes.ts';
import { expiredRecords, isTimeMark } from './record-retention.ts';

/**
 * Merges two sets of records and drops the expired ones.
 *
 * The merge is associative, commutative and idempotent. Beyond the limits in `record-retention`, the order of joins can
 * decide which surplus records survive, but replicas still converge.
 */
export function mergeOutcomes(a: Outcomes, b: Outcomes, latestUs: number): Outcomes {
  const [larger, smaller] = a.size >= b.size ? [a, b] : [b, a];
  if (larger.size === 0) return noOutcomes;
  // Usually one side has all records of the other. Returning it unchanged reuses its cached text.
  let merged: Map<string, OutcomeRecord> | undefined;
  for (const [id, record] of smaller) {
    const other = larger.get(id);
    const joined = other ? (isTimeMark(id) ? laterRecord : joinRecords)(other, record) : record;
    if (joined !== other) (merged ??= new Map(larger)).set(id, joined);
  }
  const all = merged ?? larger;
  const expired = expiredRecords(all, latestUs);
  if (expired.length === 0) return all;
  const retained = new Map(all);
  for (const id of expired) retained.delete(id);
  return retained;
}

function laterRecord(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  return b.atUs > a.atUs ? b : a;
}

/** Merges two records with one ID. */
export function joinRecords(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
  if (isSameRecord(a, b)) return a;
  const winner = winningRecord(a, b);
  const isDisputed = a.fingerprint !== b.fingerprint || a.disputed || b.disputed;
  const minted = joinAttempts(a.minted, b.minted);
  const edited = joinAttempts(a.edited, b.edited);
  if (areSameAttempts(minted, winner.minted) && areSameAttempts(edited, winner.edited))
    return isDisputed && !winner.disputed ? { ...winner, disputed: true } : winner;
  // Only ordinary writes have attempts, so the winner has no ballot. Keep this key order: the JSON is part of the
  // digest.
  const { fingerprint, applied, atUs } = winner;
  const attempts = { ...(minted.length > 0 && { minted }), ...(edited.length > 0 && { edited }) };
  const regional = a.regional ?? b.regional;
  return {
    fingerprint,
    applied,
    atUs,
    ...attempts,
    ...(regional && { regional }),
    ...(isDisputed && { disputed: true }),
  };
}

/** Cheap equality check. It can return false for equal settlement or lineage records. */
function isSameRecord(a: OutcomeRecord, b: OutcomeRecord): boolean {
  if (a === b) return true;
  const isPlain = isIdempotencyRecord(a) && isIdempotencyRecord(b) && a.disputed === b.disputed;
  const isSameResult =
    a.fingerprint === b.fingerprint && a.applied === b.applied && a.atUs === b.atUs;
  const haveSameAttempts =
    areSameAttempts(a.minted, b.minted) && areSameAttempts(a.edited, b.edited);
  return isPlain && isSameResult && a.ballot === b.ballot && haveSameAttempts;
}

function areSameAttempts(a: Attempts = [], b: Attempts = []): boolean {
  return a.length === b.length && a.every((dot) => includesDot(dot, b));
}

function joinAttempts(a: Attempts = [], b: Attempts = []): Attempts {
  const all = [...a, ...b.filter((dot) => !includesDot(dot, a))];
  return all.sort(([actorA, x], [actorB, y]) => x - y || (actorA < actorB ? -1 : 1));
}

function includesDot([actor, counter]: Attempts[number], dots: Attempts): boolean {
  return dots.some((dot) => dot[0] === actor && dot[1] === counter);
}

/**
 * Picks the same winner on every replica from two records with one ID.
 *
 * A fence beats any other record, and a fence with a verdict beats one without. Next, an ordinary write beats a
 * consensus write, and the higher ballot beats the lower, which it either superseded or carried forward. Otherwise the
 * earlier record wins.
 */
function winningRecord(a: OutcomeRecord, b: OutcomeRecord): OutcomeRecord {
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
