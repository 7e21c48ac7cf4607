import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigInput } from '../../src/base/config/config.ts';
import { makeDataDirectory } from './data-directory.ts';
import { addresses, type Edge } from './edge.ts';
import { runProgram, type RunningProgram } from './process.ts';
import { generousTimeouts } from './timeouts.ts';

/** A gateway running in a child process. */
export interface ServedGateway extends Edge {
  readonly program: RunningProgram;
}

/** Runs the `quorate` command in child processes. */
export class Quorate {
  readonly directory = makeDataDirectory('quorate-served-');
  readonly #running: RunningProgram[] = [];

  /** Writes a configuration file and returns its path. Timeouts that it omits are generous. */
  configure(name: string, config: ConfigInput): string {
    const file = join(this.directory, name);
    const timeouts = { ...generousTimeouts, ...config.timeouts };
    writeFileSync(file, JSON.stringify({ ...config, timeouts }));
    return file;
  }

  run(args: readonly string[], env: Readonly<Record<string, string>> = {}): RunningProgram {
    const program = runProgram('src/main.ts', args, env);
    this.#running.push(program);
    return program;
  }

  /** Starts a gateway and waits until it is ready. */
  async serve(file: string, more: readonly string[] = []): Promise<ServedGateway> {
    const program = this.run(['serve', '--config', file, ...more]);
    const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/);
    const close = async (): Promise<void> => {
      program.child.kill('SIGTERM');
      await program.ended;
    };
    return { ...addresses(Number(port)), program, close };
  }

  /** Kills the remaining processes. */
  async close(): Promise<void> {
    for (const { child, ended } of this.#running) {
      child.kill('SIGKILL');
      await ended;
    }
    rmSync(this.directory, { recursive: true, force: true });
  }
}
