import { hash } from 'node:crypto';
import { openSchemas } from '../../../src/app/assembly/schemas.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { decodeKeyspaceRecord } from '../../../src/data/metadata/keyspaces/keyspace-record.ts';
import { connect } from '../../graphql/models/push/support.ts';
import { checkPushes, schemaOf, type ModelState, type PushHistory } from '../checkers/pushes.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import { GatewayKilled, type Gateway } from '../world/gateway.ts';
import type { World } from '../world/world.ts';

/** Pushes schemas through the gateways of a world, and records what becomes of the keyspaces. */
export class Pusher {
  readonly history: PushHistory = { states: [], pushes: [] };
  readonly #world: World;
  readonly #connections = new Map<Gateway, ReturnType<typeof connect>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Pushes the first schema. Call it before faults start. */
  async begin(): Promise<void> {
    for (const gateway of this.#world.gateways) this.at(gateway);
    await this.push(this.#world.gateways[0]!, 1);
    await this.at(this.#world.gateways[0]!).put('Board', 'b', { email: 'e' });
    const names = new Set(['Board', 'Task']);
    const observe = () => {
      this.history.states.push(
        Object.fromEntries([...names].map((name) => [name, this.#held(name)])),
      );
    };
    observe();
    this.#world.onStored = ({ storageName, key }) => {
      if (storageName !== 'keyspaces') return;
      if (key.startsWith('t/')) names.add(key.slice(2));
      observe();
    };
  }

  /** Returns a gateway's API, and starts its background work if it is new. */
  at(gateway: Gateway): ReturnType<typeof connect> {
    const known = this.#connections.get(gateway);
    if (known) return known;
    const connection = connect(gateway.assembled);
    connection.schemas.startFinishing();
    connection.audit.start();
    this.#connections.set(gateway, connection);
    return connection;
  }

  async push(gateway: Gateway, user: number): Promise<void> {
    const { schedule } = this.#world;
    const push = { user, startMs: schedule.nowMs, endMs: Infinity, outcome: 'UNKNOWN' };
    this.history.pushes.push(push);
    try {
      await gateway.ask(() => this.at(gateway).push(schemaOf(user), { force: true }));
      push.outcome = 'OK';
    } catch (error) {
      if (error instanceof StoreError && error.code !== 'BAD_USER_INPUT')
        push.outcome = error.outcome ?? 'UNKNOWN';
      else if (!(error instanceof GatewayKilled)) throw error;
    }
    push.endMs = schedule.nowMs;
    this.#world.note(`push of schema ${user} at ${gateway.name}: ${push.outcome}`);
  }

  /** Waits until no push is unfinished, and reads the result. */
  async settle(gateway: Gateway): Promise<void> {
    const { unfinished } = openSchemas(gateway.assembled);
    const { schemas, audited } = this.at(gateway);
    for (let second = 0; second < 150 && (await unfinished.list()).length > 0; second += 1)
      await this.#world.sleep(1_000);
    const { sdl, compiled } = (await schemas.reload('t'))!;
    const users = this.history.pushes.map(({ user }) => user);
    const hashes = (await audited()).map(({ target }) => target['sha256']);
    this.history.final = {
      user: users.find((user) => schemaOf(user) === sdl)!,
      note: compiled.models.find(({ name }) => name.startsWith('Note'))?.name,
      audited: users.filter((user) => hashes.includes(hash('sha256', schemaOf(user)))),
    };
  }

  /** Returns the newest version of a keyspace that a majority has reached. */
  #held(name: string): ModelState | undefined {
    const [, record] = this.#world.servers
      .map(({ replica }) => replica.snapshot().get(`$system\0keyspaces\0t/${name}`))
      .map((stored) => stored && decodeKeyspaceRecord(stored.cell))
      .map((found) => ({ version: found?.version ?? 0, found }))
      .sort((a, b) => a.version - b.version)
      .map(({ found }) => found);
    if (!record || record.dropped) return undefined;
    const { rules = [], model } = record.settings;
    const users = rules.flatMap(({ when = '' }) => {
      const named = new Set([...when.matchAll(/'u(\d+)'/g)].map(([, user]) => Number(user)));
      return named.size === 1 ? [...named] : [];
    });
    const ready = record.catalog?.indexes.filter(({ isReady }) => isReady) ?? [];
    return { users, hasModel: model !== undefined, unique: ready.map((index) => index.name) };
  }
}

const pushers = new WeakMap<World, Pusher>();

/** Three administrators push one schema after another while gateways die. */
export const pushes: Scenario = {
  name: 'pushes',
  guarantee: 'A schema push is finished or undone, and never allows more than its schemas do',
  checker: "linked rules are one schema's, @unique holds, and the keyspaces end as published",
  setting: { weather: { ...defaultSetting.weather, loss: 0.01, nearMs: 8, farMs: 60 } },
  faults: { crash: 1, freeze: 1, isolate: 1, gatewayCrash: 4, everyMs: 1_000, lastMs: 900 },
  async setup(world) {
    const pusher = new Pusher(world);
    pushers.set(world, pusher);
    await pusher.begin();
  },
  clients(world) {
    const random = world.randomFor('pushes');
    let user = 1;
    const administer = async () => {
      for (let done = 0; done < 7 && world.admit(); done += 1) {
        await world.sleep(random.next() * 2_500);
        const gateway = world.gateways[Math.floor(random.next() * world.gateways.length)]!;
        await pushers.get(world)!.push(gateway, (user += 1));
      }
    };
    return Promise.all([administer(), administer(), administer()]);
  },
  afterwards: (world) => pushers.get(world)!.settle(world.gateways[0]!),
  check: (world) => checkPushes(pushers.get(world)!.history),
};
