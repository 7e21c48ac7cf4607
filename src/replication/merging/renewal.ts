/** Keeps a record valid if an upsert outlives its deletion. See "Upserts" in docs/internals/data-model.md. */
import { compareDots, type Dot } from '../causality/dot.ts';
import type { MergingDocument } from './document.ts';
import { applyEdits, type Edit } from './edit.ts';
import type { EditContext } from './editor.ts';
import { textOf, viewOf } from './view.ts';
import { filterInSteps } from '../../base/runtime/steps.ts';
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
