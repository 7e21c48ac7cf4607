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
