import type { Connection, Row } from '../connection.ts';
import { isRetryable } from '../faults.ts';
import type { Pending } from './call-kind.ts';

const attemptsMax = 3;

/** Sends the calls of a batch, and again where Postgres has ended their statement for a deadlock. */
export async function runBatch(
  connection: Connection,
  kind: Pending['kind'],
  calls: readonly unknown[],
): Promise<readonly Row[]> {
  const shortcut = calls.length === 1 && kind.shortcut?.suits(calls[0]) ? kind.shortcut : undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      const values = kind.values(calls, connection);
      const rows = shortcut ? await connection.run(shortcut.statement, values.map(onlyIn)) : [];
      return rows.length > 0 ? rows : await connection.run(kind.statement, values);
    } catch (error) {
      if (!isRetryable(error) || attempt === attemptsMax) throw error;
    }
  }
}

function onlyIn(column: unknown): unknown {
  return Array.isArray(column) ? column[0] : column;
}
