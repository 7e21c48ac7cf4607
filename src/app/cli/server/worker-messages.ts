import type { Config } from '../../../base/config/config.ts';
import type { HistorySlice } from '../../../base/runtime/request-history.ts';
import type { RunningGateway } from './gateway.ts';
import type { ReplicaSource } from './replica-source.ts';

export type GatewayInfo = Omit<RunningGateway, 'drain'>;

export interface WorkerSpec {
  readonly config: Config;
  readonly mode: 'dev' | 'serve';
  readonly hasSchemaFile?: boolean | undefined;
  /** See `TopologyOptions`. */
  readonly initialMembers?: readonly string[] | undefined;
  /** If omitted, the replica list in `config` never changes. */
  readonly replicaSource?: ReplicaSource | undefined;
}

/**
 * When a worker starts to accept connections. Unless it is alone, it must not take them from workers that can serve.
 *
 * - `immediately`: before it connects to the replicas.
 * - `afterStartup`: when startup ends, even if the replicas are still unavailable.
 * - `whenReady`: when it would report ready, or is alone.
 */
export type ListenTime = 'immediately' | 'afterStartup' | 'whenReady';

export interface StartMessage {
  readonly kind: 'start';
  readonly spec: WorkerSpec;
  readonly listenTime: ListenTime;
}

/** A message from the primary process to a worker. */
export type PrimaryMessage =
  | StartMessage
  /** No other worker serves the port any longer. */
  | { readonly kind: 'alone' }
  | { readonly kind: 'getSnapshot'; readonly requestId: number }
  | { readonly kind: 'metrics'; readonly requestId: number; readonly text: string }
  | {
      readonly kind: 'history';
      readonly requestId: number;
      readonly workers: readonly (readonly HistorySlice[])[];
    };

/** A message from a worker to the primary process. */
export type WorkerMessage =
  | { readonly kind: 'online' }
  | ({ readonly kind: 'ready' } & GatewayInfo)
  | { readonly kind: 'failed'; readonly message: string }
  | {
      readonly kind: 'snapshot';
      readonly requestId: number;
      readonly snapshot: readonly object[];
      readonly history: readonly HistorySlice[];
    }
  | { readonly kind: 'getMetrics' | 'getHistory'; readonly requestId: number };
