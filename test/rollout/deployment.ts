import { createHash } from 'node:crypto';
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { levelOfSession } from '../../src/replication/replica/postgres/gateway-names.ts';
import { operatorKey } from '../soak/gateways.ts';
import { queryOnce } from '../support/cluster.ts';
import { runProgram, type RunningProgram } from '../support/process.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

export interface Database {
  readonly id: string;
  readonly url: string;
  readonly region?: string;
}

export interface Gateway {
  readonly name: string;
  readonly port: number;
  readonly program: RunningProgram;
  /** Rewrites the configuration file, which a running gateway reloads. */
  configure(settings: object): void;
  isReady(): Promise<boolean>;
  stop(): Promise<void>;
}

export interface CommandResult {
  readonly code: number | string;
  readonly output: string;
}

const startupMs = 120_000;

/** Runs the gateways and commands of any release against one set of databases. */
export class Deployment {
  readonly replicas: readonly Database[];
  readonly #directory: string;
  readonly #programs: RunningProgram[] = [];

  constructor(directory: string, replicas: readonly Database[]) {
    this.#directory = mkdtempSync(join(directory, 'deployment-'));
    this.replicas = replicas;
  }

  /** Starts a gateway without waiting for it. */
  async launch(name: string, release: string, settings: object = {}): Promise<Gateway> {
    const [port] = await findFreePorts([undefined]);
    const configure = (more: object) =>
      this.#configure(name, { listen: { port, host: '127.0.0.1' }, ...more });
    const program = this.#run(release, ['serve', '--config', configure(settings)]);
    return {
      ...{ name, port, program, configure },
      async isReady() {
        const response = await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => undefined);
        await response?.body?.cancel();
        return response?.ok ?? false;
      },
      async stop() {
        program.child.kill('SIGTERM');
        await program.ended;
      },
    };
  }

  async serve(name: string, release: string, settings: object = {}): Promise<Gateway> {
    const gateway = await this.launch(name, release, settings);
    await gateway.program.waitForOutput(/ready at/, startupMs);
    await eventually(async () => {
      if (!(await gateway.isReady()))
        throw new Error(`The ${name} gateway is not ready:\n${gateway.program.output()}`);
    });
    return gateway;
  }

  /** Runs a command that connects to the databases, such as `backup`. */
  async command(release: string, args: string[], settings: object = {}): Promise<CommandResult> {
    const config = this.#configure('command', settings);
    const timeout = args[0] === 'migrate' ? [] : ['--timeout-ms', '20000'];
    const program = this.#run(release, [...args, '--config', config, ...timeout]);
    return { code: await program.ended, output: program.output() };
  }

  /** Returns the gateway levels of the open sessions, on all databases. */
  async connectedLevels(): Promise<readonly number[]> {
    const sql = 'select application_name from pg_stat_activity where datname = current_database()';
    const rows = await Promise.all(this.replicas.map(({ url }) => queryOnce(url, sql)));
    return rows.flat().flatMap((row) => levelOfSession(row['application_name']) ?? []);
  }

  /** Signals every program before it first waits, so an exit handler can call it too. */
  async close(): Promise<void> {
    for (const { child } of this.#programs) child.kill('SIGKILL');
    await Promise.all(this.#programs.map(({ ended }) => ended));
  }

  #run(release: string, args: readonly string[]): RunningProgram {
    const program = runProgram(join(release, 'src/main.ts'), args);
    this.#programs.push(program);
    return program;
  }

  /** The defaults use only settings that every release knows. */
  #configure(name: string, settings: object): string {
    const file = join(this.#directory, `${name}.json`);
    const secretHash = createHash('sha256').update(operatorKey).digest('hex');
    const config = {
      replicas: this.replicas,
      partitions: 16,
      signingKeys: ['the key that old and new gateways share'],
      timeouts: { ...generousTimeouts, requestMs: 10_000 },
      logLevel: 'warn',
      auth: { apiKeys: [{ tenant: 'operators', role: 'OPERATOR', secretHash }] },
      ...settings,
    };
    writeFileSync(`${file}.tmp`, JSON.stringify(config), { mode: 0o600 });
    renameSync(`${file}.tmp`, file);
    return file;
  }
}
