import { spawn, type ChildProcess } from 'node:child_process';

/** A server running in a child process. */
export interface Server {
  readonly pid: number;
  /** The text captured by the `ready` pattern. */
  readonly captured: string;
  /** Returns the end of what the server has printed since it was ready. */
  readonly output: () => string;
  stop(): Promise<void>;
}

export async function startServer(
  command: readonly [string, ...string[]],
  options: { readonly ready: RegExp; readonly env?: Readonly<Record<string, string>> },
): Promise<Server> {
  const [program, ...args] = command;
  const env = { ...process.env, NODE_ENV: 'production', ...options.env };
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  const captured = await readiness(child, options.ready);
  let printed = '';
  child.stdout.on(
    'data',
    (chunk: Buffer) => (printed = (printed + chunk.toString()).slice(-20_000)),
  );
  const gone = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return {
    pid: child.pid ?? 0,
    captured,
    output: () => printed,
    async stop() {
      process.off('exit', kill);
      child.kill('SIGTERM');
      const late = setTimeout(kill, 20_000);
      await gone;
      clearTimeout(late);
    },
  };
}

function readiness(child: ChildProcess, ready: RegExp): Promise<string> {
  return new Promise((resolve, reject) => {
    let printed = '';
    const late = setTimeout(() => {
      child.kill('SIGKILL');
      reject(new Error(`the server was not ready within a minute:\n${printed}`));
    }, 60_000);
    const look = (chunk: Buffer): void => {
      printed = (printed + chunk.toString()).slice(-20_000);
      const match = ready.exec(printed);
      if (!match) return;
      clearTimeout(late);
      resolve(match[1] ?? '');
    };
    child.stdout?.on('data', look);
    child.stderr?.on('data', look);
    child.once('error', reject);
    child.once('exit', (code) => {
      clearTimeout(late);
      reject(new Error(`the server exited with code ${code} before it was ready:\n${printed}`));
    });
  });
}
