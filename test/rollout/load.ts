import { setTimeout as sleep } from 'node:timers/promises';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import { createTenant, request } from './api.ts';
import { checkCounter, checkNothingLost } from './checks.ts';
import type { Gateway } from './deployment.ts';

/** The pause between a writer's requests, which leaves CPU time for the rest of the rollout. */
const pauseMs = 100;
/** The number of writes that share a list, before the next list starts. */
const listLength = 40;

/** Returns false if the write was certainly not applied. */
type Write = (gateway: Gateway, id: string) => Promise<boolean>;

/** The outcomes of one kind of write. */
interface Ledger {
  readonly acknowledged: string[];
  unknown: number;
}

/** Writes continuously through each gateway that was added, and remembers what was acknowledged. */
export class Load {
  readonly #apiKey: string;
  readonly #writes: Readonly<Record<string, Write>>;
  readonly #ledgers = new Map<string, Ledger>();
  readonly #writers = new Map<Gateway, { stop: AbortController; done: Promise<void> }>();
  readonly #errors: string[] = [];
  /** Acknowledged writes, by gateway name. */
  readonly counts = new Map<string, number>();
  #sent = 0;

  static async create(gateway: Gateway, level: number): Promise<Load> {
    const merges = level >= featureLevels.keyspaceModes;
    const apiKey = await createTenant(gateway, 'load', [
      'name: "siblings"',
      'name: "newest", conflicts: LAST_WRITE_WINS',
      'name: "lists"',
      'name: "counters"',
      ...(merges ? ['name: "merged", conflicts: MERGE', 'name: "led", replication: LEADER'] : []),
    ]);
    return new Load(apiKey, merges);
  }

  private constructor(apiKey: string, hasModes: boolean) {
    this.#apiKey = apiKey;
    this.#writes = {
      siblings: (gateway, id) => this.#put(gateway, 'siblings', { key: id, value: [id] }),
      newest: (gateway, id) => this.#put(gateway, 'newest', { key: id, value: [id] }),
      lists: (gateway, id) => this.#append(gateway, id),
      counters: (gateway) => this.#compareAndSet(gateway, 'counters'),
      ...(hasModes && {
        merged: (gateway) => this.#increment(gateway),
        led: (gateway) => this.#compareAndSet(gateway, 'led'),
      }),
    };
    for (const name of Object.keys(this.#writes))
      this.#ledgers.set(name, { acknowledged: [], unknown: 0 });
  }

  add(gateway: Gateway): void {
    const stop = new AbortController();
    this.#writers.set(gateway, { stop, done: this.#write(gateway, stop.signal) });
  }

  /** Waits for the gateway's requests in flight, as a load balancer does. Default: all gateways. */
  async drain(gateways = [...this.#writers.keys()]): Promise<void> {
    for (const gateway of gateways) {
      this.#writers.get(gateway)?.stop.abort();
      await this.#writers.get(gateway)?.done;
    }
  }

  /** Failed requests, other than lost races for a key. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  /** Compares the stored data with the ledgers. Call it after `drain`. */
  async verify(gateway: Gateway): Promise<readonly string[]> {
    const violations: string[] = [];
    for (const [name, { acknowledged, unknown }] of this.#ledgers) {
      const values = await this.#readAll(gateway, name);
      const found = ['counters', 'merged', 'led'].includes(name)
        ? checkCounter({ acknowledged: acknowledged.length, unknown }, values[0]?.n)
        : checkNothingLost(acknowledged, values.flat());
      violations.push(...found.map((violation) => `${name}: ${violation}`));
    }
    return violations;
  }

  async #write(gateway: Gateway, signal: AbortSignal): Promise<void> {
    for (;;)
      for (const [name, ledger] of this.#ledgers) {
        if (signal.aborted) return;
        const id = `${gateway.name}-${(this.#sent += 1)}`;
        const isApplied = await this.#writes[name](gateway, id).catch((error) => {
          if (error.outcome !== 'NONE') ledger.unknown += 1;
          if (error.code !== 'CONTENDED') this.#errors.push(`${name} ${id}: ${error.message}`);
          return false;
        });
        if (isApplied) {
          ledger.acknowledged.push(id);
          this.counts.set(gateway.name, (this.counts.get(gateway.name) ?? 0) + 1);
        }
        await sleep(pauseMs);
      }
  }

  async #put(gateway: Gateway, keyspace: string, variables: object): Promise<boolean> {
    const mutation = `mutation ($key: String!, $value: JSON!, $context: CausalContext) {
      put(keyspace: "${keyspace}", key: $key, value: $value, context: $context) { writeId }
    }`;
    await request(gateway, this.#apiKey, mutation, variables);
    return true;
  }

  async #get(gateway: Gateway, keyspace: string, key: string) {
    const query = `{ get(keyspace: "${keyspace}", key: "${key}") { entry { current { value context siblings { value } } } } }`;
    return (await request(gateway, this.#apiKey, query)).entry.current;
  }

  /** All gateways append to the same list. A context that covers too much would drop another writer's element. */
  async #append(gateway: Gateway, id: string): Promise<boolean> {
    const key = `list-${Math.floor(this.#ledgers.get('lists')!.acknowledged.length / listLength)}`;
    const { context, siblings } = await this.#get(gateway, 'lists', key);
    const value = [...new Set([...siblings.flatMap((sibling) => sibling.value), id])];
    await sleep(pauseMs * 3); // Leaves time for a concurrent write.
    return this.#put(gateway, 'lists', { key, value, context });
  }

  async #compareAndSet(gateway: Gateway, keyspace: string): Promise<boolean> {
    const n = (await this.#get(gateway, keyspace, 'counter')).value?.n ?? 0;
    const expect = n === 0 ? 'absent: true' : `value: { n: ${n} }`;
    const mutation = `mutation { compareAndSet(keyspace: "${keyspace}", key: "counter", expect: { ${expect} }, value: { n: ${n + 1} }) { applied } }`;
    return (await request(gateway, this.#apiKey, mutation)).applied;
  }

  async #increment(gateway: Gateway): Promise<boolean> {
    const mutation =
      'mutation { increment(keyspace: "merged", key: "counter", path: "/n", by: 1) { writeId } }';
    await request(gateway, this.#apiKey, mutation);
    return true;
  }

  /** Returns the values of all siblings of all keys. */
  async #readAll(gateway: Gateway, keyspace: string) {
    const query = `query ($after: Cursor) { range(keyspace: "${keyspace}", first: 100, after: $after) {
      nodes { current { siblings { value } } } pageInfo { hasNextPage endCursor }
    } }`;
    const values = [];
    for (let after = null; ;) {
      const { nodes, pageInfo } = await request(gateway, this.#apiKey, query, { after });
      values.push(...nodes.flatMap(({ current }) => current.siblings.map(({ value }) => value)));
      if (!pageInfo.hasNextPage) return values;
      after = pageInfo.endCursor;
    }
  }
}
