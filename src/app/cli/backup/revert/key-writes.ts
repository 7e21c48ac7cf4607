/** Finds the log rows that hold a key's earlier value. It does no I/O. */
import type { LoggedWrite, PastKey } from '../../../../data/feed/history/undo-contract.ts';

/** The moment to return to. */
export class Moment {
  /** In µs since 1970. */
  readonly us: number;
  /** The transactions that wrote or locked a key before the moment, and each of them with each key that it wrote. */
  readonly #earlier = new Set<string>();
  readonly #finished = new Set<string>();
  readonly #split = new Set<string>();

  constructor(us: number) {
    this.us = us;
  }

  /** Takes every write once for `noteEarlier`, and then once for `noteLater`. */
  noteEarlier(keyspace: string, { key, row, transactionId, writtenAtUs }: LoggedWrite): void {
    if (transactionId === null || writtenAtUs > this.us) return;
    this.#earlier.add(transactionId);
    if (row !== null) this.#finished.add(`${transactionId} ${keyspace}/${key}`);
  }

  noteLater(keyspace: string, { key, transactionId, writtenAtUs }: LoggedWrite): void {
    if (transactionId === null || writtenAtUs <= this.us || !this.#earlier.has(transactionId))
      return;
    // A retry locks the keys again, even if its transaction has committed.
    if (!this.#finished.has(`${transactionId} ${keyspace}/${key}`)) this.#split.add(transactionId);
  }

  /** A transaction takes effect once it has locked all its keys, so it is later if any of its versions is. */
  isBefore({ transactionId, writtenAtUs }: LoggedWrite): boolean {
    return writtenAtUs > this.us || (transactionId !== null && this.#split.has(transactionId));
  }
}

/** Sums up the writes to one key since the moment. Each replica's must come in the order of its log. */
export class KeyWrites {
  readonly #key: string;
  readonly #baseUs: number | undefined;
  #timeUs: number;
  readonly #first = new Map<string, number>();
  readonly #deletions = new Map<string, number>();
  /** The replicas on which the key's last write deleted it. */
  readonly #deletedOn = new Set<string>();

  /** `laterUs` asks for the value at a time after the moment. */
  constructor(key: string, moment: Moment, laterUs?: number) {
    this.#key = key;
    this.#baseUs = laterUs;
    this.#timeUs = laterUs ?? moment.us;
  }

  add({ replica, row, writtenAtUs, deleted }: LoggedWrite): void {
    if (row === null) return;
    if (deleted && !this.#deletedOn.has(replica)) this.#deletions.set(replica, row);
    if (deleted) this.#deletedOn.add(replica);
    else this.#deletedOn.delete(replica);
    if (this.#first.has(replica) || writtenAtUs <= (this.#baseUs ?? -1)) return;
    this.#first.set(replica, row);
    this.#timeUs = Math.min(this.#timeUs, writtenAtUs - 1);
  }

  get isDeleted(): boolean {
    return this.#deletedOn.size > 0;
  }

  /** Asks for the value at the time. */
  atTime(): PastKey {
    return { key: this.#key, timeUs: this.#timeUs, rows: rowsOf(this.#first) };
  }

  /** Asks for the value that the last deletion removed, or for that at the time if there was none. */
  beforeDeletion(): PastKey {
    if (this.#deletions.size === 0) return this.atTime();
    return { key: this.#key, rows: rowsOf(this.#deletions) };
  }
}

function rowsOf(rows: ReadonlyMap<string, number>): PastKey['rows'] {
  return [...rows].map(([replica, row]) => ({ replica, row }));
}
