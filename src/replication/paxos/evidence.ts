import { ballotTimeUs } from '../causality/ballot.ts';
import { incarnationOf, PI, type Dot } from '../causality/dot.ts';
import type { SettlementTrace } from '../causality/outcomes.ts';
import { cachedPromiseTtlMs } from './acceptor.ts';
import { isInLineage } from './lineage.ts';

export interface LoggedVersion {
  readonly dot: Dot;
  readonly writeId: string;
  readonly lineage?: readonly number[];
  readonly overtook?: readonly string[];
  readonly follows?: readonly string[];
}

export interface LogEvidence {
  readonly incarnation: string;
  /** True if the log reaches back to the start of the write. */
  readonly complete: boolean;
  readonly versions: readonly LoggedVersion[];
}

/**
 * The result of searching the change logs for a write.
 *
 * - `SUPERSEDED`: the write was applied, and then expired or was replaced by a write that had seen it.
 * - `NEVER`: no known write depends on it.
 * - `missing`: undecided until the logs of `actors` and the versions of `ballots` are read.
 */
export type EvidenceVerdict =
  | { readonly kind: 'SUPERSEDED' | 'NEVER' }
  | {
      readonly kind: 'missing';
      readonly actors: readonly string[];
      readonly ballots: readonly number[];
    };

/**
 * Decides the outcome of a write that was absent when it was condemned.
 *
 * Absence from the available logs proves nothing: the write may have been minted on an unreachable replica, read there,
 * and replaced elsewhere. In that case, however, the state in which it was condemned covers its dot. Two checks follow:
 *
 * - An actor whose latest seen event predates the write cannot have contributed it. For any other actor, its own log is
 *   conclusive, because one statement writes both the dot and the log row.
 * - A consensus version counts if and only if its ballot is in the state's lineage. Every ballot in the lineage since
 *   the write started must be shown to belong to another write. A reserved ballot can be much older than its write, so
 *   the next version lists that write in `follows`.
 *
 * Invariant: more evidence never turns one verdict into the other, so all gateways agree.
 */
export function verdictOf(
  write: { readonly writeId: string; readonly sinceUs: number },
  { seen, line }: SettlementTrace,
  logs: readonly LogEvidence[],
): EvidenceVerdict {
  const versions = logs.flatMap((log) => log.versions);
  const extended = extendLineage(line, versions, write.sinceUs);
  const belongsToWrite = ({ writeId, overtook = [], follows = [] }: LoggedVersion): boolean =>
    [writeId, ...overtook, ...follows].includes(write.writeId);
  const wasSeen = ({ actor, counter }: Dot): boolean =>
    actor === PI ? isInLineage(extended.line, counter) : (seen[actor] ?? 0) >= counter;
  if (versions.some((version) => belongsToWrite(version) && wasSeen(version.dot)))
    return { kind: 'SUPERSEDED' };
  const completeLogs = new Set(
    logs.filter(({ complete }) => complete).map((log) => log.incarnation),
  );
  const actors = Object.entries(seen).flatMap(([actor, counter]) =>
    actor === PI || counter < write.sinceUs || completeLogs.has(incarnationOf(actor))
      ? []
      : [actor],
  );
  const loggedBallots = new Set(
    versions.flatMap(({ dot }) => (dot.actor === PI ? [dot.counter] : [])),
  );
  const since = extended.line.filter(
    (ballot) => ballot > 0 && !predatesWrite(ballot, write.sinceUs),
  );
  const ballots = since.filter((ballot) => !loggedBallots.has(ballot));
  // A truncated lineage continues in the version of its last ballot.
  const last = extended.line.at(-1) ?? 0;
  const unfinished =
    extended.isComplete || ballots.includes(Math.abs(last)) ? [] : [Math.abs(last)];
  const missing = [...ballots, ...unfinished];
  if (actors.length === 0 && missing.length === 0) return { kind: 'NEVER' };
  return { kind: 'missing', actors, ballots: missing };
}

/** Extends a truncated lineage back to `sinceUs`, using the lineages of logged versions. */
function extendLineage(
  line: readonly number[],
  versions: readonly LoggedVersion[],
  sinceUs: number,
): { line: readonly number[]; isComplete: boolean } {
  const lineages = new Map(
    versions.flatMap(({ dot, lineage }) =>
      dot.actor === PI && lineage ? [[dot.counter, lineage] as const] : [],
    ),
  );
  const extended = [...line];
  const isComplete = (): boolean => {
    const last = extended.at(-1) ?? 0;
    return last === 0 || predatesWrite(last, sinceUs);
  };
  while (!isComplete()) {
    const lineage = lineages.get(Math.abs(extended.at(-1) ?? 0));
    if (!lineage || lineage.length === 0) break;
    extended.push(...lineage);
  }
  return { line: extended, isComplete: isComplete() };
}

/**
 * Reports whether a ballot is too old to belong to a write that started at `timeUs`. Allows for the millisecond
 * resolution of ballots and the lifetime of a cached promise.
 */
export function predatesWrite(ballot: number, timeUs: number): boolean {
  return ballotTimeUs(Math.abs(ballot)) < (Math.floor(timeUs / 1_000) - cachedPromiseTtlMs) * 1_000;
}
