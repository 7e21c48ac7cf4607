import type { Cell } from '../causality/cell.ts';
import { formatDot, PI, type Dot } from '../causality/dot.ts';
import type { CallOptions, CellRef } from './cell-ref.ts';

/**
 * Searches the change log for a write, even after it has been overwritten.
 *
 * It is used only to resolve a write of unknown outcome (docs/internals/unknown-outcomes.md). The search scans the log
 * from the start of the write and is bounded only by the deadline.
 */
export interface WriteHistory {
  /** Returns the matching versions logged before the call. A swap that is in flight may be missing. */
  history(ref: CellRef, request: HistoryRequest, options: CallOptions): Promise<LoggedWrites>;
}

export interface HistoryRequest {
  readonly writeId: string;
  /** Also return the consensus versions with these ballots, whichever write made them. */
  readonly ballots: readonly number[];
  /** Start of the search, in Unix microseconds on a gateway's clock. */
  readonly sinceUs: number;
}

export interface LoggedWrites {
  /** The incarnation that owns the log, which is the actor of every dot minted there. */
  readonly incarnation: string;
  /** True if the log still covers the whole period, allowing for clock skew. */
  readonly complete: boolean;
  /** Deduplicated by dot. */
  readonly versions: readonly LoggedVersion[];
}

export interface LoggedVersion {
  readonly dot: Dot;
  readonly writeId: string;
  /** See `Sibling`. */
  readonly lineage?: readonly number[];
  readonly overtook?: readonly string[];
  readonly follows?: readonly string[];
}

/** Maximum assumed clock skew between gateways and replicas. */
export const historySlackUs = 60_000_000;

/** Returns the versions in `cells` that match the request, deduplicated by dot. */
export function loggedVersions(
  cells: readonly Cell[],
  { writeId, ballots }: HistoryRequest,
): readonly LoggedVersion[] {
  const versions = new Map<string, LoggedVersion>();
  for (const version of cells.flatMap(({ siblings }) => siblings)) {
    const { dot, writeId: author, lineage, overtook, follows } = version;
    const isMatch = author === writeId || overtook?.includes(writeId) === true;
    if (!isMatch && !(dot.actor === PI && ballots.includes(dot.counter))) continue;
    const rest = {
      ...(lineage && { lineage }),
      ...(overtook && { overtook }),
      ...(follows && { follows }),
    };
    versions.set(formatDot(dot), { dot, writeId: author, ...rest });
  }
  return [...versions.values()];
}
