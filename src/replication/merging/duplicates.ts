import { withoutSucceeded } from '../causality/attempts.ts';
import type { Sibling } from '../causality/cell.ts';
import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import { noOutcomes, type OutcomeRecord, type Outcomes } from '../causality/outcomes.ts';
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
import { elementsInSteps } from '../../base/json/tree.ts';
import type { Basis } from './put.ts';
import { removalTest } from './removals.ts';
import { decodeDocument, hasContestedLeaf } from './stored-document.ts';
import { listNodes, nodesOf, viewOf, type Node } from './view.ts';
import {
  filterInSteps,
  forEachInSteps,
  groupInSteps,
  isStepOver,
  mapInSteps,
  setInSteps,
  sortInSteps,
} from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';
import { parentOf } from '../../base/json/pointer.ts';

/** Maps the dot of each duplicated attempt to all attempts of its write, earliest first. */
type AttemptsByDot = ReadonlyMap<string, readonly Dot[]>;

/** The cell's record of earlier writes. */
interface History {
  readonly attempts: AttemptsByDot;
  /** Reports whether a write that had seen the part left its path without a value. */
  readonly isRemoved: (part: Part) => boolean;
  /** Like `isRemoved`, except for a write that replaced the enclosing object. */
  readonly isUnset: (part: Part) => boolean;
  readonly required: ReadonlySet<string>;
}

/** One of the concurrent documents of a key. */
interface Side extends MergingDocument {
  readonly nodes: ReadonlyMap<string, Node>;
  /** The elements of the lists that a duplicated write has added to. */
  readonly lists: ReadonlyMap<string, ReadonlySet<string>>;
}

/**
 * Joins concurrent versions, without the parts of a duplicate attempt whose effect a later write has undone.
 *
 * A write with an idempotency key is minted twice if its retry does not find the first attempt. A later write that saw
 * one attempt removes only that attempt's parts. The other attempt's parts would reappear when its replica returns.
 */
export function* joinAttempts(
  versions: readonly Sibling[],
  outcomes: Outcomes | undefined,
): Steps<MergingDocument> {
  const attempts = duplicateAttempts((versions.length > 1 && outcomes) || noOutcomes);
  if (versions.length < 2 || (attempts.size === 0 && !versions.some(hasContestedLeaf))) {
    let joined = emptyDocument;
    for (const version of versions)
      joined = yield* joinDocuments(joined, yield* decodeDocument(version));
    return joined;
  }
  const sides = yield* sidesOf(versions, attempts);
  const contested = new Set<string>();
  for (const { parts } of sides)
    yield* forEachInSteps(parts, (part) => {
      if (part.kind !== 'leaf') return;
      if (part.isContested ?? sides.some((side) => hasUndone(side, part, attempts)))
        contested.add(part.at);
    });
  const removals = versions.flatMap(({ parts }) => parts?.removals ?? []);
  const testOf = (...ways: Parameters<typeof removalTest>[1]) => {
    const test = removalTest(removals, ways);
    return ({ at, dot }: Part) => test(at, attempts.get(formatDot(dot)) ?? [dot]);
  };
  const history = { attempts, isRemoved: testOf('unset', 'replaced'), isUnset: testOf('unset') };
  const required = new Set(versions.flatMap(({ parts }) => parts?.required ?? []));
  const join = required.size > 0 ? joinRecords : joinSides;
  const { parts, seen } = yield* join(sides, contested, { ...history, required });
  const marked = yield* mapInSteps(parts, (part) =>
    part.kind === 'leaf' && contested.has(part.at) ? { ...part, isContested: true as const } : part,
  );
  return { parts: yield* onLatestLists(marked, attempts), seen };
}

function* sidesOf(versions: readonly Sibling[], attempts: AttemptsByDot): Steps<readonly Side[]> {
  const documents: MergingDocument[] = [];
  for (const version of versions) documents.push(yield* decodeDocument(version));
  const addedTo = new Set<string>();
  for (const { parts } of documents)
    yield* forEachInSteps(parts, ({ kind, at, dot }) => {
      if (kind === 'element' && attempts.has(formatDot(dot))) addedTo.add(at);
    });
  const sides: Side[] = [];
  for (const document of documents) {
    const nodes = yield* nodesOf((yield* viewOf(document.parts)).root);
    const lists = new Map<string, ReadonlySet<string>>();
    for (const at of addedTo) {
      const node = nodes.get(at);
      if (node?.kind === 'list')
        lists.set(at, yield* setInSteps(yield* elementsInSteps(node.text)));
    }
    sides.push({ ...document, nodes, lists });
  }
  return sides;
}

/**
 * Retried writes can replace each other in a circle, and replicas that know different attempts can store different
 * winners. Either would leave no value at a `contested` path. One leaf then stays, with what its holders have below it.
 */
function* joinSides(
  sides: readonly Side[],
  contested: ReadonlySet<string>,
  history: History,
): Steps<MergingDocument> {
  const { attempts, isUnset } = history;
  const stands = (part: Part): boolean => !sides.some((side) => hasUndone(side, part, attempts));
  let joined = emptyDocument;
  for (const { parts, seen } of sides)
    joined = yield* joinDocuments(joined, { parts: yield* filterInSteps(parts, stands), seen });
  const parts = new Map<string, Part>();
  yield* forEachInSteps(joined.parts, (part) => parts.set(partId(part), part));
  const filled = yield* setInSteps(joined.parts.filter(isLeaf).map(pathOf));
  const emptied = yield* filterInSteps(contested, (at) => !filled.has(at));
  // Sorting puts an object before its members.
  for (const at of yield* sortInSteps(emptied, (a, b) => (a < b ? -1 : 1))) {
    if (isStepOver(sides.length)) yield;
    if (filled.has(at)) continue;
    const below: Side[] = [];
    const inner = new Set<string>();
    for (const side of sidesOfWinner(sides, at, history)) {
      const under = yield* partsUnder(side.nodes.get(at));
      yield* forEachInSteps(under, (part) => contested.has(part.at) && inner.add(part.at));
      below.push({ ...side, parts: under });
    }
    if (below.length === 0) continue;
    // The winner undoes the writes that replaced it, and with them their removal of its members.
    const within = yield* joinSides(below, inner, { ...history, isRemoved: isUnset });
    const held = yield* filterInSteps(
      within.parts,
      (part) => part.kind === 'taken' || !isUnset(part),
    );
    yield* forEachInSteps(held, (part) => filled.has(part.at) || parts.set(partId(part), part));
    yield* forEachInSteps(held, (part) => isLeaf(part) && filled.add(part.at));
  }
  return { parts: [...parts.values()], seen: joined.seen };
}

/**
 * Joins the versions of a record that can outlive a deletion. An upsert replaces its root and keeps its members, so the
 * root is decided alone. A required value stays even if it is undone, because the value that it replaced is gone.
 */
function* joinRecords(
  sides: readonly Side[],
  contested: ReadonlySet<string>,
  history: History,
): Steps<MergingDocument> {
  const members = yield* setInSteps(yield* filterInSteps(contested, (at) => at !== ''));
  const joined = yield* joinSides(sides, members, history);
  const parts = [...joined.parts];
  if (!parts.some(({ at }) => at === '')) {
    const root = contested.has('') && latestNode(sidesOfWinner(sides, '', history), '')?.base;
    if (!root) return joined;
    parts.push(root);
  }
  const nodes = yield* nodesOf((yield* viewOf(parts)).root);
  for (const at of history.required) {
    if (isStepOver()) yield;
    if (nodes.has(at) || nodes.get(parentOf(at))?.kind !== 'object') continue;
    for (const part of yield* partsUnder(latestNode(sides, at))) parts.push(part);
  }
  return { ...joined, parts };
}

function latestNode(sides: readonly Side[], at: string): Node | undefined {
  return sides
    .flatMap(({ nodes }) => nodes.get(at) ?? [])
    .sort((a, b) => compareDots(b.latest, a.latest))[0];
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
function* onLatestLists(parts: readonly Part[], attempts: AttemptsByDot): Steps<readonly Part[]> {
  const leaves = yield* groupInSteps(parts.filter(isLeaf), pathOf);
  return yield* mapInSteps(parts, (part) => {
    if (part.kind !== 'gone' && part.kind !== 'order') return part;
    const latest = attempts
      .get(part.of)
      ?.findLast((attempt) => leaves.get(part.at)?.some((leaf) => isAmong(leaf, [attempt])));
    return latest ? { ...part, of: formatDot(latest) } : part;
  });
}

function* partsUnder(node: Node | undefined): Steps<readonly Part[]> {
  const under: Part[] = [];
  yield* forEachInSteps(yield* listNodes(node), ({ parts }) => {
    for (const part of parts) under.push(part);
  });
  return under;
}

const pathOf = ({ at }: Part): string => at;
const isLeaf = ({ kind }: Part): boolean => kind === 'leaf';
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
function hasUndone({ seen, nodes, lists }: Side, part: Part, attempts: AttemptsByDot): boolean {
  if (covers(seen, part.dot)) return false;
  const dots = attempts.get(formatDot(part.dot)) ?? [];
  // A replica that missed a trim brings back the record of an earlier use of the idempotency key.
  const isEarlierUse = (dot: Dot) => part.kind === 'once' && part.after?.includes(formatDot(dot));
  const attempt = dots.find((dot) => covers(seen, dot) && !isEarlierUse(dot));
  if (!attempt) return false;
  if (part.kind === 'element') return !lists.get(part.at)?.has(part.text);
  const node = nodes.get(part.at);
  if (part.kind !== 'leaf' || !node?.base) return wasRemoved(part, attempt, node);
  // Another text counts even if its dot is earlier, because its gateway's clock may have been behind.
  return !isAmong(node.base, dots) && (node.base.text !== part.text || startedAfter(node, attempt));
}

/**
 * Reports whether a document that has seen `attempt` lacks the effect of `part`. `node` is the document's value at the
 * part's path. Effects are compared because two attempts may express one change with different parts.
 */
function wasRemoved(
  part: Exclude<Part, { kind: 'element' }>,
  attempt: Dot,
  node: Node | undefined,
): boolean {
  switch (part.kind) {
    case 'once':
      return !node?.parts.some((other) => other.kind === 'once' && isSameIncrement(other, part));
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
