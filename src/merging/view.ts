import { compareDots, formatDot, type Dot } from '../causality/dot.ts';
import { counterValue } from './counter.ts';
import { isCountable, sumOf } from './decimal.ts';
import type { Part, PartOf } from './document.ts';
import { byName, objectText } from '../json/tree.ts';
import { elementsAt, ordersOf } from './list.ts';
import { lastNameOf, parentOf } from '../json/pointer.ts';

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

/**
 * Computes the visible value of a document. If concurrent writes to one path cannot be merged, the later one wins.
 * `preferred`, if given, wins every conflict.
 */
export function viewOf(parts: readonly Part[], preferred?: Dot): View {
  const index = indexByPath(parts);
  const lost = new Map<string, Dot>();
  const isLater = (a: Dot, b: Dot): boolean => {
    const [prefersA, prefersB] = [a, b].map(
      (dot) => preferred && compareDots(dot, preferred) === 0,
    );
    return prefersA === prefersB ? compareDots(a, b) > 0 : prefersA === true;
  };
  const latestOf = (dots: readonly Dot[]): Dot | undefined =>
    dots.reduce<Dot | undefined>(
      (best, dot) => (best && !isLater(dot, best) ? best : dot),
      undefined,
    );
  const buildNode = (at: string): Node | undefined => {
    const partsHere = index.parts.get(at) ?? [];
    const members = [...(index.children.get(at) ?? [])].flatMap((path) => buildNode(path) ?? []);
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
    const common = { at, kind, latest, base, parts: partsHere };
    const orders = ordersAt(common, isLater);
    losers.push(...orders.filter(({ text }) => text !== orders[0]?.text).map(({ dot }) => dot));
    for (const dot of losers) lost.set(formatDot(dot), dot);
    if (kind === 'object') return { ...common, text: '', members };
    return { ...common, text: textAt(common, orders), members: [] };
  };
  const root = buildNode('');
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
  const common = { at, kind, base, parts, members };
  if (kind !== 'object')
    return members.length > 0 ? undefined : { ...common, latest: base.dot, text: base.text };
  const latest = latestOf(members.map((member) => member.latest).concat(base.dot)) ?? base.dot;
  return { ...common, latest, text: '' };
}

export function textOf({ kind, text, members }: Node): string {
  if (kind !== 'object') return text;
  return objectText(members.map((member) => [lastNameOf(member.at), textOf(member)]));
}

export function nodesOf(root: Node | undefined): ReadonlyMap<string, Node> {
  const nodes = new Map<string, Node>();
  const add = (node: Node): void => {
    nodes.set(node.at, node);
    node.members.forEach(add);
  };
  if (root) add(root);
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

function textAt(
  { kind, base, parts }: Pick<Node, 'kind' | 'base' | 'parts'>,
  orders: readonly PartOf<'order'>[],
): string {
  if (parts.length === 1 && base) return base.text;
  if (kind === 'list') return `[${elementsAt({ base, parts }, orders).join(',')}]`;
  const counted = kind === 'number' ? counterValue(parts) : undefined;
  const start = base?.text ?? '0';
  return counted === undefined || !isCountable(start) ? start : sumOf([start, counted]);
}

interface PathIndex {
  readonly parts: ReadonlyMap<string, readonly Part[]>;
  /** The child paths of each path, sorted by name. */
  readonly children: ReadonlyMap<string, readonly string[]>;
}

function indexByPath(parts: readonly Part[]): PathIndex {
  const byPath = new Map<string, Part[]>();
  const children = new Map<string, Set<string>>();
  for (const part of parts) {
    const existing = byPath.get(part.at);
    if (existing) {
      existing.push(part);
      continue;
    }
    byPath.set(part.at, [part]);
    for (let at = part.at; at !== ''; at = parentOf(at)) {
      const siblings = children.get(parentOf(at));
      if (siblings?.has(at)) break;
      if (siblings) siblings.add(at);
      else children.set(parentOf(at), new Set([at]));
    }
  }
  const sorted = [...children].map(([at, paths]): [string, string[]] => {
    const named = [...paths].map((path): [string, string] => [lastNameOf(path), path]);
    return [at, named.sort(byName).map(([, path]) => path)];
  });
  return { parts: byPath, children: new Map(sorted) };
}
