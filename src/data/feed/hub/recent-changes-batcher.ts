import type {
  ChangeSession,
  RecentQuery,
  RecentChanges,
} from '../../../replication/replica/change-source.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';

export interface RecentChangesBatcherOptions {
  readonly clock: Clock;
  readonly sideSession: (replica: string) => Promise<ChangeSession>;
  readonly dropSideSession: (replica: string, failed: Promise<ChangeSession>) => void;
}

interface PendingQuery {
  readonly query: RecentQuery;
  readonly resolve: (recent: RecentChanges) => void;
  readonly reject: (error: unknown) => void;
}

const maxBatchSize = 1_000;
/** The results of a batch are in memory together, and each replica has its own. */
const roomBytes = heapShareBytes() / 8;

/**
 * Batches the warm-up queries of subscriptions. Queries that arrive while a replica's log is being read share the next
 * statement, so a thousand new subscriptions do not cost a thousand scans.
 */
export class RecentChangesBatcher {
  readonly #options: RecentChangesBatcherOptions;
  readonly #waiting = new Map<string, PendingQuery[]>();
  readonly #busy = new Set<string>();

  constructor(options: RecentChangesBatcherOptions) {
    this.#options = options;
  }

  read(replica: string, query: RecentQuery): Promise<RecentChanges> {
    const waiting = this.#waiting.get(replica) ?? [];
    this.#waiting.set(replica, waiting);
    return new Promise((resolve, reject) => {
      waiting.push({ query, resolve, reject });
      if (this.#busy.has(replica)) return;
      this.#busy.add(replica);
      this.#options.clock.endOfTick(() => void this.#run(replica, waiting));
    });
  }

  async #run(replica: string, waiting: PendingQuery[]): Promise<void> {
    while (waiting.length > 0) await this.#runBatch(replica, waiting.splice(0, maxBatchSize));
    this.#busy.delete(replica);
  }

  async #runBatch(replica: string, batch: readonly PendingQuery[]): Promise<void> {
    const opening = this.#options.sideSession(replica);
    const queries = batch.map(({ query }) => query);
    try {
      const results = await (await opening).recent(queries, roomBytes);
      batch.forEach(({ resolve }, index) =>
        resolve(results[index] ?? { changes: [], complete: false }),
      );
    } catch (error) {
      this.#options.dropSideSession(replica, opening);
      for (const { reject } of batch) reject(error);
    }
  }
}
