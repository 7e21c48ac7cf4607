import { spawn } from 'node:child_process';
import {
  closeSync,
  fstatSync,
  openSync,
  readFileSync,
  readSync,
  realpathSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../base/runtime/clock.ts';
import { ClusterError } from './cluster.ts';
import { explainPostgresFailure } from './explain.ts';
import { openDirectoryHandle, postgresEnvironment } from './directory-handle.ts';
import { childrenOf, findProcess, sendSignal, hasWorkingDirectory } from './process-table.ts';
import type { UnprivilegedUser } from './unprivileged-user.ts';

export interface PostmasterOptions {
  readonly id: string;
  readonly directory: string;
  readonly logFile: string;
  readonly program: string;
  readonly user: UnprivilegedUser | undefined;
  readonly settings: Readonly<Record<string, string>>;
  readonly clock: Clock;
  /** Called when the database exits unexpectedly. */
  readonly onLost: (exitReason: string) => void;
}

export class PortInUseError extends ClusterError {}

const startTimeoutMs = 60_000; // Crash recovery may replay up to max_wal_size.
const fastShutdownMs = 10_000;
const immediateShutdownMs = 5_000;
const pollMs = 15;

/**
 * One Postgres server process and its children.
 *
 * It runs in its own process group, so Ctrl-C reaches only the gateway, which drains first and then stops the
 * databases.
 */
export class Postmaster {
  readonly #options: PostmasterOptions;
  #pid: number | undefined;
  /** True whenever an exit is expected. */
  #isStopping = true;

  constructor(options: PostmasterOptions) {
    this.#options = options;
  }

  /** Starts the server on `port` and resolves when it accepts connections. */
  async start(port: number): Promise<void> {
    const { clock, id, logFile } = this.#options;
    const deadlineMs = clock.monotonicMs() + startTimeoutMs;
    for (;;) {
      const { failureLog } = await this.#tryStart(port, deadlineMs);
      if (failureLog === undefined) return;
      if (failureLog.includes('Address already in use')) {
        throw new PortInUseError(`Cannot start ${id}: port ${port} is already in use.`);
      }
      // After the postmaster is killed, its backends take a moment to exit.
      const hasLeftovers = /pre-existing shared memory block|lock file .* already exists/.test(
        failureLog,
      );
      if (!hasLeftovers || clock.monotonicMs() > deadlineMs - startTimeoutMs + fastShutdownMs) {
        throw new ClusterError(explainPostgresFailure(failureLog, { id, logFile }));
      }
      await clock.sleep(200);
    }
  }

  /**
   * Stops a Postgres that a previous run left in this directory, for example after `kill -9`. Returns whether there was
   * one.
   *
   * Restarting it as our own child applies the current settings and lets us detect its exit.
   */
  async replaceOrphan(): Promise<boolean> {
    const pid = readPidFile(this.#options.directory)?.pid;
    if (pid === undefined) return false;
    if (Number.isNaN(pid)) {
      // A power failure left the file empty, which would keep Postgres from starting.
      rmSync(join(this.#options.directory, 'postmaster.pid'));
      return false;
    }
    if (!hasWorkingDirectory(pid, realpathSync(this.#options.directory))) {
      // The PID was reused by another process, which would keep Postgres from starting.
      if (findProcess(pid) !== undefined) rmSync(join(this.#options.directory, 'postmaster.pid'));
      return false;
    }
    this.#pid = pid;
    await this.stop();
    return true;
  }

  /** Shuts down with a checkpoint, escalating on timeout. Resolves when every process has exited. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const pid = this.#pid;
    if (pid === undefined) return;
    const pids = [pid, ...childrenOf(pid).map((child) => child.pid)];
    for (const processId of pids) sendSignal(processId, 'SIGCONT'); // A frozen process cannot exit.
    sendSignal(pid, 'SIGINT'); // Fast shutdown.
    if (!(await this.#waitForExit([pid], fastShutdownMs))) {
      sendSignal(pid, 'SIGQUIT'); // Immediate shutdown; the next start recovers.
      if (!(await this.#waitForExit([pid], immediateShutdownMs)))
        for (const processId of pids) sendSignal(processId, 'SIGKILL');
    }
    if (!(await this.#waitForExit(pids, immediateShutdownMs))) {
      for (const processId of pids)
        if (this.#isOwnProcess(processId)) sendSignal(processId, 'SIGKILL');
    }
    this.#pid = undefined;
  }

  /** Sends SIGKILL to the postmaster only, as the OOM killer would. Its backends then exit by themselves. */
  async kill(): Promise<void> {
    this.#isStopping = true;
    const pid = this.#pid;
    if (pid === undefined) return;
    const pids = childrenOf(pid).map((child) => child.pid);
    sendSignal(pid, 'SIGKILL');
    for (const processId of pids) sendSignal(processId, 'SIGCONT');
    if (!(await this.#waitForExit([pid, ...pids], immediateShutdownMs))) {
      for (const processId of pids)
        if (this.#isOwnProcess(processId)) sendSignal(processId, 'SIGKILL');
    }
    this.#pid = undefined;
  }

  freeze(): void {
    const pid = this.#pid;
    if (pid === undefined) return;
    sendSignal(pid, 'SIGSTOP'); // First, so that it stops forking.
    for (const child of childrenOf(pid)) sendSignal(child.pid, 'SIGSTOP');
  }

  thaw(): void {
    const pid = this.#pid;
    if (pid === undefined) return;
    for (const child of childrenOf(pid)) sendSignal(child.pid, 'SIGCONT');
    sendSignal(pid, 'SIGCONT');
  }

  /** Signals an immediate shutdown, without a checkpoint and without waiting. */
  abandon(): void {
    this.#isStopping = true;
    if (this.#pid !== undefined) sendSignal(this.#pid, 'SIGQUIT');
  }

  async #tryStart(port: number, deadlineMs: number): Promise<{ failureLog?: string }> {
    const { clock, directory, logFile, onLost } = this.#options;
    const log = openSync(logFile, 'a+', 0o600);
    const logStart = fstatSync(log).size;
    const ended: { exitReason?: string } = {};
    try {
      const child = this.#spawn(port, log);
      this.#pid = child.pid;
      this.#isStopping = false;
      const end = (exitReason: string): void => {
        ended.exitReason = exitReason;
        if (this.#pid !== child.pid || this.#isStopping) return;
        this.#pid = undefined;
        onLost(exitReason);
      };
      child.on('error', (error) => end(error.message));
      // An exit before the server is ready is a failed start, so it must not call `onLost`.
      let running = false;
      child.on('exit', (code, exitSignal) => {
        if (!running) this.#isStopping = true;
        end(exitSignal ?? `exit code ${String(code)}`);
      });
      while (ended.exitReason === undefined) {
        const file = readPidFile(directory);
        if (file?.pid === child.pid && file?.status === 'ready') {
          running = true;
          return {};
        }
        if (clock.monotonicMs() > deadlineMs) {
          await this.stop();
          return { failureLog: `FATAL: not ready after ${startTimeoutMs / 1000} s` };
        }
        await clock.sleep(pollMs);
      }
      this.#pid = undefined;
      const output = tail(log, logStart);
      return { failureLog: output.trim() === '' ? `FATAL: ${ended.exitReason}` : output };
    } finally {
      closeSync(log);
    }
  }

  #spawn(port: number, log: number): ReturnType<typeof spawn> {
    const { program, directory, user, settings } = this.#options;
    const handle = openDirectoryHandle(directory, user);
    const flags = Object.entries({ ...settings, port: String(port) }).flatMap(([name, value]) => {
      return ['-c', `${name}=${value}`];
    });
    try {
      return spawn(program, ['-D', handle.path, ...flags], {
        ...user,
        cwd: directory,
        env: postgresEnvironment,
        stdio: ['ignore', log, log, ...handle.stdio],
        detached: true,
      });
    } finally {
      handle.release();
    }
  }

  #isOwnProcess(pid: number): boolean {
    return hasWorkingDirectory(pid, realpathSync(this.#options.directory));
  }

  async #waitForExit(pids: readonly number[], timeoutMs: number): Promise<boolean> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (pids.some((pid) => findProcess(pid) !== undefined)) {
      if (clock.monotonicMs() > deadlineMs) return false;
      await clock.sleep(pollMs);
    }
    return true;
  }
}

/** Line 1 holds the PID and line 8 the status (LOCK_FILE_LINE_* in the Postgres source). */
function readPidFile(directory: string): { pid: number; status: string } | undefined {
  try {
    const lines = readFileSync(join(directory, 'postmaster.pid'), 'utf8').split('\n');
    return { pid: Number.parseInt(lines[0] ?? '', 10), status: lines[7]?.trim() ?? '' };
  } catch {
    return undefined;
  }
}

function tail(file: number, from: number): string {
  const length = Math.min(fstatSync(file).size - from, 65_536);
  const buffer = Buffer.alloc(Math.max(length, 0));
  readSync(file, buffer, 0, buffer.length, from);
  return buffer.toString();
}
