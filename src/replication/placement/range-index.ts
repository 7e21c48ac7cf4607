import { compareKeys } from './key-order.ts';

interface Bounds {
  readonly from: string;
  readonly to: string | undefined;
}

interface Entry<T> {
  readonly member: T;
  readonly bounds: Bounds;
  /** Counts insertions. It orders entries with the same `from`, and the results of `find`. */
  readonly sequence: number;
}

interface TreeNode<T> {
  readonly left: Tree<T>;
  readonly entry: Entry<T>;
  readonly right: Tree<T>;
  readonly height: number;
  /** The greatest `to` in this subtree. Undefined if one of its ranges has no end. */
  readonly maxTo: string | undefined;
}

type Tree<T> = TreeNode<T> | undefined;

/**
 * Finds the ranges that contain a key. It is an interval tree: an AVL tree ordered by `from`, in which each node knows
 * how far its subtree reaches. Adding or removing a range takes O(log n), and a search takes O(log n) per result.
 *
 * Clients choose the bounds, so the tree is strictly balanced instead of relying on their order or on a hash.
 */
export class RangeIndex<T> {
  readonly #entries = new Map<T, Entry<T>>();
  #root: Tree<T>;
  #sequence = 0;

  get size(): number {
    return this.#entries.size;
  }

  /** Does nothing if the member is already indexed. */
  add(member: T, bounds: Bounds): void {
    if (this.#entries.has(member)) return;
    const entry = { member, bounds, sequence: this.#sequence++ };
    this.#entries.set(member, entry);
    this.#root = insert(this.#root, entry);
  }

  delete(member: T): void {
    const entry = this.#entries.get(member);
    if (!entry) return;
    this.#entries.delete(member);
    this.#root = remove(this.#root, entry);
  }

  /** Returns whether any range contains the key, in O(log n) however many do. */
  covers(key: string): boolean {
    let tree = this.#root;
    while (tree && isBefore(key, tree.maxTo)) {
      const { left, entry, right } = tree;
      if (compareKeys(key, entry.bounds.from) < 0) tree = left;
      // Every range on the left also starts at or before the key, so only the ends matter.
      else if (isBefore(key, entry.bounds.to) || (left && isBefore(key, left.maxTo))) return true;
      else tree = right;
    }
    return false;
  }

  /** Returns the members whose range contains the key, in the order in which they were added. */
  find(key: string): T[] {
    const found: Entry<T>[] = [];
    collect(this.#root, key, found);
    return found.sort((a, b) => a.sequence - b.sequence).map(({ member }) => member);
  }
}

function collect<T>(tree: Tree<T>, key: string, found: Entry<T>[]): void {
  if (!tree || !isBefore(key, tree.maxTo)) return;
  const { left, entry, right } = tree;
  collect(left, key, found);
  if (compareKeys(key, entry.bounds.from) < 0) return;
  if (isBefore(key, entry.bounds.to)) found.push(entry);
  collect(right, key, found);
}

function insert<T>(tree: Tree<T>, added: Entry<T>): TreeNode<T> {
  if (!tree) return nodeOf(undefined, added, undefined);
  const { left, entry, right } = tree;
  return compareEntries(added, entry) < 0
    ? balance(insert(left, added), entry, right)
    : balance(left, entry, insert(right, added));
}

function remove<T>(tree: Tree<T>, removed: Entry<T>): Tree<T> {
  if (!tree) return undefined;
  const { left, entry, right } = tree;
  const order = compareEntries(removed, entry);
  if (order < 0) return balance(remove(left, removed), entry, right);
  if (order > 0) return balance(left, entry, remove(right, removed));
  if (!right) return left;
  let successor = right;
  while (successor.left) successor = successor.left;
  return balance(left, successor.entry, remove(right, successor.entry));
}

/** Joins two subtrees whose heights differ by at most 2, rotating so that they differ by at most 1. */
function balance<T>(left: Tree<T>, entry: Entry<T>, right: Tree<T>): TreeNode<T> {
  if (left && left.height > heightOf(right) + 1) {
    const { left: outer, entry: top, right: inner } = left;
    return inner && inner.height > heightOf(outer)
      ? nodeOf(nodeOf(outer, top, inner.left), inner.entry, nodeOf(inner.right, entry, right))
      : nodeOf(outer, top, nodeOf(inner, entry, right));
  }
  if (right && right.height > heightOf(left) + 1) {
    const { left: inner, entry: top, right: outer } = right;
    return inner && inner.height > heightOf(outer)
      ? nodeOf(nodeOf(left, entry, inner.left), inner.entry, nodeOf(inner.right, top, outer))
      : nodeOf(nodeOf(left, entry, inner), top, outer);
  }
  return nodeOf(left, entry, right);
}

function nodeOf<T>(left: Tree<T>, entry: Entry<T>, right: Tree<T>): TreeNode<T> {
  const height = Math.max(heightOf(left), heightOf(right)) + 1;
  return { left, entry, right, height, maxTo: extend(extend(entry.bounds.to, left), right) };
}

/** Returns the later of `to` and the subtree's greatest end. */
function extend<T>(to: string | undefined, tree: Tree<T>): string | undefined {
  return tree && to !== undefined && isBefore(to, tree.maxTo) ? tree.maxTo : to;
}

function heightOf<T>(tree: Tree<T>): number {
  return tree?.height ?? 0;
}

function compareEntries<T>(a: Entry<T>, b: Entry<T>): number {
  return compareKeys(a.bounds.from, b.bounds.from) || a.sequence - b.sequence;
}

function isBefore(key: string, to: string | undefined): boolean {
  return to === undefined || compareKeys(key, to) < 0;
}
