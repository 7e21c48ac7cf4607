import type { QuorateTriggers } from '../../../../src/api/graphql/extensions/triggers.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import { visibleVersions } from '../../../../src/replication/causality/cell.ts';
import { modelNames, server } from '../../checkers/application/history.ts';
import { deleted, findMissedStates, stateOf } from '../../checkers/application/triggers.ts';
import type { TriggerCall } from '../../checkers/application/triggers.ts';
import { countPath } from '../../paths.ts';
import type { Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import type { Application } from './application.ts';
import { exportPage, fromEntry } from './documents.ts';
import { tenant } from './simulated-driver.ts';

export const allModels = [...modelNames, 'Card', 'Mark'];

/** The shares of the calls. A slow one can outlast the time for which it counts as running. */
const [failingShare, slowShare, maxSlowMs] = [0.15, 0.05, 2_500];
/** Later attempts succeed, because their backoff would make a run long. */
const maxFailingAttempts = 2;
const [auditEveryMs, auditWithinMs] = [1_000, 40_000];

const triggersByWorld = new WeakMap<World, Triggers>();

export function triggersOf(world: World): Triggers {
  if (!triggersByWorld.has(world)) triggersByWorld.set(world, new Triggers(world));
  return triggersByWorld.get(world)!;
}

/** Unreliable handlers for every model, which record their calls. */
export class Triggers {
  /** In the order of their starts. */
  readonly calls: TriggerCall[] = [];
  /** The calls that have not returned, each with a test of whether it was aborted or killed. */
  readonly #unfinished = new Map<TriggerCall, () => boolean>();
  readonly #world: World;
  readonly #random: Random;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.randomFor('triggers');
  }

  /** The index of the gateway that has made the last call, or -1 if it has been killed since. */
  get leader(): number {
    return this.#world.gateways.findIndex(({ name }) => name === this.calls.at(-1)?.gateway);
  }

  handlersAt(gateway: Gateway): QuorateTriggers {
    return Object.fromEntries(allModels.map((model) => [model, this.#handler(model, gateway)]));
  }

  /** Waits until the last state of every record has reached its trigger. Call it while no fault is active. */
  async audit(app: Application): Promise<void> {
    const { schedule, problems } = this.#world;
    const untilMs = schedule.nowMs + auditWithinMs;
    let missed = ['the audit of the triggers cannot read the records'];
    for (; schedule.nowMs < untilMs; await this.#world.sleep(auditEveryMs)) {
      const states = await this.#readStates(app);
      if (states) missed = findMissedStates(this.calls, states);
      if (missed.length === 0) return;
    }
    problems.push(...missed);
  }

  #handler(model: string, { name: gateway, process }: Gateway) {
    return async ({ id, record }, { idempotencyKey, attempt, signal }): Promise<void> => {
      const [name, state] = [`${model} ${id}`, stateOf(model, record)];
      const running = [...this.#unfinished].flatMap(([call, hasEnded]) => (hasEnded() ? [] : call));
      const call = { name, state, idempotencyKey, gateway, running, isDone: false };
      this.#unfinished.set(call, () => signal.aborted || !process.alive);
      if (gateway !== (this.calls.at(-1)?.gateway ?? gateway)) countPath('trigger takeover');
      this.calls.push(call);
      this.#world.note(`${gateway} calls the trigger of ${name}, attempt ${attempt}: ${state}`);
      const isSlow = this.#random.next() < slowShare;
      const fails = this.#random.next() < failingShare && attempt <= maxFailingAttempts;
      countPath(fails ? 'trigger failure' : 'trigger call');
      await process.clock.sleep(this.#random.next() * (isSlow ? maxSlowMs : 10));
      this.#unfinished.delete(call);
      if (fails) throw new Error('the handler fails');
      call.isDone = true;
    };
  }

  /** Returns undefined if a read fails. */
  async #readStates({ client }: Application): Promise<Map<string, string> | undefined> {
    const states = new Map(this.#storedNames().map((name) => [name, deleted]));
    for (const model of allModels)
      for (let after, hasMore = true; hasMore;) {
        const variables = { model, level: 'ALL', after };
        const { data } = await client.send({ user: server, document: exportPage, variables });
        if (!data) return undefined;
        for (const node of data.result.nodes)
          states.set(`${model} ${node.key}`, stateOf(model, fromEntry(node)));
        ({ endCursor: after, hasNextPage: hasMore } = data.result.pageInfo);
      }
    return states;
  }

  /** Includes the deleted records, which no query lists. */
  #storedNames(): string[] {
    return this.#world.servers.flatMap(({ replica }) =>
      [...replica.snapshot()].flatMap(([path, { cell }]) => {
        const [owner, model = '', key] = path.split('\0');
        const isRecord = owner === tenant && allModels.includes(model);
        return isRecord && visibleVersions(cell).length > 0 ? `${model} ${key}` : [];
      }),
    );
  }
}
