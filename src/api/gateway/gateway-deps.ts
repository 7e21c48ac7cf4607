import type { ReadinessDetails } from './health.ts';
import type { DocumentPolicy } from '../graphql/documents/document-admission.ts';
import type { EngineLimits } from '../graphql/engine.ts';
import type { LoadedExtensions } from '../graphql/extensions/extensions.ts';
import type { Services } from '../graphql/request-context.ts';
import type { Authenticator } from '../../security/tenancy/authenticate.ts';

export interface SocketLimits {
  readonly bodyBytes: number;
  readonly socketsMax: number;
  readonly subscriptionsPerSocket: number;
}

export interface GatewayDeps extends Services {
  readonly authenticator: Authenticator;
  readonly limits: EngineLimits & SocketLimits & { readonly operationsPerRequest?: number };
  /** Returns the combined metrics of all workers. Default: this process's metrics. */
  readonly metricsText?: (() => Promise<string | undefined>) | undefined;
  readonly metricsToken?: string | undefined;
  readonly hasMetricsPort?: boolean | undefined;
  readonly ready: () => boolean | Promise<boolean>;
  readonly readinessDetails?: (() => ReadinessDetails) | undefined;
  /**
   * How long a draining gateway keeps accepting connections while it reports not ready, so that load balancers can
   * react. Default: 0.
   */
  readonly notReadyMs?: number | undefined;
  /**
   * `dev` allows localhost origins and exposes the whole schema to introspection. `serve` exposes only the fields that
   * the caller's role can use.
   */
  readonly mode: 'dev' | 'serve';
  /** Origins allowed to use the gateway over HTTP and WebSocket; `*` allows all. Default: none. */
  readonly corsOrigins?: readonly string[] | undefined;
  /** Trusted document and persisted query policy. Default: any document runs, and hashes are not accepted. */
  readonly documents?: DocumentPolicy | undefined;
  /** Whether all clients connect through a TLS proxy; enables HSTS. Default: false. */
  readonly httpsOnly?: boolean | undefined;
  /** Time limit for receiving a complete request. Default: 30 s. */
  readonly requestTimeoutMs?: number | undefined;
  /**
   * Whether to use the compiled executor instead of graphql-js. Default: true. Results should be identical; disable it
   * only to debug a difference.
   */
  readonly fastLane?: boolean | undefined;
  /** Whether plain JSON POSTs skip Yoga if there are no plugins. Default: true. */
  readonly httpShortcut?: boolean | undefined;
  readonly extensions?: LoadedExtensions | undefined;
}
