import { withDot } from '../causality/version-vector.ts';
import { badInput, StoreError } from '../../base/errors.ts';
import { counterValue } from './counter.ts';
import { addToTotal, addIdempotent, compactCounters } from './counter-changes.ts';
import { differenceOf, maxCounterDigits, isCountable, sumOf } from './decimal.ts';
import { DocumentEditor, isMarker, type EditContext, type PathValue } from './editor.ts';
import type { MergingDocument } from './document.ts';
import { parseTreeInSteps } from '../../base/json/tree.ts';
import { addElement, removeElement } from './list-changes.ts';
import { ancestorsOf, formatPath } from '../../base/json/pointer.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

export interface Edit {
  readonly kind: EditKind;
  /** A validated JSON Pointer. */
  readonly path: string;
  /** The JSON text to set, add or remove, or the amount of an increment. */
  readonly value: string;
  /** Inclusive bounds on the result of an increment. A write that has one runs by consensus. */
  readonly min?: number | undefined;
  readonly max?: number | undefined;
}

const editHandlers = {
  *set(editor, { path, value }) {
    yield* ensureParents(editor, path);
    yield* editor.place(path, yield* parseTreeInSteps(value));
  },
  *unset(editor, { path }) {
    if (path === '')
      throw badInput('Cannot unset the whole document. Delete the key instead.', 'path');
    if (!(yield* findValue(editor, path))) return;
    yield* editor.clearSubtree(path);
    yield* keepParents(editor, path);
  },
  add,
  remove,
  increment,
} as const satisfies Record<string, (editor: DocumentEditor, edit: Edit) => Steps<void>>;

export type EditKind = keyof typeof editHandlers;

export function hasBound({ min, max }: Edit): boolean {
  return min !== undefined || max !== undefined;
}

/** Returns whether the edit's outcome reveals something about the value: the elements of a list, or a number's size. */
export function testsValue(edit: Edit): boolean {
  return edit.kind === 'add' || edit.kind === 'remove' || hasBound(edit);
}

export function editChars(edits: readonly Edit[]): number {
  let chars = 0;
  for (const { kind, path, value } of edits)
    chars += path.length + (kind === 'unset' ? 0 : value.length);
  return chars;
}

/** Returns the parts of an edit that a retry must repeat. Their hash is stored, so their order must not change. */
export function editIdentity(edit: Edit): readonly unknown[] {
  const { kind, path, value, min, max } = edit;
  return hasBound(edit) ? [kind, path, value, [min, max]] : [kind, path, value];
}

/** Applies edits in order, all or none. Throws BAD_USER_INPUT if one conflicts with the document's structure. */
export function* applyEdits(
  { parts, seen }: MergingDocument,
  changes: readonly Edit[],
  by: EditContext,
): Steps<MergingDocument> {
  const editor = yield* DocumentEditor.open(parts, by);
  yield* compactCounters(editor);
  for (const change of changes) yield* editHandlers[change.kind](editor, change);
  return { parts: editor.parts, seen: withDot(seen, by.dot) };
}

/**
 * Creates missing ancestor objects, and removes values that lost to those objects. Throws BAD_USER_INPUT if an ancestor
 * is not an object.
 */
function* ensureParents(editor: DocumentEditor, path: string): Steps<void> {
  const { dot } = editor.by;
  for (const at of ancestorsOf(path)) {
    editor.chargePathChars(at.length);
    const current = yield* editor.valueAt(at);
    if (!current) editor.add({ at, dot, kind: 'leaf', text: '{}' });
    else if (current.kind !== 'object') throw notAnObject(path, at, current);
    if (!editor.at(at).every(isMarker)) editor.clear([at], (part) => !isMarker(part));
  }
}

/** Returns the value at a path, or undefined. Throws BAD_USER_INPUT if an ancestor is not an object. */
function* findValue(editor: DocumentEditor, path: string): Steps<PathValue | undefined> {
  for (const at of ancestorsOf(path)) {
    editor.chargePathChars(at.length);
    const current = yield* editor.valueAt(at);
    if (!current) return undefined;
    if (current.kind !== 'object') throw notAnObject(path, at, current);
  }
  return yield* editor.valueAt(path);
}

function* keepParents(editor: DocumentEditor, path: string): Steps<void> {
  for (const at of ancestorsOf(path).toReversed()) yield* editor.keepContainer(at, 'object');
}

function* add(editor: DocumentEditor, { path, value }: Edit): Steps<void> {
  yield* ensureParents(editor, path);
  const current = yield* editor.valueAt(path);
  if (current && current.kind !== 'list')
    throw pathError(
      `Cannot add to ${formatPath(path)}: expected a list; found ${describeValue(current)}. Use "set" to replace it with a list.`,
      path,
    );
  if (!current) editor.add({ at: path, dot: editor.by.dot, kind: 'leaf', text: '[]' });
  yield* addElement(editor, { at: path, base: current?.base }, value);
  yield* editor.keepContainer(path, 'list');
}

function* remove(editor: DocumentEditor, { path, value }: Edit): Steps<void> {
  const current = yield* findValue(editor, path);
  if (!current) return;
  if (current.kind !== 'list')
    throw pathError(
      `Cannot remove from ${formatPath(path)}: expected a list; found ${describeValue(current)}. Use "unset" to remove an object member.`,
      path,
    );
  yield* removeElement(editor, { at: path, base: current.base }, value);
  yield* editor.keepContainer(path, 'list');
  yield* keepParents(editor, path);
}

function* increment(editor: DocumentEditor, edit: Edit): Steps<void> {
  const { path, value: amount } = edit;
  yield* ensureParents(editor, path);
  const current = yield* editor.valueAt(path);
  if (current && current.kind !== 'number')
    throw pathError(
      `Cannot increment ${formatPath(path)}: expected a number; found ${describeValue(current)}. Use "set" to replace it with a number.`,
      path,
    );
  if (current?.base && !isCountable(current.base.text)) {
    const message = `Cannot increment ${formatPath(path)}: the number has too many digits (limit ${maxCounterDigits}).`;
    throw pathError(message, path);
  }
  const { once: id } = editor.by;
  if (id === undefined) addToTotal(editor, path, amount);
  else addIdempotent(editor, path, { amount, id });
  if (hasBound(edit))
    checkBounds(edit, sumOf([current?.base?.text ?? '0', counterValue(editor.at(path)) ?? '0']));
}

/** The error has `fields`, like that of a model's `@counter(min, max)`. */
function checkBounds({ path, value, min, max }: Edit, result: string): void {
  const isBelow = min !== undefined && differenceOf(result, String(min)).startsWith('-');
  const isAbove = max !== undefined && differenceOf(String(max), result).startsWith('-');
  if (!isBelow && !isAbove) return;
  const limit = isBelow ? `at least ${min}` : `at most ${String(max)}`;
  throw new StoreError(
    'BAD_USER_INPUT',
    `Cannot increment ${formatPath(path)} by ${value}: the result must be ${limit}. Nothing was written.`,
    { field: isBelow ? 'min' : 'max', fields: [{ path, message: `Must be ${limit}.` }] },
  );
}

function notAnObject(path: string, at: string, current: PathValue): Error {
  const advice =
    current.kind === 'list'
      ? `List elements have no paths: use "add" or "remove" with the path ${formatPath(at)} and the element's value, or "set" the whole list`
      : `Only objects have members: "set" or "unset" ${formatPath(at)} itself`;
  return pathError(
    `Path ${formatPath(path)} leads into ${describeValue(current)} at ${formatPath(at)}. ${advice}.`,
    path,
  );
}

function describeValue({ kind, base }: PathValue): string {
  if (kind === 'object') return 'an object';
  if (kind === 'list') return 'a list';
  const text = base?.text ?? '';
  return kind === 'number' ? 'a number' : text.startsWith('"') ? 'a string' : text;
}

function pathError(message: string, path: string): Error {
  return badInput(message, 'path', { value: path.slice(0, 64) });
}
