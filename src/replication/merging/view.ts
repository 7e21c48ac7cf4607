import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import { counterValue } from './counter.ts';
import { isCountable, sumOf } from './decimal.ts';
import type { Part, PartOf } from './document.ts';
import { memberText } from '../../base/json/tree.ts';
import { elementsAt, ordersOf } from './list.ts';
import { lastNameOf, parentOf } from '../../base/json/pointer.ts';
import { isStepOver, sortInSteps } from '../../base/runtime/steps.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';

/** The visible value at one path. */
export interface Node {
  readonly at: string;
  readonly kind: Kind;
  /** The latest write that contributed to this node. */
  readonly latest: Dot;
  /** The JSON text, or '' for an object (see `textOf`). */
  readonly text: string;
  /** The leaf that the text is built on. */
  readonly base: PartOf<'leaf'> | undefined;
  /** All parts at this path, excluding descendants. */
  readonly parts: readonly Part[];
  /** An object's members, sorted by name. */
  readonly members: readonly Node[];
}

export type Kind = 'object' | 'list' | 'number' | 'other';

export interface View {
  /** Undefined if the document has no content. */
  readonly root: Node | undefined;
  /** Writes that lost to a concurrent write at the same path, latest first. */
  readonly lost: readonly Dot[];
}

const noMembers: readonly Node[] = [];

/**
 * Computes the visible value of a document. If concurrent writes to one path cannot be merged, the later one wins.
 * `preferred`, if given, wins every conflict.
 */
export function* viewOf(parts: readonly Part[], preferred?: Dot): Steps<View> {
  const lost = new Map<string, Dot>();
  const isLater = (a: Dot, b: Dot): boolean => {
    if (!preferred) return compareDots(a, b) > 0;
    const [prefersA, prefersB] = [compareDots(a, preferred) === 0, compareDots(b, preferred) === 0];
    return prefersA === prefersB ? compareDots(a, b) > 0 : prefersA;
  };
  const latestOf = (dots: readonly Dot[]): Dot | undefined =>
    dots.reduce<Dot | undefined>(
      (best, dot) => (best && !isLater(dot, best) ? best : dot),
      undefined,
    );
  const asLeaf = { members: noMembers, latestOf };
  function* buildMembers(children: Branch[]): Steps<readonly Node[]> {
    const members: Node[] = [];
    for (const child of yield* sortInSteps(children, byName)) {
      const leaf = child.children ? undefined : plainNode(child.at, child.parts, asLeaf);
      const member = leaf ?? (yield* buildNode(child));
      if (member) members.push(member);
      if (isStepOver(child.parts.length + 1)) yield;
    }
    return members;
  }
  function* buildNode({ at, parts: partsHere, children }: Branch): Steps<Node | undefined> {
    const members = children ? yield* buildMembers(children) : noMembers;
    const plain = plainNode(at, partsHere, { members, latestOf });
    if (plain) return plain;
    const claims = new Map<Kind, Dot>();
    const claim = (kind: Kind | undefined, dot: Dot): void => {
      const other = kind && claims.get(kind);
      if (kind && (!other || isLater(dot, other))) claims.set(kind, dot);
    };
    for (const part of partsHere) claim(kindOfPart(part), part.dot);
    for (const { latest } of members) claim('object', latest);
    const latest = latestOf([...claims.values()]);
    const [kind] = [...claims].find(([, dot]) => dot === latest) ?? [];
    if (!latest || !kind) return undefined;
    const leaves = partsHere.filter(
      (part): part is PartOf<'leaf'> => part.kind === 'leaf' && kindOfText(part.text) === kind,
    );
    const last = latestOf(leaves.map(({ dot }) => dot));
    const base = leaves.find(({ dot }) => dot === last);
    const losers = leaves.filter(({ text }) => text !== base?.text).map(({ dot }) => dot);
    for (const [other, dot] of claims) if (other !== kind) losers.push(dot);
    const common = { kind, base, parts: partsHere };
    const orders = ordersAt(common, isLater);
    losers.push(...orders.filter(({ text }) => text !== orders[0]?.text).map(({ dot }) => dot));
    for (const dot of losers) lost.set(formatDot(dot), dot);
    if (kind === 'object') return { at, kind, latest, base, parts: partsHere, text: '', members };
    const text = yield* textAt(common, orders);
    return { at, kind, latest, base, parts: partsHere, text, members: noMembers };
  }
  const root = yield* buildNode(yield* indexByPath(parts));
  return { root, lost: [...lost.values()].sort((a, b) => compareDots(b, a)) };
}

/** Returns the orders of a list, the winning one first. */
function ordersAt(
  node: Pick<Node, 'kind' | 'base' | 'parts'>,
  isLater: (a: Dot, b: Dot) => boolean,
): readonly PartOf<'order'>[] {
  if (node.kind !== 'list') return [];
  return ordersOf(node).toSorted((a, b) => (isLater(a.dot, b.dot) ? -1 : 1));
}

/** Fast path for a single leaf or object without conflicts. */
function plainNode(
  at: string,
  parts: readonly Part[],
  args: { members: readonly Node[]; latestOf: (dots: readonly Dot[]) => Dot | undefined },
): Node | undefined {
  const { members, latestOf } = args;
  const [base, second] = parts;
  if (base?.kind !== 'leaf' || second) return undefined;
  const kind = kindOfText(base.text);
  if (kind !== 'object') {
    if (members.length > 0) return undefined;
    return { at, kind, latest: base.dot, base, parts, text: base.text, members };
  }
  const latest = latestOf(members.map((member) => member.latest).concat(base.dot)) ?? base.dot;
  return { at, kind, latest, base, parts, text: '', members };
}

export function* textOf({ kind, text, members }: Node): Steps<string> {
  if (kind !== 'object') return text;
  const texts: string[] = [];
  for (const member of members) {
    const inner = member.kind === 'object' ? yield* textOf(member) : member.text;
    texts.push(memberText(lastNameOf(member.at), inner));
    if (isStepOver()) yield;
  }
  return `{${texts.join(',')}}`;
}

export function* nodesOf(root: Node | undefined): Steps<ReadonlyMap<string, Node>> {
  const nodes = new Map<string, Node>();
  for (const node of yield* listNodes(root)) {
    nodes.set(node.at, node);
    if (isStepOver()) yield;
  }
  return nodes;
}

/** Lists a node and its descendants, each before its members. With `includes`, it skips the members that fail. */
export function* listNodes(
  root: Node | undefined,
  includes?: (at: string) => boolean,
): Steps<readonly Node[]> {
  const nodes: Node[] = [];
  const pending = root ? [root] : [];
  for (let node = pending.pop(); node; node = pending.pop()) {
    if (isStepOver()) yield;
    if (node !== root && includes?.(node.at) === false) continue;
    nodes.push(node);
    if (node.members.length > 0)
      for (const member of node.members.toReversed()) pending.push(member);
  }
  return nodes;
}

export function kindOfText(text: string): Kind {
  if (text.startsWith('{')) return 'object';
  if (text.startsWith('[')) return 'list';
  return /^[-\d]/.test(text) ? 'number' : 'other';
}

/** Returns the value type that a part implies, or undefined if it only removes or reorders. */
export function kindOfPart(part: Part): Kind | undefined {
  switch (part.kind) {
    case 'leaf':
      return kindOfText(part.text);
    case 'element':
      return 'list';
    case 'total':
    case 'once':
      return 'number';
    case 'gone':
    case 'order':
    case 'taken':
      return undefined;
  }
}

function* textAt(
  { kind, base, parts }: Pick<Node, 'kind' | 'base' | 'parts'>,
  orders: readonly PartOf<'order'>[],
): Steps<string> {
  if (parts.length === 1 && base) return base.text;
  if (kind === 'list') return `[${(yield* elementsAt({ base, parts }, orders)).join(',')}]`;
  const counted = kind === 'number' ? counterValue(parts) : undefined;
  const start = base?.text ?? '0';
  return counted === undefined || !isCountable(start) ? start : sumOf([start, counted]);
}

/** A path that has parts, or whose descendants do. */
interface Branch {
  readonly at: string;
  readonly name: string;
  parts: Part[];
  children: Branch[] | undefined;
}

function* indexByPath(parts: readonly Part[]): Steps<Branch> {
  const root: Branch = { at: '', name: '', parts: [], children: undefined };
  const branches = new Map([['', root]]);
  const branchAt = (at: string): Branch => {
    const existing = branches.get(at);
    if (existing) return existing;
    const branch = { at, name: lastNameOf(at), parts: [], children: undefined };
    branches.set(at, branch);
    (branchAt(parentOf(at)).children ??= []).push(branch);
    return branch;
  };
  for (const part of parts) {
    const branch = branchAt(part.at);
    // `push` would reserve room for many parts, and most paths have one.
    if (branch.parts.length === 0) branch.parts = [part];
    else branch.parts.push(part);
    if (isStepOver()) yield;
  }
  return root;
}

function byName(a: Branch, b: Branch): number {
  return a.name < b.name ? -1 : 1;
}
