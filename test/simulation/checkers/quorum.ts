import { valuesOf, type Operation } from '../history.ts';
import {
  byKey,
  falseConflicts,
  findUnwrittenValues,
  nameOf,
  reflects,
  type Versions,
} from './versions.ts';

/** Reports whether `read` must reflect what `earlier`, an acknowledged write or a completed read, wrote or returned. */
export type MustSee = (earlier: Operation, read: Operation) => boolean;

export const endedBefore: MustSee = (earlier, read) => earlier.end! < read.start;

/**
 * Checks QUORUM as a multi-value regular register with monotonic reads.
 *
 * A read must reflect every write acknowledged before it started and every value returned by an earlier read. A value
 * must not reappear once its replacement was acknowledged or read, or once a read omitted it. Weaker
 * guarantees narrow these rules with `mustSee`.
 */
export function checkQuorum(
  operations: readonly Operation[],
  mustSee = endedBefore,
): readonly string[] {
  return [...byKey(operations).values()].flatMap((versions) => [
    ...findUnwrittenValues(versions),
    ...falseConflicts(versions),
    ...missedWrites(versions, mustSee),
    ...findRegressions(versions, mustSee),
    ...findResurrected(versions, mustSee),
    ...findReappeared(versions, mustSee),
  ]);
}

function missedWrites(versions: Versions, mustSee: MustSee): readonly string[] {
  const done = [...versions.writeOf].filter(
    ([, { status, applied }]) => status === 'ok' && applied !== false,
  );
  return versions.reads.flatMap((read) =>
    done
      .filter(([value, write]) => mustSee(write, read) && !isReflected(versions, value, read))
      .map(
        ([, write]) =>
          `${nameOf(read)} shows ${shown(read)} and misses ${nameOf(write)}, which was acknowledged before`,
      ),
  );
}

function findRegressions(versions: Versions, mustSee: MustSee): readonly string[] {
  return pairs(versions.reads, mustSee).flatMap(([earlier, later]) =>
    valuesOf(earlier.value)
      .filter((value) => !isReflected(versions, value, later))
      .map(
        (value) =>
          `${nameOf(later)} shows ${shown(later)} and goes back behind ${nameOf(earlier)}, which had shown ${value}`,
      ),
  );
}

function findResurrected(
  { reads, replacersOf, writeOf }: Versions,
  mustSee: MustSee,
): readonly string[] {
  return reads.flatMap((read) =>
    valuesOf(read.value).flatMap((value) => {
      const by = (replacersOf.get(value) ?? []).find((item) => {
        if (item.applied === false) return false;
        if (item.status === 'ok' && mustSee(item, read)) return true;
        const seen = reads.some(
          (other) =>
            mustSee(other, read) &&
            valuesOf(other.value).some((shownOne) => writeOf.get(shownOne) === item),
        );
        return seen && item.op !== 'delete';
      });
      return by ? [`${nameOf(read)} shows ${value}, which ${nameOf(by)} had replaced before`] : [];
    }),
  );
}

/** Finds values that reappear after a read omitted them, even due to a delete with an unknown outcome. */
function findReappeared({ reads, writeOf }: Versions, mustSee: MustSee): readonly string[] {
  const shows = (read: Operation, value: number): boolean => valuesOf(read.value).includes(value);
  return [...writeOf].flatMap(([value, write]) => {
    const showing = reads.filter((read) => shows(read, value));
    const isDone = write.status === 'ok' && write.applied !== false;
    const sources = isDone ? [write, ...showing] : showing;
    const without = reads.filter(
      (read) => !shows(read, value) && sources.some((source) => mustSee(source, read)),
    );
    return showing.flatMap((read) => {
      const before = without.find((other) => mustSee(other, read));
      return before ? [`${nameOf(read)} shows ${value}, which ${nameOf(before)} had left out`] : [];
    });
  });
}

function pairs(
  reads: readonly Operation[],
  mustSee: MustSee,
): readonly (readonly [Operation, Operation])[] {
  return reads.flatMap((earlier) =>
    reads.filter((later) => mustSee(earlier, later)).map((later) => [earlier, later] as const),
  );
}

function isReflected(versions: Versions, value: number, read: Operation): boolean {
  return reflects(versions, value, { shown: new Set(valuesOf(read.value)), endNs: read.end! });
}

function shown({ value }: Operation): string {
  return valuesOf(value).join(', ') || 'nothing';
}
