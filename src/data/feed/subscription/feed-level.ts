import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels } from '../../metadata/levels.ts';
import { StoreError } from '../../../base/errors.ts';
import type { ChangesArguments } from '../change-event.ts';

const feedLevels = ['ONE', 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM', 'ALL'] as const;

export type FeedLevel = (typeof feedLevels)[number];
/** The level of a subscription's own reads. */
export type FeedReadLevel = Exclude<FeedLevel, 'ONE'>;

export function readLevelOf(level: FeedLevel): FeedReadLevel {
  return level === 'ONE' ? 'QUORUM' : level;
}

/**
 * Returns the requested level, or the weakest one that the keyspace and the caller's quota allow. Throws
 * LEVEL_NOT_ALLOWED if the requested level is not allowed or not supported by the feed.
 */
export function feedLevelOf(
  keyspace: Pick<Keyspace, 'name' | 'minimumReadLevel'>,
  {
    consistency,
    allowedLevels = feedLevels,
  }: Pick<ChangesArguments, 'consistency' | 'allowedLevels'>,
): FeedLevel {
  const requested = consistency ?? undefined;
  const minimum = levels[keyspace.minimumReadLevel].strength;
  const allowed = feedLevels.filter(
    (name) => levels[name].strength >= minimum && allowedLevels.includes(name),
  );
  const level = allowed.find((name) => requested === undefined || name === requested);
  if (level) return level;
  throw new StoreError(
    'LEVEL_NOT_ALLOWED',
    `Cannot subscribe to "${keyspace.name}" at ${requested ?? 'any level'}. Allowed levels: ${allowed.join(', ') || 'none'}.`,
    { asked: requested, allowed },
  );
}
