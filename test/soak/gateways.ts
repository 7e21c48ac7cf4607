import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { runProgram, type RunningProgram } from '../support/process.ts';
import { fileURLToPath } from 'node:url';
import { regionAt, type Layout } from './layout.ts';
import type { Defect } from './options.ts';
import { ReplicaProxies } from './replica-proxies.ts';
import { addRepairs, repairsIn, type Repairs } from './repairs.ts';

export const tenant = 'soak';
/** API key with the OPERATOR role. Clients are anonymous. */
export const operatorKey = 'a5'.repeat(32);
const secretHash = createHash('sha256').update(operatorKey).digest('hex');
export const requestMs = 1_500;
const readyMs = 180_000;

interface GatewayOptions {
  readonly directory: string;
  readonly defect: Defect | undefined;
}

/** The modules that break a gateway for a control. */
const defectModules: Readonly<Record<Defect, readonly string[]>> = {
  mover: ['broken-mover.ts'],
  regions: ['broken-regions.ts'],
  rules: [],
};

/** A gateway process that can be killed and restarted on the same port. */
export class GatewayProcess {
  readonly name: string;
  readonly port: number;
  readonly region: string | undefined;
  readonly paths: ReplicaProxies;
  readonly #preloads: readonly string[];
  readonly #configFile: string;
  readonly #clockFile: string;
  #program: RunningProgram | undefined;
  #output = '';
  /** Totals from earlier processes. */
  #repairs: Repairs = {};

  constructor(
    name: string,
    args: Pick<GatewayProcess, 'port' | 'region' | 'paths'> & GatewayOptions,
  ) {
    this.name = name;
    this.port = args.port;
    this.region = args.region;
    this.paths = args.paths;
    this.#preloads = ['skewed-clock.ts', ...(args.defect ? defectModules[args.defect] : [])].map(
      (file) => `--import=${fileURLToPath(new URL(file, import.meta.url))}`,
    );
    this.#configFile = join(args.directory, `${name}.json`);
    this.#clockFile = join(args.directory, `${name}.clock`);
    this.configure(this.paths.replicas.length);
    this.setClock(0);
  }

  /** Writes a configuration with the first `replicas` replicas. A running gateway reloads it. */
  configure(replicas: number): void {
    const config = JSON.stringify(configOf(this, this.paths.replicas.slice(0, replicas)));
    writeFileSync(this.#configFile, config, { mode: 0o600 });
  }

  /** Sets the offset of the gateway's wall clock. */
  setClock(offMs: number): void {
    writeFileSync(this.#clockFile, String(offMs));
  }

  async start(): Promise<void> {
    const args = ['serve', '--config', this.#configFile];
    const env = { NODE_OPTIONS: this.#preloads.join(' '), QUORATE_SOAK_CLOCK: this.#clockFile };
    // After Ctrl-C, the checks still read the final state through the gateways.
    this.#program = runProgram('src/main.ts', args, env, { detached: true });
    const untilMs = performance.now() + readyMs;
    while (!(await this.#isReady())) {
      if (this.#program.child.exitCode !== null || performance.now() > untilMs) {
        throw new Error(`${this.name} did not become ready:\n${this.said()}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  /** Sends SIGKILL. */
  async kill(): Promise<void> {
    this.#repairs = await this.repairs();
    this.#program?.child.kill('SIGKILL');
    await this.#program?.ended;
    this.#output += this.#program?.output() ?? '';
  }

  async stop(): Promise<void> {
    this.#program?.child.kill('SIGTERM');
    await this.#program?.ended;
    await this.paths.close();
  }

  /** Returns repair counts, summed across restarts. */
  async repairs(): Promise<Repairs> {
    const text = await fetch(`http://127.0.0.1:${this.port}/metrics`)
      .then((answer) => answer.text())
      .catch(() => '');
    return addRepairs(this.#repairs, repairsIn(text));
  }

  async #isReady(): Promise<boolean> {
    const answer = await fetch(`http://127.0.0.1:${this.port}/readyz`).catch(() => undefined);
    await answer?.body?.cancel();
    return answer?.ok ?? false;
  }

  /** Returns the log output, across restarts. */
  said(): string {
    return this.#output + (this.#program?.output() ?? '');
  }
}

/** Creates gateways that share databases and signing keys. */
export async function prepareGateways(
  count: number,
  args: { replicas: readonly LocalReplica[]; layout: Layout } & GatewayOptions,
): Promise<readonly GatewayProcess[]> {
  const ports = await findFreePorts(Array.from({ length: count }, () => undefined));
  return Promise.all(
    ports.map(async (port, at) => {
      const region = regionAt(args.layout, at);
      const paths = await ReplicaProxies.open(args.replicas, region);
      return new GatewayProcess(`gateway-${at + 1}`, { ...args, port, region, paths });
    }),
  );
}

function configOf({ port, region }: GatewayProcess, replicas: readonly LocalReplica[]): object {
  return {
    region,
    replicas: replicas.map((replica) => ({
      id: replica.id,
      url: replica.url,
      region: replica.region,
    })),
    signingKeys: ['the key that all gateways of this soak share'],
    listen: { port, host: '127.0.0.1' },
    timeouts: { requestMs },
    logLevel: 'info',
    auth: {
      anonymousTenant: tenant,
      apiKeys: [{ tenant: 'operators', secretHash, role: 'OPERATOR' }],
    },
  };
}
