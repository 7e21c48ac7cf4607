/** Rebuilds the idempotency records that the change logs omit, from the write IDs of the logged versions. */
import { AttemptLinker } from '../../../../replication/causality/attempt-linker.ts';
import {
  ballotOf,
  latestUs,
  ordinaryPart,
  type Cell,
  type Sibling,
} from '../../../../replication/causality/cell.ts';
import type { Convergence } from '../../../../replication/causality/convergence.ts';
import { PI } from '../../../../replication/causality/dot.ts';
import { joinRecords, mergeOutcomes } from '../../../../replication/causality/merge-outcomes.ts';
import {
  attemptsOf,
  isIdempotencyRecord,
  noOutcomes,
  type OutcomeRecord,
} from '../../../../replication/causality/outcomes.ts';
import { candidatesOf } from '../../../../replication/causality/provisional.ts';
import { retentionUs } from '../../../../replication/causality/record-retention.ts';
import {
  isRetryableId,
  parseRetryableId,
  recordIdOf,
} from '../../../../replication/causality/write-id.ts';
import { lineageOf } from '../../../../replication/paxos/lineage.ts';

/** Returns what this module needs of a logged cell, or undefined if it needs nothing. */
export function outlineOf(cell: Cell, isRecent: boolean): Cell | undefined {
  const versions = [...cell.siblings, ...(cell.siblings[0]?.rivals ?? [])]
    .filter((version) => (version.dot.actor === PI ? isRecent : retryableIdsOf(version).length > 0))
    .map(({ parts: _, intent: __, rivals: ___, ...version }) => ({
      ...version,
      value: version.value && '0',
    }));
  return versions.length > 0 ? { siblings: versions, context: cell.context } : undefined;
}

/** Reports whether a log row has `lostRecords`. Any other row has all records of its cell, or none. */
export function hasLostRecords({ outcomes = noOutcomes }: Cell): boolean {
  const hidesNothing = (record: OutcomeRecord): boolean =>
    isIdempotencyRecord(record) && attemptsOf(record).length <= 1;
  return outcomes.size > 0 && outcomes.values().every(hidesNothing);
}

/**
 * Like `withRetryRecords`, for an LWW cell. A provisional version drops to the rank of its first attempt, which only
 * another region may have logged, and long before the mark.
 */
export function withLwwRecords(
  state: Cell,
  outlinesSince: (us: number) => Iterable<Cell>,
  { join, sinceUs }: Pick<Convergence, 'join'> & { readonly sinceUs: number },
): Cell {
  const provisional = candidatesOf(state).filter(({ isProvisional }) => isProvisional);
  // An attempt before these times belongs to an earlier use of the idempotency key.
  const starts = new Map(
    provisional.map(({ writeId, dot }) => [
      recordIdOf(writeId),
      Math.min(sinceUs, dot.counter - retentionUs),
    ]),
  );
  const untilUs = latestUs(state.context);
  const records = new Map(state.outcomes);
  for (const outline of outlinesSince(Math.min(sinceUs, ...starts.values())))
    for (const [id, record] of lwwRecordsIn(outline))
      if (record.atUs >= (starts.get(id) ?? sinceUs) && record.atUs <= untilUs) {
        const known = records.get(id);
        const isSameUse = known && known.atUs > record.atUs - retentionUs;
        records.set(id, isSameUse ? joinRecords(known, record) : record);
      }
  return records.size > 0
    ? join({ ...state, outcomes: records }, { ...state, outcomes: noOutcomes })
    : state;
}

function* lwwRecordsIn({ siblings, outcomes }: Cell): Generator<readonly [string, OutcomeRecord]> {
  yield* outcomes ?? [];
  for (const { writeId, writtenAtUs: atUs, dot, isProvisional } of siblings) {
    const { id, fingerprint } = parseRetryableId(writeId);
    const minted = [[dot.actor, dot.counter] as const];
    yield [
      id,
      { fingerprint, applied: true, atUs, ...(isProvisional && { minted, regional: true }) },
    ];
  }
}

/** Adds the records of the writes that were minted twice, which can hide a version of `state`. */
export function withDuplicateRecords(
  state: Cell,
  outlines: Iterable<Cell>,
  policy: { readonly merges: boolean },
): Cell {
  const linker = new AttemptLinker();
  let { outcomes = noOutcomes } = state;
  for (const outline of outlines) {
    const found = linker.link(outline, policy).outcomes;
    if (found) outcomes = mergeOutcomes(outcomes, found, latestUs(state.context));
  }
  return outcomes.size > 0 ? { ...state, outcomes } : state;
}

/**
 * Adds a record for each recent write that `state` holds or has replaced, so that its retry changes nothing. The logs
 * also have proposals that lost, so `outlines` must come by descending ballot, in which order a lineage can be followed.
 */
export function withRetryRecords(
  state: Cell,
  outlines: IteratorObject<Cell>,
  { reflects, sinceUs }: Pick<Convergence, 'reflects'> & { readonly sinceUs: number },
): Cell {
  const ancestors = new Set(lineageOf(state));
  const isApplied = ({ dot: { actor, counter } }: Sibling): boolean =>
    actor === PI ? ancestors.has(counter) : reflects(state, new Map([[actor, counter]]));
  const records = new Map(state.outcomes);
  const add = (id: string, record: OutcomeRecord): void => {
    if (record.atUs >= sinceUs && !outranks(records.get(id), record)) records.set(id, record);
  };
  for (const outline of outlines) {
    if (outline.outcomes && reflects(state, ordinaryPart(outline).context))
      for (const [id, { fingerprint, applied, atUs }] of outline.outcomes)
        add(id, { fingerprint, applied, atUs });
    for (const version of outline.siblings.values().filter(isApplied)) {
      const { dot, lineage = [], writtenAtUs: atUs } = version;
      for (const earlier of lineage) ancestors.add(earlier);
      const result = { applied: true, atUs, ...(dot.actor === PI && { ballot: ballotOf(state) }) };
      for (const { id, fingerprint } of retryableIdsOf(version).map(parseRetryableId))
        add(id, { fingerprint, ...result });
    }
  }
  const outcomes = mergeOutcomes(records, noOutcomes, latestUs(state.context));
  return outcomes.size > 0 ? { ...state, outcomes } : state;
}

/** An older record may be from an earlier use of the idempotency key, and one under another ballot may be void. */
function outranks(known: OutcomeRecord | undefined, { atUs, ballot }: OutcomeRecord): boolean {
  if (!known) return false;
  return attemptsOf(known).length > 1 || (known.atUs >= atUs && known.ballot === ballot);
}

function retryableIdsOf({ writeId, overtook = [] }: Sibling): readonly string[] {
  return [...overtook, writeId].filter(isRetryableId);
}
