import { covers, withDot, type VersionVector } from '../causality/version-vector.ts';
import { compactCounters } from './counter-changes.ts';
import { isPartlyRead, removeReadCount } from './counter-reset.ts';
import { isCountable } from './decimal.ts';
import { DocumentEditor, type EditContext } from './editor.ts';
import { isLongPath } from './path-checks.ts';
import type { MergingDocument, Part } from './document.ts';
import { pathCharsIn, parseTreeInSteps } from '../../base/json/tree.ts';
import { putElements, type WriterKnowledge } from './list-changes.ts';
import { isCounter, isSet, positionsIn, type DocumentFingerprints } from './fingerprints.ts';
import { kindOfText, nodesOf, viewOf, type Node } from './view.ts';
import { forEachLeaf } from './leaves.ts';
import { isStepOver } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** The state of the document that the writer of a `put` had read. */
export interface Basis extends DocumentFingerprints {
  readonly seen: VersionVector;
  /** Reports whether the part belongs to another attempt of a write that the writer saw. */
  readonly isDuplicate?: ((part: Part) => boolean) | undefined;
}

/**
 * Applies a `put`, or a delete if `value` is null. Only the writer's changes relative to `basis` are written, so
 * concurrent changes survive. Without a basis, a value is overlaid on the document, and a delete removes everything.
 */
export function* applyPut(
  { parts, seen }: MergingDocument,
  value: string | null,
  { by, basis }: { readonly by: EditContext; readonly basis: Basis | undefined },
): Steps<MergingDocument> {
  const editor = yield* DocumentEditor.open(parts, by);
  // A total would not show which of its increments the writer has read.
  yield* compactCounters(editor, { keepsIncrements: true });
  const submitted = new Map<string, string>();
  if (value !== null) {
    const tree = yield* parseTreeInSteps(value);
    editor.chargePathChars(pathCharsIn(tree, 0));
    let longPaths = 0;
    yield* forEachLeaf('', tree, (at, text) => {
      if (isLongPath(at)) editor.checkLongPaths((longPaths += 1));
      submitted.set(at, text);
    });
  }
  const nodes = yield* nodesOf((yield* viewOf(editor.parts)).root);
  const positionsOf = basis ? yield* positionsIn(basis) : () => [];
  const hasSeen = (part: Part): boolean =>
    !basis || covers(basis.seen, part.dot) || basis.isDuplicate?.(part) === true;
  if (basis || value === null)
    yield* removeOmitted(editor, { nodes, submitted, basis, hasSeen, positionsOf });
  for (const [at, text] of submitted) {
    const context = { node: nodes.get(at), basis, hasSeen, positionsOf };
    const wasRead = positionsOf(at, text).length > 0;
    if (!wasRead && !isUnchanged(text, context)) yield* putLeaf(editor, [at, text], context);
    if (isStepOver()) yield;
  }
  yield* keepContainers(editor, { nodes, submitted, hasSeen });
  return { parts: editor.parts, seen: withDot(seen, by.dot) };
}

interface PutContext extends WriterKnowledge {
  readonly basis: Basis | undefined;
}

/** Keeps the objects and lists that the writer saw and saved again, even if it emptied them. */
function* keepContainers(
  editor: DocumentEditor,
  options: Pick<PutContext, 'hasSeen'> & {
    nodes: ReadonlyMap<string, Node>;
    submitted: ReadonlyMap<string, string>;
  },
): Steps<void> {
  const { nodes, submitted, hasSeen } = options;
  // Innermost first, because restoring a member also restores its parent.
  for (const at of [...submitted.keys()].reverse()) {
    if (isStepOver()) yield;
    const kind = kindOfText(submitted.get(at) ?? '');
    if (kind !== 'object' && kind !== 'list') continue;
    const node = nodes.get(at);
    if (node?.kind === kind && node.parts.every(hasSeen)) yield* editor.keepContainer(at, kind);
  }
}

/** Removes the parts that the writer saw and omitted. */
function* removeOmitted(
  editor: DocumentEditor,
  args: PutContext & { nodes: ReadonlyMap<string, Node>; submitted: ReadonlyMap<string, string> },
): Steps<void> {
  const { nodes, submitted, basis, hasSeen } = args;
  for (const at of yield* editor.subtree('')) {
    if (isStepOver()) yield;
    if (submitted.has(at)) continue;
    const node = nodes.get(at);
    const wasCounterRead = node !== undefined && isReadCounter(node, args);
    if (basis && wasCounterRead) removeReadCount(editor, node, { basis, hasSeen });
    else editor.clear([at], (part) => part.kind !== 'taken' && hasSeen(part));
  }
}

/** Writes one leaf or object marker in place of the parts that the writer saw at that path. */
function* putLeaf(
  editor: DocumentEditor,
  [at, text]: readonly [string, string],
  args: PutContext & { readonly node: Node | undefined },
): Steps<void> {
  const { node, basis, hasSeen } = args;
  if (node && isSet(node) && text.startsWith('['))
    return yield* putElements(editor, node, text, args);
  const wasCounterRead = node !== undefined && isReadCounter(node, args);
  // Of the leaves that the writer did not see, only the visible one is retained as a conflict.
  const isOld = (part: Part): boolean => part.kind === 'leaf' && part !== node?.base;
  const keepsIncrements = basis !== undefined && wasCounterRead && isCountable(text);
  const isReplaced = (part: Part): boolean => {
    if (part.at !== at) return hasSeen(part);
    return !keepsIncrements && (hasSeen(part) || wasCounterRead || isOld(part));
  };
  if (text === '{}') editor.clear([at], isReplaced);
  else yield* editor.clearSubtree(at, isReplaced);
  if (keepsIncrements) removeReadCount(editor, node, { basis, hasSeen });
  editor.add({ at, dot: editor.by.dot, kind: 'leaf', text });
}

/** Reports whether the basis records the counter value that the writer read. If so, later increments stay. */
function isReadCounter(node: Node, { basis, hasSeen }: PutContext): boolean {
  const wasRead = basis !== undefined && Object.hasOwn(basis.counts, node.at);
  if (!wasRead || !isCounter(node)) return false;
  return !node.base || hasSeen(node.base) || node.parts.some((part) => isPartlyRead(part, basis));
}

/** Reports whether the path already has this value, unless a counter reached it through concurrent increments. */
function isUnchanged(
  text: string,
  context: PutContext & { readonly node: Node | undefined },
): boolean {
  const { node, basis } = context;
  if (!node) return false;
  if (isReadCounter(node, context) && basis?.counts[node.at] !== node.text) return false;
  return node.kind === 'object' ? text === '{}' : node.text === text;
}
