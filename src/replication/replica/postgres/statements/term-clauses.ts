import type { Columns } from './batch-input.ts';

/**
 * The parts in which the variants of a write statement differ. The plain variant never mentions `terms`, so it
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
  /** Returns `sql` if the statement postpones the calls for which `removesTooMuch` holds, and otherwise ''. */
  readonly ifLimited: (sql: string) => string;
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
  ifLimited: () => '',
};

export const indexed: TermClauses = {
  nameSuffix: '_indexed',
  columns: { version: 'int8', terms: 'text' },
  isCurrent: `${catalogVersion()} = i.version`,
  listed: ', terms',
  // Keeping an equal value avoids writing it to TOAST again.
  assigned: (from) =>
    `, terms = case when c.terms = ${from}.terms then c.terms else ${from}.terms end`,
  ifLimited: (sql) => sql,
};

/** For postponed calls, whose batch the gateway has sized by the terms that they remove. */
export const shrinking: TermClauses = { ...indexed, nameSuffix: '_shrinking', ifLimited: () => '' };

/** How much shorter the call `i` makes the terms of the row `c`. It reads nothing from TOAST. */
export const removedBytes = `coalesce(octet_length(c.terms), 0) - coalesce(octet_length(i.terms), 0)`;

/** The terms of about 2,000 words. */
const sharedBytes = 32_768;
/** However many calls a statement has, each may remove this much. */
const minShareBytes = 1_024;

/** True if the call takes more than its share of the index entries that one statement may delete. */
export const removesTooMuch = `(${removedBytes} > greatest(${minShareBytes}, ${sharedBytes} / cardinality($1)))`;
