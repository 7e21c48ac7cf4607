import { withoutSucceeded } from '../causality/attempts.ts';
import type { Sibling } from '../causality/cell.ts';
import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import { noOutcomes, type OutcomeRecord, type Outcomes } from '../causality/outcomes.ts';
import type { Removal } from '../causality/stored-parts.ts';
import { covers } from '../causality/version-vector.ts';
import { parseRetryableId } from '../causality/write-id.ts';
import { isSameIncrement } from './counter.ts';
import {
  emptyDocument,
  joinDocuments,
  partId,
  type MergingDocument,
  type Part,
} from './document.ts';
import { elementsOf } from '../json/tree.ts';
import type { Basis } from './put.ts';
import { removalTest } from './removals.ts';
import { nodesOf, viewOf, type Node } from './view.ts';

/** Maps the dot of each duplicated attempt to all attempts of its write, earliest first. */
type AttemptsByDot = ReadonlyMap<string, readonly Dot[]>;

/** What the cell knows about earlier writes. */
interface History {
  readonly attempts: AttemptsByDot;
  /** Reports whether a write that had seen the part left its path without a value. */
  readonly isRemoved: (part: Part) => boolean;
  /** Like `isRemoved`, except for a write that replaced the enclosing object. */
  readonly isUnset: (part: Part) => boolean;
}

/** One of the concurrent documents of a key. */
interface Side extends MergingDocument {
  readonly nodes: ReadonlyMap<string, Node>;
}

/**
 * Joins concurrent documents, without the parts of a duplicate attempt whose effect a later write has undone.
 *
 * A write with an idempotency key is minted twice if its retry does not find the first attempt. A later write that saw
 * one attempt removes only that attempt's parts. The other attempt's parts would reappear when its replica returns.
 */
export function joinAttempts(
  documents: readonly MergingDocument[],
  outcomes: Outcomes | undefined,
  removals: readonly Removal[],
): MergingDocument {
  if (documents.length < 2) return documents[0] ?? emptyDocument;
  const attempts = duplicateAttempts(outcomes ?? noOutcomes);
  const contested = new Set(
    documents.flatMap(({ parts }) => parts.filter(isContested)).map(pathOf),
  );
  if (attempts.size === 0 && contested.size === 0) return documents.reduce(joinDocuments);
  const sides = documents.map((each) => ({ ...each, nodes: nodesOf(viewOf(each.parts).root) }));
  for (const part of documents.flatMap(({ parts }) => parts))
    if (part.kind === 'leaf' && sides.some((side) => hasUndone(side, part, attempts)))
      contested.add(part.at);
  const testOf = (...ways: Parameters<typeof removalTest>[1]) => {
    const test = removalTest(removals, ways);
    return ({ at, dot }: Part) => test(at, attempts.get(formatDot(dot)) ?? [dot]);
  };
  const history = { attempts, isRemoved: testOf('unset', 'replaced'), isUnset: testOf('unset') };
  const { parts, seen } = joinSides(sides, contested, history);
  const marked = parts.map((part) =>
    part.kind === 'leaf' && contested.has(part.at) ? { ...part, isContested: true as const } : part,
  );
  return { parts: onLatestLists(marked, attempts), seen };
}

/**
 * Retried writes can replace each other in a circle, and replicas that know different attempts can store different
 * winners. Either would leave no value at a `contested` path. One leaf then stays, with what its holders have below it.
 */
function joinSides(
  sides: readonly Side[],
  contested: ReadonlySet<string>,
  history: History,
): MergingDocument {
  const { attempts, isUnset } = history;
  const joined = sides
    .map(({ parts, seen }): MergingDocument => ({
      parts: parts.filter((part) => !sides.some((side) => hasUndone(side, part, attempts))),
      seen,
    }))
    .reduce(joinDocuments);
  const parts = new Map(joined.parts.map((part) => [partId(part), part]));
  const filled = new Set(joined.parts.filter(isLeaf).map(pathOf));
  const emptied = [...contested].filter((at) => !filled.has(at));
  // Sorting puts an object before its members.
  for (const at of emptied.sort()) {
    if (filled.has(at)) continue;
    const agreeing = sidesOfWinner(sides, at, history);
    if (agreeing.length === 0) continue;
    const below = agreeing.map((side) => ({ ...side, parts: partsUnder(side.nodes.get(at)) }));
    const inner = new Set(
      below.flatMap((side) => side.parts.map(pathOf)).filter((path) => contested.has(path)),
    );
    // The winner undoes the writes that replaced it, and with them their removal of its members.
    const within = joinSides(below, inner, { ...history, isRemoved: isUnset });
    const held = within.parts.filter((part) => part.kind === 'taken' || !isUnset(part));
    for (const part of held) if (!filled.has(part.at)) parts.set(partId(part), part);
    for (const leaf of held.filter(isLeaf)) filled.add(leaf.at);
  }
  return { parts: [...parts.values()], seen: joined.seen };
}

/** Picks one of the leaves that were only replaced and never unset, and returns the sides that have not replaced it. */
function sidesOfWinner(
  sides: readonly Side[],
  at: string,
  { attempts, isRemoved }: History,
): readonly Side[] {
  const leavesOf = ({ nodes }: Side) => nodes.get(at)?.parts.filter(isLeaf) ?? [];
  const accepts = (side: Side, leaf: Part): boolean =>
    covers(side.seen, leaf.dot)
      ? leavesOf(side).some(({ dot }) => compareDots(dot, leaf.dot) === 0)
      : !hasUndone(side, leaf, attempts);
  const successorsOf = (leaf: Part) =>
    sides.filter((side) => !accepts(side, leaf)).map(({ nodes }) => nodes.get(at)?.base);
  const leaves = sides.flatMap(leavesOf).filter((leaf) => !isRemoved(leaf));
  const [winner] = withoutSucceeded(leaves, (leaf) =>
    successorsOf(leaf).flatMap((base) => (base && !isRemoved(base) ? base : [])),
  )
    .filter((leaf) => !successorsOf(leaf).includes(undefined))
    .sort((a, b) => compareDots(b.dot, a.dot));
  return winner ? sides.filter((side) => accepts(side, winner)) : [];
}

/** Makes the removals from a list, and its orders, apply to the attempt of that list which readers see. */
function onLatestLists(parts: readonly Part[], attempts: AttemptsByDot): readonly Part[] {
  const leaves = Map.groupBy(parts.filter(isLeaf), pathOf);
  return parts.map((part) => {
    if (part.kind !== 'gone' && part.kind !== 'order') return part;
    const latest = attempts
      .get(part.of)
      ?.findLast((attempt) => leaves.get(part.at)?.some((leaf) => isAmong(leaf, [attempt])));
    return latest ? { ...part, of: formatDot(latest) } : part;
  });
}

function partsUnder(node: Node | undefined): readonly Part[] {
  return [...nodesOf(node).values()].flatMap(({ parts }) => parts);
}

const pathOf = ({ at }: Part): string => at;
const isLeaf = ({ kind }: Part): boolean => kind === 'leaf';
const isContested = (part: Part): boolean => part.kind === 'leaf' && part.isContested === true;
const isAmong = ({ dot }: Part, dots: readonly Dot[]): boolean =>
  dots.some((other) => compareDots(dot, other) === 0);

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

function duplicateAttempts(outcomes: Outcomes): AttemptsByDot {
  const attempts = new Map<string, readonly Dot[]>();
  for (const record of outcomes.values()) {
    const dots = editsOf(record);
    if (dots.length > 1) for (const dot of dots) attempts.set(formatDot(dot), dots);
  }
  return attempts;
}

/** Reports whether a side has seen only other attempts of the part's write, and lacks the part's effect. */
function hasUndone({ seen, nodes }: Side, part: Part, attempts: AttemptsByDot): boolean {
  if (covers(seen, part.dot)) return false;
  const dots = attempts.get(formatDot(part.dot)) ?? [];
  const attempt = dots.find((dot) => covers(seen, dot));
  if (!attempt) return false;
  const node = nodes.get(part.at);
  if (part.kind !== 'leaf' || !node?.base) return wasRemoved(part, attempt, node);
  // Another text counts even if its dot is earlier, because its gateway's clock may have been behind.
  return !isAmong(node.base, dots) && (node.base.text !== part.text || startedAfter(node, attempt));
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
