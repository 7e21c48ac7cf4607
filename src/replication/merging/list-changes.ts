import { formatDot, type Dot } from '../causality/dot.ts';
import type { DocumentEditor } from './editor.ts';
import type { Part, PartOf } from './document.ts';
import { canonicalTextInSteps, elementsInSteps } from '../../base/json/tree.ts';
import { elementsAt, maxRank, ordersOf, ranksOf, removedFromBase } from './list.ts';
import { setElementPath } from './fingerprints.ts';
import {
  filterInSteps,
  forEachInSteps,
  mapInSteps,
  setInSteps,
  sortInSteps,
} from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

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
export function* addElement(editor: DocumentEditor, list: ListRef, value: string): Steps<void> {
  const { at } = list;
  const parts = editor.at(at);
  const submitted = yield* canonicalTextInSteps(value);
  const [text = submitted] = yield* equalElements(editor, list, submitted);
  const isSame = (part: Part): boolean => part.kind === 'element' && part.text === text;
  const rank = (yield* ranksOf(parts.filter(isSame))).get(text) ?? nextRank(parts, editor.by.dot);
  editor.set(at, [
    ...parts.filter((part) => !isSame(part)),
    createElement(editor, { at, text, rank }),
  ]);
}

export function* removeElement(editor: DocumentEditor, list: ListRef, value: string): Steps<void> {
  const text = yield* canonicalTextInSteps(value);
  yield* removeTexts(editor, list, yield* equalElements(editor, list, text));
}

/**
 * Applies a `put` to a list that has been added to or removed from. Adds the elements that are new to the writer,
 * removes those that the writer saw and left out, and records the order. An element that the writer read and that is
 * now missing was removed by someone else, and stays removed.
 */
export function* putElements(
  editor: DocumentEditor,
  list: ListRef & { readonly text: string },
  text: string,
  writer: WriterKnowledge,
): Steps<void> {
  const { at, base } = list;
  const { hasSeen, positionsOf } = writer;
  const submitted = yield* elementsInSteps(text);
  const wanted = yield* setInSteps(submitted);
  const present = yield* setInSteps(yield* elementsInSteps(list.text));
  const unseen = yield* ranksOf(yield* filterInSteps(editor.at(at), (part) => !hasSeen(part)));
  const inUnseenBase = yield* editor.elementsOf(base && !hasSeen(base) ? base : undefined);
  const isOmitted = (item: string): boolean =>
    !wanted.has(item) && !unseen.has(item) && !inUnseenBase.has(item);
  yield* removeTexts(editor, list, yield* setInSteps(yield* filterInSteps(present, isOmitted)));

  const wasBaseRead = base !== undefined && positionsOf(at, base.text).length > 0;
  const read = wasBaseRead
    ? yield* filterInSteps(yield* elementsInSteps(base.text), (item) => wanted.has(item))
    : yield* inReadOrder(wanted, (item) => positionsOf(setElementPath(at), item));
  const wasRead = yield* setInSteps(read);
  const fresh = yield* filterInSteps(wanted, (item) => !wasRead.has(item));
  let rank = nextRank(editor.at(at), editor.by.dot);
  const missing = yield* filterInSteps(fresh, (item) => !present.has(item));
  const added = yield* mapInSteps(missing, (item) =>
    createElement(editor, { at, text: item, rank: rank++ }),
  );
  const isResolved = (part: Part): boolean =>
    part.kind === 'leaf' && part !== base && hasSeen(part);
  editor.set(at, [...editor.at(at).filter((part) => !isResolved(part)), ...added]);

  // A writer who only appended or removed must not undo someone else's reordering.
  const isReorderedByOthers = !ordersOf({ base, parts: editor.at(at) }).every(hasSeen);
  if (!isReorderedByOthers || !isSameSequence(submitted, [...read, ...fresh]))
    yield* putOrder(editor, list, { submitted, hasSeen });
}

/** Records the order and duplicates of `submitted`, unless the list already has them and no conflict remains. */
function* putOrder(
  editor: DocumentEditor,
  { at, base }: ListRef,
  { submitted, hasSeen }: { submitted: readonly string[]; hasSeen: WriterKnowledge['hasSeen'] },
): Steps<void> {
  const parts = editor.at(at);
  const current = yield* elementsAt({ base, parts });
  const [wanted, present] = [yield* setInSteps(submitted), yield* setInSteps(current)];
  const ordered = yield* filterInSteps(submitted, (item) => present.has(item));
  const actual = yield* filterInSteps(current, (item) => wanted.has(item));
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
function* inReadOrder(
  texts: ReadonlySet<string>,
  positionsOf: (text: string) => readonly number[],
): Steps<readonly string[]> {
  const read: { text: string; position: number }[] = [];
  yield* forEachInSteps(texts, (text) => {
    for (const position of positionsOf(text)) read.push({ text, position });
  });
  return (yield* sortInSteps(read, (a, b) => a.position - b.position)).map(({ text }) => text);
}

/** Returns the texts of the present elements that equal `text`. There can be several: `1` equals `1.0`. */
function* equalElements(
  editor: DocumentEditor,
  { at, base }: ListRef,
  text: string,
): Steps<ReadonlySet<string>> {
  const parts = editor.at(at);
  const spellings = new Set(yield* editor.spellingsOf(at, text));
  const inBase = base ? yield* editor.elementsEqualTo(base, text) : [];
  const removed = inBase.length > 0 ? yield* removedFromBase({ base, parts }) : undefined;
  const equal = new Set(inBase.filter((item) => !removed?.has(item)));
  for (const part of parts)
    if (part.kind === 'element' && spellings.has(part.text)) equal.add(part.text);
  return equal;
}

function* removeTexts(
  editor: DocumentEditor,
  { at, base }: ListRef,
  texts: ReadonlySet<string>,
): Steps<void> {
  const { dot } = editor.by;
  const isKept = (part: Part): boolean => part.kind !== 'element' || !texts.has(part.text);
  const parts = yield* filterInSteps(editor.at(at), isKept);
  if (base && texts.size > 0) {
    const removed = yield* removedFromBase({ base, parts });
    const inBase = yield* editor.elementsOf(base);
    const of = formatDot(base.dot);
    yield* forEachInSteps(texts, (text) => {
      if (inBase.has(text) && !removed.has(text)) parts.push({ at, dot, kind: 'gone', text, of });
    });
  }
  editor.set(at, parts);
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
