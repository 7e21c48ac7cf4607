/** Rebuilds the idempotency records that the change logs omit, from the write IDs of the logged versions. */
import { AttemptLinker } from '../../../../replication/causality/attempt-linker.ts';
import {
  ballotOf,
  latestUs,
  type Cell,
  type Sibling,
} from '../../../../replication/causality/cell.ts';
import type { Convergence } from '../../../../replication/causality/convergence.ts';
import { PI } from '../../../../replication/causality/dot.ts';
import { mergeOutcomes } from '../../../../replication/causality/merge-outcomes.ts';
import {
  attemptsOf,
  noOutcomes,
  type OutcomeRecord,
} from '../../../../replication/causality/outcomes.ts';
import { isRetryableId, parseRetryableId } from '../../../../replication/causality/write-id.ts';
import { lineageOf } from '../../../../replication/paxos/lineage.ts';

/** Returns what this module needs of a logged cell, or undefined if it needs nothing. */
export function outlineOf({ siblings, context }: Cell, isRecent: boolean): Cell | undefined {
  const versions = siblings
    .filter((version) => (version.dot.actor === PI ? isRecent : retryableIdsOf(version).length > 0))
    .map(({ parts: _, intent: __, rivals: ___, ...version }) => ({
      ...version,
      value: version.value && '0',
    }));
  return versions.length > 0 ? { siblings: versions, context } : undefined;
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
  for (const version of outlines.flatMap(({ siblings }) => siblings).filter(isApplied)) {
    const { dot, lineage = [], writtenAtUs: atUs } = version;
    for (const earlier of lineage) ancestors.add(earlier);
    const result = { applied: true, atUs, ...(dot.actor === PI && { ballot: ballotOf(state) }) };
    for (const writeId of atUs >= sinceUs ? retryableIdsOf(version) : []) {
      const { id, fingerprint } = parseRetryableId(writeId);
      const record = { fingerprint, ...result };
      if (!outranks(records.get(id), record)) records.set(id, record);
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
