/**
 * Restores the order in which the members of objects were written.
 *
 * Parts, fingerprints and merging use canonical JSON, whose members are sorted. The written order exists only in the
 * `value` text of a version, and each write carries it over from the previous text. Nothing here changes what a
 * document contains.
 */
import type { Edit } from './edit.ts';
import {
  canonicalTextInSteps,
  equalityKeyInSteps,
  memberText,
  parseOrdered,
  type Ordered,
} from '../../base/json/tree.ts';
import { namesIn } from '../../base/json/pointer.ts';
import { addToGroup, filterInSteps, forEachInSteps, isStepOver } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** Returns a function that reorders the members of a value to follow `sources`, which are JSON texts, newest first. */
export function orderOf(sources: readonly (string | null)[]): (value: string) => Steps<string> {
  const texts = sources.filter((text) => text !== null);
  const models: Ordered[] = [];
  return function* (value) {
    if (!hasSeveralMembers(value)) return value;
    for (const text of texts.splice(0)) models.push(yield* parseOrdered(text));
    return yield* arrange(yield* parseOrdered(value), models);
  };
}

/** Reorders the members of `next`, the result of a write, as if the write had been applied to the text `previous`. */
export function* inWrittenOrder(
  next: string,
  write: { previous: string | null; edits: readonly Edit[] | 'PUT'; value: string | null },
): Steps<string> {
  const { previous, edits, value } = write;
  if (edits === 'PUT') return yield* orderOf([value, previous])(next);
  if (!hasSeveralMembers(next)) return next;
  const root = new Map<string, Ordered>(
    previous === null ? [] : [['', yield* parseOrdered(previous)]],
  );
  const keys = new Map<Ordered, string>();
  for (const edit of edits) yield* replay(root, edit, keys);
  return yield* arrange(yield* parseOrdered(next), [...root.values()]);
}

/** A cheap check that can return false positives. */
function hasSeveralMembers(text: string): boolean {
  return text.includes('{"') && text.includes(',"');
}

/** Applies the part of an edit that affects member order. `root` holds the document under the name "". */
function* replay(
  root: Map<string, Ordered>,
  { kind, path, value }: Edit,
  keys: Map<Ordered, string>,
): Steps<void> {
  const isRemoval = kind === 'unset' || kind === 'remove';
  let [parent, name] = [root, ''];
  for (const next of namesIn(path)) {
    const existing = parent.get(name);
    const child = existing instanceof Map ? existing : new Map<string, Ordered>();
    if (!isRemoval) parent.set(name, child);
    [parent, name] = [child, next];
  }
  const existing = parent.get(name);
  if (kind === 'unset') parent.delete(name);
  else if (kind === 'set' || kind === 'increment') parent.set(name, yield* parseOrdered(value));
  else if (kind === 'add' && !Array.isArray(existing))
    parent.set(name, [yield* parseOrdered(value)]);
  else if (Array.isArray(existing)) {
    const element = yield* parseOrdered(value);
    if (kind === 'add') existing.push(element);
    else if (typeof element !== 'string')
      parent.set(name, yield* withoutElement(existing, element, keys));
  }
}

function* withoutElement(
  list: Ordered[],
  element: Ordered,
  keys: Map<Ordered, string>,
): Steps<Ordered[]> {
  const key = yield* keyOf(element);
  const kept: Ordered[] = [];
  for (const item of list) {
    if (typeof item !== 'string' && !keys.has(item)) keys.set(item, yield* keyOf(item));
    if (keys.get(item) !== key) kept.push(item);
    if (isStepOver()) yield;
  }
  return kept;
}

function* arrange(value: Ordered, models: readonly Ordered[]): Steps<string> {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return yield* arrangeList(value, models);
  const objects = models.filter((model) => model instanceof Map);
  const members: string[] = [];
  for (const name of yield* namesInOrder(value, objects)) {
    if (isStepOver()) yield;
    const member = value.get(name);
    if (typeof member === 'string') members.push(memberText(name, member));
    else if (member) {
      const inner = objects.map((model) => model.get(name)).filter((item) => item !== undefined);
      members.push(memberText(name, yield* arrange(member, inner)));
    }
  }
  return `{${members.join(',')}}`;
}

type Members = ReadonlyMap<string, Ordered>;

/** The newest model that has every member decides. Otherwise members appear in the order of their first write. */
function* namesInOrder(value: Members, models: readonly Members[]): Steps<Iterable<string>> {
  for (const model of models) {
    if (model.size < value.size) continue;
    const missing = yield* filterInSteps(value.keys(), (name) => !model.has(name));
    if (missing.length === 0) return model.keys();
  }
  const names = new Set<string>();
  for (const object of [...models.toReversed(), value])
    yield* forEachInSteps(object.keys(), (name) => names.add(name));
  return names;
}

/** Elements have no names, so each one follows the next unused model element that equals it. */
function* arrangeList(list: readonly Ordered[], models: readonly Ordered[]): Steps<string> {
  const unused = new Map<string, Ordered[]>();
  for (const model of models.toReversed())
    for (const item of Array.isArray(model) ? model.toReversed() : []) {
      if (typeof item !== 'string') addToGroup(unused, yield* keyOf(item), item);
      if (isStepOver()) yield;
    }
  const texts: string[] = [];
  for (const item of list) {
    if (typeof item === 'string') texts.push(item);
    else texts.push(yield* print(item, unused.get(yield* keyOf(item))?.pop()));
    if (isStepOver()) yield;
  }
  return `[${texts.join(',')}]`;
}

/** Prints a value with the member order of `twin`, which must be an equal value. */
function* print(value: Ordered, twin: Ordered = value): Steps<string> {
  if (isStepOver()) yield;
  if (typeof value === 'string') return value;
  const texts: string[] = [];
  if (Array.isArray(value)) {
    const twins = Array.isArray(twin) ? twin : value;
    for (const element of value) texts.push(yield* print(element, twins[texts.length]));
    return `[${texts.join(',')}]`;
  }
  for (const [name, item] of twin instanceof Map ? twin : value)
    texts.push(memberText(name, yield* print(value.get(name) ?? item, item)));
  return `{${texts.join(',')}}`;
}

function* keyOf(value: Ordered): Steps<string> {
  return yield* equalityKeyInSteps(yield* canonicalTextInSteps(yield* print(value)));
}
