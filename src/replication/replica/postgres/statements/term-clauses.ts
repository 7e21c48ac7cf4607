import type { Columns } from './batch-input.ts';

/**
 * The parts in which the two variants of a write statement differ. The plain variant never mentions `terms`, so it
 * skips the update trigger, and keyspaces without an index pay only for the catalog lookup.
 */
export interface TermClauses {
  readonly nameSuffix: string;
  /** The last columns of the batch. See `termValues`. */
  readonly columns: Columns;
  /** True if the terms of the call `i` were computed for this replica's catalog. */
  readonly isCurrent: string;
  /** Extends a column list. */
  readonly listed: string;
  /** Extends the assignments to `cells c`. */
  readonly assigned: (from: string) => string;
}

/** Returns SQL for the version of a keyspace's catalog, which is 0 if it has none. */
export const catalogVersion = (tenant = 'i.tenant', keyspace = 'i.keyspace'): string =>
  `coalesce((select k.version from index_catalogs k where k.tenant = ${tenant} and k.keyspace = ${keyspace}), 0)`;

export const plain: TermClauses = {
  nameSuffix: '',
  columns: {},
  isCurrent: `${catalogVersion()} = 0`,
  listed: '',
  assigned: () => '',
};

export const indexed: TermClauses = {
  nameSuffix: '_indexed',
  columns: { version: 'int8', terms: 'text' },
  isCurrent: `${catalogVersion()} = i.version`,
  listed: ', terms',
  // Keeping an equal value avoids writing it to TOAST again.
  assigned: (from) =>
    `, terms = case when c.terms = ${from}.terms then c.terms else ${from}.terms end`,
};
