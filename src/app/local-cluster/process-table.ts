import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

export interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  /** Distinguishes processes that had the same PID at different times. */
  readonly startedAt: string;
}

/** Returns the process with this PID, or undefined if there is none or it is a zombie. */
export function findProcess(pid: number): ProcessInfo | undefined {
  if (!Number.isSafeInteger(pid) || pid <= 0) return undefined;
  return process.platform === 'linux' ? fromProc(pid) : fromPs(['-p', String(pid)])[0];
}

export function childrenOf(pid: number): readonly ProcessInfo[] {
  return allProcesses().filter(({ parent }) => parent === pid);
}

/**
 * Reports whether the process runs in `directory`, as every Postgres process does in its data directory. A PID file
 * alone proves nothing, because PIDs are reused after a reboot.
 */
export function hasWorkingDirectory(pid: number, directory: string): boolean {
  if (findProcess(pid) === undefined) return false;
  try {
    if (process.platform === 'linux') return readlinkSync(`/proc/${pid}/cwd`) === directory;
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8' }).includes(
      directory,
    );
  } catch {
    return false; // Another user's process, so we did not start it.
  }
}

/** Returns false if the signal could not be sent, usually because the process has exited. */
export function sendSignal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
}

function allProcesses(): readonly ProcessInfo[] {
  if (process.platform !== 'linux') return fromPs(['-A']);
  return readdirSync('/proc')
    .filter((entry) => /^\d+$/.test(entry))
    .map((entry) => fromProc(Number(entry)))
    .filter((info) => info !== undefined);
}

/** Reads /proc directly, because small container images have no `ps`. */
function fromProc(pid: number): ProcessInfo | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The command name is in parentheses and may itself contain spaces and parentheses.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state, parent] = fields;
    const startedAt = fields[19];
    if (state === undefined || startedAt === undefined || 'ZX'.includes(state)) return undefined;
    return { pid, parent: Number(parent), startedAt };
  } catch {
    return undefined;
  }
}

function fromPs(selector: readonly string[]): readonly ProcessInfo[] {
  try {
    const options = [...selector, '-o', 'pid=,ppid=,stat=,lstart='];
    const lines = execFileSync('ps', options, { encoding: 'utf8' }).trim().split('\n');
    return lines
      .map((line) => line.trim().split(/\s+/))
      .filter(([, , state]) => state !== undefined && !state.startsWith('Z'))
      .map(([pid, parent, , ...start]) => {
        return { pid: Number(pid), parent: Number(parent), startedAt: start.join(' ') };
      });
  } catch {
    return [];
  }
}
