import { StoreError } from '../../../base/errors.ts';
import type { Keyspace } from './keyspace.ts';

const retryAfterMs = 2_000;

export function keyspaceNotFound(name: string): StoreError {
  const message = `Keyspace "${name}" does not exist.`;
  return new StoreError('KEYSPACE_NOT_FOUND', message, { keyspace: name });
}

export function directoryTimeout(name: string): StoreError {
  const message = `Timed out reading the definition of keyspace "${name}". Retry the request.`;
  return new StoreError('READ_TIMEOUT', message, { keyspace: name });
}

/**
 * Throws KEYSPACE_RESTORING while a restore is filling the keyspace. Reads would miss keys, and writes would count as
 * newer than the values in the backup.
 */
export function checkOpen(keyspace: Keyspace): Keyspace {
  if (!keyspace.isBeingRestored) return keyspace;
  const { name } = keyspace;
  throw new StoreError(
    'KEYSPACE_RESTORING',
    `Keyspace "${name}" is being restored from a backup. Retry when the restore has finished.`,
    { keyspace: name, retryAfterMs },
  );
}
