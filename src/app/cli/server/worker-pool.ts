import cluster, { type Worker } from 'node:cluster';
import { youngGenerationFlags } from '../../../base/runtime/heap.ts';
import type { GatewayOptions } from '../../assembly/gateway.ts';
import { findFreePorts } from '../../local-cluster/free-port.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { HistorySlice } from '../../../base/runtime/request-history.ts';
import { integerFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { startGateway, type RunningGateway } from './gateway.ts';
import { createSourceReader } from './replica-source.ts';
import type {
  WorkerMessage,
  GatewayInfo,
  ListenTime,
  PrimaryMessage,
  WorkerSpec,
} from './worker-messages.ts';
import { WorkerMetrics } from './worker-metrics.ts';

const maxWorkers = 64;
const restartBackoff = { initialMs: 100, maxMs: 30_000 };
/** A worker that runs at least this long resets the restart backoff. */
const stableAfterMs = 10_000;
const snapshotTimeoutMs = 2_000;

export function parseWorkerCount(flags: Flags): number {
  return integerFlag(flags, 'workers', { min: 1, max: maxWorkers }) ?? 1;
}

/** Workers ignore `extensions`, and import the module that the configuration names. */
export function startGateways(
  start: WorkerSpec & Pick<GatewayOptions, 'log' | 'extensions'>,
  { count, ctx }: { count: number; ctx: CliContext },
): Promise<RunningGateway> {
  if (count > 1) return startWorkers({ ...start, count, ...ctx });
  const { replicaSource, ...spec } = start;
  return startGateway({
    ...spec,
    readReplicas: replicaSource && createSourceReader(replicaSource, spec.config, ctx),
  });
}

interface WorkersOptions extends WorkerSpec {
  readonly count: number;
  readonly log: Log;
  readonly clock: Clock;
}

/**
 * Starts worker processes that share one port. A connection stays with the worker that accepted it. The first worker
 * starts alone, so that a startup error is reported once.
 */
async function startWorkers(options: WorkersOptions): Promise<RunningGateway> {
  const { count, config } = options;
  const execArgv = [...youngGenerationFlags(count), ...process.execArgv];
  cluster.setupPrimary({ serialization: 'advanced', execArgv });
  // Resolve port 0 here, because replacement workers must listen on the same port.
  const [port = 0] =
    config.listen.port === 0 ? await findFreePorts([undefined]) : [config.listen.port];
  const pool = new WorkerPool({
    ...options,
    config: { ...config, listen: { ...config.listen, port } },
  });
  try {
    const first = await pool.start('immediately');
    // These do not wait until they are ready, because the command must start even if the replicas are unavailable.
    await Promise.all(Array.from({ length: count - 1 }, () => pool.start('afterStartup')));
    return { ...first, drain: () => pool.stop() };
  } catch (error) {
    await pool.stop();
    throw error;
  }
}

class WorkerPool {
  readonly #options: WorkersOptions;
  readonly #workers = new Set<Worker>();
  /** The workers that have finished starting and serve the port. */
  readonly #serving = new Set<Worker>();
  readonly #pendingSnapshots = new Map<number, () => void>();
  readonly #metrics = new WorkerMetrics();
  /** The last request history of each running worker. */
  readonly #histories = new Map<Worker, readonly HistorySlice[]>();
  readonly #spec: WorkerSpec;
  #isStopping = false;
  #earlyExits = 0;
  #lastRequestId = 0;

  constructor(options: WorkersOptions) {
    this.#options = options;
    const { config, mode, initialMembers, replicaSource, hasSchemaFile } = options;
    this.#spec = { config, mode, initialMembers, replicaSource, hasSchemaFile };
  }

  /** Forks a worker and resolves when it is ready. Rejects with the worker's startup error. */
  start(listenTime: ListenTime): Promise<GatewayInfo> {
    const { clock, log } = this.#options;
    return new Promise((resolve, reject) => {
      const startMs = clock.monotonicMs();
      let isReady = false;
      let startError: string | undefined;
      const worker = cluster.fork();
      this.#workers.add(worker);
      worker.on('message', (message: WorkerMessage) => {
        if (message.kind === 'online')
          sendToWorker(worker, {
            kind: 'start',
            spec: this.#spec,
            listenTime: this.#serving.size === 0 ? 'immediately' : listenTime,
          });
        if (message.kind === 'failed') startError = message.message;
        // A message can arrive after the exit event, when the worker's counters are already retired.
        if (message.kind === 'snapshot' && this.#workers.has(worker)) {
          this.#metrics.record(worker.id, message.snapshot);
          this.#histories.set(worker, message.history);
          this.#pendingSnapshots.get(message.requestId)?.();
        }
        if (message.kind === 'getMetrics' || message.kind === 'getHistory')
          this.#sendMetrics(worker, message).catch((error: unknown) =>
            // The requesting worker responds with 503 after its timeout.
            log.warn({ err: error }, 'failed to aggregate worker metrics'),
          );
        if (message.kind !== 'ready') return;
        isReady = true;
        if (this.#workers.has(worker)) this.#serving.add(worker);
        resolve(message);
      });
      // Sending to a worker that has just died fails. The exit handler below replaces it.
      worker.on('error', (error) =>
        log.warn({ err: error }, 'failed to send a message to a worker'),
      );
      worker.on('exit', (code, signal) => {
        this.#remove(worker);
        const cause = signal || `exit code ${code}`;
        if (!isReady)
          return reject(new Error(startError ?? `A worker exited during startup (${cause}).`));
        this.#replace(cause, clock.monotonicMs() - startMs);
      });
    });
  }

  /** Signals all workers to drain and resolves when they have exited. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const exits = [...this.#workers].map(
      (worker) => new Promise<void>((resolve) => worker.once('exit', () => resolve())),
    );
    for (const worker of this.#workers) worker.process.kill('SIGTERM');
    await Promise.all(exits);
  }

  #remove(worker: Worker): void {
    this.#workers.delete(worker);
    this.#metrics.retire(worker.id);
    this.#histories.delete(worker);
    if (this.#serving.delete(worker) && this.#serving.size === 0)
      for (const starting of this.#workers) sendToWorker(starting, { kind: 'alone' });
  }

  #replace(cause: string, ageMs: number): void {
    const { clock, log } = this.#options;
    if (this.#isStopping) return;
    this.#earlyExits = ageMs < stableAfterMs ? this.#earlyExits + 1 : 0;
    const delayMs = backoffMs(restartBackoff, this.#earlyExits);
    log.error(
      { how: cause, ageMs: Math.round(ageMs), pauseMs: delayMs },
      'worker exited; starting a replacement',
    );
    clock.after(delayMs, () => {
      if (this.#isStopping) return;
      this.start('whenReady').catch((error: unknown) => {
        log.error({ err: error }, 'failed to replace a worker');
        this.#replace('failed to start', 0);
      });
    });
  }

  async #sendMetrics(
    worker: Worker,
    { kind, requestId }: { kind: 'getMetrics' | 'getHistory'; requestId: number },
  ): Promise<void> {
    await Promise.all([...this.#workers].map((member) => this.#refreshMetrics(member)));
    if (kind === 'getHistory')
      sendToWorker(worker, { kind: 'history', requestId, workers: [...this.#histories.values()] });
    else sendToWorker(worker, { kind: 'metrics', requestId, text: await this.#metrics.text() });
  }

  /** Resolves when the worker has sent a new snapshot, or after a timeout. */
  async #refreshMetrics(worker: Worker): Promise<void> {
    const requestId = (this.#lastRequestId += 1);
    const received = new Promise<void>((resolve) => this.#pendingSnapshots.set(requestId, resolve));
    sendToWorker(worker, { kind: 'getSnapshot', requestId });
    await withTimeout(this.#options.clock, received, snapshotTimeoutMs);
    this.#pendingSnapshots.delete(requestId);
  }
}

function sendToWorker(worker: Worker, message: PrimaryMessage): void {
  if (worker.isConnected()) worker.send(message);
}
