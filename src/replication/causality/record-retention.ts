import type { Dot } from './dot.ts';
import { attemptsOf, isIdempotencyRecord, type OutcomeRecord, type Outcomes } from './outcomes.ts';

/**
 * Retention rules for idempotency records (docs/internals/unknown-outcomes.md).
 *
 * Retries need a record only for a limited time. But it also identifies a duplicate attempt on an unreachable replica,
 * however late that replica returns. A record therefore expires only after it is *confirmed*: all primaries held it,
 * and their attempts were merged. Writes confirm the records of a busy key, and `RecordTrimmer` removes all others.
 *
 * Regions that are cut off from each other can both acknowledge an attempt. No limit therefore evicts a `regional`
 * record until it is *shared*: a majority in each region held it. Gateways bound their number by refusing writes.
 */

/** The time for which an idempotency record is certain to exist, whatever the clock skew. */
export const retryPeriodUs = 10 * 60 * 1_000_000;

/** Retries are guaranteed for 10 minutes; the rest allows for clock skew. */
export const retentionUs = 15 * 60 * 1_000_000;

/** The number of recent idempotency records that each key retains. */
export const maxOutcomes = 1_000;

/** The maximum duration of a request. A younger record is never evicted. */
export const minRecordAgeUs = 30 * 1_000_000;

/** A gateway starts a confirmation when a key has this many unconfirmed records. */
const confirmThreshold = 100;

/**
 * The number of unconfirmed records to retain, oldest first. Confirmations stop when the replica with a first attempt
 * becomes unreachable. Up to `maxOutcomes` writes may be unconfirmed by then, and the retry arrives within the next
 * `maxOutcomes`. Its record is therefore retained however long the outage lasts.
 */
export const maxUnconfirmed = 2 * (maxOutcomes + confirmThreshold);

/** The number of records with several attempts to retain, newest first. They hide the duplicate attempts. */
const maxDuplicates = 100;

/** The ID of the record whose `atUs` is the time up to which all other records are confirmed. */
export const confirmationId = 'confirmed';

/** Like `confirmationId`, for the time up to which records are shared. */
export const sharingId = 'shared';

export function isConfirmation(id: string): boolean {
  return id === confirmationId || id === sharingId;
}

/**
 * The ID of the record that carries a `Confirmed` to the key's next write (see merging/counter-history). It expires like
 * an idempotency record, but is not trimmed.
 */
export function generationId(startedAtUs: number): string {
  return `generation ${startedAtUs}`;
}

/** Reports whether the later of two records with this ID wins. */
export function isTimeMark(id: string): boolean {
  return isConfirmation(id) || id.startsWith('generation ');
}

type Entry = readonly [id: string, record: OutcomeRecord];

/**
 * Creates the record that confirms all others up to `atUs`. `lineage` stops older releases from treating it as an
 * idempotency record.
 */
export function createConfirmation(atUs: number): OutcomeRecord {
  return { fingerprint: '', applied: false, atUs, lineage: [] };
}

/**
 * Returns the IDs of the records to drop. Age is measured against the latest timestamp in the cell instead of a clock,
 * so all replicas drop the same records. A fence never expires, because the version it hides can arrive at any time.
 */
export function expiredRecords(outcomes: Outcomes, latestUs: number): readonly string[] {
  const expired: string[] = [];
  for (const [id, { atUs, settlement }] of outcomes) {
    const isPermanent = isConfirmation(id) || settlement?.stage === 'fenced';
    if (atUs <= latestUs - retentionUs && !isPermanent) expired.push(id);
  }
  if (outcomes.size > maxOutcomes)
    for (const [id] of idempotencyRecords(outcomes).slice(0, -maxOutcomes)) expired.push(id);
  if (expired.length === 0) return expired;
  const protectedIds = new Set(protectedRecords(outcomes).map(([id]) => id));
  return expired.filter((id) => !protectedIds.has(id));
}

/**
 * Returns the cell without its idempotency records up to `upToUs`, or the cell itself if it has none. Records with
 * several attempts stay, so readers see no difference. Confirmations go with the last record.
 *
 * The result may be stored only if those writes have no undiscovered attempt.
 */
export function withoutRecordsUpTo<C extends { readonly outcomes?: Outcomes }>(
  cell: C,
  upToUs: number,
): C | Omit<C, 'outcomes'> {
  const { outcomes, ...rest } = cell;
  // Must match `hasRecordUpTo` in replica/postgres/statements/digest-statements.ts.
  const others = [...(outcomes ?? [])].filter(
    ([, record]) =>
      record.atUs > upToUs || !isIdempotencyRecord(record) || attemptsOf(record).length > 1,
  );
  if (others.length === (outcomes?.size ?? 0)) return cell;
  const hasRecords = others.some(([, record]) => isIdempotencyRecord(record));
  const kept = hasRecords ? others : others.filter(([id]) => !isConfirmation(id));
  return kept.length > 0 ? { ...cell, outcomes: new Map(kept) } : rest;
}

/** Returns the dots of writes that have, or may have, a duplicate attempt. */
export function protectedAttempts(outcomes: Outcomes | undefined): readonly Dot[] {
  if (!outcomes) return [];
  const attempts = protectedRecords(outcomes).flatMap(([, record]) => attemptsOf(record));
  return attempts.map(([actor, counter]) => ({ actor, counter }));
}

/** Returns the records of writes that may have an undiscovered attempt. */
export function unconfirmedRecords(outcomes: Outcomes): readonly Entry[] {
  const confirmedUs = outcomes.get(confirmationId)?.atUs ?? 0;
  const unconfirmed: Entry[] = [];
  for (const entry of outcomes)
    if (entry[1].atUs > confirmedUs && attemptsOf(entry[1]).length > 0) unconfirmed.push(entry);
  return unconfirmed;
}

/** Returns the records that another region may lack, and whose writes it could therefore accept again. */
export function unsharedRecords(outcomes: Outcomes): readonly Entry[] {
  const sharedUs = outcomes.get(sharingId)?.atUs ?? 0;
  return unconfirmedRecords(outcomes).filter(
    ([, { regional, atUs }]) => regional && atUs > sharedUs,
  );
}

export function isSharingDue(outcomes: Outcomes, untilUs: number): boolean {
  return (
    unsharedRecords(outcomes).filter(([, { atUs }]) => atUs <= untilUs).length >= confirmThreshold
  );
}

/** Reports whether the unconfirmed records up to `untilUs` are numerous enough to confirm. */
export function isConfirmationDue(outcomes: Outcomes, untilUs: number): boolean {
  if (outcomes.size < confirmThreshold) return false;
  const candidates = unconfirmedRecords(outcomes).filter(([, { atUs }]) => atUs <= untilUs);
  return candidates.length >= confirmThreshold;
}

/**
 * Returns the time of the earliest possible attempt of the write with the record `id`. A missing record alone does not
 * rule out an attempt, because a document can contain a consensus write without holding its record.
 */
export function earliestAttemptUs(
  outcomes: Outcomes | undefined,
  id: string,
  nowUs: number,
): number {
  const record = outcomes?.get(id);
  if (record) return record.atUs - retryPeriodUs;
  return Math.max(nowUs - retryPeriodUs, nextToEvict(outcomes)?.atUs ?? 0);
}

/** Returns the record that a new one would displace. Every evicted record is older. */
function nextToEvict(outcomes: Outcomes | undefined): OutcomeRecord | undefined {
  if (!outcomes || outcomes.size < maxOutcomes) return undefined;
  return idempotencyRecords(outcomes).at(-maxOutcomes)?.[1];
}

/** Returns how long a new idempotent write must wait to avoid evicting a record younger than `minRecordAgeUs`, or 0. */
export function capacityDelayMs(outcomes: Outcomes | undefined, nowUs: number): number {
  const displaced = nextToEvict(outcomes);
  return displaced ? Math.max(0, Math.ceil((displaced.atUs + minRecordAgeUs - nowUs) / 1_000)) : 0;
}

function protectedRecords(outcomes: Outcomes): readonly Entry[] {
  const unconfirmed = unconfirmedRecords(outcomes).toSorted(oldestFirst);
  const duplicates = [...outcomes].filter(([, record]) => attemptsOf(record).length > 1);
  duplicates.sort(oldestFirst);
  return [
    ...unconfirmed.slice(0, maxUnconfirmed),
    ...duplicates.slice(-maxDuplicates),
    ...unsharedRecords(outcomes),
    // Every write of a cut may have been retried in another region.
    ...duplicates.filter(([, { regional }]) => regional).slice(-maxUnconfirmed),
  ];
}

function idempotencyRecords(outcomes: Outcomes): readonly Entry[] {
  return [...outcomes].filter(([, record]) => isIdempotencyRecord(record)).sort(oldestFirst);
}

function oldestFirst([idA, a]: Entry, [idB, b]: Entry): number {
  return a.atUs - b.atUs || (idA < idB ? 1 : -1);
}
