import { compareKeys } from '../../../replication/placement/key-order.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { signPosition, verifyPosition } from '../../../data/service/indexes/index-cursors.ts';
import type { ScannedBatch } from '../scan-ranges.ts';
import type { UserRequest } from '../user-request.ts';
import type { UnfilteredReads } from './unfiltered-reads.ts';
import { scanBudget, type Stop } from './visible-page.ts';

/**
 * Decides where a scan of an index ends early. The user chooses the bounds, so with a fixed limit they could move one
 * bound across a single hidden row, watch the page change, and find the row's value by bisection. The limit and the
 * stopping place are therefore random, and the cursor holds a prefix that lies between two rows instead of a position.
 * Padding a position would not hide it, because a user can locate it by writing rows around it.
 */
export class IndexScanLimit {
  readonly #request: UserRequest;
  readonly #reads: UnfilteredReads;
  readonly #reverse: boolean;
  readonly #scale: number;
  /** The store's cursor for the end of the previous batch. */
  #previous: string | undefined;

  constructor(request: UserRequest, reads: UnfilteredReads, reverse: boolean) {
    this.#request = request;
    this.#reads = reads;
    this.#reverse = reverse;
    this.#scale = randomScale(request.deps.coordinator.random);
  }

  findStop(batch: ScannedBatch, scanned: number): Stop | undefined {
    const { size } = this.#request.lookups;
    const used = Math.max(scanned / scanBudget.rows, size / scanBudget.lookups);
    // A spent budget ends even the last batch. Otherwise the end of a batch would be a fixed limit.
    const isDue = used >= this.#scale || (this.#reads.isLate && !batch.isLast);
    const stop = isDue ? this.#stopWithin(batch) : undefined;
    this.#previous = batch.cursor;
    return stop;
  }

  #stopWithin({ edges, cursor: end }: ScannedBatch): Stop | undefined {
    const { keyspace, deps } = this.#request;
    const cursors = [this.#previous, ...edges.map(({ cursor }) => cursor), end];
    const marks = [...new Set(cursors)].filter((cursor) => cursor !== undefined);
    // The further apart the two marks are, the shorter the prefix that separates them.
    const distance = Math.ceil((marks.length - 1) / 2);
    const start = Math.floor(deps.coordinator.random.next() * (marks.length - distance));
    const [near, far] = [marks[start], marks[start + distance]];
    if (near === undefined || far === undefined || near === far) return undefined;
    const [lower, upper] = this.#reverse ? [far, near] : [near, far];
    const separator = shortestSeparator(this.#positionAt(lower), this.#positionAt(upper));
    const direction = this.#reverse ? -1 : 1;
    const isPassed = ({ cursor }: { cursor: string }): boolean =>
      direction * compareKeys(this.#positionAt(cursor), separator) <= 0;
    return {
      cursor: signPosition(deps.signer, keyspace, separator),
      edges: edges.filter(isPassed),
    };
  }

  #positionAt(token: string): string {
    const { keyspace, deps } = this.#request;
    return verifyPosition(deps.signer, keyspace, { token, field: 'after' });
  }
}

/** Returns the fraction of a limit to use, from 0.5 to 1. Values near either end are rare, so that neither is sharp. */
export function randomScale(random: Random): number {
  return 0.5 + (random.next() + random.next() + random.next()) / 6;
}

/** Returns the shortest prefix of `upper` that sorts after `lower`. */
function shortestSeparator(lower: string, upper: string): string {
  const [below, points] = [Array.from(lower), Array.from(upper)];
  const differsAt = points.findIndex((point, index) => point !== below[index]);
  return points.slice(0, differsAt + 1).join('');
}
