import { defaultPlacement } from '../../replication/placement/default-placement.ts';
import {
  createTopology,
  type Copies,
  type Member,
  type Topology,
} from '../../replication/placement/membership.ts';
import {
  createPlacement,
  ownedPartitions,
  type Placement,
  type PlacementRules,
} from '../../replication/placement/preference-list.ts';
import { jointPlacement } from '../../replication/placement/joint-placement.ts';
import { totalCopies } from '../../replication/placement/regions.ts';

/** The logical size of a keyspace, counting each key once. */
export interface KeyspaceSize {
  readonly tenant: string;
  readonly name: string;
  readonly rules: PlacementRules;
  /** One count per range, or a single count for a hash-partitioned keyspace, whose keys are spread evenly. */
  readonly keys: readonly number[];
  readonly bytesPerKey: number;
}

export interface ReplicaEstimate {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone: string | undefined;
  readonly partitionsBefore: number;
  readonly partitionsAfter: number;
  readonly keysBefore: number;
  readonly keysAfter: number;
  readonly bytesBefore: number;
  readonly bytesAfter: number;
}

export interface PlanEstimate {
  readonly replicas: readonly ReplicaEstimate[];
  /** Total key copies across all replicas. */
  readonly keys: number;
  /** Key copies that must be created on new owners. */
  readonly keysMoving: number;
  /** The value of `keysMoving` under a perfectly even distribution. */
  readonly keysMovingIdeal: number;
  readonly bytesMoving: number;
  readonly minutes: number;
  /** Pessimistic estimate of the duration. */
  readonly minutesMost: number;
  /** Warnings for the operator. */
  readonly notes: readonly string[];
}

/** Time spent waiting for gateways and in-flight writes, across all stages. */
const overheadMinutes = 0.2;
/** Assumed unthrottled copy rate of one gateway on one core. It is used until a change has been measured. */
const keysPerMinute = 120_000;
const bytesPerMinute = 1_200_000_000;
/** Factor from the expected to the pessimistic duration, for a measured and for an assumed copy rate. */
const uncertainty = { measured: 2, assumed: 5 } as const;

export function estimatePlan(
  before: Topology,
  members: readonly Member[],
  inputs: {
    readonly sizes: readonly KeyspaceSize[];
    readonly share: number;
    readonly factor: number;
    /** The copies after the change. Default: unchanged. */
    readonly copies?: Copies | undefined;
    /** The measured rate of the last change, which already includes throttling. */
    readonly keysPerMinute?: number | undefined;
  },
): PlanEstimate {
  const { sizes, share, factor } = inputs;
  const after = createTopology({ ...before, members, copies: inputs.copies ?? before.copies });
  const tallies = new Tallies();
  let keysMovingIdeal = 0;
  const notes: string[] = [];
  for (const size of sizes) {
    const [copies, moving] = tallies.add(size, before, after);
    const idealShare = idealShareOf(size.rules, before, after);
    keysMovingIdeal += copies * idealShare;
    if (size.rules.partitioner !== 'MODULO_HASH' || moving === 0) continue;
    const [percent, ideal] = [moving / copies, idealShare].map(
      (fraction) => `${Math.round(100 * fraction)}%`,
    );
    notes.push(
      `Keyspace "${size.tenant}/${size.name}" uses MODULO_HASH, so ${percent} of it will move instead of the minimum of ${ideal}`,
    );
  }
  const partitions = [before, after].map((topology) =>
    ownedPartitions(defaultPlacement(topology, factor)),
  );
  const ids = new Map([...before.members, ...after.members].map((member) => [member.id, member]));
  const { keys, keysMoving, bytesMoving } = tallies;
  const assumed = Math.max(keysMoving / keysPerMinute, bytesMoving / bytesPerMinute) / share;
  const work = inputs.keysPerMinute ? keysMoving / inputs.keysPerMinute : assumed;
  const margin = inputs.keysPerMinute ? uncertainty.measured : uncertainty.assumed;
  return {
    replicas: [...ids].map(([id, { region, zone }]) => ({
      id,
      region,
      zone,
      partitionsBefore: partitions[0]?.get(id) ?? 0,
      partitionsAfter: partitions[1]?.get(id) ?? 0,
      ...tallies.of(id),
    })),
    keys: Math.round(keys),
    keysMoving: Math.round(keysMoving),
    keysMovingIdeal: Math.round(keysMovingIdeal),
    bytesMoving: Math.round(bytesMoving),
    minutes: overheadMinutes + work,
    minutesMost: margin * (overheadMinutes + work),
    notes,
  };
}

/** Returns the fraction of all copies that would move under a perfectly even distribution. */
function idealMovingShare(before: readonly Member[], after: readonly Member[]): number {
  const [shareBefore, shareAfter] = [1 / before.length, 1 / after.length];
  const existing = new Set(before.map(({ id }) => id));
  return after.reduce(
    (sum, { id }) => sum + Math.max(0, shareAfter - (existing.has(id) ? shareBefore : 0)),
    0,
  );
}

/** Like `idealMovingShare`, for a keyspace whose copies stay in their regions. */
function idealShareOf(
  { id = '', regions }: PlacementRules,
  before: Topology,
  after: Topology,
): number {
  const [old, next] = [before, after].map(({ copies }) => copies?.[id] ?? regions);
  if (typeof old !== 'object' || typeof next !== 'object')
    return idealMovingShare(before.members, after.members);
  const moving = next.map(({ region, copies }) => {
    const membersOf = ({ members }: Topology) =>
      members.filter((member) => member.region === region);
    return copies * idealMovingShare(membersOf(before), membersOf(after));
  });
  return moving.reduce((sum, copies) => sum + copies, 0) / totalCopies(old);
}

interface Amount {
  keys: number;
  bytes: number;
}

class Tallies {
  readonly #before = new Map<string, Amount>();
  readonly #after = new Map<string, Amount>();
  keys = 0;
  keysMoving = 0;
  bytesMoving = 0;

  /** Adds a keyspace to the totals. Returns its number of key copies and how many of them move. */
  add(size: KeyspaceSize, before: Topology, after: Topology): readonly [number, number] {
    const { rules, keys, bytesPerKey } = size;
    const [old, next] = [createPlacement(before, rules), createPlacement(after, rules)];
    const { partitions } = old.partitions === next.partitions ? old : jointPlacement(old, next);
    const isByRange = old.partitioner === 'RANGE';
    let [copies, moving] = [0, 0];
    for (let partition = 0; partition < partitions; partition += 1) {
      const count = isByRange ? (keys[partition] ?? 0) : (keys[0] ?? 0) / partitions;
      const owners = primariesOf(old, partition);
      const newOwners = primariesOf(next, partition);
      for (const id of owners) addAmount(this.#before, id, count, bytesPerKey);
      for (const id of newOwners) addAmount(this.#after, id, count, bytesPerKey);
      copies += count * owners.length;
      moving += count * newOwners.filter((id) => !owners.includes(id)).length;
    }
    this.keys += copies;
    this.keysMoving += moving;
    this.bytesMoving += moving * bytesPerKey;
    return [copies, moving];
  }

  of(id: string) {
    const [before, after] = [this.#before.get(id), this.#after.get(id)];
    return {
      keysBefore: Math.round(before?.keys ?? 0),
      keysAfter: Math.round(after?.keys ?? 0),
      bytesBefore: Math.round(before?.bytes ?? 0),
      bytesAfter: Math.round(after?.bytes ?? 0),
    };
  }
}

function primariesOf(placement: Placement, partition: number): readonly string[] {
  return placement
    .preferenceList(partition % placement.partitions)
    .flatMap(({ replica, role }) => (role === 'primary' ? [replica] : []));
}

function addAmount(
  amounts: Map<string, Amount>,
  id: string,
  keys: number,
  bytesPerKey: number,
): void {
  const amount = amounts.get(id) ?? { keys: 0, bytes: 0 };
  amount.keys += keys;
  amount.bytes += keys * bytesPerKey;
  amounts.set(id, amount);
}
