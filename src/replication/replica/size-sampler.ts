import type { Token } from '../placement/token.ts';
import type { CallOptions } from './cell-ref.ts';

/**
 * Samples the rows of many keyspaces in one statement. A token is a hash of the key, so the rows that follow a point on
 * the ring are a random sample, and the part of the ring that they span gives its share of all rows.
 */
export interface SizeSampler {
  /** Returns one sample for each request, in order. */
  sampleSizes(
    requests: readonly SampleRequest[],
    options: CallOptions,
  ): Promise<readonly RowSample[]>;
}

export interface SampleRequest {
  readonly tenant: string;
  readonly storageName: string;
  /** Where the sample starts. Clients must not know it, or they could choose keys that look like many more. */
  readonly start: Token;
  /** The most rows to read. Empty rows, which a move or a promise leaves, count toward it but are not sampled. */
  readonly limit: number;
  readonly listsKeys: boolean;
}

export interface RowSample {
  /** The number of tokens that the sample covers. It is the size of the ring if the sample has every row. */
  readonly span: number;
  readonly count: number;
  /** The total size of the keys and cells (see `storedBytes`). */
  readonly bytes: number;
  /** Empty without `listsKeys`. */
  readonly rows: readonly (readonly [key: string, bytes: number])[];
}
