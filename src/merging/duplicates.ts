import type { Sibling } from '../causality/cell.ts';
import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import type { OutcomeRecord, Outcomes } from '../causality/outcomes.ts';
import { covers } from '../causality/version-vector.ts';
import { parseRetryableId } from '../causality/write-id.ts';
import { isSameIncrement } from './counter.ts';
import type { MergingDocument, Part } from './document.ts';
import { elementsOf } from '../json/tree.ts';
import type { Basis } from './put.ts';
import { nodesOf, viewOf, type Node } from './view.ts';

/**
 * Removes the parts of a duplicate attempt from concurrent documents if a later write has undone its effect.
 *
 * A write with an idempotency key is minted twice if its retry does not find the first attempt. A later write that saw
 * one attempt removes only that attempt's parts. The other attempt's parts would reappear when its replica returns.
 */
export function withoutUndoneAttempts(
  documents: readonly MergingDocument[],
  outcomes: Outcomes | undefined,
): readonly MergingDocument[] {
  if (documents.length < 2 || !outcomes) return documents;
  const attempts = duplicateAttempts(outcomes);
  if (attempts.size === 0) return documents;
  const views = documents.map(({ parts, seen }) => ({ seen, nodes: nodesOf(viewOf(parts).root) }));
  const isUndone = (part: Part): boolean =>
    views.some(({ seen, nodes }) => {
      if (covers(seen, part.dot)) return false;
      const other = attempts.get(formatDot(part.dot))?.find((dot) => covers(seen, dot));
      return other !== undefined && wasRemoved(part, other, nodes.get(part.at));
    });
  return documents.map(({ parts, seen }) => ({
    parts: parts.filter((part) => !isUndone(part)),
    seen,
  }));
}

/**
 * Extends a basis to the other attempts of the writes that it saw. Otherwise their parts would survive a `put` or
 * delete on a replica that already has both attempts.
 */
export function withDuplicateAttempts(
  basis: Basis | undefined,
  outcomes: Outcomes | undefined,
): Basis | undefined {
  if (!basis || !outcomes) return basis;
  const attempts = duplicateAttempts(outcomes);
  if (attempts.size === 0) return basis;
  return {
    ...basis,
    // As in `wasRemoved`, these three kinds also carry the effects of other writes.
    isDuplicate: ({ kind, dot }) =>
      !['total', 'taken', 'gone'].includes(kind) &&
      attempts.get(formatDot(dot))?.some((other) => covers(basis.seen, other)) === true,
  };
}

export function isDuplicate(version: Sibling, outcomes: Outcomes | undefined): boolean {
  return attemptsOfVersion(version, outcomes).length > 1;
}

/** Reports whether the writer of another version saw an attempt of this version's write. */
export function hasSuccessor(
  version: Sibling,
  versions: readonly Sibling[],
  outcomes: Outcomes | undefined,
): boolean {
  const attempts = attemptsOfVersion(version, outcomes);
  return versions.some(
    ({ writeId, past }) =>
      writeId !== version.writeId && past && attempts.some((dot) => covers(past, dot)),
  );
}

function attemptsOfVersion({ writeId }: Sibling, outcomes: Outcomes | undefined): readonly Dot[] {
  return editsOf(outcomes?.get(parseRetryableId(writeId).id));
}

function editsOf(record: OutcomeRecord | undefined): readonly Dot[] {
  if (!record?.edited || record.disputed) return [];
  return record.edited.map(([actor, counter]) => ({ actor, counter }));
}

/** Maps the dot of each duplicated attempt to all attempts of its write. */
function duplicateAttempts(outcomes: Outcomes): ReadonlyMap<string, readonly Dot[]> {
  const attempts = new Map<string, readonly Dot[]>();
  for (const record of outcomes.values()) {
    const dots = editsOf(record);
    if (dots.length > 1) for (const dot of dots) attempts.set(formatDot(dot), dots);
  }
  return attempts;
}

/**
 * Reports whether a document that has seen `attempt` lacks the effect of `part`. `node` is the document's value at the
 * part's path. Effects are compared because two attempts may express one change with different parts.
 */
function wasRemoved(part: Part, attempt: Dot, node: Node | undefined): boolean {
  switch (part.kind) {
    case 'once':
      return !node?.parts.some(
        (other) => other.kind === 'once' && isSameIncrement(other.id, part.id),
      );
    case 'element':
      return node?.kind !== 'list' || !elementsOf(node.text).includes(part.text);
    case 'leaf':
      return !node || startedAfter(node, attempt);
    case 'order':
      return (
        node?.kind !== 'list' ||
        node.parts.some(({ kind, dot }) => kind === 'order' && compareDots(dot, attempt) > 0)
      );
    case 'total':
    case 'taken':
    case 'gone':
      return false;
  }
}

/** Reports whether the value at a path was set after `attempt`, or is a counter that started after it. */
function startedAfter({ base, kind, parts }: Node, attempt: Dot): boolean {
  if (base) return compareDots(base.dot, attempt) > 0;
  const startOf = (part: Part): number => (part.kind === 'total' ? part.from : part.dot.counter);
  return kind === 'number' && parts.every((part) => startOf(part) > attempt.counter);
}
