import { hash } from 'node:crypto';
import { includes, merge, type VersionVector } from './version-vector.ts';
import { candidatesOf, compareStamps, hasCandidates, joinCandidates } from './provisional.ts';
import { join, joinOutcomes, pastOf, type Cell, type Sibling } from './cell.ts';

/** A strategy for merging the replicas' states of one key. */
export interface Convergence {
  /** Must be associative, commutative and idempotent. */
  readonly join: (a: Cell, b: Cell) => Cell;
  /** True for last-write-wins (LWW): dot counters are hybrid clock timestamps, and the highest wins. */
  readonly isLww: boolean;
  /** Set if a stored version may be provisional, so that a lower stamp can still win. See `provisional`. */
  readonly mayBeProvisional?: true;
  /** Returns the cell's sortable LWW stamp, or '' if the strategy keeps siblings. */
  readonly stampOf: (cell: Cell) => string;
  /** Reports whether `cell` contains or supersedes every write in `seen`. */
  readonly reflects: (cell: Cell, seen: VersionVector) => boolean;
}

export const keepSiblings: Convergence = {
  join,
  isLww: false,
  stampOf: () => '',
  reflects: (cell, seen) => includes(pastOf(cell), seen),
};

/** Keeps the version with the highest stamp, ordered by hybrid clock, gateway ID and value hash. */
export const lastWriteWins: Convergence = {
  join: (a, b) => {
    if (hasCandidates(a) || hasCandidates(b)) return joinProvisional(a, b);
    const newest = isAtLeast(a, b) ? a : b;
    return a.outcomes || b.outcomes ? { ...newest, ...joinOutcomes(a, b, newest.context) } : newest;
  },
  isLww: true,
  stampOf,
  // A later stamp supersedes every earlier write.
  reflects: ({ context }, seen) =>
    Math.max(0, ...context.values()) >= Math.max(0, ...seen.values()),
};

/** The strategy of an LWW keyspace with regions. */
export const regionalLastWriteWins: Convergence = { ...lastWriteWins, mayBeProvisional: true };

function joinProvisional(a: Cell, b: Cell): Cell {
  const { outcomes, isTrimmed } = joinOutcomes(a, b, merge(a.context, b.context));
  const joined = joinCandidates(a, b, outcomes);
  if (isTrimmed) return { ...joined, ...(outcomes && { outcomes }), isTrimmed };
  return !outcomes || outcomes === joined.outcomes ? joined : { ...joined, outcomes };
}

/** Creates a cell with one version, whose dot is (gateway ID, hybrid clock). */
export function createLwwCell(version: Sibling): Cell {
  return { siblings: [version], context: new Map([[version.dot.actor, version.dot.counter]]) };
}

/** Equivalent to `stampOf(a) >= stampOf(b)`, but hashes the values only to break a tie. */
function isAtLeast(a: Cell, b: Cell): boolean {
  const [versionA, versionB] = [a.siblings[0], b.siblings[0]];
  if (versionA === undefined || versionB === undefined) return versionB === undefined;
  if (versionA.dot.counter !== versionB.dot.counter)
    return versionA.dot.counter > versionB.dot.counter;
  const isSame = versionA.dot.actor === versionB.dot.actor && versionA.value === versionB.value;
  return isSame || stampOf(a) >= stampOf(b);
}

/** The highest stamp of any candidate: a final version above it beats them all. */
function stampOf(cell: Cell): string {
  const version = cell.siblings[0]?.rivals
    ? candidatesOf(cell).reduce((a, b) => (compareStamps(a.dot, b.dot) >= 0 ? a : b))
    : cell.siblings[0];
  if (version === undefined) return '';
  const { actor, counter } = version.dot;
  const digits = String(counter).padStart(16, '0');
  // The hash keeps the winner deterministic even if two gateways accidentally share an ID.
  return `${digits}.${actor}.${hash('sha1', version.value ?? '').slice(0, 8)}`;
}
