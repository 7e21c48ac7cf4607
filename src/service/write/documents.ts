import {
  emptyCell,
  join,
  ordinaryPart,
  seenOf,
  type Cell,
  type Seen,
  type Sibling,
} from '../../causality/cell.ts';
import { merge } from '../../causality/version-vector.ts';
import type { Deps } from '../../coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../coordinator/plan.ts';
import { read } from '../../coordinator/read/read.ts';
import type { Change, MergingChange } from '../../coordinator/write/change.ts';
import {
  documentVersion,
  QuorumReadRequiredError,
} from '../../coordinator/write/compose-document.ts';
import { write, type WriteResult } from '../../coordinator/write/write.ts';
import { StoreError } from '../../errors.ts';
import type { Draft } from '../../paxos/proposer.ts';
import { documentOf, versionsOf } from '../../merging/merged-cell.ts';
import { fingerprintDocument, type DocumentFingerprints } from '../../merging/fingerprints.ts';
import { CONSENSUS_ACTOR } from '../../merging/stored-document.ts';
import { viewOf } from '../../merging/view.ts';
import { findContext } from './find-context.ts';
import { globalMajority, isGlobal, isLocal, nearestMajority } from './write-quorums.ts';

export function documentFingerprints(cell: Cell): DocumentFingerprints {
  return fingerprintDocument(viewOf(documentOf(versionsOf(cell), cell).parts).root);
}

/**
 * Writes one version of a MERGE document. If the minting replica lacks state that the change depends on, reads a
 * majority and retries with that state. A local write first tries the majority of its own region.
 *
 * Throws BAD_USER_INPUT if an edit does not fit the document, and the errors of `write` and `read`.
 */
export async function writeDocument(
  deps: Deps,
  request: {
    readonly key: PlacedKey;
    readonly plan: Plan;
    readonly change: Change;
    /** The state that an `overwrite`, or a removal without a context, replaces. */
    readonly replaced: Cell | undefined;
    /** The state that was read before the write, if any; the minting replica may lack it. */
    readonly current: Cell | undefined;
  },
): Promise<WriteResult> {
  const { key, plan, replaced, current } = request;
  let change = replaced ? rebaseOn(request.change, replaced) : request.change;
  const isOnQuorum = isGlobal(key, plan) && !plan.sloppy;
  const verifiesExpiry = isOnAnyQuorum(key, plan);
  // Only a majority read shows that a consensus version was chosen.
  if (current) change = withKnownState(change, isOnQuorum ? current : ordinaryPart(current));
  else if (verifiesExpiry) change = { ...change, ...extendMerging(change, { verifiesExpiry }) };
  let hasReadMajority = isOnQuorum && current !== undefined;
  for (let next = change; ;) {
    try {
      return await write(deps, key, { plan, change: next });
    } catch (error) {
      // The minting replica may have missed the record's creation.
      const mayExist =
        !hasReadMajority && error instanceof StoreError && error.code === 'NOT_FOUND';
      if (!(error instanceof QuorumReadRequiredError) && !mayExist) throw error;
      const readPlan = (hasReadMajority ? globalMajority : nearestMajority)(key, plan);
      hasReadMajority = true;
      const { cell } = await read(deps, key, readPlan);
      if (isLocal(key, readPlan)) {
        // One region cannot tell whether a consensus version was chosen, or whether the context is lost.
        next = withKnownState(next, ordinaryPart(cell));
        continue;
      }
      const missing = await findContext(deps, key, { seen: next.seen, cell, plan: readPlan });
      next = withKnownState(next, join(cell, missing));
      // Drop the context. Anything in it that is still missing is on no replica.
      next = { ...next, seen: { ...next.seen, context: new Map() } };
    }
  }
}

function isOnAnyQuorum(key: PlacedKey, plan: Plan): boolean {
  return !plan.sloppy && (isGlobal(key, plan) || isLocal(key, plan));
}

function withKnownState(change: Change, cell: Cell): Change {
  const found = join(cell, change.merging?.found ?? emptyCell);
  return { ...change, ...extendMerging(change, { found }) };
}

/** Returns the change as if its writer had just read `cell`. */
function rebaseOn(change: Change, cell: Cell): Change {
  const seen = seenOf(ordinaryPart(cell));
  const isPut = change.merging?.edits === 'PUT';
  const basis = isPut ? { seen: seenOf(cell).context, ...documentFingerprints(cell) } : undefined;
  return { ...change, seen, ...extendMerging(change, { found: ordinaryPart(cell), basis }) };
}

function extendMerging(
  { merging }: Change,
  overrides: Partial<MergingChange>,
): { readonly merging?: MergingChange } {
  return merging ? { merging: { ...merging, ...overrides } } : {};
}

/**
 * Builds the document version for a consensus round. With `isWhole`, a put or delete replaces the whole document;
 * otherwise it changes only what differs from what its writer read. Throws BAD_USER_INPUT if an edit does not fit the
 * document.
 */
export function createDocumentDraft(
  { hybridClock }: Deps,
  state: Cell,
  options: {
    change: Change & { readonly merging: MergingChange };
    isWhole: boolean;
    nowMs: number;
  },
): Pick<Draft, 'version' | 'seen'> {
  const { change, isWhole, nowMs } = options;
  const nowUs = hybridClock.tick();
  const lastRound = seenOf(state).context.get(CONSENSUS_ACTOR) ?? 0;
  const dot = { actor: CONSENSUS_ACTOR, counter: Math.max(nowUs, lastRound + 1) };
  const merging = isWhole ? { ...change.merging, isWhole, basis: undefined } : change.merging;
  const version = documentVersion(state, { ...change, merging }, { dot, nowUs, nowMs });
  const seen: Seen = {
    ...change.seen,
    context: merge(change.seen.context, new Map([[dot.actor, dot.counter]])),
  };
  return { version: withoutDot(version), seen };
}

function withoutDot({ dot: _dot, ...version }: Sibling): Omit<Sibling, 'dot'> {
  return version;
}
