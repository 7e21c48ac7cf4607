import { LRUCache } from 'lru-cache';
import { compareKeys } from './key-order.ts';
import { seatOf, type Member } from './membership.ts';
import { tokenOf, type Token } from './token.ts';

/**
 * The number of virtual nodes per member.
 *
 * Each member appears about once between neighboring partitions, so their owners are independent. The remaining
 * imbalance comes from having only 256 partitions, and more tokens would not reduce it (see `createPlacement`).
 */
export const TOKENS_PER_MEMBER = 256;

interface Vnode {
  readonly token: Token;
  readonly member: Member;
}

/**
 * A consistent hashing ring with virtual nodes (Karger et al., "Consistent Hashing and Random Trees", STOC 1997;
 * DeCandia et al., "Dynamo", SOSP 2007, section 4.2).
 */
export interface Ring {
  readonly members: number;
  /** Sorted by token. */
  readonly vnodes: readonly Vnode[];
}

/** Rings by the identity of their member list. */
const rings = new WeakMap<readonly Member[], Ring>();

/** Recent rings by the content of their member list. All RANGE keyspaces share one. */
const recentRings = new LRUCache<string, Ring>({ max: 8 });

/** Returns the ring for a set of members. Their order does not matter. */
export function createRing(members: readonly Member[]): Ring {
  const cacheKey = JSON.stringify(members);
  const ring = recentRings.get(cacheKey) ?? buildRing(members);
  recentRings.set(cacheKey, ring);
  return ring;
}

function buildRing(members: readonly Member[]): Ring {
  const cached = rings.get(members);
  if (cached) return cached;
  const vnodes = members.flatMap((member) =>
    Array.from({ length: TOKENS_PER_MEMBER }, (_, index) => ({
      token: tokenOf(`${seatOf(member)}#${index}`),
      member,
    })),
  );
  vnodes.sort((a, b) => a.token - b.token || compareKeys(seatOf(a.member), seatOf(b.member)));
  const ring = { members: members.length, vnodes };
  rings.set(members, ring);
  return ring;
}

/**
 * Returns each member once, in clockwise order from `token`.
 *
 * Removing a member preserves the order of the others, so no key moves between members that stay.
 */
export function membersClockwise(ring: Ring, token: Token): readonly Member[] {
  const visited = new Set<Member>();
  const start = firstAtOrAfter(ring.vnodes, token);
  for (let step = 0; visited.size < ring.members && step < ring.vnodes.length; step++) {
    const vnode = ring.vnodes[(start + step) % ring.vnodes.length];
    if (vnode) visited.add(vnode.member);
  }
  return [...visited];
}

/** Returns the index of the first virtual node at or after `token`, or their number if there is none. */
export function firstAtOrAfter(vnodes: readonly Vnode[], token: Token): number {
  let low = 0;
  let high = vnodes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((vnodes[middle]?.token ?? 0) < token) low = middle + 1;
    else high = middle;
  }
  return low;
}
