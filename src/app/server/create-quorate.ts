import type { Server } from 'node:http';
import { drainTimeoutMs, openCore } from '../assembly/gateway-core.ts';
import type { Config } from '../../base/config/config.ts';
import { createEndpoint, type Endpoint } from '../../api/gateway/endpoint.ts';
import type { AnyModels } from '../../api/graphql/extensions/store/models-api.ts';
import { pushSchemaOption } from './schema-option.ts';
import type { QuorateStore } from '../../api/graphql/extensions/store/store-api.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';
import { Cleanup } from './cleanup.ts';
import type { QuorateConfig } from './options.ts';
import { onlyTenant, prepareStartup } from './startup.ts';
import { StoreGate } from './store-gate.ts';

/** A gateway inside your own process. Its functions do not use `this`. */
export interface Quorate<Schema = AnyModels> {
  /** The GraphQL Yoga instance, which is both a Node.js request listener and a Fetch handler. */
  readonly yoga: Endpoint['yoga'];
  /** Serves WebSocket connections to `/graphql` and `/app/graphql` on `server`. Upgrades of other paths are left alone. */
  readonly attach: (server: Server) => void;
  /** Acts as the `tenant` option, or else the only configured tenant. Reading it throws if there is neither. */
  readonly store: QuorateStore<Schema, never>;
  /** Returns a store that can read and write all of a tenant's data. Access rules do not apply to it. */
  readonly storeFor: (tenant: string) => QuorateStore<Schema, never>;
  /** Returns true if a majority of the replicas is available, the keyspaces exist and `close` was not called. */
  readonly isReady: () => boolean;
  /** Returns this instance's metrics in the Prometheus text format. */
  readonly metrics: () => Promise<string>;
  /** Ends subscriptions, finishes the requests in flight and closes the databases. Idempotent. */
  readonly close: () => Promise<void>;
}

/**
 * Starts a gateway that your own HTTP server serves. It opens no port and installs no signal handlers. If it rejects,
 * nothing is left running.
 */
export async function createQuorate<Schema = AnyModels>(
  config: QuorateConfig<Schema>,
): Promise<Quorate<Schema>> {
  const cleanup = new Cleanup();
  try {
    return (await start(config, cleanup)) as unknown as Quorate<Schema>;
  } catch (error) {
    // The startup error is the one that explains the failure.
    await cleanup.run().catch(() => undefined);
    throw error;
  }
}

async function start(input: unknown, cleanup: Cleanup): Promise<Quorate> {
  const { defer } = cleanup;
  // The gateway's timers do not keep a process alive, so a script could otherwise exit while a call waits to retry.
  void systemClock.sleep(Infinity, new Promise<void>((resolve) => defer(resolve)));
  const { options, tenants, schema } = await prepareStartup(input, process.env, defer);
  const { config, log } = options;
  const core = await openCore(
    { ...options, hasSchemaFile: schema !== undefined },
    { ownsProcess: false },
  );
  defer(() => core.close());
  const { deps } = core;
  const endpoint = createEndpoint(deps);
  const gate = new StoreGate();
  defer(() => drain(endpoint, gate, { config, log }));
  await core.start();
  if (schema) await pushSchemaOption(deps, schema);
  defer(() => systemClock.sleep(config.shutdown.notReadyMs));
  defer(() => core.handOverDuty());
  const storeFor = (tenant: string): QuorateStore => gate.storeFor(deps, tenant);
  let store: QuorateStore | undefined;
  return {
    yoga: endpoint.yoga,
    attach: (server) => endpoint.attach(server),
    get store() {
      return (store ??= storeFor(onlyTenant(tenants, 'store')));
    },
    storeFor,
    isReady: () => !cleanup.hasStarted && deps.ready(),
    metrics: () => deps.metrics.registry.metrics(),
    close: cleanup.run,
  };
}

/** The stores close last, because the resolvers of the requests in flight may use them. */
async function drain(
  endpoint: Endpoint,
  gate: StoreGate,
  { config, log }: { readonly config: Config; readonly log: Log },
): Promise<void> {
  const timeoutMs = drainTimeoutMs(config);
  const drained = endpoint
    .drain()
    .then(() => gate.close())
    .then(() => true);
  // A subscription resolver that waits for one of these feeds could not end otherwise.
  gate.endFeeds();
  if (await withTimeout(systemClock, drained, timeoutMs)) return;
  log.warn(`shutdown timed out after ${Math.round(timeoutMs)} ms; abandoning requests in flight`);
  endpoint.forceClose();
  void gate.close();
}
