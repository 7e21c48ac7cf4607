import type pg from 'pg';
import {
  shouldSendBatch,
  type InFlightBatch,
} from '../../../src/replication/replica/postgres/batching/in-flight.ts';
import { PreparedStatements } from '../../../src/replication/replica/postgres/connection/prepared.ts';
import type { Statement } from '../../../src/replication/replica/postgres/statements/statements.ts';

export type Reply = readonly unknown[];
interface Call {
  readonly key: string;
  readonly columns: readonly unknown[];
  readonly resolve: (row: Reply) => void;
  readonly reject: (error: unknown) => void;
}

const maxBatchSize = 256;

/** Batches one tick's calls to a replica into one statement, with each key at most once. */
export class Lane {
  #queue: Call[] = [];
  #scheduled = false;
  readonly #free: PreparedStatements[];
  readonly #inFlight = new Set<InFlightBatch>();
  readonly #statement: Statement;
  /** Statement parameters shared by the whole batch. */
  readonly #shared: readonly unknown[];

  constructor(clients: pg.Client[], statement: Statement, shared: readonly unknown[]) {
    this.#free = clients.map((client) => new PreparedStatements(client));
    this.#statement = statement;
    this.#shared = shared;
  }

  call(key: string, columns: readonly unknown[]): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ key, columns, resolve, reject });
      this.#scheduleFlush();
    });
  }

  #scheduleFlush(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    while (this.#queue.length > 0) {
      const waiting = { calls: this.#queue.length, maxBatchSize, isBatchable: true };
      if (!shouldSendBatch([...this.#inFlight], waiting, performance.now())) return;
      const client = this.#free.pop();
      if (!client) return;
      const keys = new Set<string>();
      const [batch, rest]: [Call[], Call[]] = [[], []];
      for (const call of this.#queue) {
        const fits = batch.length < maxBatchSize && !keys.has(call.key);
        keys.add(call.key);
        (fits ? batch : rest).push(call);
      }
      this.#queue = rest;
      batch.sort((a, b) => (a.key < b.key ? -1 : 1));
      void this.#send(client, batch);
    }
  }

  async #send(client: PreparedStatements, batch: readonly Call[]): Promise<void> {
    const width = batch[0]?.columns.length ?? 0;
    const values = Array.from({ length: width }, (_, at) =>
      batch.map(({ columns }) => columns[at]),
    );
    const sent = { calls: batch.length, sentMs: performance.now() };
    this.#inFlight.add(sent);
    try {
      const rows = await client.run(this.#statement, [...values, ...this.#shared]);
      for (const row of rows) {
        const [place] = row;
        // The accept statement returns one row that lists the accepted calls.
        if (Array.isArray(place))
          batch.forEach((call, at) => call.resolve([at + 1, place.includes(at + 1)]));
        else batch[Number(place) - 1]?.resolve(row);
      }
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
    this.#inFlight.delete(sent);
    this.#free.push(client);
    this.#scheduleFlush();
  }
}
