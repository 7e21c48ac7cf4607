import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { compileCache } from './jest/compile-cache.js';

/** A script from this repository running in a child process. */
export interface RunningProgram {
  readonly child: ChildProcess;
  /** Returns stdout and stderr, interleaved. */
  output(): string;
  /** Resolves when the output matches. Rejects if the program exits first or the wait times out. */
  waitForOutput(pattern: RegExp, withinMs?: number): Promise<RegExpExecArray>;
  /** Resolves with the exit code, or the signal that ended it. */
  readonly ended: Promise<number | NodeJS.Signals>;
}

const top = new URL('../../', import.meta.url);

/**
 * Runs a script from the repository root with the caller's environment plus `env`. A `detached` one does not receive
 * the terminal's Ctrl-C, and exits when this process does.
 */
export function runProgram(
  path: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  { detached = false } = {},
): RunningProgram {
  const file = fileURLToPath(new URL(path, top));
  const preloads = detached
    ? [`--import=${new URL('exit-with-parent.ts', import.meta.url).href}`]
    : [];
  const child = spawn(process.execPath, [...preloads, file, ...args], {
    env: { ...withoutOurs(process.env), NODE_COMPILE_CACHE: compileCache, ...env },
    stdio: [detached ? 'pipe' : 'ignore', 'pipe', 'pipe'],
    detached,
  });
  return watchProgram(child, path);
}

/** Collects the output of a child process. `name` identifies it in error messages. */
export function watchProgram(child: ChildProcess, name: string): RunningProgram {
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const ended = new Promise<number | NodeJS.Signals>((done) => {
    child.on('close', (code, by) => done(code ?? by ?? 1));
  });
  let over = false;
  void ended.then(() => (over = true));
  const waitForOutput = async (pattern: RegExp, withinMs = 60_000): Promise<RegExpExecArray> => {
    const deadlineMs = performance.now() + withinMs;
    for (;;) {
      const found = pattern.exec(output);
      if (found !== null) return found;
      if (over || performance.now() > deadlineMs) {
        throw new Error(`${name} did not print ${String(pattern)}. Its output:\n${output}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  return { child, output: () => output, waitForOutput, ended };
}

/** Lists processes whose working directory is under `directory`, to find leaked databases. Linux only. */
export function processesIn(directory: string): readonly string[] {
  return readdirSync('/proc')
    .filter((entry) => /^\d+$/.test(entry))
    .filter((pid) => {
      try {
        return readlinkSync(`/proc/${pid}/cwd`).startsWith(directory);
      } catch {
        return false; // the process has exited
      }
    })
    .map((pid) => {
      try {
        return `${pid} ${readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')}`;
      } catch {
        return pid;
      }
    });
}

/** Removes Jest's options and the user's Quorate settings from the environment. */
function withoutOurs(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = Object.entries(env).filter(
    ([name]) => !/^(NODE_OPTIONS|PORT|HOST|QUORATE_.*|npm_.*|JEST_.*)$/.test(name),
  );
  return Object.fromEntries(kept);
}
