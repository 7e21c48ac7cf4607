import { groupsFor, type GroupQuorum } from '../../../replication/coordinator/region-quorum.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import { localGroups, type RegionGroup } from '../../../replication/placement/regions.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels, type Level } from '../../metadata/levels.ts';
import type { FeedDeps } from '../feed-options.ts';
import type { Holders } from '../keyspaces/holders.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { FeedLevel } from './feed-level.ts';

type Deps = Pick<FeedDeps, 'regionsOf' | 'isRemote' | 'region' | 'canServe'>;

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

/**
 * Returns the level that serves a subscription. ONE follows every region's logs and reads from a global quorum, so it
 * is raised to LOCAL_QUORUM, which waits for no other region, whenever this region can serve that.
 */
export function servingLevel(
  deps: Deps,
  holders: Holders,
  { requested, after }: { requested: FeedLevel; after: FeedCursor | undefined },
): FeedLevel {
  if (requested !== 'ONE' || !hasLocalQuorum(deps, holders)) return requested;
  // A client that has followed several regions may hold a newer state than the local majority does.
  const sides = new Set(after?.points.keys().map((id) => deps.isRemote?.(id)));
  return sides.size > 1 ? requested : 'LOCAL_QUORUM';
}

/** Returns the error that ends a raised subscription once only ONE can serve it. */
export function cannotStayRaisedError(
  deps: Deps,
  keyspace: Keyspace,
  holders: Holders,
): StoreError | undefined {
  if (hasLocalQuorum(deps, holders)) return undefined;
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    `This region no longer has a majority of keyspace "${keyspace.name}". Subscribe again with your last cursor as "after" to follow all regions.`,
    { keyspace: keyspace.name },
  );
}

/** Reports whether each of the subscription's keys has a majority in this region that can serve reads. */
function hasLocalQuorum(
  { region: home, canServe = () => true }: Deps,
  { layouts }: Holders,
): boolean {
  const hasMajority = ({ region, replicas }: RegionGroup): boolean =>
    region !== undefined && replicas.filter(canServe).length >= majority(replicas.length);
  return layouts.length > 0 && layouts.every((one) => localGroups(one, home)?.every(hasMajority));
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
