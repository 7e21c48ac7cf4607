import { StoreError } from '../../../base/errors.ts';
import type { Keyspace } from './keyspace.ts';

/** Returns the version that clients see. It includes the generation, because a new keyspace counts from 1 again. */
export function publicVersion({ storageName, version = 0 }: Keyspace): string {
  const [, generation = '1'] = storageName.split('@');
  return `${generation}.${version}`;
}

/** Throws CONFLICT unless the keyspace has the expected version. */
export function checkExpectedVersion(keyspace: Keyspace, expected: string): void {
  if (publicVersion(keyspace) === expected) return;
  const message = `Keyspace "${keyspace.name}" has changed since it was read. Read it again and retry.`;
  throw new StoreError('CONFLICT', message, { keyspace: keyspace.name });
}
