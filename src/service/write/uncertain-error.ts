import { uncertainDocumentName, uncertainName } from '../../causality/write-id.ts';
import { StoreError } from '../../errors.ts';
import { policies } from '../policies.ts';
import type { PreparedWrite } from './prepared-write.ts';

/**
 * Rethrows `error`. For an uncertain write, adds advice to the message and the attempt's time to the write ID, which
 * `resolveWrite` needs. An LWW write ID already contains its stamp.
 */
export function throwWithWriteId(
  { change, startedUs, keyspace, plan }: PreparedWrite,
  error: unknown,
): never {
  if (!(error instanceof StoreError)) throw error;
  const { writeId: originalId } = error.details;
  if (typeof originalId !== 'string') throw error;
  const fail = (writeId: string, advice: string): never => {
    throw new StoreError(error.code, `${error.message.replace(/\.$/, '')}. ${advice}`, {
      ...error.details,
      writeId,
    });
  };
  if (policies[keyspace.conflicts].merges) {
    const untilUs = startedUs + Math.ceil((plan.deadlineMs - plan.startMs) * 1_000);
    const advice =
      'Retry the write if it has an idempotencyKey; otherwise its outcome is unknown until all replicas are reachable.';
    return fail(uncertainDocumentName(originalId, untilUs), advice);
  }
  const writeId =
    originalId === change.writeId ? uncertainName(originalId, { atUs: startedUs }) : originalId;
  return fail(writeId, 'Call resolveWrite(keyspace, key, writeId) to determine the outcome.');
}
