import type { Member } from './membership.ts';
import { listWithCopies } from './preference-list.ts';
import { totalCopies, type CopyCounts } from './regions.ts';
import { createRing, firstAtOrAfter, membersClockwise, type Ring } from './ring.ts';
import type { Token } from './token.ts';

/** The maximum number of ring positions to sample. More would rarely find another replica set. */
const maxPoints = 4_096;

export interface RingPosition {
  readonly primaries: readonly string[];
  readonly point: Token;
}

/** Positions by copy counts. They are needed for every busy range, and are slow to compute with 64 members. */
const positionCache = new WeakMap<readonly Member[], Map<string, readonly RingPosition[]>>();
/** The primaries that follow each virtual node, by copy counts. */
const primariesCache = new WeakMap<Ring, Map<string, (readonly string[] | undefined)[]>>();

/**
 * Returns the ring position whose primaries `rate` scores highest. `rate` returns undefined to exclude a position; the
 * result is undefined if it excludes all.
 */
export function bestPoint(
  members: readonly Member[],
  copies: CopyCounts,
  rate: (primaries: readonly string[]) => number | undefined,
): Token | undefined {
  let best: { readonly rating: number; readonly point: Token } | undefined;
  for (const { primaries, point } of ringPositions(members, copies)) {
    const rating = rate(primaries);
    if (rating !== undefined && (!best || rating > best.rating)) best = { rating, point };
  }
  return best?.point;
}

/** Returns one ring position for each distinct, ordered list of primaries. */
export function ringPositions(
  members: readonly Member[],
  copies: CopyCounts,
): readonly RingPosition[] {
  const cache = positionCache.get(members) ?? new Map<string, readonly RingPosition[]>();
  positionCache.set(members, cache);
  const name = JSON.stringify(copies);
  const positions = cache.get(name) ?? computePositions(members, copies);
  cache.set(name, positions);
  return positions;
}

function computePositions(members: readonly Member[], copies: CopyCounts): readonly RingPosition[] {
  const { vnodes } = createRing(members);
  const primariesAt = primariesByPoint(members, copies);
  const stride = Math.ceil(vnodes.length / maxPoints);
  const positions = new Map<string, RingPosition>();
  for (let index = 0; index < vnodes.length; index += stride) {
    const point = vnodes[index]?.token ?? 0;
    const primaries = primariesAt(point);
    const name = primaries.join('\0');
    if (!positions.has(name)) positions.set(name, { primaries, point });
  }
  return [...positions.values()];
}

/** Returns a lookup of the primaries at any point. It is far cheaper than a `Placement` for each of many keyspaces. */
export function primariesByPoint(
  members: readonly Member[],
  copies: CopyCounts,
): (point: Token) => readonly string[] {
  const ring = createRing(members);
  const cache = primariesCache.get(ring) ?? new Map<string, (readonly string[] | undefined)[]>();
  primariesCache.set(ring, cache);
  const name = JSON.stringify(copies);
  const byVnode = cache.get(name) ?? Array.from(ring.vnodes, () => undefined);
  cache.set(name, byVnode);
  return (point) =>
    (byVnode[firstAtOrAfter(ring.vnodes, point)] ??= listWithCopies(
      membersClockwise(ring, point),
      copies,
    )
      .slice(0, totalCopies(copies))
      .map(({ replica }) => replica));
}
