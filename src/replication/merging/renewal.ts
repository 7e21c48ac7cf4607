/** Keeps a record valid if an upsert outlives its deletion. See "Upserts" in docs/internals/data-model.md. */
import type { Sibling } from '../causality/cell.ts';
import { compareDots, type Dot } from '../causality/dot.ts';
import type { MergingDocument, Part, PartOf } from './document.ts';
import { applyEdits, type Edit } from './edit.ts';
import type { EditContext } from './editor.ts';
import { textOf, viewOf } from './view.ts';
import { filterInSteps, mapInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** Attributes the root object to this write, so that only a deletion that has seen the write removes it. */
export function* withNewRoot(document: MergingDocument, dot: Dot): Steps<MergingDocument> {
  const members = yield* filterInSteps(document.parts, ({ at }) => at !== '');
  return { ...document, parts: [{ at: '', dot, kind: 'leaf', text: '{}' }, ...members] };
}

/** Writes each of these top-level objects in full if the write has changed a part of it. */
export function* withWholeObjects(
  document: MergingDocument,
  paths: readonly string[],
  by: EditContext,
): Steps<MergingDocument> {
  if (paths.length === 0) return document;
  const isOwn = (dot: Dot | undefined) => dot !== undefined && compareDots(dot, by.dot) === 0;
  const written = yield* filterInSteps(document.parts, ({ dot }) => isOwn(dot));
  const edits: Edit[] = [];
  for (const node of (yield* viewOf(document.parts)).root?.members ?? []) {
    const { at: path, base } = node;
    if (!paths.includes(path) || isOwn(base?.dot)) continue;
    if (written.some(({ at }) => at.startsWith(`${path}/`)))
      edits.push({ kind: 'set', path, value: yield* textOf(node) });
  }
  return edits.length > 0 ? yield* applyEdits(document, edits, by) : document;
}

/** Gives concurrent creations the time of the earliest. Each keeps its leaf, because a deletion may remove the others. */
export function* withEarliestTimes(
  document: MergingDocument,
  versions: readonly Sibling[],
): Steps<MergingDocument> {
  if (versions.length < 2) return document;
  let { parts } = document;
  for (const path of new Set(versions.flatMap((version) => version.parts?.earliest ?? []))) {
    const isTime = (part: Part): part is PartOf<'leaf'> => part.at === path && part.kind === 'leaf';
    const [text = ''] = parts
      .filter(isTime)
      .map((part) => part.text)
      .sort();
    parts = yield* mapInSteps(parts, (part) => (isTime(part) ? { ...part, text } : part));
  }
  return { ...document, parts };
}
