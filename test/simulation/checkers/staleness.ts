import { valuesOf, type Operation } from '../history.ts';
import { checkQuorum, endedBefore, type MustSee } from './quorum.ts';
import { nameOf } from './versions.ts';

/** Checks bounded staleness for one key whose only writer writes increasing values. */
export function checkStaleness(operations: readonly Operation[]): string[] {
  const writes = operations.filter(({ op, status }) => op === 'write' && status === 'ok');
  return operations.flatMap(({ staleness, start, value }) => {
    if (!staleness) return [];
    const { toldMs = Infinity, maxMs } = staleness;
    if (toldMs > maxMs) return [`a read that allowed ${maxMs} ms was told ${toldMs}`];
    const [shown = 0] = valuesOf(value);
    const due = writes.findLast(({ end }) => end! < start - toldMs * 1e6);
    if (!due || shown >= (due.value as number)) return [];
    const agoMs = Math.round((start - due.end!) / 1e6);
    return [
      `STALE: a read shows ${shown} and says ${toldMs} ms, and ${String(due.value)} was acknowledged ${agoMs} ms before`,
    ];
  });
}

/**
 * Checks bounded reads of keys with any number of writers. A read reflects each QUORUM write that was acknowledged
 * before the staleness in its receipt, and each one that its own gateway acknowledged.
 */
export function checkBoundedReads(operations: readonly Operation[]): readonly string[] {
  const counts = ({ op, level }: Operation): boolean => op !== 'read' && level === 'QUORUM';
  const isDue: MustSee = (write, read) =>
    counts(write) && write.end! < read.start - (read.staleness?.toldMs ?? 0) * 1e6;
  const isOwn: MustSee = (write, read) =>
    counts(write) && write.gateway === read.gateway && endedBefore(write, read);
  return [
    ...checkQuorum(operations, isDue).map((message) => `STALE: ${message}`),
    ...checkQuorum(operations, isOwn).map((message) => `OWN WRITE: ${message}`),
  ];
}

/** Finds bounded reads whose receipt reports no staleness, or more than the bound. */
export function checkBounds(operations: readonly Operation[]): readonly string[] {
  return operations.flatMap((read) => {
    const { toldMs = NaN, maxMs } = read.staleness ?? { toldMs: 0, maxMs: 0 };
    if (toldMs >= 0 && toldMs <= maxMs) return [];
    return [`${nameOf(read)} allowed ${maxMs} ms of staleness, and its receipt says ${toldMs}`];
  });
}

/** Finds reads that return a value although they started more than `lifetimeMs` after it was acknowledged. */
export function checkExpiry(
  operations: readonly Operation[],
  lifetimeMs: number,
): readonly string[] {
  const writes = operations.filter(({ op, status }) => op === 'write' && status === 'ok');
  return operations
    .filter(({ op }) => op === 'read')
    .flatMap((read) =>
      writes
        .filter(({ value }) => valuesOf(read.value).includes(value as number))
        .filter(({ end }) => end! + lifetimeMs * 1e6 < read.start)
        .map((write) => `EXPIRED: ${nameOf(read)} shows ${nameOf(write)}`),
    );
}
