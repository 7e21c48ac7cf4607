import type { Cell } from '../../../replication/causality/cell.ts';
import { indexLimits } from '../../../replication/indexing/definition.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { claimKey } from './claims.ts';
import { heldTerms, type Constraints, type HeldTerm } from './held-terms.ts';
import { tooManyClaims, uniqueViolation, unindexableValue } from './unique-errors.ts';

/** A write to one key. With `before` empty, all of its terms are claimed. */
export interface KeyChange extends Constraints {
  readonly key: string;
  readonly before: Cell;
  readonly after: Cell;
}

export interface NewClaim extends HeldTerm {
  readonly keyspace: Keyspace;
  readonly owner: string;
}

/** Both maps are keyed by `claimKey`, and no key is in both. */
export interface ClaimChanges {
  readonly claimed: ReadonlyMap<string, NewClaim>;
  /** The key that gives each term up. */
  readonly released: ReadonlyMap<string, string>;
}

/** A claim that is not released blocks nothing, so the limit on releases never refuses a write. */
const maxReleases = 2_000;

/** Returns false if the write keeps every unique term and its expiry, and so needs no transaction. */
export function changesClaims(change: KeyChange, horizonMs: number): boolean {
  const { gained, lost, skipped } = compareTerms(change, horizonMs);
  return gained.length > 0 || lost.length > 0 || skipped !== undefined;
}

/** Returns the keys of the claims that one write takes or releases. Unlike `claimChangesOf`, it checks nothing. */
export function changedClaimKeys(change: KeyChange, horizonMs: number): readonly string[] {
  const { gained, lost } = compareTerms(change, horizonMs);
  return [...gained, ...lost].map((held) => claimKey(change.keyspace, held));
}

/**
 * Returns the claims that these writes need together. Throws UNIQUE_VIOLATION if two of them gain the same term, and
 * BAD_USER_INPUT if a value cannot be indexed or there are too many claims.
 */
export function claimChangesOf(changes: readonly KeyChange[], horizonMs: number): ClaimChanges {
  const claimed = new Map<string, NewClaim>();
  const released = new Map<string, string>();
  for (const change of changes) {
    const { keyspace, key } = change;
    const { gained, lost, skipped } = compareTerms(change, horizonMs);
    const subject = { keyspace: keyspace.name, key };
    if (skipped) throw unindexableValue({ ...subject, ...skipped, index: skipped.index.name });
    for (const held of gained) {
      const name = claimKey(keyspace, held);
      const existingKey = claimed.get(name)?.owner;
      if (existingKey !== undefined)
        throw uniqueViolation(keyspace, held.index, { key, existingKey });
      claimed.set(name, { ...held, keyspace, owner: key });
    }
    for (const held of lost.slice(0, maxReleases - released.size))
      released.set(claimKey(keyspace, held), key);
  }
  if (claimed.size > indexLimits.claims) throw tooManyClaims(claimed.size);
  for (const name of claimed.keys()) released.delete(name);
  return { claimed, released };
}

/** Throws UNIQUE_VIOLATION if `cell`, the state of `existingKey`, holds the term. */
export function checkNotHeld(
  claim: NewClaim,
  { existingKey, cell, nowMs }: { existingKey: string; cell: Cell; nowMs: number },
): void {
  if (holds(claim, cell, nowMs))
    throw uniqueViolation(claim.keyspace, claim.index, { key: claim.owner, existingKey });
}

export function holds({ keyspace, index, term }: NewClaim, cell: Cell, atMs: number): boolean {
  const held = heldTerms({ keyspace, indexes: [index] }, cell, atMs).terms.get(term);
  return held !== undefined && held.expiresAtMs > atMs;
}

/** A term whose expiry changes counts as gained. One that expired by `horizonMs` is ignored, like its claim. */
function compareTerms(change: KeyChange, horizonMs: number) {
  const before = heldTerms(change, change.before, horizonMs).terms;
  const { terms: after, skipped } = heldTerms(change, change.after, horizonMs);
  const gained = [...after.values()].filter(
    ({ term, expiresAtMs }) =>
      before.get(term)?.expiresAtMs !== expiresAtMs && expiresAtMs > horizonMs,
  );
  const lost = [...before.values()].filter(
    ({ term, expiresAtMs }) => !after.has(term) && expiresAtMs > horizonMs,
  );
  return { gained, lost, skipped };
}
