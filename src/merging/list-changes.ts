import { formatDot, type Dot } from '../causality/dot.ts';
import type { DocumentEditor } from './editor.ts';
import type { Part, PartOf } from './document.ts';
import { canonicalText, elementsOf } from '../json/tree.ts';
import { elementsAt, maxRank, ordersOf, ranksOf, removedFromBase } from './list.ts';
import { setElementPath } from './fingerprints.ts';

/** The path of a list, and the list that was last written whole there. */
interface ListRef {
  readonly at: string;
  readonly base: PartOf<'leaf'> | undefined;
}

/** Describes what the writer of a `put` had read. */
export interface WriterKnowledge {
  readonly hasSeen: (part: Part) => boolean;
  /** Returns where the writer's context lists this text at this path; empty if the writer did not read it there. */
  readonly positionsOf: (at: string, text: string) => readonly number[];
}

/**
 * Appends a value unless the list has an equal one. An equal element keeps its position but gets the dot of this write,
 * so that it survives a concurrent remove.
 */
export function addElement(editor: DocumentEditor, list: ListRef, value: string): void {
  const { at } = list;
  const parts = editor.at(at);
  const submitted = canonicalText(value);
  const [text = submitted] = equalElements(editor, list, submitted);
  const isSame = (part: Part): boolean => part.kind === 'element' && part.text === text;
  const rank = ranksOf(parts.filter(isSame)).get(text) ?? nextRank(parts, editor.by.dot);
  editor.set(at, [
    ...parts.filter((part) => !isSame(part)),
    createElement(editor, { at, text, rank }),
  ]);
}

export function removeElement(editor: DocumentEditor, list: ListRef, value: string): void {
  removeTexts(editor, list, equalElements(editor, list, canonicalText(value)));
}

/**
 * Applies a `put` to a list that has been added to or removed from. Adds the elements that are new to the writer,
 * removes those that the writer saw and left out, and records the order. An element that the writer read and that is
 * now missing was removed by someone else, and stays removed.
 */
export function putElements(
  editor: DocumentEditor,
  list: ListRef & { readonly text: string },
  text: string,
  writer: WriterKnowledge,
): void {
  const { at, base } = list;
  const { hasSeen, positionsOf } = writer;
  const submitted = elementsOf(text);
  const [wanted, present] = [new Set(submitted), new Set(elementsOf(list.text))];
  const unseen = ranksOf(editor.at(at).filter((part) => !hasSeen(part)));
  const wasSeen = (item: string): boolean =>
    !unseen.has(item) && (!base || hasSeen(base) || !editor.listContains(base, item));
  removeTexts(
    editor,
    list,
    new Set([...present].filter((item) => !wanted.has(item) && wasSeen(item))),
  );

  const wasBaseRead = base !== undefined && positionsOf(at, base.text).length > 0;
  const read = wasBaseRead
    ? elementsOf(base.text).filter((item) => wanted.has(item))
    : inReadOrder(wanted, (item) => positionsOf(setElementPath(at), item));
  const wasRead = new Set(read);
  const fresh = [...wanted].filter((item) => !wasRead.has(item));
  const first = nextRank(editor.at(at), editor.by.dot);
  const added = fresh
    .filter((item) => !present.has(item))
    .map((item, index) => createElement(editor, { at, text: item, rank: first + index }));
  const isResolved = (part: Part): boolean =>
    part.kind === 'leaf' && part !== base && hasSeen(part);
  editor.set(at, [...editor.at(at).filter((part) => !isResolved(part)), ...added]);

  // A writer who only appended or removed must not undo someone else's reordering.
  const isReorderedByOthers = !ordersOf({ base, parts: editor.at(at) }).every(hasSeen);
  if (!isReorderedByOthers || !isSameSequence(submitted, [...read, ...fresh]))
    putOrder(editor, list, { submitted, hasSeen });
}

/** Records the order and duplicates of `submitted`, unless the list already has them and no conflict remains. */
function putOrder(
  editor: DocumentEditor,
  { at, base }: ListRef,
  { submitted, hasSeen }: { submitted: readonly string[]; hasSeen: WriterKnowledge['hasSeen'] },
): void {
  const parts = editor.at(at);
  const current = elementsAt({ base, parts });
  const [wanted, present] = [new Set(submitted), new Set(current)];
  const ordered = submitted.filter((item) => present.has(item));
  const actual = current.filter((item) => wanted.has(item));
  const [visible, ...losers] = ordersOf({ base, parts });
  if (isSameSequence(ordered, actual) && !losers.some(hasSeen)) return;
  // Of the orders that the writer had not seen, the visible one stays so that `siblings` can report it.
  const remaining = parts.filter(
    (part) => part.kind !== 'order' || (part === visible && !hasSeen(part)),
  );
  const order: Part = {
    at,
    dot: editor.by.dot,
    kind: 'order',
    text: `[${ordered.join(',')}]`,
    of: base ? formatDot(base.dot) : '',
    rank: maxRank(parts),
  };
  editor.set(at, [...remaining, order]);
}

/** Filters `texts` to the elements that the writer read, preserving their order and duplicates in that read. */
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
function equalElements(
  editor: DocumentEditor,
  { at, base }: ListRef,
  text: string,
): ReadonlySet<string> {
  const parts = editor.at(at);
  const spellings = new Set(editor.spellingsOf(at, text));
  const inBase = base ? editor.elementsEqualTo(base, text) : [];
  const removed = inBase.length > 0 ? removedFromBase({ base, parts }) : undefined;
  const equal = new Set(inBase.filter((item) => !removed?.has(item)));
  for (const part of parts)
    if (part.kind === 'element' && spellings.has(part.text)) equal.add(part.text);
  return equal;
}

function removeTexts(
  editor: DocumentEditor,
  { at, base }: ListRef,
  texts: ReadonlySet<string>,
): void {
  const { dot } = editor.by;
  const parts = editor.at(at).filter((part) => part.kind !== 'element' || !texts.has(part.text));
  const removed = removedFromBase({ base, parts });
  const removals = [...texts].flatMap((text): Part[] =>
    base && editor.listContains(base, text) && !removed.has(text)
      ? [{ at, dot, kind: 'gone', text, of: formatDot(base.dot) }]
      : [],
  );
  editor.set(at, [...parts, ...removals]);
}

/** Returns a rank after all others, even if this gateway's clock is behind or one write adds several elements. */
function nextRank(parts: readonly Part[], { counter }: Dot): number {
  return Math.max(counter, maxRank(parts) + 1);
}

function createElement(
  { by: { dot } }: DocumentEditor,
  { at, text, rank }: { at: string; text: string; rank: number },
): Part {
  return { at, dot, kind: 'element', text, ...(rank === dot.counter ? {} : { rank }) };
}

function isSameSequence(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}
