import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import type { Conditions } from '../../../replication/indexing/selection.ts';
import type { IndexViolation } from '../../metadata/indexes/index-record.ts';

export interface IndexRef {
  readonly keyspace: string;
  readonly index: string;
}

export interface PageArguments {
  readonly first?: number | undefined;
  readonly after?: string | undefined;
  readonly last?: number | undefined;
  readonly before?: string | undefined;
}

/** A place in an index. With a key it is exclusive, and without one it includes all entries that have the values. */
export interface IndexPlace {
  /** The leading fields, as JSON texts. With a key, all fields. */
  readonly values: readonly string[];
  readonly key?: string | undefined;
}

export interface IndexConditions extends Conditions {
  /** Selects only the keys with this prefix, so that only their replicas are asked. */
  readonly keyPrefix?: string | undefined;
}

export interface IndexQuery extends IndexConditions, PageArguments {
  /** Like `after`. If the values are too long for an index entry, the page may start earlier. */
  readonly lower?: IndexPlace | undefined;
  /** Like `before`, and like `lower` for long values. */
  readonly upper?: IndexPlace | undefined;
  /** If true, a key in conflict is matched and placed only by the version that a typed client sees. */
  readonly ignoresSiblings?: boolean | undefined;
}

export interface FindArguments extends IndexRef, IndexQuery {}

export interface FindEachArguments extends IndexRef {
  readonly queries: readonly IndexQuery[];
}

export interface SkippedKeysArguments extends IndexRef, Pick<PageArguments, 'first' | 'after'> {
  readonly reason?: SkipReason | undefined;
}

export interface SkippedKeyPage {
  /** A key that is left out for several reasons appears once, with one of them. */
  readonly nodes: readonly { readonly key: string; readonly reason: SkipReason }[];
  readonly hasNextPage: boolean;
  readonly endCursor: string | undefined;
}

export interface SkippedCount {
  readonly reason: SkipReason;
  readonly keys: number;
}

export interface IndexDifference {
  readonly replica: string;
  readonly key: string;
  readonly problem: 'MISSING' | 'EXTRA';
}

export interface VerifyArguments extends IndexRef, Pick<PageArguments, 'after'> {
  /** Checks only the claims of a unique index, and writes those that are missing. */
  readonly repairClaims?: boolean | undefined;
}

export interface ClaimFindings {
  readonly violations: readonly IndexViolation[];
  /** Keys that lack a claim, so that another key could take their values. Those in `violations` are left out. */
  readonly unclaimedKeys: readonly string[];
  readonly repairedKeys: readonly string[];
}

export interface IndexVerification extends ClaimFindings {
  /** The number of keys and entries that this call checked, summed over the replicas. */
  readonly checked: number;
  readonly differences: readonly IndexDifference[];
  /** The replicas that could not be checked, because they are unreachable or still building the index. */
  readonly uncheckedReplicas: readonly string[];
  readonly hasNextPage: boolean;
  readonly endCursor: string | undefined;
}
