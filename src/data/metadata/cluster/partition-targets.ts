import type { Target } from '../../../replication/coordinator/plan.ts';
import type { RegionQuorums } from '../../../replication/coordinator/region-quorum.ts';
import { tokenOf } from '../../../replication/placement/token.ts';

/** The connected replicas of one partition, in order of preference. */
export class PartitionTargets {
  readonly targets: readonly Target[];
  /** The IDs of `targets`. */
  readonly primaries: readonly string[];
  readonly fallbacks: readonly Target[];
  readonly regions: RegionQuorums | undefined;
  readonly #rotations: (readonly Target[] | undefined)[] = [];

  constructor(all: readonly Target[], regions: RegionQuorums | undefined) {
    this.targets = all.filter(({ role }) => role === 'primary');
    this.primaries = this.targets.map(({ replica }) => replica.id);
    this.fallbacks = all.filter(({ role }) => role === 'fallback');
    this.regions = regions;
  }

  /**
   * Returns `targets` in an order that depends on the key. The first primary mints a key's versions and serves its reads
   * at ONE, so with a fixed order one replica would do that for a whole range.
   */
  targetsFor(key: string): readonly Target[] {
    const turn = tokenOf(key) % this.targets.length;
    return (this.#rotations[turn] ??= this.#rotate(turn));
  }

  /** Each region's primaries take turns among themselves. */
  #rotate(turn: number): readonly Target[] {
    const byRegion = Map.groupBy(this.targets, ({ replica }) => this.regions && replica.region);
    return [...byRegion.values()].flatMap((targets) => {
      const first = turn % targets.length;
      return [...targets.slice(first), ...targets.slice(0, first)];
    });
  }
}
