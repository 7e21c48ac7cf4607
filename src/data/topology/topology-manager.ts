import { isDeepStrictEqual } from 'node:util';
import type { Cell } from '../../replication/causality/cell.ts';
import { digestOf } from '../../replication/causality/cell-codec.ts';
import { Cluster } from '../metadata/cluster/cluster.ts';
import { keyspaceDefaults, type Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { fenceOlderGateways, isFenced } from '../metadata/keyspaces/older-gateways.ts';
import { systemPlan } from '../metadata/system/system-keyspace.ts';
import type { Deps } from '../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../replication/coordinator/plan.ts';
import { readCovering } from '../../replication/coordinator/read/read-covering.ts';
import { read } from '../../replication/coordinator/read/read.ts';
import { StoreError } from '../../base/errors.ts';
import { nextMoveLog } from '../../replication/placement/move-log.ts';
import { majority } from '../../replication/placement/quorum.ts';
import type { Decision } from '../../replication/paxos/proposer.ts';
import type { CellRef } from '../../replication/replica/replica.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import { noElections, type LeaderRecord } from './leaders/election.ts';
import { decodeRecord } from './record-codec.ts';
import { RecordPoll } from './record-poll.ts';
import { fenceForMembers, RegionLabels } from './region-labels.ts';
import { topologyOf, type TopologyRecord } from './record.ts';

/** Every connected gateway adopts a new topology within this time. */
export const adoptedWithinMs = 1_000;

const recordKey = 'current';
const recordLocation = { tenant: '$system', storageName: 'topology' } as const;

export function isTopologyKeyspace({ tenant, storageName }: Omit<CellRef, 'key'>): boolean {
  return tenant === recordLocation.tenant && storageName === recordLocation.storageName;
}

/**
 * Reads and updates the topology record, which is stored on every member. The record is polled twice a second and
 * whenever a replica rejects this gateway's epoch.
 *
 * During a membership change, the record moves like any other key. A consensus round on it is therefore valid only if
 * it ran among the members that the record lists; otherwise it is repeated among those.
 */
export class TopologyManager {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  readonly #keyspace: Keyspace;
  #current: TopologyRecord | undefined;
  /** The digest of the cell that the last quorum read found, and the epoch of its record. */
  #lastRead: { readonly digest: bigint; readonly epoch: number } | undefined;
  #refreshing: Promise<TopologyRecord | undefined> | undefined;

  constructor(deps: Deps, cluster: Cluster) {
    this.#deps = deps;
    this.#cluster = cluster;
    this.#keyspace = {
      ...keyspaceDefaults,
      ...recordLocation,
      name: recordLocation.storageName,
      replicationFactor: Infinity,
      allowsFewerReplicas: true,
      isKeptByOldReplicas: true,
    };
    cluster.addSystemKeyspace(this.#keyspace);
    cluster.setRefresher(() => this.refresh().catch(() => undefined));
  }

  /** The last record read; undefined before the first read. */
  get current(): TopologyRecord | undefined {
    return this.#current;
  }

  start(): Loop {
    const { clock, log } = this.#deps;
    const labels = new RegionLabels({ clock, log, cluster: this.#cluster, manager: this });
    const poll = new RecordPoll(this.#deps, this.#cluster);
    let latest: Promise<void> = Promise.resolve();
    return repeat({ clock, log, name: 'topology', everyMs: adoptedWithinMs / 2 }, async () => {
      labels.check();
      // A poll runs during the interval, which makes up for the second round trip that a change takes.
      const previous = latest;
      latest = Promise.allSettled([previous]).then(() => this.#poll(poll));
      latest.catch(() => undefined);
      await previous;
    });
  }

  async #poll(poll: RecordPoll): Promise<void> {
    const { epoch, move } = this.#cluster.topology;
    const last = this.#lastRead;
    const isKnown = !move && last?.epoch === epoch;
    try {
      if (!isKnown || !(await poll.confirms(this.#placeRecord(), last.digest)))
        await this.initialize();
    } finally {
      poll.probeSilent(this.#placeRecord());
    }
  }

  /**
   * Reads the record, or creates it from the configuration if this is the cluster's first gateway. Until then, keys are
   * placed by the configuration. Throws quorum read and consensus errors.
   */
  async initialize(): Promise<void> {
    if ((await this.refresh()) !== undefined) return;
    const { topology } = this.#cluster;
    const first = { epoch: 1, partitions: topology.partitions, members: topology.members };
    await fenceForMembers(this.#deps, this.#cluster, first.members);
    await this.#round((stored) => stored ?? first);
  }

  /**
   * Reads and adopts the record. Returns undefined if none exists yet. Throws quorum read errors, or
   * SESSION_UNSATISFIED if no record was found and too many replicas are unreachable.
   */
  refresh(): Promise<TopologyRecord | undefined> {
    this.#refreshing ??= this.#read().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  /**
   * Updates the record by consensus and returns the result. If `modify` returns undefined, the record is unchanged.
   * The first change of placement locks out the gateways that cannot follow it. Throws consensus errors, and the errors
   * of `fenceOlderGateways`.
   */
  async change(
    modify: (stored: TopologyRecord) => TopologyRecord | undefined,
  ): Promise<TopologyRecord> {
    let mayStart = isFenced(this.#cluster, 'topologyChanges');
    for (;;) {
      const attempt = { needsFence: false };
      const record = await this.#round((stored) => {
        const next = (stored && modify(stored)) ?? stored;
        // A change that is already in progress can always be paused, canceled or finished.
        attempt.needsFence = !mayStart && !stored?.change && next?.epoch !== stored?.epoch;
        if (attempt.needsFence) return stored;
        if (!stored || !next || next === stored) return next;
        const isSameEpoch = next.epoch === stored.epoch;
        const moved = isSameEpoch ? stored.moved : nextMoveLog(topologyOf(stored), stored.moved);
        return { queued: stored.queued, ...next, moved, leaders: next.leaders ?? stored.leaders };
      });
      if (!record) continue;
      if (!attempt.needsFence) return record;
      await fenceOlderGateways(this.#deps, this.#cluster, 'change the topology', 'topologyChanges');
      mayStart = true;
    }
  }

  get leaders(): LeaderRecord {
    return this.#current?.leaders ?? noElections;
  }

  /** Updates only the leadership. No key moves, so the epoch does not change. */
  async changeLeaders(modify: (stored: LeaderRecord) => LeaderRecord | undefined): Promise<void> {
    await this.change((stored) => {
      const leaders = modify(stored.leaders ?? noElections);
      return leaders && { ...stored, leaders };
    });
  }

  /**
   * Runs one consensus round on the record. If the stored epoch differs from the one that selected the participants, it
   * writes nothing, adopts the stored record and returns undefined, so that the caller can retry.
   */
  async #round(
    modify: (stored: TopologyRecord | undefined) => TopologyRecord | undefined,
  ): Promise<TopologyRecord | undefined> {
    const { clock, consensus, hybridClock, random } = this.#deps;
    const { epoch } = this.#cluster.topology;
    const placed = this.#placeRecord();
    const writeId = random.uuid();
    const decide = (state: Cell): Decision<{ record: TopologyRecord; isSameEpoch: boolean }> => {
      const stored = decodeRecord(state);
      const isSameEpoch = stored === undefined ? epoch === 0 : stored.epoch === epoch;
      const next = isSameEpoch ? modify(stored) : stored;
      if (next === undefined) throw new Error('the topology record is missing');
      const result = { record: next, isSameEpoch };
      if (next === stored) return { kind: 'answer', result };
      // Validate first: a record that no gateway can adopt could never be changed again.
      topologyOf(next);
      const version = { writeId, writtenAtUs: hybridClock.tick(), value: JSON.stringify(next) };
      return { kind: 'write', result, draft: { version } };
    };
    const defaultPlan = systemPlan(clock, placed);
    const plan =
      epoch === 0 ? { ...defaultPlan, need: requiredEmptyResponses(placed) } : defaultPlan;
    const { result } = await consensus.run(placed, { plan, operation: { decide }, writeId });
    // An immediate retry would keep preempting the gateways that are trying to finish the change.
    if (result.record.epoch < epoch)
      throw new StoreError(
        'CONTENDED',
        'The last topology change has not been finalized yet. Try again, and restart this gateway if the error persists.',
      );
    this.#adopt(result.record);
    return result.isSameEpoch ? result.record : undefined;
  }

  async #read(): Promise<TopologyRecord | undefined> {
    for (;;) {
      const { epoch } = this.#cluster.topology;
      const record = await this.#readAmongMembers(epoch).catch(async (error: unknown) => {
        // The members of an old epoch may never form a quorum again. Some may be shut down, or hold a promise that no
        // round can complete behind the fence.
        const later = this.#highestFence > epoch && epoch > 0 && (await this.#readAnyAfter(epoch));
        if (!later) throw error;
        return this.#confirm(later);
      });
      if (record) this.#adopt(record);
      // Re-read a later record from a majority of the members it lists, which may hold an even later one.
      if (!record || record.epoch <= epoch) return record;
    }
  }

  async #readAmongMembers(epoch: number): Promise<TopologyRecord | undefined> {
    const stored = epoch === 0 ? await this.#readAnyAfter(0) : await this.#readQuorum(epoch);
    // The members of an epoch can choose only the record of the next epoch.
    const isChosen = !stored || (epoch > 0 && stored.epoch <= epoch + 1);
    return isChosen ? stored : this.#confirmOrFallBack(stored);
  }

  async #readQuorum(epoch: number): Promise<TopologyRecord | undefined> {
    this.#lastRead = undefined;
    const placed = this.#placeRecord();
    const { cell } = await read(this.#deps, placed, systemPlan(this.#deps.clock, placed));
    const stored = decodeRecord(cell);
    if (stored?.epoch === epoch) this.#lastRead = { digest: digestOf(cell), epoch };
    return stored;
  }

  /** Returns any record later than `epoch`, even from a single replica. The caller then queries its members. */
  async #readAnyAfter(epoch: number): Promise<TopologyRecord | undefined> {
    const placed = this.#placeRecord();
    const covers = (cell: Cell): boolean => (decodeRecord(cell)?.epoch ?? 0) > epoch;
    const plan = { ...systemPlan(this.#deps.clock, placed), need: 1, writeBack: false };
    const absenceQuorum = (): number => requiredEmptyResponses(placed);
    const { cell } = await readCovering(this.#deps, placed, { plan, covers, absenceQuorum });
    return covers(cell) ? decodeRecord(cell) : undefined;
  }

  /** The highest fence among the replicas, as last read. */
  get #highestFence(): number {
    return Math.max(
      ...this.#cluster.replicas.map(({ identityStore }) => identityStore.latest?.epoch ?? 0),
    );
  }

  /**
   * Confirms a record, falling back to the unconfirmed one so that a gateway without a majority can still serve ONE.
   *
   * The fallback is safe only without a change in progress, when any record chosen for that epoch routes requests to
   * the same replicas. During a change, a different step (such as a cancel) may have been chosen for the same epoch,
   * even if replicas are fenced at it.
   */
  #confirmOrFallBack(stored: TopologyRecord): Promise<TopologyRecord> {
    return this.#confirm(stored).catch((error: unknown) => {
      if (stored.change) throw error;
      return stored;
    });
  }

  /**
   * Follows `stored` to a record that a majority of its listed members holds. A single replica may show a record that is
   * never chosen, and a gateway cannot return to an earlier epoch.
   */
  async #confirm(stored: TopologyRecord): Promise<TopologyRecord> {
    const cluster = new Cluster(topologyOf(stored), this.#cluster.replicas);
    // Some members cannot be queried. Adopt the record anyway, so that the gateway can report which are missing.
    if (cluster.unconfigured.length > 0) return stored;
    const placed = cluster.placeKey(this.#keyspace, recordKey);
    const { cell } = await read(this.#deps, placed, systemPlan(this.#deps.clock, placed));
    // Only the first record can be missing from a majority, and adopting that one is always safe.
    const confirmed = decodeRecord(cell) ?? stored;
    return isDeepStrictEqual(topologyOf(confirmed), cluster.topology)
      ? confirmed
      : this.#confirm(confirmed);
  }

  /** Adopts the newest record on any replica. This is for CLI commands that must work without a majority. */
  async learnFromAny(deadlineMs: number): Promise<void> {
    const { ref } = this.#placeRecord();
    const results = await Promise.allSettled(
      this.#cluster.replicas.map((replica) => replica.read(ref, { deadlineMs, forRepair: true })),
    );
    for (const result of results) {
      const record = result.status === 'fulfilled' ? decodeRecord(result.value.cell) : undefined;
      if (record) this.#adopt(record);
    }
    // If no record survives, use the configuration as epoch 1, as a gateway would.
    const { topology } = this.#cluster;
    if (topology.epoch === 0) this.#cluster.adopt({ ...topology, epoch: 1 });
  }

  #placeRecord(): PlacedKey {
    return this.#cluster.placeKey(this.#keyspace, recordKey);
  }

  #adopt(record: TopologyRecord): void {
    if (this.#current && record.epoch < this.#current.epoch) return;
    const { leaders = noElections } = record;
    // A read that started before an election may finish after it.
    if (record.epoch === this.#current?.epoch && leaders.version < this.leaders.version) return;
    if (leaders.elections !== this.leaders.elections) this.#cluster.leaderTable.adopt(leaders);
    const before = this.#current;
    this.#current = record;
    const { epoch } = this.#cluster.topology;
    if (record.epoch < epoch || (record.epoch === epoch && isSameLayout(record, before))) return;
    this.#cluster.adopt(topologyOf(record));
    this.#deps.log.info(
      { epoch: record.epoch, stage: record.change?.stage },
      'adopted new topology',
    );
  }
}

/** Two records of one epoch can differ if the gateway adopted an unchosen one; see `#confirmOrFallBack`. */
function isSameLayout(record: TopologyRecord, before: TopologyRecord | undefined): boolean {
  return !before || isDeepStrictEqual(topologyOf(record), topologyOf(before));
}

/**
 * Returns how many configured replicas must confirm that they have no record before this gateway creates one: all but
 * one, and at least a majority. A majority alone is not enough, because an existing record may be stored on only some
 * of the configured replicas.
 *
 * If any replica has a fence, all must confirm. That replica joined an existing cluster or lost its data in one, and
 * the record may then be on a single member.
 */
function requiredEmptyResponses({ targets }: PlacedKey): number {
  if (targets.some(({ replica }) => (replica.identityStore.latest?.epoch ?? 0) > 0))
    return targets.length;
  return Math.max(majority(targets.length), targets.length - 1);
}
