import { badInput, StoreError } from '../../../base/errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';

/** Rewords an error from the commit round, which names a system keyspace that users do not know. */
export function commitError(error: unknown): unknown {
  if (!(error instanceof StoreError)) return error;
  const message =
    error.outcome === 'UNKNOWN'
      ? 'The transaction may or may not have been applied: too few replicas acknowledged its commit in time.'
      : 'Cannot commit the transaction: too few of the replicas that store its record responded in time. Nothing was written; retry it.';
  return new StoreError(error.code, message, error.details);
}

/** The error of the read would say that nothing was written. */
export function unreadableResultError(error: unknown, writeId: string): unknown {
  if (!(error instanceof StoreError)) return error;
  const message =
    'An earlier request applied this transaction, but its keys could not be read in time.';
  return new StoreError('WRITE_UNCERTAIN', message, { writeId });
}

/** `action` completes the sentence "Cannot …". */
export function ordinaryWritesError(keyspace: Keyspace, action: string): StoreError {
  const { name, conflicts, minimumWriteLevel } = keyspace;
  const reason = policies[conflicts].consensus
    ? `allows writes at ${minimumWriteLevel}, which would ignore a transaction's locks. Run: quorate keyspace update ${name} --minimum-write-level LINEARIZABLE`
    : `uses ${conflicts}, which does not support consensus. Move the data to a keyspace with conflicts: SIBLINGS or MERGE, and minimumWriteLevel: LINEARIZABLE.`;
  return badInput(`Cannot ${action}: keyspace "${name}" ${reason}`, 'keyspace', { value: name });
}
