import type { Random } from '../../src/runtime/random.ts';
import type { TestCluster } from '../support/cluster.ts';
import { pause } from './client.ts';
import type { Fault } from './faults.ts';
import { operatorKey, type GatewayProcess } from './gateways.ts';
import { Refused, type GraphQLClient } from './graphql-client.ts';
import { groupNames } from './groups.ts';
import { MoverDeaths } from './mover-deaths.ts';
import type { Turn } from './turn.ts';

/** So many replicas hold the data when a round begins, and when it ends: then each of them holds every key. */
export const membersUsual = 3;

export interface MovesParts {
  readonly cluster: TestCluster;
  readonly gateways: readonly GatewayProcess[];
  readonly http: GraphQLClient;
  readonly random: Random;
  readonly say: (line: string) => void;
  readonly turn: Turn;
  /** Whether the gateway that moves the data is killed over each change. */
  readonly kills: boolean;
}

interface Change {
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
  readonly replace?: readonly { readonly old: string; readonly new: string }[];
}

/** Every fault that comes meanwhile holds it up, and after a disk was replaced that is for a minute. */
const endsWithinMs = 480_000;
const copiedEachRound = 3;
const lookEveryMs = 250;

/**
 * An operator who changes which replicas hold the data, one change after the other, while clients work and other faults
 * go on. The gateway that moves the data is killed over each change, at a step that it was not killed at yet.
 */
export class Moves {
  readonly #parts: MovesParts;
  #members: readonly string[];
  /** How many keyspaces have had their copies changed. */
  #copied = 0;
  readonly #deaths = new MoverDeaths();

  constructor(parts: MovesParts) {
    this.#parts = parts;
    this.#members = parts.cluster.replicas.slice(0, membersUsual).map(({ id }) => id);
  }

  /** Those that hold the data now; while it moves, those that will. */
  get members(): readonly string[] {
    return this.#members;
  }

  /** How often the gateway that moves the data was killed at each step of its work. */
  get deaths(): ReadonlyMap<string, number> {
    return this.#deaths.hits;
  }

  /** All replicas join, some keyspaces get a copy on each and lose it again, and then any change, for as long as clients work. */
  async run(
    faults: Fault[],
    { tick, isOver }: { tick: () => number; isOver: () => boolean },
  ): Promise<void> {
    const free = this.#parts.cluster.replicas
      .map(({ id }) => id)
      .filter((id) => !this.#members.includes(id));
    await this.#make({ add: free }, { faults, tick });
    for (let nth = 0; nth < copiedEachRound && this.#parts.kills && !isOver(); nth += 1) {
      const name = groupNames[this.#copied++ % groupNames.length]!;
      for (const copies of [this.#members.length, membersUsual])
        await this.#copy({ name, copies }, { faults, tick });
    }
    while (!isOver()) await this.#make(this.#something(), { faults, tick });
  }

  /** In calm weather: the data comes to lie on as many replicas as keys have copies. */
  async settle(faults: Fault[], { tick }: { tick: () => number }): Promise<void> {
    const tooMany = this.#members.slice(membersUsual);
    if (tooMany.length > 0) await this.#make({ remove: tooMany }, { faults, tick });
  }

  /** Two replicas change places with others at once now and then: of three, a majority is new then. */
  #something(): Change {
    const { random } = this.#parts;
    const members = this.#shuffled(this.#members);
    const ids = this.#parts.cluster.replicas.map(({ id }) => id);
    const free = this.#shuffled(ids.filter((id) => !members.includes(id)));
    const many = 1 + Math.floor(random.next() * 2);
    const [coming, dice] = [free.slice(0, many), random.next()];
    const spare = members.length - membersUsual;
    if (coming.length === 0 || (spare > 0 && dice < 0.5))
      return { remove: members.slice(0, Math.min(many, spare)) };
    if (spare === 0 && dice < 0.4) return { add: coming };
    return { replace: coming.map((id, at) => ({ old: members[at]!, new: id })) };
  }

  async #make(
    change: Change,
    { faults, tick }: { faults: Fault[]; tick: () => number },
  ): Promise<void> {
    const { gateways, random, say, turn, kills } = this.#parts;
    const { add = [], remove = [], replace = [] } = change;
    const target = [
      ...add.map((id) => `+${id}`),
      ...remove.map((id) => `-${id}`),
      ...replace.map((one) => `${one.old}=${one.new}`),
    ].join(' ');
    const plan = await this.#ask<{ topologyPlan: { id: string } }>(
      'query ($add: [ID!], $remove: [ID!], $replace: [ReplacementInput!]) { topologyPlan(add: $add, remove: $remove, replace: $replace) { id } }',
      change,
    );
    const fault: Fault = { kind: 'topology', target, startNs: tick(), endNs: undefined };
    faults.push(fault);
    say(`the data moves: ${target}`);
    const leaving = [...remove, ...replace.map((one) => one.old)];
    const coming = [...add, ...replace.map((one) => one.new)];
    this.#members = [...this.#members.filter((id) => !leaving.includes(id)), ...coming];
    const isOver = { value: false };
    const around = { gateways, coming, turn, say, isOver: () => isOver.value };
    const killing = kills ? this.#deaths.killOnce(around) : undefined;
    await this.#ask('mutation ($plan: ID!) { commitTopology(plan: $plan) { plan } }', {
      plan: plan.topologyPlan.id,
    });
    if (random.next() < 0.2) await this.#ask('mutation { pauseTopology { plan } }', {});
    await pause(random.next() * 500);
    await this.#ask('mutation { resumeTopology { plan } }', {});
    await this.#ended(target);
    isOver.value = true;
    await killing;
    fault.endNs = tick();
    say(`the data has moved: ${target}`);
  }

  async #copy(
    what: { name: string; copies: number },
    { faults, tick }: { faults: Fault[]; tick: () => number },
  ): Promise<void> {
    const target = `${what.copies} copies of ${what.name}`;
    const fault: Fault = { kind: 'topology', target, startNs: tick(), endNs: undefined };
    faults.push(fault);
    const query =
      'mutation ($name: String!, $copies: Int) { updateKeyspace(name: $name, input: { replicationFactor: $copies }) { name } }';
    await this.#ask(query, what, { isOperator: false });
    await this.#ended(target);
    fault.endNs = tick();
    this.#parts.say(`the data has moved: ${target}`);
  }

  async #ended(target: string): Promise<void> {
    const untilMs = performance.now() + endsWithinMs;
    for (let waitsFor: string | null = null; performance.now() < untilMs;) {
      const { topologyChange } = await this.#ask<{
        topologyChange: { waitsFor: string | null } | null;
      }>('{ topologyChange { waitsFor } }', {});
      if (!topologyChange) return;
      if (topologyChange.waitsFor !== null && topologyChange.waitsFor !== waitsFor)
        this.#parts.say(`the move waits: ${topologyChange.waitsFor}`);
      ({ waitsFor } = topologyChange);
      await pause(lookEveryMs);
    }
    throw new Error(`the data has not moved within ${endsWithinMs / 1_000} s: ${target}`);
  }

  /** At any gateway, until one answers: each of these may be asked again. */
  async #ask<T>(query: string, variables: object, { isOperator = true } = {}): Promise<T> {
    const { gateways, http } = this.#parts;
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
        // What stands against a change is over by itself: a replica that is away, or new.
        if (error instanceof Refused && error.message !== refusal)
          this.#parts.say(`not yet: ${(refusal = error.message)}`);
        await pause(lookEveryMs);
      }
    }
  }

  #shuffled<T>(all: readonly T[]): readonly T[] {
    const placed = all.map((one) => ({ one, place: this.#parts.random.next() }));
    return placed.sort((a, b) => a.place - b.place).map(({ one }) => one);
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#parts.random.next() * from.length)]!;
  }
}
