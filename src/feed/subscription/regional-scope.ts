import { groupsFor, type GroupQuorum } from '../../coordinator/region-quorum.ts';
import { StoreError } from '../../errors.ts';
import type { Keyspace } from '../../service/keyspaces/keyspace.ts';
import { levels, type Level } from '../../service/levels.ts';
import type { FeedDeps } from '../feed-options.ts';
import type { FeedLevel } from './feed-level.ts';

type Deps = Pick<FeedDeps, 'regionsOf'>;

/** All keys of a keyspace have copies in the same regions. */
const anyKey = '';
const unreachable: readonly GroupQuorum[] = [{ region: undefined, replicas: [], need: 1 }];

/**
 * Reports whether the subscription needs only the logs of this gateway's region. Throws LEVEL_NOT_ALLOWED for
 * LOCAL_QUORUM if the region has no copies.
 */
export function staysLocal({ regionsOf }: Deps, keyspace: Keyspace, level: FeedLevel): boolean {
  const regions = level === 'LOCAL_QUORUM' ? regionsOf?.(keyspace, anyKey) : undefined;
  if (!regions) return false;
  return groupsFor(keyspace.name, regions, 'local').every(({ region }) => region !== undefined);
}

/** Returns the error that ends a LOCAL_QUORUM subscription whose logs can no longer confirm a change. */
export function lostQuorumError(
  deps: Deps,
  keyspace: Keyspace,
  wasLocal: boolean,
): StoreError | undefined {
  try {
    if (staysLocal(deps, keyspace, 'LOCAL_QUORUM') || !wasLocal) return undefined;
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    `Keyspace "${keyspace.name}" is no longer placed by region. Subscribe again with your last cursor as "after".`,
    { keyspace: keyspace.name },
  );
}

/** Returns `SeenKeysOptions.groups` for a level. */
export function confirmingGroups(
  { regionsOf }: Deps,
  keyspace: () => Keyspace,
  name: FeedLevel,
): ((key: string) => readonly GroupQuorum[] | undefined) | undefined {
  const { scope }: Level = levels[name];
  if (!scope || !regionsOf) return undefined;
  return (key) => {
    const regions = regionsOf(keyspace(), key);
    return regions && (regions[scope] ?? unreachable);
  };
}
