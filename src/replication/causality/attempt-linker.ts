import { LRUCache } from 'lru-cache';
import { smallCacheBytes } from '../../base/runtime/heap.ts';
import { withOutcome, type Cell, type Sibling } from './cell.ts';
import { compareDots, PI, type Dot } from './dot.ts';
import { retentionUs } from './record-retention.ts';
import { covers, type VersionVector } from './version-vector.ts';
import { isRetryableId, parseRetryableId } from './write-id.ts';

interface Attempt {
  readonly dot: Dot;
  /** The context of the first cell that showed it. */
  readonly context: VersionVector;
}

const bytesPerAttempt = 1_000;
/** An application that keeps reusing one idempotency key would otherwise grow its entry forever. */
const maxAttempts = 12;

/**
 * Rebuilds the idempotency records of writes that were minted twice, from the rows of several change logs. A replica
 * logs such a record only once it holds both attempts, but a reader that joins the logs needs it as soon as it has both.
 */
export class AttemptLinker {
  /** By write ID, which is specific to a tenant, keyspace and key. */
  readonly #attempts = new LRUCache<string, readonly Attempt[]>({
    maxSize: smallCacheBytes(),
    sizeCalculation: ({ length }) => length * bytesPerAttempt,
  });

  /** Remembers the cell's attempts, and adds a record for each that duplicates another. Not for LWW cells. */
  link(cell: Cell, { merges }: { readonly merges: boolean }): Cell {
    let linked = cell;
    for (const version of cell.siblings) {
      if (version.dot.actor === PI || (version.value === null && !merges)) continue;
      for (const [writeId, dot] of attemptsIn(version)) {
        const dots = this.#add(writeId, { dot, context: cell.context });
        if (dots.length < 2) continue;
        const { id, fingerprint } = parseRetryableId(writeId);
        const all = dots.sort(compareDots).map(({ actor, counter }) => [actor, counter] as const);
        const record = { fingerprint, applied: true, atUs: version.writtenAtUs };
        linked = withOutcome(
          linked,
          id,
          merges ? { ...record, edited: all } : { ...record, minted: all },
        );
      }
    }
    return linked;
  }

  /** Returns the dots of this attempt and of those concurrent with it. Any other is another use of the idempotency key. */
  #add(writeId: string, attempt: Attempt): Dot[] {
    const known = this.#attempts.get(writeId) ?? [];
    const own = known.find(({ dot }) => compareDots(dot, attempt.dot) === 0) ?? attempt;
    // The strings can be slices of a log row, which would keep its values in memory.
    if (own === attempt) {
      const [name, dot] = JSON.parse(JSON.stringify([writeId, own.dot])) as [string, Dot];
      this.#attempts.set(name, [...known, { ...own, dot }].slice(-maxAttempts));
    }
    // A purge erases the context that would show an old attempt to be an earlier use.
    const recent = known.filter(({ dot }) => Math.abs(dot.counter - own.dot.counter) < retentionUs);
    const concurrent = recent.filter(
      ({ dot, context }) => !covers(own.context, dot) && !covers(context, own.dot),
    );
    return [own, ...concurrent].map(({ dot }) => dot);
  }
}

/** Returns whether an idempotency record that the cell lacks could hide one of its writes. */
export function mayHaveDuplicates({ siblings }: Cell): boolean {
  return siblings.length > 1 && siblings.some((version) => attemptsIn(version).length > 0);
}

function attemptsIn(version: Sibling): readonly (readonly [writeId: string, dot: Dot])[] {
  const { writeId, overtook = [], overtookAt = [] } = version;
  const dot = version.earlier?.[0] ?? version.dot;
  const overtaken = overtookAt
    .slice(0, overtook.length)
    .map((counter, at) => [overtook[at] ?? '', { ...dot, counter }] as const);
  return [...overtaken, [writeId, dot] as const].filter(([id]) => isRetryableId(id));
}
