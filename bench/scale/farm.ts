import { createHash, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { queryOnce } from '../../test/support/query-once.ts';
import { secretAt } from '../harness/load.ts';
import { postJson } from '../harness/post.ts';
import { startPostgres } from '../harness/postgres.ts';
import { startServer } from '../harness/process.ts';
import { Tap } from './tap.ts';

export interface FarmOptions {
  readonly directory: string;
  /** The installed checkout whose gateways run. */
  readonly checkout: string;
  readonly tenants: number;
  /** How many replicas it starts with. */
  readonly replicas: number;
  /** Further settings of the gateways. */
  readonly settings?: object;
}

export const gatewayCount = 3;
const maxAttempts = 60;
/** Longer than the balancer's pause between two moves, and than the first checks of new indexes take. */
const settledMs = 80_000;

/** Three gateways over many replicas, which are the databases of one Postgres server. Tenant 0 is the operator. */
export class Farm {
  readonly tap: Tap;
  readonly origins: string[] = [];
  readonly pids: number[] = [];
  readonly replicas: string[] = [];
  readonly #options: FarmOptions;
  readonly #url: URL;
  readonly #ports: number[] = [];

  private constructor(options: FarmOptions, url: URL) {
    this.#options = options;
    this.#url = url;
    this.tap = new Tap(Number(url.port));
  }

  /** Starts only the first gateway, which leaves more CPU for storing the data. Everything ends with this process. */
  static async start(options: FarmOptions): Promise<Farm> {
    const settings = { max_connections: '1500', fsync: 'off', shared_buffers: '512MB' };
    const { urls } = await startPostgres(join(options.directory, 'data'), 1, settings);
    const farm = new Farm(options, new URL(urls[0]));
    for (let index = 0; index < gatewayCount; index += 1)
      farm.#ports.push(await farm.tap.listen(index));
    await farm.#addDatabases(options.replicas);
    await farm.startGateways(1);
    return farm;
  }

  /** Starts gateways until `count` run. */
  async startGateways(count: number): Promise<void> {
    const main = join(this.#options.checkout, 'src/main.ts');
    while (this.origins.length < count) {
      const serve = [main, 'serve', '--config', this.#fileOf(this.origins.length)];
      const command = [process.execPath, ...serve] as const;
      const { captured, pid } = await startServer(command, { ready: /ready at (http:\S+)/ });
      this.origins.push(captured);
      this.pids.push(pid);
    }
  }

  /** Sends a request, and repeats it after an error. Returns the value of its only root field. */
  async ask(tenant: number, query: string, variables = {}, { gateway = 0, isCached = false } = {}) {
    const headers = {
      authorization: `Bearer ${secretAt(tenant)}`,
      ...(!isCached && { 'cache-control': 'no-cache' }),
    };
    for (let attempt = 1; ; attempt += 1) {
      const text = await postJson(
        `${this.origins[gateway]}/graphql`,
        { query, variables },
        headers,
      );
      const { data, errors } = JSON.parse(text);
      if (!errors) return Object.values(data)[0];
      if (attempt === maxAttempts) throw new Error(`${query}: ${text.slice(0, 500)}`);
      await sleep(1_000);
    }
  }

  /** Adds replicas until there are `count`, and waits until the data has moved and the balancer has finished. */
  async growTo(count: number): Promise<void> {
    const add = await this.#addDatabases(count);
    if (add.length > 0) {
      const plan = 'query ($add: [ID!]) { topologyPlan(add: $add) { id } }';
      const { id } = await this.ask(0, plan, { add });
      await this.ask(0, 'mutation ($id: ID!) { commitTopology(plan: $id) { stage } }', { id });
    }
    await this.#waitUntilSettled();
  }

  async #waitUntilSettled(): Promise<void> {
    let [lastEpoch, sinceMs] = [0, performance.now()];
    while (performance.now() - sinceMs < settledMs) {
      const { epoch } = await this.ask(0, '{ cluster { epoch } }');
      if (epoch !== lastEpoch || (await this.ask(0, '{ topologyChange { stage } }')))
        [lastEpoch, sinceMs] = [epoch, performance.now()];
      await sleep(1_000);
    }
  }

  /** Returns the bytes of the tenants' keys and values on each replica. */
  async sizes(): Promise<readonly number[]> {
    const sql = `select coalesce(sum(length(key) + length(siblings)), 0)::int as bytes from cells
      where tenant <> '$system' and digest <> 0`;
    const sizes: number[] = [];
    for (const id of this.replicas) sizes.push((await queryOnce(this.urlOf(id), sql))[0].bytes);
    return sizes;
  }

  async #addDatabases(count: number): Promise<readonly string[]> {
    const known = this.replicas.length;
    while (this.replicas.length < count) {
      const id = `replica_${this.replicas.length + 1}`;
      await queryOnce(this.#url.href, `create database ${id}`);
      this.replicas.push(id);
    }
    this.#ports.forEach((port, index) =>
      writeFileSync(this.#fileOf(index), JSON.stringify(this.#config(port))),
    );
    return this.replicas.slice(known);
  }

  readonly #signingKey = randomUUID();

  #config(port: number): object {
    const apiKeys = Array.from({ length: this.#options.tenants + 1 }, (_, tenant) => ({
      tenant: `tenant-${tenant}`,
      secretHash: createHash('sha256').update(secretAt(tenant)).digest('hex'),
      role: tenant === 0 ? 'OPERATOR' : 'ADMIN',
    }));
    return {
      replicas: this.replicas.map((id) => ({ id, url: this.urlOf(id, port) })),
      signingKeys: [this.#signingKey],
      listen: { port: 0, host: '127.0.0.1' },
      logLevel: 'warn',
      auth: { apiKeys },
      timeouts: { connectMs: 20_000 },
      // The records are few, so ranges must split early.
      topology: { share: 1, ranges: { splitMegabytes: 1 } },
      ...this.#options.settings,
    };
  }

  #fileOf(gateway: number): string {
    return join(this.#options.directory, `gateway-${gateway}.json`);
  }

  urlOf(database: string, port = Number(this.#url.port)): string {
    return Object.assign(new URL(this.#url), { port, pathname: database }).href;
  }
}
