import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import type { Random } from '../../src/base/runtime/random.ts';
import { pause } from './client.ts';
import type { Fault } from './faults.ts';
import { operatorKey, type GatewayProcess } from './gateways.ts';
import { RequestRejected, type GraphQLClient } from './graphql-client.ts';
import { groupNames, groups, type GroupName } from './groups.ts';
import { baseCopies, type Layout } from './layout.ts';
import { MoverKiller } from './mover-killer.ts';
import type { KillLock } from './kill-lock.ts';
import type { Activity } from './part.ts';

export interface MovesDeps {
  readonly replicas: readonly LocalReplica[];
  readonly layout: Layout;
  readonly gateways: readonly GatewayProcess[];
  readonly http: GraphQLClient;
  readonly random: Random;
  readonly say: (line: string) => void;
  readonly turn: KillLock;
  /** Whether to kill the mover during each change. */
  readonly kills: boolean;
}

interface Change {
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
  readonly replace?: readonly { readonly old: string; readonly new: string }[];
}

/** Time limit for a change. Each concurrent fault delays it, and a replaced disk adds a minute. */
const endsWithinMs = 480_000;
const copiedEachRound = 3;
const pollIntervalMs = 250;

/** Runs topology changes one after another, concurrently with clients and other faults. */
export class Moves {
  readonly #deps: MovesDeps;
  #members: readonly string[];
  /** Number of keyspaces whose replication factor has been changed. */
  #copied = 0;
  #membershipChanges = 0;
  readonly #deaths = new MoverKiller();

  constructor(deps: MovesDeps) {
    this.#deps = deps;
    this.#members = deps.replicas.slice(0, deps.layout.members).map(({ id }) => id);
  }

  /** The current members, or the target members during a move. */
  get members(): readonly string[] {
    return this.#members;
  }

  /** Number of mover kills at each step. */
  get deaths(): ReadonlyMap<string, number> {
    return this.#deaths.hits;
  }

  get activity(): Activity {
    return new Map([
      ['membership changes', this.#membershipChanges],
      ['keyspaces whose copies were raised and lowered', this.#copied],
      ['mover kills', [...this.deaths.values()].reduce((sum, kills) => sum + kills, 0)],
    ]);
  }

  /** Adds all replicas, raises and lowers some replication factors, then makes random changes until the round ends. */
  async run(
    faults: Fault[],
    { tick, isOver }: { tick: () => number; isOver: () => boolean },
  ): Promise<void> {
    const free = this.#deps.replicas
      .map(({ id }) => id)
      .filter((id) => !this.#members.includes(id));
    await this.#apply({ add: free }, { faults, tick });
    for (let index = 0; index < copiedEachRound && this.#deps.kills && !isOver(); index += 1) {
      const name = groupNames[this.#copied++ % groupNames.length]!;
      for (const copies of [this.#members.length, this.#deps.layout.members])
        await this.#copy({ name, copies }, { faults, tick });
    }
    while (!isOver()) await this.#apply(this.#randomChange(), { faults, tick });
  }

  /** Shrinks the cluster to the replication factor, after the faults have ended. */
  async settle(faults: Fault[], { tick }: { tick: () => number }): Promise<void> {
    const tooMany = this.#pools().flatMap(({ members }) => members.slice(baseCopies));
    if (tooMany.length > 0) await this.#apply({ remove: tooMany }, { faults, tick });
  }

  /** Returns the members and spares of each region, or of the whole cluster if it has no regions. */
  #pools(): readonly { members: readonly string[]; free: readonly string[] }[] {
    return [...Map.groupBy(this.#deps.replicas, ({ region }) => region).values()].map((pool) => {
      const ids = pool.map(({ id }) => id);
      return {
        members: this.#members.filter((id) => ids.includes(id)),
        free: ids.filter((id) => !this.#members.includes(id)),
      };
    });
  }

  /** Picks a random change within one region. Without regions, some replace two replicas at once, which is a majority of three. */
  #randomChange(): Change {
    const { random } = this.#deps;
    const pool = this.#pick(this.#pools());
    const [members, free] = [this.#shuffled(pool.members), this.#shuffled(pool.free)];
    const many = 1 + Math.floor(random.next() * 2);
    const [coming, roll] = [free.slice(0, many), random.next()];
    const spare = members.length - baseCopies;
    if (coming.length === 0 || (spare > 0 && roll < 0.5))
      return { remove: members.slice(0, Math.min(many, spare)) };
    if (spare === 0 && roll < 0.4) return { add: coming };
    return { replace: coming.map((id, at) => ({ old: members[at]!, new: id })) };
  }

  async #apply(
    change: Change,
    { faults, tick }: { faults: Fault[]; tick: () => number },
  ): Promise<void> {
    const { gateways, random, say, turn, kills } = this.#deps;
    const { add = [], remove = [], replace = [] } = change;
    const target = [
      ...add.map((id) => `+${id}`),
      ...remove.map((id) => `-${id}`),
      ...replace.map((item) => `${item.old}=${item.new}`),
    ].join(' ');
    const plan = await this.#request<{ topologyPlan: { id: string } }>(
      'query ($add: [ID!], $remove: [ID!], $replace: [ReplacementInput!]) { topologyPlan(add: $add, remove: $remove, replace: $replace) { id } }',
      change,
    );
    const fault: Fault = { kind: 'topology', target, startNs: tick(), endNs: undefined };
    faults.push(fault);
    say(`move started: ${target}`);
    const leaving = [...remove, ...replace.map((item) => item.old)];
    const coming = [...add, ...replace.map((item) => item.new)];
    this.#members = [...this.#members.filter((id) => !leaving.includes(id)), ...coming];
    const isOver = { value: false };
    const deps = { gateways, coming, turn, say, isOver: () => isOver.value };
    const killing = kills ? this.#deaths.killOnce(deps) : undefined;
    await this.#request('mutation ($plan: ID!) { commitTopology(plan: $plan) { plan } }', {
      plan: plan.topologyPlan.id,
    });
    if (random.next() < 0.2) await this.#request('mutation { pauseTopology { plan } }', {});
    await pause(random.next() * 500);
    await this.#request('mutation { resumeTopology { plan } }', {});
    await this.#waitForMove(target);
    isOver.value = true;
    await killing;
    this.#membershipChanges += 1;
    fault.endNs = tick();
    say(`move finished: ${target}`);
  }

  async #copy(
    args: { name: GroupName; copies: number },
    { faults, tick }: { faults: Fault[]; tick: () => number },
  ): Promise<void> {
    const target = `${args.copies} copies of ${args.name}`;
    const fault: Fault = { kind: 'topology', target, startNs: tick(), endNs: undefined };
    faults.push(fault);
    const query =
      'mutation ($name: String!, $input: UpdateKeyspaceInput!) { updateKeyspace(name: $name, input: $input) { name } }';
    const { name, copies } = args;
    const { regions } = this.#deps.layout;
    const input =
      regions.length === 0 || 'ignoresRegions' in groups[name]
        ? { replicationFactor: copies }
        : { regions: regions.map((region) => ({ region, copies: copies / regions.length })) };
    await this.#request(query, { name, input }, { isOperator: false });
    await this.#waitForMove(target);
    fault.endNs = tick();
    this.#deps.say(`move finished: ${target}`);
  }

  async #waitForMove(target: string): Promise<void> {
    const untilMs = performance.now() + endsWithinMs;
    for (let waitsFor: string | null = null; performance.now() < untilMs;) {
      const { topologyChange } = await this.#request<{
        topologyChange: { waitsFor: string | null } | null;
      }>('{ topologyChange { waitsFor } }', {});
      if (!topologyChange) return;
      if (topologyChange.waitsFor !== null && topologyChange.waitsFor !== waitsFor)
        this.#deps.say(`move is waiting: ${topologyChange.waitsFor}`);
      ({ waitsFor } = topologyChange);
      await pause(pollIntervalMs);
    }
    throw new Error(`the move did not finish within ${endsWithinMs / 1_000} s: ${target}`);
  }

  /** Sends a request to random gateways until one succeeds. All of these requests are safe to repeat. */
  async #request<T>(query: string, variables: object, { isOperator = true } = {}): Promise<T> {
    const { gateways, http } = this.#deps;
    const untilMs = performance.now() + endsWithinMs;
    for (let refusal = ''; ;) {
      try {
        return (await http.run(
          this.#pick(gateways).port,
          query,
          variables,
          isOperator ? operatorKey : undefined,
        )) as T;
      } catch (error) {
        if (performance.now() > untilMs) throw error;
        // Rejections are temporary, for example while a replica is down or new.
        if (error instanceof RequestRejected && error.message !== refusal)
          this.#deps.say(`retrying: ${(refusal = error.message)}`);
        await pause(pollIntervalMs);
      }
    }
  }

  #shuffled<T>(all: readonly T[]): readonly T[] {
    const placed = all.map((item) => ({ one: item, place: this.#deps.random.next() }));
    return placed.sort((a, b) => a.place - b.place).map(({ one: item }) => item);
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#deps.random.next() * from.length)]!;
  }
}
