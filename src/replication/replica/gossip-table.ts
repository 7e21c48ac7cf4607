import type { CallOptions } from './cell-ref.ts';

/**
 * Lets gateways exchange reports (see `Gossip`) and count tenant storage.
 *
 * It has its own connection, so that rate limit reports do not queue behind the requests that they limit. Rows are not
 * durable; missing or stale rows never endanger stored data.
 */
export interface GossipTable {
  /** The region of the table's replica. */
  readonly region?: string | undefined;
  /** Upserts this gateway's rows and reads other gateways' rows in one statement. */
  exchange(request: GossipRequest, options: CallOptions): Promise<readonly GossipRow[]>;
  /** Counts one page of a tenant's rows, in keyspace and key order. */
  sizes(request: SizeRequest, options: CallOptions): Promise<SizePage>;
  close(): Promise<void>;
}

export interface GossipRequest {
  readonly gateway: string;
  /** Rows to upsert. A key is a tenant's storage name or a reserved name. */
  readonly rows: readonly { readonly key: string; readonly payload: string }[];
  /** The keys to read. */
  readonly keys: readonly string[];
  readonly maxAgeMs: number;
}

export interface GossipRow {
  readonly key: string;
  readonly gateway: string;
  readonly payload: string;
  /** Measured on the replica's clock, so that no two clocks are compared. */
  readonly ageMs: number;
}

export interface SizeRequest {
  readonly tenant: string;
  readonly after?: KeyPosition | undefined;
  /** Maximum rows to scan, including deleted ones. */
  readonly limit: number;
}

export interface KeyPosition {
  readonly storageName: string;
  readonly key: string;
}

export interface SizePage {
  /** Number and total size of the keys that have a live version, per keyspace. The size includes index entries. */
  readonly sizes: readonly {
    readonly storageName: string;
    readonly keys: number;
    readonly bytes: number;
  }[];
  /** Position to continue from; undefined on the last page. */
  readonly last: KeyPosition | undefined;
}
