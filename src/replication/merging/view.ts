/**
 * Computes the value that a document shows. Its parts are those that no write has replaced, so two parts at one path
 * are concurrent. Members of an object, elements of a list and increments of a number all merge. For the rest, each
 * path is decided after its members, in these steps:
 *
 * 1. Kind. Each part claims a kind of value (`kindOfPart`), and each member claims an object. The latest claim wins.
 * 2. Base. Of the leaves of that kind, the latest is the one that elements or increments are applied to.
 * 3. Order. Of the orders that puts gave to a list, the latest comes first.
 * 4. Losses. The latest claim of each other kind has lost, and so has each leaf or order whose text differs from the
 *    winner's.
 *
 * "Latest" follows `compareDots`, so all gateways decide alike. For example, if A:1 wrote 5, B:2 wrote "x" and C:3
 * added 1, the number has the latest claim. The path shows 6, and B:2 has lost.
 */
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

/** The state of one call of `viewOf`. */
interface Viewing {
  readonly preferred: Dot | undefined;
  readonly lost: Map<string, Dot>;
}

interface Claim {
  readonly kind: Kind;
  readonly dot: Dot;
}

/** The outcome of the conflict rule at one path. */
interface Decision extends Pick<Node, 'kind' | 'latest' | 'base'> {
  /** The winning order comes first. */
  readonly orders: readonly PartOf<'order'>[];
  readonly losers: readonly { readonly dot: Dot }[];
}

const noMembers: readonly Node[] = [];

/** `preferred`, if given, counts as later than every other write, which shows the value that it would have given. */
export function* viewOf(parts: readonly Part[], preferred?: Dot): Steps<View> {
  const viewing: Viewing = { preferred, lost: new Map() };
  const root = yield* buildNode(yield* indexByPath(parts), viewing);
  return { root, lost: [...viewing.lost.values()].sort((a, b) => compareDots(b, a)) };
}

/** Applies the conflict rule. Returns undefined if nothing claims the path. */
function decide(
  parts: readonly Part[],
  members: readonly Node[],
  preferred: Dot | undefined,
): Decision | undefined {
  const claims = latestClaims(parts, members, preferred);
  const winner = latestOf(claims, preferred);
  if (!winner) return undefined;
  const { kind } = winner;

  const leaves = parts.filter(
    (part): part is PartOf<'leaf'> => part.kind === 'leaf' && kindOfText(part.text) === kind,
  );
  const base = latestOf(leaves, preferred);

  const orders = kind === 'list' ? latestFirst(ordersOf({ base, parts }), preferred) : [];

  const losers = [
    ...claims.filter((claim) => claim !== winner),
    ...leaves.filter(({ text }) => text !== base?.text),
    ...orders.filter(({ text }) => text !== orders[0]?.text),
  ];
  return { kind, latest: winner.dot, base, orders, losers };
}

/** Returns the latest claim of each kind. */
function latestClaims(
  parts: readonly Part[],
  members: readonly Node[],
  preferred: Dot | undefined,
): readonly Claim[] {
  const claims = new Map<Kind, Claim>();
  const claim = (kind: Kind | undefined, dot: Dot): void => {
    const other = kind && claims.get(kind);
    if (kind && (!other || isLater(dot, other.dot, preferred))) claims.set(kind, { kind, dot });
  };
  for (const part of parts) claim(kindOfPart(part), part.dot);
  for (const { latest } of members) claim('object', latest);
  return [...claims.values()];
}

function isLater(a: Dot, b: Dot, preferred: Dot | undefined): boolean {
  if (!preferred) return compareDots(a, b) > 0;
  const [prefersA, prefersB] = [compareDots(a, preferred) === 0, compareDots(b, preferred) === 0];
  return prefersA === prefersB ? compareDots(a, b) > 0 : prefersA;
}

/** Returns the latest item, or the first of several with the same dot. */
function latestOf<Item extends { readonly dot: Dot }>(
  items: readonly Item[],
  preferred: Dot | undefined,
): Item | undefined {
  let latest: Item | undefined;
  for (const item of items) if (!latest || isLater(item.dot, latest.dot, preferred)) latest = item;
  return latest;
}

function latestFirst(
  orders: readonly PartOf<'order'>[],
  preferred: Dot | undefined,
): readonly PartOf<'order'>[] {
  return orders.toSorted((a, b) => (isLater(a.dot, b.dot, preferred) ? -1 : 1));
}

function* buildNode(branch: Branch, viewing: Viewing): Steps<Node | undefined> {
  const { at, parts, children } = branch;
  const members = children ? yield* buildMembers(children, viewing) : noMembers;
  const plain = plainNode(branch, members, viewing.preferred);
  if (plain) return plain;
  const decision = decide(parts, members, viewing.preferred);
  if (!decision) return undefined;
  const { kind, latest, base, orders, losers } = decision;
  for (const { dot } of losers) viewing.lost.set(formatDot(dot), dot);
  if (kind === 'object') return { at, kind, latest, base, parts, text: '', members };
  const text = yield* textAt({ kind, base, parts }, orders);
  return { at, kind, latest, base, parts, text, members: noMembers };
}

function* buildMembers(children: Branch[], viewing: Viewing): Steps<readonly Node[]> {
  const members: Node[] = [];
  for (const child of yield* sortInSteps(children, byName)) {
    // Most members are plain leaves, which need no generator.
    const leaf = child.children ? undefined : plainNode(child, noMembers, viewing.preferred);
    const member = leaf ?? (yield* buildNode(child, viewing));
    if (member) members.push(member);
    if (isStepOver(child.parts.length + 1)) yield;
  }
  return members;
}

/** Fast path for a single leaf or object without conflicts. */
function plainNode(
  { at, parts }: Branch,
  members: readonly Node[],
  preferred: Dot | undefined,
): Node | undefined {
  const [base, second] = parts;
  if (base?.kind !== 'leaf' || second) return undefined;
  const kind = kindOfText(base.text);
  if (kind !== 'object' && members.length > 0) return undefined;
  let latest = base.dot;
  for (const member of members)
    if (isLater(member.latest, latest, preferred)) latest = member.latest;
  return { at, kind, latest, base, parts, text: kind === 'object' ? '' : base.text, members };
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
