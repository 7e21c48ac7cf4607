import { compareDots, type Dot } from './dot.ts';
import { isBeingResolved, type Outcomes } from './outcomes.ts';
import { covers, type VersionVector } from './version-vector.ts';
import { parseRetryableId } from './write-id.ts';

/**
 * A retried put is minted twice if the retry does not find the first attempt. A later writer that read only one of the
 * two versions replaces only that dot. The put's idempotency record therefore lists the dots of all attempts, and a
 * version whose writer saw any of them hides them all.
 *
 * Attempts are hidden rather than removed, because the version that hides them may still be fenced. A missing dot does
 * not count as replaced either: a retry whose record has expired also removes the first attempt.
 */

interface Version {
  readonly dot: Dot;
  readonly writeId: string;
  readonly past?: VersionVector;
}

/** Filters out every attempt of a put if the writer of another version saw one of its attempts. */
export function withoutReplacedAttempts<V extends Version>(
  versions: readonly V[],
  outcomes: Outcomes | undefined,
): readonly V[] {
  if (!outcomes || versions.length < 2) return versions;
  const successorsOf = ({ writeId }: V): readonly V[] => {
    const { id, fingerprint } = parseRetryableId(writeId);
    const record = outcomes.get(id);
    if (!record?.minted || record.minted.length < 2) return [];
    if (record.disputed || record.fingerprint !== fingerprint) return [];
    const dots = record.minted.map(([actor, counter]) => ({ actor, counter }));
    return versions.filter(
      ({ writeId: otherId, past }) =>
        otherId !== writeId &&
        past !== undefined &&
        !isBeingResolved({ outcomes }, otherId) &&
        dots.some((dot) => covers(past, dot)),
    );
  };
  return withoutSucceeded(versions, successorsOf);
}

/**
 * Filters out the items that have a successor. Retried writes can succeed each other in a circle, because each attempt
 * has seen other writes. Of a circle that nothing else succeeds, the item with the highest dot stays.
 */
export function withoutSucceeded<T extends { readonly dot: Dot }>(
  items: readonly T[],
  successorsOf: (item: T) => readonly T[],
): readonly T[] {
  const direct = new Map(items.map((item) => [item, successorsOf(item)]));
  const later = new Map<T, ReadonlySet<T>>();
  for (const [item, successors] of direct) {
    const reached = new Set(successors);
    for (const other of reached) for (const next of direct.get(other) ?? []) reached.add(next);
    later.set(item, reached);
  }
  return items.filter((item) =>
    [...(later.get(item) ?? [])].every(
      (other) => later.get(other)?.has(item) && compareDots(other.dot, item.dot) <= 0,
    ),
  );
}
