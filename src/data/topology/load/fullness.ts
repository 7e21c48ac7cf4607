import type { Member } from '../../../replication/placement/membership.ts';
import type { CopyCounts } from '../../../replication/placement/regions.ts';

/** The bytes that each member stores, and the bytes that it would store if the data were even. */
export interface ReplicaSizes {
  readonly stored: ReadonlyMap<string, number>;
  readonly shares: ReadonlyMap<string, number>;
}

/** Levels of `Fullness.of`. The gaps between them are wider than the error of a sample, so that no move is undone. */
export const fullnessLevels = {
  /** Ranges start to leave a member above this. */
  overfull: 1.2,
  /** No automatic move or merge fills a member beyond this. */
  full: 1.15,
  /** Ranges stop leaving at this. */
  relieved: 1.1,
} as const;

/** How full the members are, as planned moves would leave them. */
export class Fullness {
  readonly #stored: Map<string, number>;
  readonly #shares: ReadonlyMap<string, number>;
  readonly #minScale: number;

  constructor({ stored, shares }: ReplicaSizes, splitBytes: number) {
    this.#stored = new Map(stored);
    this.#shares = shares;
    this.#minScale = splitBytes / 2;
  }

  /** Returns the member's share, or a minimum that keeps a nearly empty cluster from moving anything. */
  scaleOf(id: string): number {
    return Math.max(this.#minScale, this.#shares.get(id) ?? 0);
  }

  /** Returns 1 for a member that would store its share after receiving `addedBytes`, and 2 for twice that. */
  of(id: string, addedBytes = 0): number {
    const excess = (this.#stored.get(id) ?? 0) + addedBytes - (this.#shares.get(id) ?? 0);
    return 1 + excess / this.scaleOf(id);
  }

  move(bytes: number, from: readonly string[], to: readonly string[]): void {
    for (const id of from) this.#stored.set(id, (this.#stored.get(id) ?? 0) - bytes);
    for (const id of to) this.#stored.set(id, (this.#stored.get(id) ?? 0) + bytes);
  }
}

/**
 * Returns each member's share of the data. It is an even part of its region's copies, or more if its zone must hold a
 * copy of every key with fewer members than the others. It does not depend on where the ranges are.
 */
export function fairShares(
  members: readonly Member[],
  data: readonly { readonly copies: CopyCounts; readonly bytes: number }[],
): ReadonlyMap<string, number> {
  const zoneOf = ({ id, zone }: Member): string => (zone === undefined ? `#${id}` : ` ${zone}`);
  const kinds = [...Map.groupBy(data, ({ copies }) => JSON.stringify(copies)).values()];
  const totals = kinds.map((kind) => ({
    copies: kind[0]?.copies ?? 0,
    bytes: kind.reduce((sum, { bytes }) => sum + bytes, 0),
  }));
  const shareOf = (member: Member): number => {
    let [even, required] = [0, 0];
    for (const { copies, bytes } of totals) {
      const isGlobal = typeof copies === 'number';
      const peers = members.filter(({ region }) => isGlobal || region === member.region);
      const count = isGlobal
        ? copies
        : copies.find(({ region }) => region === member.region)?.copies;
      const zones = Map.groupBy(peers, zoneOf);
      const perZone = Math.floor((count ?? 0) / zones.size);
      even += bytes * Math.min(1, (count ?? 0) / peers.length);
      required += bytes * Math.min(1, perZone / (zones.get(zoneOf(member))?.length ?? 1));
    }
    return Math.max(even, required);
  };
  return new Map(members.map((member) => [member.id, shareOf(member)]));
}
