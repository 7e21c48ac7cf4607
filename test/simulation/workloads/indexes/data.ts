import type { Random } from '../../../../src/base/runtime/random.ts';
import {
  memberOf,
  tuplesOf,
  type Document,
  type Index,
  type Query,
  type Scalar,
} from '../../checkers/indexes/filter.ts';
import { markOf, type Change, type Edit } from '../../checkers/indexes/history.ts';

export const byTeam: Index = { name: 'byTeam', fields: ['/team', '/status', '/rank'] };
export const byTag: Index = { name: 'byTag', fields: ['/tags/*', '/rank'] };
/** Shares no member with the others, so that earlier writes to its members did nothing for an index. */
export const byVotes: Index = { name: 'byVotes', fields: ['/votes', '/owner'] };
/** The index that is dropped. */
export const byStatus: Index = { name: 'byStatus', fields: ['/status', '/tags/*'] };
/** Not indexes, but `range` and `getMany`. To the checker, both list every key in order. */
export const byRange: Index = { name: 'range', fields: [] };
export const byKeys: Index = { name: 'getMany', fields: [] };

/**
 * Few values, so that queries match often. The last two ranks sort differently in UTF-8 and UTF-16. Nulls come from
 * missing members, because GraphQL treats a null argument as absent.
 */
export const domains: Readonly<Record<string, readonly Scalar[]>> = {
  team: ['a', 'ab', 'b'],
  status: ['open', 'done'],
  rank: [false, true, -10, -2.5, 0, 2, 10, '', '10', '\uff5e', '\u{1f600}'],
  owner: ['ada', 'bob', 'cyd'],
  tags: ['x', 'xy', 7],
  votes: [1, 2, 3, 5],
};

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[Math.floor(random.next() * items.length)]!;
}

export function randomDocument(random: Random, id: number): Document {
  const members = Object.entries(domains)
    .filter(() => random.next() < 0.9)
    .map(([name, values]) => [
      name,
      name === 'tags' ? values.filter(() => random.next() < 0.5) : pick(random, values),
    ]);
  return { ...Object.fromEntries(members), [markOf(id)]: 1 };
}

/** Edits one member. The mark is an increment, because any other edit would make the gateway read the key first. */
export function randomEdits(random: Random, id: number, member: string): readonly Edit[] {
  const mark = { kind: 'increment', member: markOf(id), value: 1 } as const;
  if (member === 'votes') return [{ kind: 'increment', member, value: 1 }, mark];
  const kind = member === 'tags' ? pick(random, ['add', 'add', 'remove'] as const) : 'set';
  return [{ kind, member, value: pick(random, domains[member]!) }, mark];
}

/** Returns the change that creates a document with only a team. */
export function joining(team: string, id: number, merges: boolean): Change {
  if (!merges) return { kind: 'put', document: { team, [markOf(id)]: 1 } };
  const mark = { kind: 'increment', member: markOf(id), value: 1 } as const;
  return { kind: 'update', edits: [{ kind: 'set', member: 'team', value: team }, mark] };
}

/** Returns a query whose conditions come from `target`, or from a random document. */
export function randomQuery(random: Random, index: Index, target?: Document): Query {
  const tuple = pick(random, tuplesOf(index, target ?? randomDocument(random, 0)));
  // A narrow query is the one that a replica with part of a document cannot serve.
  if (target && random.next() < 0.75) return { index, equal: tuple };
  const equal = tuple.slice(0, Math.floor(random.next() * tuple.length));
  const next = tuple[equal.length]!;
  const bound = pick(random, domains[memberOf(index.fields[equal.length]!)]!);
  const prefix = typeof next === 'string' ? { prefix: [...next][0] ?? '' } : {};
  const both = typeof next === 'number' ? { from: next, to: next + 3 } : { from: null, to: bound };
  return { index, equal, ...pick(random, [{}, {}, { from: next }, { to: bound }, prefix, both]) };
}
