import type {
  ConsistencyOptions,
  OperationScope,
  Store,
} from '../../../../src/data/service/store.ts';
import type { Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import type { WriteRequest } from '../indexes/driver.ts';
import type { IndexFaults } from '../indexes/faults.ts';
import { SimulatedDriver } from '../indexes/simulated-driver.ts';
import { caller } from '../writer.ts';

/** The keyspace in which puts are transactions. */
export const ledger = 'ledger';
/** Holds the second key of each transaction. */
export const journal = 'journal';

/** Sends all of a client's requests to the gateway at one index. */
export class PinnedDriver extends SimulatedDriver {
  readonly #world: World;
  readonly #place: number;
  #query: { readonly gateway: Gateway; readonly scope: OperationScope } | undefined;

  constructor(world: World, faults: IndexFaults, place: number) {
    super(world, faults);
    this.#world = world;
    this.#place = place;
  }

  /** Runs requests as the fields of one GraphQL query, which share a `ReadHorizon`. */
  async asOneQuery(fields: () => Promise<void>): Promise<void> {
    const { gateway } = this.route();
    const startMs = gateway.process.clock.monotonicMs();
    this.#query = { gateway, scope: { horizon: { startMs, sinceMs: startMs } } };
    await fields();
    this.#query = undefined;
  }

  protected override route() {
    return this.#query ?? { gateway: this.#world.gateways[this.#place]! };
  }

  protected override apply(store: Store, request: WriteRequest, options: ConsistencyOptions) {
    const { keyspace, key, change, ttlSeconds, idempotencyKey } = request;
    if (keyspace !== ledger || change.kind !== 'put') return super.apply(store, request, options);
    const value = JSON.stringify(change.document);
    const writes = [
      { kind: 'put', keyspace, key, value, ttlSeconds },
      { kind: 'put', keyspace: journal, key, value },
    ] as const;
    return store.transact(caller, { writes, checks: [], idempotencyKey }, options);
  }
}
