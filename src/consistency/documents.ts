import {
  emptyCell,
  ordinaryPart,
  seenOf,
  type Cell,
  type Seen,
  type Sibling,
} from '../causality/cell.ts';
import { merge } from '../causality/version-vector.ts';
import type { Deps } from '../coordinator/deps.ts';
import { joinedOn, type PlacedKey, type Plan } from '../coordinator/plan.ts';
import { read } from '../coordinator/read/read.ts';
import type { Change, MergingChange } from '../coordinator/write/change.ts';
import { documentVersion, KnowsTooLittle } from '../coordinator/write/compose-document.ts';
import { write, type WriteResult } from '../coordinator/write/write.ts';
import type { Draft } from '../paxos/proposer.ts';
import { majority } from '../placement/quorum.ts';
import { documentOf, versionsOf } from '../merging/merged-cell.ts';
import { shownIn, type Shown } from '../merging/prints.ts';
import { ROUND } from '../merging/stored-document.ts';
import { viewOf } from '../merging/view.ts';

/** What a reader of this cell is shown of its document. */
export function shownOf(cell: Cell): Shown {
  return shownIn(viewOf(documentOf(versionsOf(cell)).parts).root);
}

/**
 * Writes one version of a document. Where the replica that mints knows too little for it, a majority is read first, and
 * what that knows goes into the version.
 *
 * Errors: BAD_USER_INPUT for what does not fit the document; those of `write` and `read`.
 */
export async function writeDocument(
  deps: Deps,
  order: {
    readonly key: PlacedKey;
    readonly plan: Plan;
    readonly change: Change;
    /** Of a change that removes something: what there is to remove. */
    readonly present: (() => Promise<Cell>) | undefined;
  },
): Promise<WriteResult> {
  const { key, plan } = order;
  const change = order.present ? asFound(order.change, await order.present()) : order.change;
  for (let next = change; ;) {
    try {
      return await write(deps, key, { plan, change: next });
    } catch (error) {
      if (!(error instanceof KnowsTooLittle)) throw error;
      const { cell } = await read(deps, key, joinedOn(plan, majority(key.replicationFactor)));
      const found = key.convergence.join(cell, next.merging?.found ?? emptyCell);
      // What no majority knows of, the writer was shown by a replica that may be gone for good.
      next = {
        ...next,
        ...mergingWith(next, { found }),
        seen: { ...next.seen, context: new Map() },
      };
    }
  }
}

/** A change that removes something: what was found just before is what it removes. */
function asFound(change: Change, cell: Cell): Change {
  const seen = seenOf(ordinaryPart(cell));
  const isDeletion = change.merging?.edits === 'PUT';
  const basis = isDeletion ? { seen: seenOf(cell).context, ...shownOf(cell) } : undefined;
  return { ...change, seen, ...mergingWith(change, { found: ordinaryPart(cell), basis }) };
}

function mergingWith(
  { merging }: Change,
  more: Partial<MergingChange>,
): { readonly merging?: MergingChange } {
  return merging ? { merging: { ...merging, ...more } } : {};
}

/** A version of a document that a round writes, on all that it has read. Errors: BAD_USER_INPUT. */
export function draftOfDocument(
  state: Cell,
  change: Change & { readonly merging: MergingChange },
  { hybridClock, clock }: Deps,
): Pick<Draft, 'version' | 'seen'> {
  const nowUs = hybridClock.tick();
  const known = seenOf(state).context.get(ROUND) ?? 0;
  const dot = { actor: ROUND, counter: Math.max(nowUs, known + 1) };
  const { edits } = change.merging;
  // A round replaces all that it has read, whatever its writer had seen.
  const isWhole = edits === 'PUT' && change.value !== null;
  const whole = [{ kind: 'set', path: '', value: change.value ?? '' }] as const;
  const merging = { ...change.merging, edits: isWhole ? whole : edits, basis: undefined };
  const made = documentVersion(state, { ...change, merging }, { dot, nowUs, nowMs: clock.nowMs() });
  const seen: Seen = {
    ...change.seen,
    context: merge(change.seen.context, new Map([[dot.actor, dot.counter]])),
  };
  return { version: withoutDot(made), seen };
}

function withoutDot({ dot: _dot, ...version }: Sibling): Omit<Sibling, 'dot'> {
  return version;
}
