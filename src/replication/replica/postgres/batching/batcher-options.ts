import type { Clock } from '../../../../base/runtime/clock.ts';
import type { Metrics } from '../../../../base/runtime/metrics.ts';
import type { Connection, ConnectOptions } from '../connection/connection.ts';
import type { SharedConnections } from './shared-connections.ts';

export interface BatcherOptions {
  readonly replica: string;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly connections: number;
  /** Joins the other batchers of the same replica. */
  readonly shared?: SharedConnections | undefined;
  /** True for a replica in another region. See `Pacing`. */
  readonly isDistant?: boolean | undefined;
  /** Maximum number of calls per statement. */
  readonly maxBatchSize: number;
  /** Maximum number of queued calls. Further calls are rejected immediately. */
  readonly maxQueueSize: number;
  /** Returns a tenant's weight in the fair queue. Default: 1. */
  readonly weightOf?: ((tenant: string) => number) | undefined;
  readonly connect: Omit<ConnectOptions, 'onLost'>;
  /** Runs migrations before each connection attempt. `force` is true if the last one found an unmigrated database. */
  readonly prepare: (force: boolean) => Promise<void>;
  /** Runs before a new connection is used. If it rejects, the connection is closed and waiting calls get the error. */
  readonly onConnected: (connection: Connection) => Promise<void>;
  /** Called with the ID of each acknowledged write transaction. */
  readonly onCommitted?: (
    xid: bigint,
    connection: Connection,
    kind: { readonly isLogged?: true },
  ) => void;
  readonly onWritten: (calls: readonly { readonly key: string }[]) => void;
}
