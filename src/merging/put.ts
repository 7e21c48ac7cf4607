import { covers, including, type VersionVector } from '../causality/version-vector.ts';
import { count, tidy } from './counting.ts';
import { differenceOf, isCountable } from './decimal.ts';
import { Desk, partsOf, type EditBy } from './desk.ts';
import type { MergingDocument, Part } from './document.ts';
import { pathCharsIn, treeOf } from './json-tree.ts';
import { putElements, type WriterKnowledge } from './list-changes.ts';
import { isCounter, isSet, positionsIn, type Shown } from './prints.ts';
import { kindOfText, nodesOf, viewOf, type Node } from './view.ts';

/** What the writer of a whole value had been shown. */
export interface Basis extends Shown {
  readonly seen: VersionVector;
}

/**
 * The document after a whole value was put, or deleted where it is null. Only what its writer has changed is written:
 * what others have changed since stays, and so does what they have added. Without a basis the writer has seen nothing: then
 * a value is laid over what is there, and a deletion takes all.
 */
export function withPut(
  { parts, seen }: MergingDocument,
  value: string | null,
  { by, basis }: { readonly by: EditBy; readonly basis: Basis | undefined },
): MergingDocument {
  const desk = new Desk(parts, by);
  tidy(desk);
  const given = new Map<string, string>();
  if (value !== null) {
    const tree = treeOf(value);
    desk.spend(pathCharsIn(tree, 0));
    for (const part of partsOf('', tree, by.dot))
      if (part.kind === 'leaf') given.set(part.at, part.text);
  }
  const nodes = nodesOf(viewOf(desk.parts).root);
  const positionsOf = basis ? positionsIn(basis) : () => [];
  const hasSeen = (part: Part): boolean => !basis || covers(basis.seen, part.dot);
  if (basis || value === null) leaveOut(desk, { nodes, given, basis, hasSeen, positionsOf });
  for (const [at, text] of given) {
    const place = { node: nodes.get(at), basis, hasSeen, positionsOf };
    const wasShown = positionsOf(at, text).length > 0;
    if (!wasShown && !isThere(text, place)) putLeaf(desk, [at, text], place);
  }
  keepContainers(desk, { nodes, given, hasSeen });
  return { parts: desk.parts, seen: including(seen, by.dot) };
}

interface Place extends WriterKnowledge {
  readonly basis: Basis | undefined;
}

/** Keeps the objects and lists that the writer saw and saved again, even if it emptied them. */
function keepContainers(
  desk: Desk,
  options: Pick<Place, 'hasSeen'> & {
    nodes: ReadonlyMap<string, Node>;
    given: ReadonlyMap<string, string>;
  },
): void {
  const { nodes, given, hasSeen } = options;
  // Innermost first, because restoring a member also restores its parent.
  for (const [at, text] of [...given].reverse()) {
    const kind = kindOfText(text);
    if (kind !== 'object' && kind !== 'list') continue;
    const node = nodes.get(at);
    if (node?.kind === kind && node.parts.every(hasSeen)) desk.keepContainer(at, kind);
  }
}

/** Removes what the writer had seen and has left out. */
function leaveOut(
  desk: Desk,
  what: Place & { nodes: ReadonlyMap<string, Node>; given: ReadonlyMap<string, string> },
): void {
  const { nodes, given, basis, hasSeen } = what;
  for (const at of [...desk.within('')]) {
    if (given.has(at)) continue;
    const node = nodes.get(at);
    const isCounted = node !== undefined && isCountedOn(node, what);
    desk.clear([at], (part) => part.kind !== 'taken' && (isCounted || hasSeen(part)));
    if (isCounted) addLater(desk, node, basis);
  }
}

/** One leaf, or an object that was none before, in the place of what the writer had seen there. */
function putLeaf(
  desk: Desk,
  [at, text]: readonly [string, string],
  what: Place & { readonly node: Node | undefined },
): void {
  const { node, basis, hasSeen } = what;
  if (node && isSet(node) && text.startsWith('[')) return putElements(desk, node, text, what);
  const isCounted = node !== undefined && isCountedOn(node, what);
  // Of what it had not seen, only what is shown now is still told beside it.
  const isOld = (part: Part): boolean => part.kind === 'leaf' && part !== node?.base;
  const places = text === '{}' ? [at] : desk.within(at);
  desk.clear(places, (part) => hasSeen(part) || (part.at === at && (isCounted || isOld(part))));
  desk.add({ at, dot: desk.by.dot, kind: 'leaf', text });
  if (isCounted && isCountable(text)) addLater(desk, node, basis);
}

/**
 * Whether it is known how much of a counter the writer had been shown: its running totals are replaced as a whole, and
 * what came later is added again.
 */
function isCountedOn(node: Node, { basis, hasSeen }: Place): boolean {
  const isShown = basis !== undefined && Object.hasOwn(basis.counts, node.at);
  return isShown && isCounter(node) && (!node.base || hasSeen(node.base));
}

function addLater(desk: Desk, { at, text }: Node, basis: Basis | undefined): void {
  const later = differenceOf(text, basis?.counts[at] ?? text);
  if (later !== '0') count(desk, at, later);
}

/** Whether a place says this already. A counter that others have brought there says more than its writer knows. */
function isThere(text: string, place: Place & { readonly node: Node | undefined }): boolean {
  const { node, basis } = place;
  if (!node) return false;
  if (isCountedOn(node, place) && basis?.counts[node.at] !== node.text) return false;
  return node.kind === 'object' ? text === '{}' : node.text === text;
}
