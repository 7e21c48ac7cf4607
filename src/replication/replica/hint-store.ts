import type { Cell } from '../causality/cell.ts';
import { refName, type CallOptions, type CellRef } from './cell-ref.ts';

/**
 * Stores cells on behalf of other replicas that missed a write.
 *
 * Replaying a hint is an ordinary join, so it is idempotent and order does not matter. The store knows nothing about
 * placement: the gateway chooses the holder and the target.
 *
 * Source: hinted handoff in DeCandia et al., "Dynamo", SOSP 2007, section 4.6.
 */
export interface HintStore {
  /**
   * Stores a hint durably. Storing an existing hint renews it and cancels any claim on it. Calls in the same event loop
   * tick are batched.
   */
  putHint(hint: NewHint, options: CallOptions): Promise<void>;
  /**
   * Claims up to `limit` hints for one target, in key order. Other gateways skip them for `claimMs`, which bounds the
   * delay if the claimant dies.
   */
  claimHints(claim: HintClaim, options: CallOptions): Promise<readonly Hint[]>;
  /** Deletes delivered hints, if `owner` still holds their claim. */
  removeHints(removal: HintRemoval, options: CallOptions): Promise<void>;
  countHints(options: CallOptions): Promise<readonly HintCount[]>;
  /**
   * Reports whether a hint for this key, for any target, may still be delivered. While one may, the key's tombstone
   * must not be purged.
   */
  hasHintFor(ref: CellRef, options: CallOptions): Promise<boolean>;
  /** Deletes up to `limit` expired, unclaimed hints and returns how many. */
  expireHints(limit: number, options: CallOptions): Promise<number>;
}

export interface HintId {
  /** The ID of the replica that missed the write. */
  readonly target: string;
  readonly ref: CellRef;
  readonly digest: bigint;
}

export function hintKey({ target, ref, digest }: HintId): string {
  return `${target}\0${refName(ref)}\0${digest}`;
}

export interface Hint extends HintId {
  readonly cell: Cell;
  /** The LWW stamp (see `SwapRequest`), or '' for other conflict modes. */
  readonly stamp: string;
  /** The topology epoch in which the target was chosen. */
  readonly epoch: number;
}

export interface NewHint extends Omit<Hint, 'digest'> {
  /** Lifetime, measured on the holder's clock. */
  readonly ttlMs: number;
  /**
   * True if the hint counts as an acknowledgement. It is then fenced like a write, because its holder may have left the
   * cluster in a later epoch.
   */
  readonly counts?: true | undefined;
}

export interface HintClaim {
  readonly target: string;
  readonly limit: number;
  /** Duration of the claim, from the moment the holder executes the call. */
  readonly claimMs: number;
  readonly owner: string;
}

export interface HintRemoval {
  readonly hints: readonly HintId[];
  readonly owner: string;
}

export interface HintCount {
  readonly target: string;
  readonly hints: number;
  /** Total size of the encoded cells. */
  readonly bytes: number;
  /** Age of the oldest hint, on the holder's clock. */
  readonly oldestMs: number;
}
