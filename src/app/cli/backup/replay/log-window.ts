import type { LogRow, LogScanner, LogWindow } from '../../../../replication/replica/log-scanner.ts';
import { ReplicaError } from '../../../../replication/replica/replica.ts';

export const gapReasons = {
  trimmed: 'its change log was trimmed past the base',
  incarnation: 'it was replaced, restored or upgraded after the base',
} as const;

/** Passes the rows of a window to `onRow`. Returns why the replica could not supply all, or undefined if it did. */
export async function readWindow(
  source: LogScanner,
  window: LogWindow,
  onRow: (row: LogRow) => void = () => undefined,
): Promise<string | undefined> {
  try {
    const gap = await source.scan(window, onRow);
    return gap && gapReasons[gap];
  } catch (error) {
    if (error instanceof ReplicaError) return `it is unavailable: ${error.message}`;
    throw error;
  }
}
