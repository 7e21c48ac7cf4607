import { compareDots, type Dot } from '../causality/dot.ts';
import { resetOf } from './counter.ts';
import type { Confirmed, Part, PartOf } from './document.ts';
import {
  elementsInSteps,
  equalityKeyInSteps,
  pathCharsIn,
  type JsonTree,
} from '../../base/json/tree.ts';
import { parentOf } from '../../base/json/pointer.ts';
import { checkLongPaths, checkPathChars, isLongPath, maxLongPaths } from './path-checks.ts';
import { kindOfPart, kindOfText, type Kind } from './view.ts';
import { forEachLeaf } from './leaves.ts';
import {
  addToGroup,
  forEachInSteps,
  groupInSteps,
  isStepOver,
  setInSteps,
} from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

export interface EditContext {
  readonly dot: Dot;
  /** The ID of the write's idempotency record. Its increments count once, however many replicas mint them. */
  readonly once?: string | undefined;
  /** Reports whether the cell still has this idempotency record, in which case its write may still be retried. */
  readonly hasRecord: (id: string) => boolean;
  /** An increment with this idempotency key and a lower dot counter is an earlier write, not an attempt of this one. */
  readonly attemptsFromUs?: number | undefined;
  /**
   * Set if the write's replica may have missed the creation of another record under this key. `swapStartUs` is the
   * replica's latest dot counter from before the swap that stores this write.
   */
  readonly subtotals?: { readonly confirmed: Confirmed; readonly swapStartUs: number } | undefined;
}

export interface PathValue {
  readonly kind: Kind;
  /** The latest leaf of that kind. */
  readonly base: PartOf<'leaf'> | undefined;
}

/**
 * The mutable parts of a document during one write. They are indexed by path, so the cost of an edit depends on what it
 * touches rather than on the document's size.
 */
export class DocumentEditor {
  readonly by: EditContext;
  readonly #parts = new Map<string, readonly Part[]>();
  readonly #children = new Map<string, Set<string>>();
  readonly #elements = new Map<Part, ReadonlySet<string>>();
  readonly #equals = new Map<Part, ReadonlyMap<string, readonly string[]>>();
  readonly #added = new Map<string, Map<string, readonly string[]>>();
  #pathChars = 0;
  #longPaths = 0;
  /** A stored document that is over the limit can still change, but cannot gain long paths. */
  #maxLongPaths = Infinity;

  private constructor(by: EditContext) {
    this.by = by;
  }

  static *open(parts: readonly Part[], by: EditContext): Steps<DocumentEditor> {
    const editor = new DocumentEditor(by);
    const byPath = yield* groupInSteps(parts, ({ at }) => at);
    yield* forEachInSteps(byPath, ([path, partsHere]) => editor.set(path, partsHere));
    editor.#maxLongPaths = Math.max(maxLongPaths, editor.#longPaths);
    return editor;
  }

  get parts(): readonly Part[] {
    const all: Part[] = [];
    for (const partsHere of this.#parts.values()) for (const part of partsHere) all.push(part);
    return all;
  }

  at(path: string): readonly Part[] {
    return this.#parts.get(path) ?? [];
  }

  set(path: string, parts: readonly Part[]): void {
    if (isLongPath(path)) {
      this.#longPaths += Number(parts.length > 0) - Number(this.#parts.has(path));
      this.checkLongPaths(this.#longPaths);
    }
    if (parts.length > 0) {
      this.#parts.set(path, parts);
      for (let at = path; at !== ''; at = parentOf(at)) {
        const children = this.#children.get(parentOf(at));
        if (children?.has(at)) return;
        if (children) children.add(at);
        else this.#children.set(parentOf(at), new Set([at]));
      }
      return;
    }
    this.#parts.delete(path);
    for (let at = path; at !== ''; at = parentOf(at)) {
      if (this.#parts.has(at) || this.#children.has(at)) return;
      const children = this.#children.get(parentOf(at));
      children?.delete(at);
      if (children?.size === 0) this.#children.delete(parentOf(at));
    }
  }

  add(part: Part): void {
    this.set(part.at, [...this.at(part.at), part]);
  }

  /** Lists a path and all of its non-empty descendants, each before its members. */
  *subtree(path: string): Steps<readonly string[]> {
    const paths: string[] = [];
    const pending = [path];
    for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
      paths.push(at);
      const children = this.#children.get(at);
      if (children) for (const member of [...children].reverse()) pending.push(member);
      if (isStepOver()) yield;
    }
    return paths;
  }

  /**
   * Removes matching parts. Removed increments are recorded in a `taken` part, because they may have changed on
   * their own replicas.
   */
  clear(paths: readonly string[], shouldRemove: (part: Part) => boolean = () => true): void {
    const { dot } = this.by;
    for (const at of paths) {
      const [removed, remaining]: [Part[], Part[]] = [[], []];
      for (const part of this.at(at)) {
        const isOwnReset = part.kind === 'taken' && compareDots(part.dot, dot) === 0;
        (isOwnReset || shouldRemove(part) ? removed : remaining).push(part);
      }
      const isCounter = removed.some(({ kind }) => ['total', 'once', 'taken'].includes(kind));
      if (isCounter) remaining.push(...resetOf({ at, dot }, removed, remaining));
      this.set(at, remaining);
    }
  }

  /** Like `clear`, for a path and all of its descendants. */
  *clearSubtree(path: string, shouldRemove?: (part: Part) => boolean): Steps<void> {
    for (const at of yield* this.subtree(path)) {
      if (isStepOver(this.at(at).length + 1)) yield;
      this.clear([at], shouldRemove);
    }
  }

  /** Counts path characters against the write's limit before they are processed. Throws BAD_USER_INPUT beyond it. */
  chargePathChars(pathChars: number): void {
    this.#pathChars += pathChars;
    checkPathChars(this.#pathChars);
  }

  checkLongPaths(count: number): void {
    checkLongPaths(count, this.#maxLongPaths);
  }

  /** Replaces everything at and below a path with a value. */
  *place(at: string, value: JsonTree): Steps<void> {
    this.chargePathChars(pathCharsIn(value, at.length));
    yield* this.clearSubtree(at);
    const { dot } = this.by;
    yield* forEachLeaf(at, value, (path, text) => this.add({ at: path, dot, kind: 'leaf', text }));
  }

  *valueAt(path: string): Steps<PathValue | undefined> {
    let latest: { readonly kind: Kind; readonly dot: Dot } | undefined;
    const partsHere = this.at(path);
    const claim = (kind: Kind | undefined, dot: Dot): void => {
      if (kind && (!latest || compareDots(dot, latest.dot) > 0)) latest = { kind, dot };
    };
    for (const part of partsHere) claim(kindOfPart(part), part.dot);
    // If the path can only be an object, its members need no inspection.
    const isObject = latest?.kind === 'object' && partsHere.every(isMarker);
    if (isStepOver(partsHere.length + 1)) yield;
    if (!isObject && this.#children.has(path))
      yield* forEachInSteps(yield* this.subtree(path), (descendant) => {
        for (const part of descendant === path ? [] : this.at(descendant))
          if (kindOfPart(part)) claim('object', part.dot);
      });
    const kind = latest?.kind;
    if (!kind) return undefined;
    const leaves = partsHere.filter(
      (part): part is PartOf<'leaf'> => part.kind === 'leaf' && kindOfText(part.text) === kind,
    );
    return { kind, base: leaves.toSorted((a, b) => compareDots(b.dot, a.dot))[0] };
  }

  *elementsOf(list: PartOf<'leaf'> | undefined): Steps<ReadonlySet<string>> {
    if (!list) return new Set();
    const elements =
      this.#elements.get(list) ?? (yield* setInSteps(yield* elementsInSteps(list.text)));
    this.#elements.set(list, elements);
    return elements;
  }

  *elementsEqualTo(list: PartOf<'leaf'>, value: string): Steps<readonly string[]> {
    const index = this.#equals.get(list) ?? (yield* groupEqual(yield* this.elementsOf(list)));
    this.#equals.set(list, index);
    return index.get(yield* equalityKeyInSteps(value)) ?? [];
  }

  /**
   * Returns the texts that an added element equal to `value` may have at a path, and remembers `value` as one of them.
   * One update can search the same list 500 times, so the list is indexed once.
   */
  *spellingsOf(at: string, value: string): Steps<readonly string[]> {
    let index = this.#added.get(at);
    if (!index) {
      const texts = this.at(at).flatMap((part) => (part.kind === 'element' ? [part.text] : []));
      index = yield* groupEqual(texts);
      this.#added.set(at, index);
    }
    const key = yield* equalityKeyInSteps(value);
    const spellings = [...new Set([...(index.get(key) ?? []), value])];
    index.set(key, spellings);
    return spellings;
  }

  /**
   * Ensures that a path is still an object or list after an edit inside it. After concurrent writes, the removed
   * content may have been the only evidence of the container, or the reason it won over a value of another type.
   */
  *keepContainer(at: string, kind: 'object' | 'list'): Steps<void> {
    if ((yield* this.valueAt(at))?.kind === kind) return;
    const isOther = (part: Part): boolean => {
      const partKind = kindOfPart(part);
      return partKind !== undefined && (partKind !== kind || part.at !== at);
    };
    if (kind === 'list') yield* this.clearSubtree(at, isOther);
    else this.clear([at], isOther);
    if (yield* this.valueAt(at)) return;
    this.add({ at, dot: this.by.dot, kind: 'leaf', text: kind === 'list' ? '[]' : '{}' });
  }
}

/** Reports whether a part only marks an object or a counter reset. */
export function isMarker(part: Part): boolean {
  return part.kind === 'taken' || (part.kind === 'leaf' && part.text === '{}');
}

function* groupEqual(texts: Iterable<string>): Steps<Map<string, string[]>> {
  const groups = new Map<string, string[]>();
  for (const text of texts) addToGroup(groups, yield* equalityKeyInSteps(text), text);
  return groups;
}
