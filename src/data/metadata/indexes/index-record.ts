import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import type { SkipReason } from '../../../replication/indexing/encoding.ts';

/** An index as the directory records it. */
export interface Index extends IndexDefinition {
  /** Set once the first build has finished. A replica that later loses its data rebuilds without unsetting it. */
  readonly isReady: boolean;
  /** The catalog version in which a restore last restarted the build of a unique index. */
  readonly rebuiltAt?: number | undefined;
  /** Set if users could write the indexed list before the index existed. The build then fails if a list is too long. */
  readonly checksLists?: true | undefined;
  /** Set while some replica may still have entries from before the `decodings` changed. */
  readonly isConverting?: true | undefined;
  /** Set if the build found values that break the index. It is then not enforced, and never ready. */
  readonly failure?: IndexFailure | undefined;
}

/** The name under which a push builds the index that will replace this one. */
export const successorName = ({ id }: Index): string => `new_${id}`;

/** The name that an index has between its replacement and its drop. */
export const formerName = ({ id }: Index): string => `old_${id}`;

/** Returns true for an index with a `successorName` or a `formerName`. */
export function isSpare({ name }: { readonly name: string }): boolean {
  return /^(new|old)_[0-9a-z]+$/.test(name);
}

export interface IndexFailure {
  /** The first violations that the build found; at most `indexLimits.violations`. */
  readonly violations: readonly IndexViolation[];
  /** True if the build stopped at the limit, so there may be more. */
  readonly hasMore: boolean;
}

export interface IndexViolation {
  readonly key: string;
  /** The key that has the same values. Absent if `reason` is set. */
  readonly existingKey?: string | undefined;
  /** Set if the key's value cannot be indexed. */
  readonly reason?: SkipReason | undefined;
}
