import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Document, Query, Row, Scalar } from './filter.ts';

/** Times are readings of `History.tick`, in nanoseconds. */
export interface Interval {
  readonly start: number;
  readonly end: number;
}

export type Change =
  | { readonly kind: 'put'; readonly document: Document }
  | { readonly kind: 'delete' }
  | { readonly kind: 'update'; readonly edits: readonly Edit[] };

export interface Edit {
  readonly kind: 'set' | 'add' | 'remove' | 'increment';
  readonly member: string;
  readonly value: Scalar;
}

/** One write, including its retries. */
export interface Write {
  /** Unique. The write leaves the member `markOf(id)` in its document. */
  readonly id: number;
  readonly key: string;
  readonly change: Change;
  readonly level: LevelName;
  readonly session?: string | undefined;
  readonly ttlSeconds?: number | undefined;
  /** Whether the write first reads the key at its level, and replaces what it finds. */
  readonly replaces: boolean;
  /** The IDs of writes that it is known to have read. */
  readonly seen: readonly number[];
  readonly start: number;
  /** Infinity while the outcome is unknown. */
  end: number;
  status: 'ok' | 'fail' | 'unknown';
}

export interface Page extends Interval {
  readonly rows: readonly Row[];
  /** True if the receipt says that the page came from the cache. */
  readonly isValidated?: boolean;
}

/** The successful pages of one query. Pages and rows are in the order of travel. */
export interface Scan {
  readonly query: Query;
  readonly level: LevelName;
  readonly session?: string | undefined;
  readonly pageSize: number;
  readonly reverse: boolean;
  readonly pages: Page[];
  isComplete: boolean;
  /** The error code that ended an incomplete scan. */
  failure?: string;
}

/** The requests to one keyspace. */
export interface IndexHistory {
  readonly keyspace: string;
  readonly conflicts: 'SIBLINGS' | 'MERGE' | 'LAST_WRITE_WINS';
  readonly writes: Write[];
  readonly scans: Scan[];
  /** When disks were lost. A write that waited for one replica may have been lost with one. */
  readonly diskLosses: Interval[];
  /** The largest difference between two gateways' clocks. */
  readonly skewMs: number;
  /** Whether the keyspace has copies in several regions. */
  readonly hasRegions?: boolean;
}

/** Returns whether a scan reads only its region's majority, which need not overlap with a majority of all replicas. */
export function isLocalScan({ hasRegions }: IndexHistory, { level }: Scan): boolean {
  return hasRegions === true && (level === 'READ_YOUR_WRITES' || level === 'SESSION');
}

export const markOf = (id: number): string => `w${id}`;

/** Returns the IDs of the writes that these values come from. */
export function writesIn(values: readonly Document[]): readonly number[] {
  const members = values.flatMap((value) => Object.keys(value));
  return members.filter((name) => /^w\d+$/.test(name)).map((name) => Number(name.slice(1)));
}

export function isMajorityWrite({ level }: Pick<Write, 'level'>): boolean {
  return level === 'QUORUM' || level === 'ALL' || level === 'LINEARIZABLE';
}
