import { spawn } from 'node:child_process';
import { Socket } from 'node:net';

/**
 * Waits for standard input: a line cancels it, and the end of input means that the parent has exited. It checks each
 * process's working directory, because a stale PID file may name an unrelated process.
 */
const script = `
  read -r line && exit
  for file in "$0"/*/postmaster.pid; do
    pid=$(head -n 1 "$file")
    if [ -d /proc/self ] && [ ! "/proc/$pid/cwd" -ef "\${file%/*}" ]; then continue; fi
    kill -QUIT "$pid" || continue
    for attempt in 1 2 3 4 5; do [ -e "$file" ] && sleep 1; done
  done
  if [ "$1" = remove ]; then rm -rf "$0"; fi`;

/**
 * Stops the databases in `directory` when this process exits for any reason, and then removes the directory if it is
 * temporary. The databases are in their own process groups, so they would survive Ctrl-C or a killed test runner. A
 * separate process does this, because a library must not install signal handlers.
 */
export function startWatchdog(
  directory: string,
  { isTemporary }: { readonly isTemporary: boolean },
): { cancel(): void } {
  const shell = spawn('/bin/sh', ['-c', script, directory, isTemporary ? 'remove' : 'keep'], {
    cwd: '/',
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  const { stdin } = shell;
  // Without a shell, only the cleanup after a crash is lost.
  shell.on('error', () => undefined);
  stdin.on('error', () => undefined);
  shell.unref();
  if (stdin instanceof Socket) stdin.unref();
  return { cancel: () => void stdin.end('\n') };
}
