/** A backlog counts for this long after the batch that showed it. */
const backlogLifetimeMs = 100;
/** A replica that has completed no batch for this long is unavailable or unused, and is forgotten. */
const replicaLifetimeMs = 10_000;

export interface CompletedBatch {
  /** How long the batch's newest call waited for a connection. */
  readonly waitedMs: number;
  readonly roundTripMs: number;
}

interface Backlog {
  delayMs: number;
  measuredMs: number;
  seenMs: number;
}

/** Measures how long calls wait because the replicas cannot keep up with them. */
export class ReplicaBacklog {
  readonly #replicas = new Map<string, Backlog>();

  /** A call normally waits for the batches ahead of it, however slow the link. Only a longer wait is a backlog. */
  observe(replica: string, { waitedMs, roundTripMs }: CompletedBatch, nowMs: number): void {
    const backlog = this.#replicas.get(replica) ?? { delayMs: 0, measuredMs: 0, seenMs: 0 };
    this.#replicas.set(replica, backlog);
    backlog.seenMs = nowMs;
    const delayMs = waitedMs - 2 * roundTripMs;
    // Reads and writes have separate connections, so a prompt batch does not show that a backlog has ended.
    if (delayMs <= 0) return;
    backlog.delayMs = delayMs;
    backlog.measuredMs = nowMs;
  }

  /** Returns the delay at a majority of the replicas. Requests can avoid a slow minority. */
  delayMs(nowMs: number): number {
    const delays: number[] = [];
    for (const [replica, { delayMs, measuredMs, seenMs }] of this.#replicas) {
      if (nowMs - seenMs > replicaLifetimeMs) this.#replicas.delete(replica);
      else delays.push(nowMs - measuredMs > backlogLifetimeMs ? 0 : delayMs);
    }
    return delays.sort((a, b) => b - a)[Math.floor(delays.length / 2)] ?? 0;
  }
}
