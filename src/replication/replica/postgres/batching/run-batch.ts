import type { Connection, Row } from '../connection/connection.ts';
import { isRetryable } from '../connection/errors.ts';
import type { OnRow } from '../connection/prepared.ts';
import type { PendingCall } from './call-kind.ts';

const maxAttempts = 3;

/** Runs a batch, retrying if Postgres aborts it for a deadlock or a serialization failure. */
export async function runBatch(
  connection: Connection,
  kind: PendingCall['kind'],
  calls: readonly unknown[],
  onRow?: OnRow,
): Promise<readonly Row[]> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const values = kind.values(calls, connection);
      return await (kind.single && calls.length === 1
        ? connection.run(kind.single, values.flat(), onRow)
        : connection.run(kind.statement, values, onRow));
    } catch (error) {
      if (!isRetryable(error) || attempt === maxAttempts) throw error;
    }
  }
}
