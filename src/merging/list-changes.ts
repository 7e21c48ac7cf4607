import { dotName, type Dot } from '../causality/dot.ts';
import type { Desk } from './desk.ts';
import type { Part, PartOf } from './document.ts';
import { canonicalText, elementsOf } from './json-tree.ts';
import { elementsAt, maxRank, ordersOf, ranksOf, removedFromBase } from './list.ts';
import { inSet } from './prints.ts';

/** The path of a list, and the list that was last written whole there. */
interface ListRef {
  readonly at: string;
  readonly base: PartOf<'leaf'> | undefined;
}

/** What the writer of a `put` had read. */
export interface WriterKnowledge {
  readonly hasSeen: (part: Part) => boolean;
  /** Returns where the writer's context lists this text at this path; empty if the writer did not read it there. */
  readonly positionsOf: (at: string, text: string) => readonly number[];
}

/**
 * Appends a value unless the list has an equal one. An equal element keeps its position but gets the dot of this write,
 * so that it survives a concurrent remove.
 */
export function addElement(desk: Desk, list: ListRef, value: string): void {
  const { at } = list;
  const parts = desk.at(at);
  const given = canonicalText(value);
  const [text = given] = equalElements(desk, list, given);
  const isSame = (part: Part): boolean => part.kind === 'element' && part.text === text;
  const rank = ranksOf(parts.filter(isSame)).get(text) ?? nextRank(parts, desk.by.dot);
  desk.set(at, [...parts.filter((part) => !isSame(part)), element(desk, { at, text, rank })]);
}

/** Removes every element that equals a value. */
export function removeElement(desk: Desk, list: ListRef, value: string): void {
  removeTexts(desk, list, equalElements(desk, list, canonicalText(value)));
}

/**
 * Applies a `put` to a list that has been added to or removed from. Adds the elements that are new to the writer, removes
 * those that the writer saw and left out, and records the order. An element that the writer read and that is now missing
 * was removed by someone else, and stays removed.
 */
export function putElements(
  desk: Desk,
  list: ListRef & { readonly text: string },
  text: string,
  writer: WriterKnowledge,
): void {
  const { at, base } = list;
  const { hasSeen, positionsOf } = writer;
  const given = elementsOf(text);
  const [wanted, held] = [new Set(given), new Set(elementsOf(list.text))];
  const unseen = ranksOf(desk.at(at).filter((part) => !hasSeen(part)));
  const isKnown = (one: string): boolean =>
    !unseen.has(one) && (!base || hasSeen(base) || !desk.lists(base, one));
  removeTexts(desk, list, new Set([...held].filter((one) => !wanted.has(one) && isKnown(one))));

  const wasBaseRead = base !== undefined && positionsOf(at, base.text).length > 0;
  const read = wasBaseRead
    ? elementsOf(base.text).filter((one) => wanted.has(one))
    : inReadOrder(wanted, (one) => positionsOf(inSet(at), one));
  const wasRead = new Set(read);
  const fresh = [...wanted].filter((one) => !wasRead.has(one));
  const first = nextRank(desk.at(at), desk.by.dot);
  const added = fresh
    .filter((one) => !held.has(one))
    .map((one, index) => element(desk, { at, text: one, rank: first + index }));
  const isResolved = (part: Part): boolean =>
    part.kind === 'leaf' && part !== base && hasSeen(part);
  desk.set(at, [...desk.at(at).filter((part) => !isResolved(part)), ...added]);

  // A writer who only appended or removed must not undo someone else's reordering.
  const isReorderedByOthers = !ordersOf({ base, parts: desk.at(at) }).every(hasSeen);
  if (!isReorderedByOthers || !isSameSequence(given, [...read, ...fresh]))
    putOrder(desk, list, { given, hasSeen });
}

/** Records the order and the duplicates of `given`, unless the list already has them and no conflict is left to resolve. */
function putOrder(
  desk: Desk,
  { at, base }: ListRef,
  { given, hasSeen }: { given: readonly string[]; hasSeen: WriterKnowledge['hasSeen'] },
): void {
  const parts = desk.at(at);
  const current = elementsAt({ base, parts });
  const [wanted, present] = [new Set(given), new Set(current)];
  const ordered = given.filter((one) => present.has(one));
  const actual = current.filter((one) => wanted.has(one));
  const [visible, ...losers] = ordersOf({ base, parts });
  if (isSameSequence(ordered, actual) && !losers.some(hasSeen)) return;
  // Of the orders that the writer had not seen, the visible one stays so that `siblings` can report it.
  const kept = parts.filter(
    (part) => part.kind !== 'order' || (part === visible && !hasSeen(part)),
  );
  const order: Part = {
    at,
    dot: desk.by.dot,
    kind: 'order',
    text: `[${ordered.join(',')}]`,
    of: base ? dotName(base.dot) : '',
    rank: maxRank(parts),
  };
  desk.set(at, [...kept, order]);
}

/** Returns those of `texts` that the writer read, in the order and as often as it read them. */
function inReadOrder(
  texts: ReadonlySet<string>,
  positionsOf: (text: string) => readonly number[],
): readonly string[] {
  return [...texts]
    .flatMap((text) => positionsOf(text).map((position) => ({ text, position })))
    .sort((a, b) => a.position - b.position)
    .map(({ text }) => text);
}

/** Returns the texts of the present elements that equal `text`. There can be several: `1` equals `1.0`. */
function equalElements(desk: Desk, { at, base }: ListRef, text: string): ReadonlySet<string> {
  const parts = desk.at(at);
  const spellings = new Set(desk.spellingsOf(at, text));
  const inBase = base ? desk.elementsEqualTo(base, text) : [];
  const removed = inBase.length > 0 ? removedFromBase({ base, parts }) : undefined;
  const equal = new Set(inBase.filter((one) => !removed?.has(one)));
  for (const part of parts)
    if (part.kind === 'element' && spellings.has(part.text)) equal.add(part.text);
  return equal;
}

function removeTexts(desk: Desk, { at, base }: ListRef, texts: ReadonlySet<string>): void {
  const { dot } = desk.by;
  const parts = desk.at(at).filter((part) => part.kind !== 'element' || !texts.has(part.text));
  const removed = removedFromBase({ base, parts });
  const gone = [...texts].flatMap((text): Part[] =>
    base && desk.lists(base, text) && !removed.has(text)
      ? [{ at, dot, kind: 'gone', text, of: dotName(base.dot) }]
      : [],
  );
  desk.set(at, [...parts, ...gone]);
}

/** Returns a rank after all others, even if this gateway's clock is behind or one write adds several elements. */
function nextRank(parts: readonly Part[], { counter }: Dot): number {
  return Math.max(counter, maxRank(parts) + 1);
}

function element(
  { by: { dot } }: Desk,
  { at, text, rank }: { at: string; text: string; rank: number },
): Part {
  return { at, dot, kind: 'element', text, ...(rank === dot.counter ? {} : { rank }) };
}

function isSameSequence(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}
