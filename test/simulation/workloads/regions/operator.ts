import { StoreError } from '../../../../src/base/errors.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { TopologyAdministration } from '../../../../src/data/topology/administration.ts';
import { GatewayKilled } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { caller } from '../writer.ts';

interface MemberChange {
  readonly add: readonly string[];
  readonly remove: readonly string[];
}

/** After this time, the operator starts no further change. */
const limitMs = 25_000;

/** Simulates an operator who changes a keyspace's regions through the product's own API, at any gateway. */
export class Operator {
  /** The number of changes that a gateway has accepted. */
  started = 0;
  readonly #world: World;
  readonly #keyspace: string;
  readonly #random: Random;
  readonly #untilMs: number;

  constructor(world: World, keyspace: string) {
    this.#world = world;
    this.#keyspace = keyspace;
    this.#random = world.randomFor('operator');
    this.#untilMs = world.schedule.nowMs + limitMs;
  }

  /** Adds the region's replicas to the cluster, and then gives it copies. */
  async addRegion(region: string, others: readonly string[]): Promise<void> {
    await this.#changeMembers({ add: this.#replicasIn(region), remove: [] });
    await this.setCopies([...others, region]);
  }

  async removeRegion(region: string, others: readonly string[]): Promise<void> {
    await this.setCopies(others);
    await this.#changeMembers({ add: [], remove: this.#replicasIn(region) });
  }

  /** Gives each of these regions a random number of copies, and all others none. */
  setCopies(names: readonly string[], mayCancel = false): Promise<void> {
    const regions = names.map((region) => ({
      region,
      copies: 1 + Math.floor(this.#random.next() * this.#replicasIn(region).length),
    }));
    const start = (admin: TopologyAdministration) =>
      admin.setCopies(caller.tenant, this.#keyspace, { regions });
    return this.#change(JSON.stringify(regions), start, mayCancel && this.#random.next() < 0.3);
  }

  #changeMembers(members: MemberChange): Promise<void> {
    return this.#change(JSON.stringify(members), async (admin) => {
      // An earlier commit may have succeeded without a response.
      if (this.#hasFinished(members)) return;
      const { id } = await admin.plan({ ...members, replace: [], acceptLoss: false });
      await admin.commit(id);
    });
  }

  #hasFinished({ add, remove }: MemberChange): boolean {
    return this.#world.gateways.some(({ assembled }) => {
      const { epoch, members, move } = assembled.cluster.topology;
      const isMember = (id: string): boolean => members.some((member) => member.id === id);
      return epoch > 1 && !move && add.every(isMember) && !remove.some(isMember);
    });
  }

  /** Repeats a request until it is accepted, and then waits until the change has finished. */
  async #change(
    name: string,
    start: (admin: TopologyAdministration) => Promise<unknown>,
    cancels = false,
  ): Promise<void> {
    this.#world.note(`the operator asks for ${name}`);
    if (!(await this.#until((admin) => start(admin).then(() => true)))) return;
    this.started += 1;
    if (cancels) {
      await this.#world.sleep(this.#random.next() * 2_000);
      await this.#request((admin) => admin.cancel().then(() => true));
    }
    await this.#until(async (admin) => (await admin.change()) === undefined);
  }

  async #until(request: (admin: TopologyAdministration) => Promise<boolean>): Promise<boolean> {
    while (this.#world.schedule.nowMs < this.#untilMs) {
      if (await this.#request(request)) return true;
      await this.#world.sleep(700);
    }
    return false;
  }

  async #request(request: (admin: TopologyAdministration) => Promise<boolean>): Promise<boolean> {
    const { gateways } = this.#world;
    const gateway = gateways[Math.floor(this.#random.next() * gateways.length)]!;
    try {
      return await gateway.ask(() => request(gateway.assembled.topology!.administration!));
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof GatewayKilled)) throw error;
      this.#world.note(`the operator's request at ${gateway.name} fails: ${error.message}`);
      return false;
    }
  }

  #replicasIn(region: string): readonly string[] {
    return this.#world.servers.flatMap(({ id, replica }) => (replica.region === region ? id : []));
  }
}
