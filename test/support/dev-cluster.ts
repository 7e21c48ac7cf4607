import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDataDirectory } from './data-directory.ts';
import { runProgram } from './process.ts';
import { generousTimeouts } from './timeouts.ts';

/** Runs `quorate dev` on a free port, with its data in a temporary directory. */
export async function startDevCluster(options = []) {
  const directory = makeDataDirectory('quorate-dev-');
  const [data, config] = [join(directory, 'data'), join(directory, 'timeouts.json')];
  writeFileSync(config, JSON.stringify({ timeouts: generousTimeouts }));
  const args = ['dev', '--port', '0', '--data-dir', data, '--config', config, ...options];
  const program = runProgram('src/main.ts', args);
  const [, origin] = await program.waitForOutput(/Quorate is ready at (\S+)/, 120_000);
  return {
    origin,
    directory,
    data,
    output: () => program.output(),
    async kill(replica) {
      const pid = parseInt(readFileSync(join(data, replica, 'postmaster.pid'), 'utf8'));
      process.kill(pid, 'SIGKILL');
      await program.waitForOutput(new RegExp(`Postgres for ${replica} exited`));
    },
    async stop() {
      program.child.kill();
      await program.ended;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
