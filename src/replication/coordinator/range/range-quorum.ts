import { planForKey, reportedNeed, type Plan, type Target } from '../plan.ts';
import { extraResponses } from '../../placement/joint-placement.ts';
import { type GroupQuorum, type RegionQuorums, satisfiesGroups } from '../region-quorum.ts';
import type { PlacedRange } from './placed-range.ts';

/**
 * Returns the number of responses needed from a group of primaries. During a move it exceeds `need`, so that the old
 * and new replicas each supply `need`.
 */
export function requiredResponses(
  { replicationFactor }: Pick<PlacedRange, 'replicationFactor'>,
  group: readonly string[],
  need: number,
): number {
  return Math.min(need + extraResponses(group.length, replicationFactor), group.length);
}

/** The replicas that a plan may call for a range, and the conditions that their responses must meet. */
export class RangeQuorum {
  /** The range, with only the targets and groups that count toward the plan. */
  placed: PlacedRange;
  /** Every condition of any key in the range. Those of regions precede the plain counts that they contribute to. */
  conditions: readonly GroupQuorum[];
  /** The replicas of other regions, if the plan stays local, and those that `confineTo` leaves out. */
  excluded: readonly Target[] = [];
  /** R for the receipt. */
  readonly required: number;
  readonly isLocal: true | undefined;
  /** The size of the largest set of primaries. */
  readonly holders: number;
  readonly #plan: Plan;
  readonly #byRegions: Map<RegionQuorums, readonly GroupQuorum[]> | undefined;

  /** Throws LEVEL_NOT_ALLOWED like `planForKey`. */
  constructor(placed: PlacedRange, plan: Plan) {
    const { regions, groups, replicationFactor, keyspace } = placed;
    this.placed = placed;
    this.holders = Math.max(0, ...groups.map(({ length }) => length));
    const [first] = regions ?? [];
    if (!regions || !first) {
      const unmoved = { keyspace, replicationFactor, targets: Array(replicationFactor) };
      this.#plan = plan.scope ? planForKey(unmoved, plan) : plan;
      this.required = this.#plan.need;
      this.conditions = groups.map((group) => this.#countOf(group));
      return;
    }
    this.#plan = plan;
    this.#byRegions = new Map();
    this.required = reportedNeed(this.#planFor(first));
    this.isLocal = plan.scope && plan.staysLocal;
    const byPartition = regions.map((quorums) => this.#conditionsIn(quorums));
    this.conditions = distinct(byPartition.flat()).sort(regionsFirst);
    if (!this.isLocal) return;
    const localGroups = byPartition.map(replicasIn);
    const counts = ({ replica }: Target): boolean =>
      localGroups.some((group) => group.includes(replica.id));
    this.excluded = placed.targets.filter((target) => !counts(target));
    this.placed = {
      ...placed,
      targets: placed.targets.filter(counts),
      groups: [...new Map(localGroups.map((group) => [group.join('\0'), group])).values()],
    };
  }

  /** Requires a response from each of these replicas and calls no other, provided that they are a quorum. */
  confineTo(replicas: readonly string[] | undefined): this {
    if (!replicas || !satisfiesGroups(this.conditions, (id) => replicas.includes(id))) return this;
    const all = this.placed.targets;
    const targets = all.filter(({ replica }) => replicas.includes(replica.id));
    this.placed = { ...this.placed, targets };
    this.excluded = [...this.excluded, ...all.filter((target) => !targets.includes(target))];
    this.conditions = [...this.conditions, { region: undefined, replicas, need: targets.length }];
    return this;
  }

  conditionsOf(key: string): readonly GroupQuorum[] {
    const regions = this.#byRegions && this.placed.placeKey(key).regions;
    return regions ? this.#conditionsIn(regions) : [this.#countOf(this.placed.primariesOf(key))];
  }

  #countOf(replicas: readonly string[]): GroupQuorum {
    const capped = requiredResponses(this.placed, replicas, this.#plan.need);
    const need = Math.max(capped, this.#plan.minNeed ?? 0);
    return { region: undefined, replicas, need };
  }

  #conditionsIn(regions: RegionQuorums): readonly GroupQuorum[] {
    const cached = this.#byRegions?.get(regions);
    if (cached) return cached;
    const { need, groups = [] } = this.#planFor(regions);
    const count = { region: undefined, replicas: this.#primariesIn(regions), need };
    const conditions = this.isLocal ? groups : [...groups, count];
    this.#byRegions?.set(regions, conditions);
    return conditions;
  }

  #primariesIn({ each }: RegionQuorums): readonly string[] {
    return replicasIn(each).filter((id) => !this.placed.abandoned?.includes(id));
  }

  #planFor(regions: RegionQuorums): Plan {
    const { keyspace, replicationFactor } = this.placed;
    const targets = this.#primariesIn(regions);
    return planForKey({ keyspace, replicationFactor, regions, targets }, this.#plan);
  }
}

function replicasIn(groups: readonly GroupQuorum[]): readonly string[] {
  return [...new Set(groups.flatMap(({ replicas }) => replicas))].sort();
}

function distinct(groups: readonly GroupQuorum[]): GroupQuorum[] {
  const nameOf = ({ need, replicas }: GroupQuorum): string =>
    [need, ...replicas.toSorted()].join('\0');
  return [...new Map(groups.map((group) => [nameOf(group), group])).values()];
}

function regionsFirst(a: GroupQuorum, b: GroupQuorum): number {
  return Number(a.region === undefined) - Number(b.region === undefined);
}

/** Returns `chosen` and as few of the `candidates` as it takes to meet the conditions, preferring earlier ones. */
export function completeQuorum<Source extends { readonly id: string }>(
  conditions: readonly GroupQuorum[],
  chosen: readonly Source[],
  candidates: readonly Source[],
): readonly Source[] {
  const result = [...chosen];
  for (const { replicas, need } of conditions) {
    const missing = need - result.filter(({ id }) => replicas.includes(id)).length;
    if (missing <= 0) continue;
    const others = candidates.filter((one) => replicas.includes(one.id) && !result.includes(one));
    result.push(...others.slice(0, missing));
  }
  return result;
}

export function isAmong(sources: readonly { readonly id: string }[]): (replica: string) => boolean {
  return (replica) => sources.some(({ id }) => id === replica);
}
