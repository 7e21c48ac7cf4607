import type { Position } from './index-order.ts';

/** Returns a record's position in a list, or undefined if the list does not select it. */
export type Locate<Value> = (value: Value) => Position | undefined;

/** The records that a list selects, whichever page of them it shows. */
export interface Selection<Value> {
  /** Equal selections have equal keys, and share a subscription. */
  readonly key: string;
  /** A keyspace or a model. */
  readonly collection: string;
  /** Set if only this record can be selected. */
  readonly id?: string;
  /** Whether a record can leave by changing, rather than only by being deleted or hidden. */
  readonly isIndex: boolean;
  readonly createLocator: () => Locate<Value>;
}

/** A selection with its paging arguments. */
export interface ListSpec<Value> {
  readonly key: string;
  readonly selection: Selection<Value>;
  readonly pageSize: number;
  /** Whether `pageSize` also limits the rows shown, until the application loads another page. */
  readonly isWindow: boolean;
  /** True for `last`, which reads from the end. */
  readonly isBackward: boolean;
  /** The cursor that the list starts from: `after`, or `before` if it reads backward. */
  readonly origin: string | undefined;
  /** The cursor on the other side. */
  readonly limit: string | undefined;
}

export interface Row {
  readonly id: string;
  readonly position: Position;
  readonly cursor?: string | undefined;
}

/** One response of a list. Everything is in the list's direction, so backward lists are reversed. */
export interface Page {
  readonly rows: readonly Row[];
  readonly hasMore: boolean;
  readonly hasEarlier: boolean;
  readonly firstCursor: string | undefined;
  readonly lastCursor: string | undefined;
  readonly kind: 'cache' | 'read' | 'quorum';
  readonly startedAt: number;
}
