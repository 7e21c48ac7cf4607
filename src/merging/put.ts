import { covers, withDot, type VersionVector } from '../causality/version-vector.ts';
import { compactCounters } from './counter-changes.ts';
import { removeReadCount } from './counter-reset.ts';
import { isCountable } from './decimal.ts';
import { DocumentEditor, partsOf, type EditContext } from './editor.ts';
import type { MergingDocument, Part } from './document.ts';
import { pathCharsIn, parseTree } from '../json/tree.ts';
import { putElements, type WriterKnowledge } from './list-changes.ts';
import { isCounter, isSet, positionsIn, type DocumentFingerprints } from './fingerprints.ts';
import { kindOfText, nodesOf, viewOf, type Node } from './view.ts';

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
export function applyPut(
  { parts, seen }: MergingDocument,
  value: string | null,
  { by, basis }: { readonly by: EditContext; readonly basis: Basis | undefined },
): MergingDocument {
  const editor = new DocumentEditor(parts, by);
  compactCounters(editor);
  const submitted = new Map<string, string>();
  if (value !== null) {
    const tree = parseTree(value);
    editor.chargePathChars(pathCharsIn(tree, 0));
    for (const part of partsOf('', tree, by.dot))
      if (part.kind === 'leaf') submitted.set(part.at, part.text);
  }
  const nodes = nodesOf(viewOf(editor.parts).root);
  const positionsOf = basis ? positionsIn(basis) : () => [];
  const hasSeen = (part: Part): boolean =>
    !basis || covers(basis.seen, part.dot) || basis.isDuplicate?.(part) === true;
  if (basis || value === null)
    removeOmitted(editor, { nodes, submitted, basis, hasSeen, positionsOf });
  for (const [at, text] of submitted) {
    const context = { node: nodes.get(at), basis, hasSeen, positionsOf };
    const wasRead = positionsOf(at, text).length > 0;
    if (!wasRead && !isUnchanged(text, context)) putLeaf(editor, [at, text], context);
  }
  keepContainers(editor, { nodes, submitted, hasSeen });
  return { parts: editor.parts, seen: withDot(seen, by.dot) };
}

interface PutContext extends WriterKnowledge {
  readonly basis: Basis | undefined;
}

/** Keeps the objects and lists that the writer saw and saved again, even if it emptied them. */
function keepContainers(
  editor: DocumentEditor,
  options: Pick<PutContext, 'hasSeen'> & {
    nodes: ReadonlyMap<string, Node>;
    submitted: ReadonlyMap<string, string>;
  },
): void {
  const { nodes, submitted, hasSeen } = options;
  // Innermost first, because restoring a member also restores its parent.
  for (const [at, text] of [...submitted].reverse()) {
    const kind = kindOfText(text);
    if (kind !== 'object' && kind !== 'list') continue;
    const node = nodes.get(at);
    if (node?.kind === kind && node.parts.every(hasSeen)) editor.keepContainer(at, kind);
  }
}

/** Removes the parts that the writer saw and omitted. */
function removeOmitted(
  editor: DocumentEditor,
  args: PutContext & { nodes: ReadonlyMap<string, Node>; submitted: ReadonlyMap<string, string> },
): void {
  const { nodes, submitted, basis, hasSeen } = args;
  for (const at of [...editor.subtree('')]) {
    if (submitted.has(at)) continue;
    const node = nodes.get(at);
    const wasCounterRead = node !== undefined && isReadCounter(node, args);
    if (basis && wasCounterRead) removeReadCount(editor, node, { basis, hasSeen });
    else editor.clear([at], (part) => part.kind !== 'taken' && hasSeen(part));
  }
}

/** Writes one leaf or object marker in place of the parts that the writer saw at that path. */
function putLeaf(
  editor: DocumentEditor,
  [at, text]: readonly [string, string],
  args: PutContext & { readonly node: Node | undefined },
): void {
  const { node, basis, hasSeen } = args;
  if (node && isSet(node) && text.startsWith('[')) return putElements(editor, node, text, args);
  const wasCounterRead = node !== undefined && isReadCounter(node, args);
  // Of the leaves that the writer did not see, only the visible one is retained as a conflict.
  const isOld = (part: Part): boolean => part.kind === 'leaf' && part !== node?.base;
  const paths = text === '{}' ? [at] : editor.subtree(at);
  const keepsIncrements = basis !== undefined && wasCounterRead && isCountable(text);
  editor.clear(paths, (part) => {
    if (part.at !== at) return hasSeen(part);
    return !keepsIncrements && (hasSeen(part) || wasCounterRead || isOld(part));
  });
  if (keepsIncrements) removeReadCount(editor, node, { basis, hasSeen });
  editor.add({ at, dot: editor.by.dot, kind: 'leaf', text });
}

/** Reports whether the basis records the counter value that the writer read. If so, later increments stay. */
function isReadCounter(node: Node, { basis, hasSeen }: PutContext): boolean {
  const wasRead = basis !== undefined && Object.hasOwn(basis.counts, node.at);
  return wasRead && isCounter(node) && (!node.base || hasSeen(node.base));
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
