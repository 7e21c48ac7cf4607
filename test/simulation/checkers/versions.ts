import { valuesOf, type Operation } from '../history.ts';

/** One key's history, indexed by which value replaced which. */
export interface Versions {
  /** The write of each value. Values are unique. */
  readonly writeOf: ReadonlyMap<number, Operation>;
  /** The writes and deletes whose context included each value. */
  readonly replacersOf: ReadonlyMap<number, readonly Operation[]>;
  readonly reads: readonly Operation[];
  readonly operations: readonly Operation[];
}

/** Groups a history by key, preserving start order. */
export function byKey(operations: readonly Operation[]): ReadonlyMap<string, Versions> {
  const keys = Map.groupBy(operations, ({ key }) => key);
  return new Map([...keys].map(([key, group]) => [key, versionsOf(group)]));
}

function versionsOf(operations: readonly Operation[]): Versions {
  const writeOf = new Map<number, Operation>();
  const replacersOf = new Map<number, Operation[]>();
  for (const operation of operations) {
    if (operation.op === 'read') continue;
    if (typeof operation.value === 'number') writeOf.set(operation.value, operation);
    for (const value of operation.replaced ?? []) {
      const replacers = replacersOf.get(value) ?? [];
      replacersOf.set(value, [...replacers, operation]);
    }
  }
  const reads = operations.filter(({ op, status }) => op === 'read' && status === 'ok');
  return { writeOf, replacersOf, reads, operations };
}

/**
 * Returns whether a read reflects `value`: it returned the value or a transitive replacement, or a delete of it may
 * have happened by `endNs`.
 */
export function reflects(
  { replacersOf }: Versions,
  value: number,
  args: { shown: ReadonlySet<number>; endNs: number },
): boolean {
  const visited = new Set<number>();
  const visit = (item: number): boolean => {
    if (args.shown.has(item)) return true;
    if (visited.has(item)) return false;
    visited.add(item);
    return (replacersOf.get(item) ?? []).some((by) => {
      if (by.status === 'fail' || by.start > args.endNs) return false;
      return by.op === 'delete' || (typeof by.value === 'number' && visit(by.value));
    });
  };
  return visit(value);
}

/** Finds values that were read before they were written, or whose write failed. */
export function findUnwrittenValues({ writeOf, reads }: Versions): readonly string[] {
  return reads.flatMap((read) =>
    valuesOf(read.value).flatMap((value) => {
      const write = writeOf.get(value);
      if (!write) return [`${nameOf(read)} shows ${value}, which no client wrote to it`];
      if (write.start > (read.end ?? Infinity))
        return [`${nameOf(read)} shows ${value} before it was written`];
      if (write.status === 'fail' || write.applied === false) {
        return [`${nameOf(read)} shows ${value}, whose write was refused as certainly not done`];
      }
      return [];
    }),
  );
}

/** Finds reads that return a value together with its replacement. */
export function falseConflicts({ writeOf, reads }: Versions): readonly string[] {
  return reads.flatMap((read) => {
    const shown = valuesOf(read.value);
    return shown.flatMap((value) => {
      const replaced = writeOf.get(value)?.replaced ?? [];
      return shown
        .filter((other) => replaced.includes(other))
        .map(
          (other) =>
            `${nameOf(read)} shows ${other} beside ${value}, whose writer had seen ${other}`,
        );
    });
  });
}

/** Describes an operation for a violation message. */
export function nameOf({ op, process, key, value, start, level, region, via }: Operation): string {
  const where = `${via ? ` with ${via}` : ''}${region === undefined ? '' : ` in ${region}`}`;
  const args = op === 'read' || value === undefined || value === null ? '' : ` of ${String(value)}`;
  return `the ${op}${args} on ${key.slice(0, 24)} by client ${process}${level === undefined ? '' : ` at ${level}`}${where} (from ${(start / 1e6).toFixed(1)} ms)`;
}
