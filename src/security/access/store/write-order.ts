import type { KeyRef, WriteOrder } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { WriteResults, type EarlierWrites } from '../lookups/write-results.ts';
import type { KeyspaceRequests } from './keyspace-requests.ts';
import { lookedUpBy } from '../rule-sets.ts';

/** A write of a transaction whose lookups see the writes before it. */
export interface OrderedWrite {
  readonly order: WriteOrder;
  readonly earlier: EarlierWrites;
  /**
   * True if the write may rest on one that a unique index can still refuse. Which of the two fails would then reveal
   * something about its key, so the user must be able to read that key already.
   */
  readonly mustBeReadable: boolean;
}

/**
 * Returns undefined if no write's rules look up the keyspace of an earlier one. It considers only keyspaces, because a
 * hidden value can decide which key a rule looks up.
 */
export function orderWrites(
  { coordinator }: AccessDeps,
  requests: KeyspaceRequests,
  writes: readonly KeyRef[],
): readonly OrderedWrite[] | undefined {
  const keys = writes.map(({ keyspace: name, key }) => {
    const { keyspace } = requests.of(name);
    return { keyspace, key, lookups: lookedUpBy(keyspace) };
  });
  const sources = keys.map(({ lookups }, position) =>
    keys.slice(0, position).filter(({ keyspace }) => lookups.has(keyspace.name)),
  );
  if (sources.every(({ length }) => length === 0)) return undefined;
  const results = new WriteResults(coordinator.clock, keys);
  // A write that rests on an uncertain one is uncertain too.
  let isUncertain = false;
  return sources.map((earlier, position) => {
    const followsEarlier = earlier.length > 0;
    isUncertain ||= earlier.some(({ keyspace }) => keyspace.indexes?.some(({ unique }) => unique));
    return {
      order: { followsEarlier, onEvaluation: (after) => results.replace(position, after) },
      earlier: results.before(position),
      mustBeReadable: followsEarlier && isUncertain,
    };
  });
}
