import { execFile, spawn } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { promisify } from 'node:util';
import { compileCache } from './jest/compile-cache.js';
import { watchProgram } from './process.ts';

/** Runs commands as a user would, in a project outside the checkout. */

export const installTimeoutMs = 400_000;

/** Variables that child processes must not inherit: those of the running npm and Jest, and gateway settings. */
const notForOthers =
  /^(npm_(?!config_)|npm_config_(local_|global_)?prefix$|npm_config_(loglevel|json)$|NODE_(ENV|OPTIONS|PATH)$|JEST_|QUORATE_|PORT$|HOST$)/;

/** Returns the caller's environment, including registry and certificate settings, with this Node.js first on PATH. */
export function shell(): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !notForOthers.test(name));
  return {
    ...Object.fromEntries(own),
    PATH: [dirname(process.execPath), process.env['PATH']].join(delimiter),
    NODE_COMPILE_CACHE: compileCache,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_fund: 'false',
    npm_config_update_notifier: 'false',
  };
}

/** Resolves with the command's standard output. */
export async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
  const options = { cwd, env: shell(), timeout: installTimeoutMs };
  return (await promisify(execFile)(command, args, options)).stdout;
}

/** Starts a command in its own process group. `stop` signals that group, and resolves with the exit code. */
export function startInProject(cwd: string, [command, ...args]: string[], env = {}) {
  const child = spawn(command, args, { cwd, env: { ...shell(), ...env }, detached: true });
  const program = watchProgram(child, command);
  const stop = (signal = 'SIGTERM') => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(-child.pid, signal);
    return program.ended;
  };
  return { ...program, stop };
}

/** Checks that the npm registry is reachable, and prints a notice if it is not. */
export async function hasRegistry(cwd: string): Promise<boolean> {
  const once = ['--prefer-offline=false', '--prefer-online', '--fetch-retries=0'];
  try {
    await run(cwd, 'npm', 'view', 'graphql', 'version', ...once, '--fetch-timeout=10000');
    return true;
  } catch (error) {
    const [reason] = /(?<=npm error ).*/.exec(String(error)) ?? [String(error)];
    process.stderr.write(
      `The npm registry cannot be reached (${reason}): installing the package is not tested.\n`,
    );
    return false;
  }
}
