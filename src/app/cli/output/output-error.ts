/**
 * Reports a failed write to standard output and returns the exit code. A closed pipe (`quorate range demo | head`)
 * counts as success; any other error, such as a full disk, does not.
 */
export function handleOutputError(
  { code, message }: NodeJS.ErrnoException,
  printErr: (text: string) => void,
): number {
  if (code === 'EPIPE') return 0;
  printErr(`quorate: Failed to write the output, so it is incomplete: ${message}\n`);
  return 1;
}
