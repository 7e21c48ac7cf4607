import { createGatewayServer } from '../../api/gateway/http.ts';
import { startMetricsServer } from '../../api/gateway/metrics-endpoint.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import {
  drainTimeoutMs,
  openCore,
  type CoreOptions,
  type UnavailableReplica,
} from './gateway-core.ts';

export interface GatewayOptions extends CoreOptions {
  /** Returns the combined `/metrics` text of all workers, or undefined on timeout. Unset in a single process. */
  readonly metricsText?: (() => Promise<string | undefined>) | undefined;
  /**
   * Set if other workers already serve the port. A listener gets its share of new connections immediately, so this
   * gateway listens only after startup, and then only once it is ready or `shouldWait` returns false. By default, a
   * gateway listens first, so that it responds to `/healthz` while it starts.
   */
  readonly joining?: { shouldWait(): boolean } | undefined;
}

export interface Gateway {
  readonly url: string;
  readonly port: number;
  readonly metrics: Metrics;
  /** The replicas that were unreachable at startup. */
  readonly unavailable: readonly UnavailableReplica[];
  /** Stops accepting requests, finishes those in flight and closes the replicas. */
  drain(): Promise<void>;
}

const readinessPollMs = 100;

/** Starts a gateway with its own HTTP server. Rejects with a message for the operator. */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const { config, joining } = options;
  const core = await openCore(options, { ownsProcess: true });
  const deps = { ...core.deps, ...serverSettings(options) };
  const { clock, metrics, ready } = deps;
  let metricsServer: { close(): Promise<void> } | undefined;
  const server = await createOrClose(
    () => core.close(),
    () => createGatewayServer(deps),
  );
  const drain = async (): Promise<void> => {
    core.handOverDuty();
    const forceCloseAfterMs = config.shutdown.notReadyMs + drainTimeoutMs(config);
    const cancelForceClose = clock.after(forceCloseAfterMs, () => server.forceClose());
    await server.drain();
    cancelForceClose();
    await metricsServer?.close();
    await core.close();
  };
  const listen = async (): Promise<number> => {
    const port = await server.listen(config.listen.port, config.listen.host);
    const { port: metricsPort, host = config.listen.host } = config.metrics;
    if (metricsPort) metricsServer = await startMetricsServer(deps, { port: metricsPort, host });
    return port;
  };
  try {
    let port = joining ? undefined : await listen();
    await core.start();
    while (joining?.shouldWait() && !ready()) await systemClock.sleep(readinessPollMs);
    port ??= await listen();
    const url = `http://${displayHost(config.listen.host)}:${port}`;
    return { port, url, metrics, unavailable: core.unavailableReplicas(), drain };
  } catch (error) {
    await drain();
    throw error;
  }
}

function serverSettings({ config: { shutdown, listen, metrics }, metricsText }: GatewayOptions) {
  return {
    ...{ notReadyMs: shutdown.notReadyMs, httpsOnly: listen.httpsOnly },
    ...{ metricsText, metricsToken: metrics.token, hasMetricsPort: metrics.port !== undefined },
  };
}

async function createOrClose<T>(close: () => Promise<void>, create: () => T): Promise<T> {
  try {
    return create();
  } catch (error) {
    await close();
    throw error;
  }
}

function displayHost(host: string): string {
  if (host === '0.0.0.0' || host === '::') return 'localhost';
  return host.includes(':') ? `[${host}]` : host;
}
