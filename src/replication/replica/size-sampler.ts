import type { CallOptions } from './cell-ref.ts';

/**
 * Samples the rows of many keyspaces in one statement. A token is a hash of the key, so a keyspace's rows with the
 * lowest tokens are a random sample, and the token at which the sample ends says how large a part it is.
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
  /** The most rows to read. Empty rows, which a move or a promise leaves, count toward it but are not sampled. */
  readonly limit: number;
  readonly listsKeys: boolean;
}

export interface RowSample {
  /** The sample has the rows with tokens below this. It is the size of the ring if that is all of them. */
  readonly endToken: number;
  readonly count: number;
  /** The total size of the keys and cells (see `storedBytes`). */
  readonly bytes: number;
  /** Empty without `listsKeys`. */
  readonly rows: readonly (readonly [key: string, bytes: number])[];
}
