import { isDeepStrictEqual } from 'node:util';
import {
  seatOf,
  type Member,
  type MoveStage,
} from '../../../src/replication/placement/membership.ts';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import type { KeyRange } from '../../../src/replication/placement/key-range.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import { freeSeat } from '../../../src/data/topology/plan.ts';
import { withAllRanges } from '../../../src/data/topology/range-edits.ts';
import {
  startChange,
  cancelChange,
  markAutomatic,
  setPaused,
  withoutAutomaticChange,
  type TopologyRecord,
} from '../../../src/data/topology/record.ts';
import type { TopologyManager } from '../../../src/data/topology/topology-manager.ts';
import type { World } from './world.ts';

type Modify = (found: TopologyRecord) => TopologyRecord | undefined;

/** Time limit for a topology change to finish after the faults end. */
const limitMs = 120_000;
const deafMs = 6_000;

/**
 * Simulates an operator who adds, removes and replaces replicas, and pauses or cancels changes. Requests go to any
 * gateway, which may crash or have a stale topology.
 */
export class Moves {
  readonly #world: World;
  readonly #random: Random;
  #plans = 0;
  #stopped = false;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.randomFor('moves');
  }

  async run(everyMs: number): Promise<void> {
    for (const isOver = (): boolean => this.#stopped; !isOver();) {
      await this.#world.sleep(this.#random.next() * 2 * everyMs);
      if (isOver()) return;
      const { gateways } = this.#world;
      const gateway = gateways[Math.floor(this.#random.next() * gateways.length)]!;
      if (this.#random.next() < 0.15) this.#deafen(gateway.name);
      const manager = gateway.assembled.topology?.manager;
      // Draw random values up front, because a round may call `modify` several times.
      const modify = this.#randomChange();
      // Rarely touch a change in progress, because competing rounds on the record slow it down.
      const isLeftAlone = manager?.current?.change && this.#random.next() < 0.85;
      if (!manager || isLeftAlone) continue;
      this.#world.note(`the topology is to be changed at ${gateway.name}`);
      manager.change(modify).catch(() => undefined);
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Waits for the current change to finish. Call after the faults have ended. */
  async settle(): Promise<void> {
    const { gateways, schedule, problems } = this.#world;
    // A gateway that a fault has chosen can be replaced meanwhile.
    const running = () => gateways.flatMap(({ assembled }) => assembled.topology ?? []);
    if (running().length === 0) return;
    const untilMs = schedule.nowMs + limitMs;
    for (; schedule.nowMs < untilMs; await this.#world.sleep(500)) {
      const resuming = running()[0]!.manager.change((found) => setPaused(found, false));
      await Promise.race([resuming.catch(() => undefined), this.#world.sleep(10_000)]);
      const topologies = running();
      const epochs = new Set(topologies.map(({ manager }) => manager.current?.epoch));
      const isBusy = topologies.some(
        ({ manager: { current } }) => current?.change ?? current?.queued,
      );
      if (epochs.size === 1 && !isBusy) return;
    }
    const why = running()
      .map(({ mover }) => mover.waitsFor)
      .join(' | ');
    problems.push(`a change of the topology does not end: ${why}`);
  }

  /** Starts a move in which `newcomer` takes over the keys of `leaver`, and pauses it before anything is copied. */
  async replace(leaver: string, newcomer: string): Promise<void> {
    const { operator = (record) => record } = this.#world.options.defects;
    const plan = `plan ${++this.#plans}`;
    await this.#announce((found) => {
      if (found.change) return undefined;
      const to = found.members.map((member) =>
        member.id === leaver ? { id: newcomer, seat: seatOf(member) } : member,
      );
      return setPaused(operator(startChange(found, { plan, to, lost: [] })), true);
    });
  }

  /** Starts a move to the first `count` replicas, unless they are members. Call it while no fault or change is active. */
  async grow(count: number): Promise<void> {
    await this.#announce(this.#growth(count));
  }

  /** Like `grow`, but makes one attempt at any time. */
  async tryToGrow(count: number): Promise<void> {
    await this.#managers[0]?.change(this.#growth(count)).catch(() => undefined);
  }

  #growth(count: number): Modify {
    const plan = `plan ${++this.#plans}`;
    const to = this.#world.servers
      .slice(0, count)
      .map(({ id, replica: { region } }) => ({ id, ...(region && { region }) }));
    return (found) => {
      const record = withoutAutomaticChange(found);
      if (record.change || record.members.length >= count) return undefined;
      return startChange(record, { plan, to, lost: [] });
    };
  }

  /** Like `grow`, but replaces the ranges of keyspaces, as the balancer does. */
  async recut(edits: readonly (readonly [Keyspace, readonly KeyRange[]])[]): Promise<void> {
    await this.#announce((found) =>
      found.change ? undefined : markAutomatic(withAllRanges(found, edits)),
    );
  }

  /** Resumes the move, and pauses it again before the work of `stage` begins. The stage `undefined` is its end. */
  async advanceTo(stage: MoveStage | undefined): Promise<void> {
    const isThere = ({ change }: TopologyRecord): boolean => change?.stage === stage;
    const { epoch } = await this.#announce((found) => setPaused(found, isThere(found)));
    const hasArrived = ({ current }: TopologyManager): boolean =>
      current!.epoch >= epoch && isThere(current!);
    while (!this.#managers.some(hasArrived)) await this.#world.sleep(5);
    await this.#announce((found) => setPaused(found, true));
  }

  /** Changes the record, and has the gateways read it before their next poll. */
  async #announce(modify: Modify): Promise<TopologyRecord> {
    const [first] = this.#managers;
    // The round can lose to that of a mover.
    const attempt = (): Promise<TopologyRecord> =>
      first!.change(modify).catch(() => this.#world.sleep(5).then(attempt));
    const record = await attempt();
    await Promise.all(
      this.#managers.map(async (manager) => {
        // The first call may join a poll that began before the change, or while the gateway was deaf.
        const read = await manager.refresh().catch(() => undefined);
        // A read can lose its messages.
        if (!isDeepStrictEqual(read, record))
          await manager.refresh().catch(() => manager.refresh());
      }),
    );
    return record;
  }

  /** The topology managers of the gateways that can read the record. */
  get #managers(): readonly TopologyManager[] {
    const { gateways, network } = this.#world;
    return gateways
      .filter(({ name }) => !network.isBlocked(name, 'current'))
      .map(({ assembled }) => assembled.topology!.manager);
  }

  /** Blocks topology updates to a gateway for a few seconds. */
  #deafen(name: string): void {
    const { network, schedule } = this.#world;
    this.#world.note(`${name} hears of no new topology`);
    network.block(name, 'current');
    schedule.after(2_000 + this.#random.next() * deafMs, () => network.unblock(name, 'current'));
  }

  #randomChange(): Modify {
    const roll = this.#random.next();
    const order = this.#world.servers.map(({ id }) => ({ id, place: this.#random.next() }));
    const ids = order.sort((a, b) => a.place - b.place).map(({ id }) => id);
    const plan = `plan ${++this.#plans}`;
    const { initialMembers: least = 0, defects } = this.#world.options;
    const { operator = (record) => record } = defects;
    return (found) => {
      const to = membersAfter(found, { ids, least, dice: roll });
      if (!found.change) return operator(startChange(found, { plan, to, lost: [] }));
      if (found.change.isPaused) return setPaused(found, false);
      return roll < 0.6 ? cancelChange(found) : setPaused(found, true);
    };
  }
}

/**
 * Replaces one member, or picks a random member set of the minimum size or more. `ids` lists all replicas in random
 * order.
 */
function membersAfter(
  { members }: TopologyRecord,
  { ids, least, dice: roll }: { ids: readonly string[]; least: number; dice: number },
): readonly Member[] {
  const isMember = (id: string): boolean => members.some((member) => member.id === id);
  const newcomer = ids.find((id) => !isMember(id));
  const leaver = members.find(({ id }) => id === ids.find(isMember));
  if (roll < 0.4 && newcomer !== undefined && leaver) {
    const others = members.filter((member) => member !== leaver);
    return [...others, { id: newcomer, seat: seatOf(leaver) }];
  }
  const count = least + Math.floor(((roll * 7) % 1) * (ids.length - least + 1));
  const chosen = ids.slice(0, count);
  const staying = members.filter(({ id }) => chosen.includes(id));
  const coming = chosen
    .filter((id) => !isMember(id))
    .map((id): Member => ({ id, seat: freeSeat(id, staying) }));
  return [...staying, ...coming];
}
