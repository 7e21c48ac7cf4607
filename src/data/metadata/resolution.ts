import type { Sibling } from '../../replication/causality/cell.ts';
import { differenceOf, isCountable } from '../../replication/merging/decimal.ts';
import { byName, elementsOf, objectText, textOfTree, parseTree } from '../../base/json/tree.ts';

/** Reduces live versions, newest first, to one. Undefined leaves the conflict unresolved. */
type ConflictResolver = (live: readonly [Sibling, ...Sibling[]]) => Sibling | undefined;

/** The rules that a keyspace's `resolve` setting can select. */
export const resolutions = {
  NONE: () => undefined,
  NEWEST: ([newest]) => newest,
  LARGEST: (live) =>
    live.reduce((best, version) => (compareValues(version, best) > 0 ? version : best)),
  SMALLEST: (live) =>
    live.reduce((best, version) => (compareValues(version, best) < 0 ? version : best)),
  UNION: union,
} as const satisfies Record<string, ConflictResolver>;

export type ResolveRule = keyof typeof resolutions;

const typeOrder = ['n', 'f', 't', '-0123456789', '"', '[', '{'];

/**
 * Orders values by JSON type (see `typeOrder`), then numbers by value, strings by their characters, and anything else
 * by its JSON text.
 */
function compareValues({ value: a }: Sibling, { value: b }: Sibling): number {
  const [left, right] = [a ?? 'null', b ?? 'null'];
  const rank = (text: string): number =>
    typeOrder.findIndex((first) => first.includes(text.charAt(0)));
  if (rank(left) !== rank(right)) return rank(left) - rank(right);
  if (isCountable(left) && isCountable(right)) return Number(differenceOf(left, right));
  if (rank(left) === 3) return Number(left) - Number(right);
  const [x, y] = left.startsWith('"')
    ? [String(JSON.parse(left)), String(JSON.parse(right))]
    : [left, right];
  return byName([x, 0], [y, 0]);
}

function union(live: readonly [Sibling, ...Sibling[]]): Sibling {
  const [newest] = live;
  // Oldest first, so that newer elements come later and newer members win.
  const values = live.map(({ value }) => value ?? 'null').reverse();
  const merged = unionOf(values);
  const expiries = live.flatMap(({ expiresAtMs }) => expiresAtMs ?? []);
  if (merged === undefined) return newest;
  return {
    ...newest,
    value: merged,
    ...(expiries.length > 0 ? { expiresAtMs: Math.min(...expiries) } : {}),
  };
}

function unionOf(values: readonly string[]): string | undefined {
  if (values.every((value) => value.startsWith('[')))
    return `[${[...new Set(values.flatMap(elementsOf))].join(',')}]`;
  if (!values.every((value) => value.startsWith('{'))) return undefined;
  const members = values.flatMap((value) => {
    const tree = parseTree(value);
    return typeof tree === 'string' ? [] : [...tree];
  });
  const texts = [...new Map(members)].map(([name, member]) => [name, textOfTree(member)] as const);
  return objectText(texts.sort(byName));
}
