import type { Clock } from '../../../base/runtime/clock.ts';
import type { StoredKeyspace } from '../index-store.ts';
import { connect } from './connection/connection.ts';
import { toReplicaError } from './connection/errors.ts';
import { deleteKeyspaceHints } from './statements/hint-statements.ts';
import { deleteKeyspaceCatalog, deleteKeyspaceRows } from './statements/statements.ts';

const rowsPerStatement = 1_000;

/** Implements `CellStore.deleteKeyspace`. It opens its own connection, because it can take long. */
export async function deleteKeyspace(
  { tenant, storageName }: StoredKeyspace,
  options: { url: string; clock: Clock; connectMs: number; deadlineMs: number },
): Promise<void> {
  const { url, clock, connectMs, deadlineMs } = options;
  const connection = await connect({
    url,
    clock,
    connectMs,
    lane: 'write',
    onLost: () => undefined,
  });
  const cancel = clock.after(deadlineMs - clock.monotonicMs(), () => connection.destroy());
  try {
    for (const step of [deleteKeyspaceHints, deleteKeyspaceRows]) {
      for (let deleted = 1; deleted > 0;) {
        const rows = await connection.run(step, [tenant, storageName, rowsPerStatement]);
        deleted = Number(rows[0]?.[0]);
      }
    }
    await connection.run(deleteKeyspaceCatalog, [tenant, storageName]);
  } catch (error) {
    throw toReplicaError(error, true);
  } finally {
    cancel();
    await connection.close().catch(() => undefined);
  }
}
