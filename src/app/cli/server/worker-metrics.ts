/** The metrics of one process, as prom-client's `getMetricsAsJSON` returns them. */
type Snapshot = readonly object[];

/**
 * Sums the metrics of all workers so that counters never decrease. A worker that does not respond counts with its last
 * snapshot, and the counters and histograms of a worker that exited stay in the sum. Prometheus would read any decrease
 * as a reset, and report a burst that never happened.
 */
export class WorkerMetrics {
  readonly #latest = new Map<number, Snapshot>();
  #exited: Snapshot[] = [];

  record(workerId: number, snapshot: Snapshot): void {
    this.#latest.set(workerId, snapshot);
  }

  retire(workerId: number): void {
    const cumulative = this.#latest.get(workerId)?.filter(isCumulative);
    this.#latest.delete(workerId);
    if (cumulative) this.#exited.push(cumulative);
  }

  /** Returns the sum in the Prometheus text format. */
  async text(): Promise<string> {
    const { AggregatorRegistry } = await import('prom-client'); // Rarely needed and slow to load.
    if (this.#exited.length > 1) {
      // Merge the snapshots of exited workers, so that memory does not grow with each restart.
      this.#exited = [AggregatorRegistry.aggregate(this.#exited).getMetricsAsArray()];
    }
    return AggregatorRegistry.aggregate([...this.#latest.values(), ...this.#exited]).metrics();
  }
}

function isCumulative(metric: object): boolean {
  return 'type' in metric && (metric.type === 'counter' || metric.type === 'histogram');
}
