import type { Dot } from './dot.ts';

/**
 * Maps each actor to the highest counter seen, which implies all of its earlier events (Parker et al., "Detection of
 * Mutual Inconsistency in Distributed Systems", 1983).
 *
 * Vectors are never pruned. Pruning makes old versions look concurrent again and causes false conflicts, as it did in
 * Riak.
 */
export type VersionVector = ReadonlyMap<string, number>;

export const emptyVector: VersionVector = new Map();

export function covers(seen: VersionVector, dot: Dot): boolean {
  return (seen.get(dot.actor) ?? 0) >= dot.counter;
}

/** Returns the pointwise maximum of two vectors. */
export function merge(a: VersionVector, b: VersionVector): VersionVector {
  if (includes(a, b)) return a;
  if (includes(b, a)) return b;
  const merged = new Map(a);
  for (const [actor, counter] of b) merged.set(actor, Math.max(merged.get(actor) ?? 0, counter));
  return merged;
}

/** Returns the pointwise minimum of two vectors. */
export function intersect(a: VersionVector, b: VersionVector): VersionVector {
  if (includes(b, a)) return a;
  const shared = [...a].filter(([actor]) => b.has(actor));
  return new Map(shared.map(([actor, counter]) => [actor, Math.min(counter, b.get(actor) ?? 0)]));
}

export function withDot(seen: VersionVector, dot: Dot): VersionVector {
  return covers(seen, dot) ? seen : new Map(seen).set(dot.actor, dot.counter);
}

export function withoutActor(seen: VersionVector, actor: string): VersionVector {
  if (!seen.has(actor)) return seen;
  if (seen.size === 1) return emptyVector;
  const rest = new Map(seen);
  rest.delete(actor);
  return rest;
}

/** Reports whether `a` has seen everything that `b` has. */
export function includes(a: VersionVector, b: VersionVector): boolean {
  if (a === b || b.size === 0) return true;
  for (const [actor, counter] of b) if ((a.get(actor) ?? 0) < counter) return false;
  return true;
}

/** Encodes a vector canonically, as a JSON object with sorted actors. */
export function encodeVector(seen: VersionVector): string {
  if (seen.size === 0) return '{}';
  if (seen.size === 1) for (const [actor, counter] of seen) return `{"${actor}":${counter}}`;
  const parts = [...seen].sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${parts.map(([actor, counter]) => `"${actor}":${counter}`).join(',')}}`;
}

/**
 * Decodes the output of `encodeVector` without validation. Use it only on trusted input, such as database rows and
 * signed tokens.
 */
export function decodeVector(text: string): VersionVector {
  if (text === '{}') return emptyVector;
  // Fast path for a single actor whose name has no escapes.
  const end = text.includes(',') || text.includes('\\') ? -1 : text.indexOf('":');
  if (end > 0)
    return new Map<string, number>().set(text.slice(2, end), Number(text.slice(end + 2, -1)));
  return new Map(Object.entries(JSON.parse(text) as Record<string, number>));
}
