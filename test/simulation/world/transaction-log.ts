import type { MemoryChange } from '../../support/memory-replica/memory-rows.ts';

/** A change log row with its Postgres metadata. */
export interface LoggedRow extends MemoryChange {
  readonly xid: number;
  readonly seq: number;
  readonly atMs: number;
}

/** Postgres reserves smaller transaction ids. */
const firstId = 3;
/** First transaction id of a used server. It is far ahead of a new server's. */
const usedId = 1_000_000;

/**
 * Models a replica's change log in Postgres. Transaction ids and sequence numbers are both assigned before commit, so
 * rows appear out of order in both. After a crash, ids that left nothing durable are reused.
 */
export class TransactionLog {
  /** Committed rows, in the order of `seq`. */
  rows: LoggedRow[] = [];
  /** Rows below this transaction id may be missing. */
  trimmed = firstId;
  /** Time of the last log restart. The log has no earlier rows. */
  restartedMs = -Infinity;
  /** Time of the newest row that was trimmed. */
  trimmedMs = -Infinity;
  readonly #running = new Set<number>();
  #nextId = usedId;
  #nextSeq = 0;
  #topId = usedId - 1;
  /** For the `trustsDumps` control: restored rows are read as if this server had written them. */
  isTrusted = false;

  begin(): number {
    const xid = this.#nextId++;
    this.#running.add(xid);
    return xid;
  }

  /** Assigns a sequence number. Called once the transaction holds its lock. */
  draw(): number {
    return this.#nextSeq++;
  }

  /** Commits a transaction and makes its rows visible. */
  end(xid: number, rows: readonly LoggedRow[]): void {
    this.#running.delete(xid);
    for (const row of rows) {
      this.#topId = Math.max(this.#topId, xid);
      const at = this.rows.findLastIndex(({ seq }) => seq < row.seq);
      this.rows.splice(at + 1, 0, row);
    }
  }

  crash(): void {
    this.#running.clear();
    this.#nextId = this.#topId + 1;
  }

  /** Restarts transaction ids after a restore from a dump. Existing rows keep the old server's ids. */
  renumber(): void {
    this.#running.clear();
    this.#nextId = firstId;
  }

  /** Mirrors `restartLog`. */
  restart(nowMs: number): void {
    this.restartedMs = nowMs;
    this.rows = [];
    this.trimmed = this.#nextId;
    this.#topId = this.#nextId - 1;
  }

  get nextId(): number {
    return this.isTrusted ? Infinity : this.#nextId;
  }

  wipe(): void {
    this.#running.clear();
    this.rows = [];
    this.#topId = firstId - 1;
    this.#nextId = this.trimmed = firstId;
  }

  /** Returns the current snapshot in Postgres's text format, truncated after the last logged transaction. */
  snapshot(): string {
    const xmax = Math.min(Math.max(this.#topId + 1, this.trimmed), this.nextId);
    const running = [...this.#running].filter((xid) => xid < xmax).sort((a, b) => a - b);
    return `${running[0] ?? xmax}:${xmax}:${running.join(',')}`;
  }

  /** Deletes rows older than `beforeMs` and below the oldest running transaction. Returns the count. */
  trim(beforeMs: number): number {
    const oldest = Math.min(this.#nextId, ...this.#running);
    const gone = this.rows.filter(({ atMs, xid }) => atMs < beforeMs && xid < oldest);
    this.trimmed = gone.reduce((mark, { xid }) => Math.max(mark, xid + 1), this.trimmed);
    this.trimmedMs = gone.reduce((mark, { atMs }) => Math.max(mark, atMs), this.trimmedMs);
    this.rows = this.rows.filter((row) => !gone.includes(row));
    return gone.length;
  }
}

/** Whether the transaction is finished in the snapshot. */
export function isIn(snapshot: string, xid: number): boolean {
  const [, xmax = '', running = ''] = snapshot.split(':');
  return xid < Number(xmax) && !running.split(',').includes(String(xid));
}

/** Returns the snapshot's xmax. All finished transactions are below it. */
export function endOf(snapshot: string): number {
  return Number(snapshot.split(':')[1]);
}

/** Returns the snapshot's xmin, the lowest transaction that may be unfinished. */
export function firstUnseen(snapshot: string): number {
  return Number(snapshot.split(':')[0]);
}
