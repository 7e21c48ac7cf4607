import { readOrUseMirror } from '../system/record-mirror.ts';
import type { Directory } from './directory.ts';
import { keyspaceOf } from './keyspace-record.ts';
import type { Keyspace } from './keyspace.ts';

/**
 * Returns the keyspaces of one tenant, or of all, without a replica call. Undefined unless the directory is completely
 * mirrored. The result may be outdated, so it must not decide what to move or delete.
 */
export function mirroredKeyspaces(
  { mirror }: Pick<Directory, 'mirror'>,
  tenant?: string,
): readonly Keyspace[] | undefined {
  if (!mirror?.listing?.isComplete) return undefined;
  return mirror.listing.rows.flatMap(([key, record]) => {
    const slash = key.indexOf('/');
    const owner = key.slice(0, slash);
    return (tenant ?? owner) === owner ? [keyspaceOf(owner, key.slice(slash + 1), record)] : [];
  });
}

/** Lists a tenant's keyspaces at QUORUM. With `mayBeStale`, a region that is cut off uses its mirror. */
export function listKeyspaces(
  directory: Pick<Directory, 'mirror' | 'list'>,
  { tenant }: { readonly tenant: string },
  { mayBeStale = false } = {},
): Promise<readonly Keyspace[]> {
  if (!mayBeStale || !directory.mirror) return directory.list(tenant);
  return readOrUseMirror(directory.mirror, {
    read: () => directory.list(tenant),
    useMirror: () => mirroredKeyspaces(directory, tenant) ?? directory.list(tenant),
  });
}
