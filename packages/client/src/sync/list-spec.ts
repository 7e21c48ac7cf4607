import type { Position } from './index-order.ts';

/** Returns a record's position in a list, or undefined if the list does not select it. */
export type Locate<Value> = (value: Value) => Position | undefined;

/** The records that a list selects, whichever page of them it shows. */
export interface Selection<Value> {
  /** Selections of the same records have equal keys, whatever their order, and share a subscription. */
  readonly key: string;
  /** A keyspace or a model. */
  readonly collection: string;
  /** Set if only this record can be selected. */
  readonly id?: string;
  /** Whether a record can leave by changing, rather than only by being deleted or hidden. */
  readonly isIndex: boolean;
  /** Whether other records decide which ones are selected. Only a feed that has the same filter reports their changes. */
  readonly readsRelations?: boolean;
  readonly createLocator: () => Locate<Value>;
  /** Replaces the order of an index. */
  readonly compare?: ((a: Position, b: Position) => number) | undefined;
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
  /** The number of rows that the list skips at its start. */
  readonly offset?: number | undefined;
  /** Set if the list has no rows, and its `extras` describe the whole selection, as a count does. */
  readonly isSummary?: true;
  /**
   * Set if only a gateway can compute the list. It is then reread after every event of its feed, and after this client's
   * writes to these collections.
   */
  readonly dependsOn?: readonly string[] | undefined;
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
