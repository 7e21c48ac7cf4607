import cluster from 'node:cluster';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import { createLog, type Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { CliContext } from '../context.ts';
import { createDevLog } from './dev-log.ts';
import { startGateway } from './gateway.ts';
import { createSourceReader } from './replica-source.ts';
import { listenForShutdown, drainWithTimeout } from './shutdown.ts';
import type { WorkerMessage, PrimaryMessage, StartMessage } from './worker-messages.ts';

/**
 * Runs a worker process. Each worker is an independent gateway with its own connections, caches and identity. Workers
 * share only the port and the databases.
 */
export async function workerCommand(ctx: CliContext): Promise<number> {
  let isAlone = false;
  listen((message) => {
    if (message.kind === 'alone') isAlone = true;
  });
  const { spec: received, listenTime } = await receiveStart();
  const { config, replicaSource, ...spec } = received;
  const openLog = spec.mode === 'dev' ? createDevLog : createLog;
  const log = openLog(config.logLevel).child({ worker: cluster.worker?.id });
  const shutdown = listenForShutdown(log, ctx);
  try {
    const sharedMetrics = createSharedMetrics(ctx, log);
    const readReplicas = replicaSource && createSourceReader(replicaSource, config, ctx);
    const shouldWait = (): boolean =>
      listenTime === 'whenReady' && !isAlone && !shutdown.isRequested();
    const joining = listenTime === 'immediately' ? undefined : { shouldWait };
    const start = { config, log, ...spec, readReplicas, joining };
    const gateway = await startGateway({ ...start, metricsText: sharedMetrics.text });
    sharedMetrics.attach(gateway.metrics);
    const { url, port, unavailable } = gateway;
    send({ kind: 'ready', url, port, unavailable });
    const code = await shutdown.exitCode;
    await drainWithTimeout(gateway, { clock: ctx.clock, log, shutdown: config.shutdown });
    return code;
  } catch (error) {
    send({ kind: 'failed', message: error instanceof Error ? error.message : String(error) });
    await ctx.clock.sleep(100); // Let the message flush before the process exits.
    return 1;
  }
}

function receiveStart(): Promise<StartMessage> {
  return new Promise((resolve) => {
    listen((message) => {
      if (message.kind === 'start') resolve(message);
    });
    send({ kind: 'online' });
  });
}

function listen(handler: (message: PrimaryMessage) => void): void {
  process.on('message', (message) => handler(message as PrimaryMessage));
}

function send(message: WorkerMessage): void {
  // If the primary has exited, `cluster` terminates this process.
  if (process.connected) process.send?.(message);
}

const metricsTimeoutMs = 5_000;

/** Serves this worker's metrics to the primary, and fetches the sum for all workers from it. */
function createSharedMetrics({ clock }: CliContext, log: Log) {
  const pending = new Map<number, (response: PrimaryMessage) => void>();
  let metrics: Metrics | undefined;
  let lastRequestId = 0;
  listen((message) => {
    if (message.kind === 'metrics' || message.kind === 'history')
      pending.get(message.requestId)?.(message);
    if (message.kind !== 'getSnapshot') return;
    // A worker that is still starting responds too, or every scrape would wait for the primary's timeout.
    (metrics?.registry.getMetricsAsJSON() ?? Promise.resolve([])).then(
      (snapshot) =>
        send({
          kind: 'snapshot',
          requestId: message.requestId,
          snapshot,
          history: metrics?.history.slices ?? [],
        }),
      // The primary process falls back to this worker's previous snapshot.
      (error: unknown) => log.warn({ err: error }, 'failed to read metrics'),
    );
  });
  const request = (kind: 'getMetrics' | 'getHistory'): Promise<PrimaryMessage | undefined> => {
    const requestId = (lastRequestId += 1);
    const response = new Promise<PrimaryMessage>((resolve) => pending.set(requestId, resolve));
    send({ kind, requestId });
    return withTimeout(clock, response, metricsTimeoutMs).finally(() => pending.delete(requestId));
  };
  return {
    attach(workerMetrics: Metrics): void {
      metrics = workerMetrics;
      metrics.history.shareWith(async () => {
        const response = await request('getHistory');
        return response?.kind === 'history' ? response.workers : undefined;
      });
    },
    /** Returns the metrics of all workers, or undefined on timeout. */
    text: async (): Promise<string | undefined> => {
      const response = await request('getMetrics');
      return response?.kind === 'metrics' ? response.text : undefined;
    },
  };
}
