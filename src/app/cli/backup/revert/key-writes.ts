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

type Row = PastKey['rows'][number];

/** Sums up the writes to one key since the moment. Each replica's must come in the order of its log. */
export class KeyWrites {
  readonly key: string;
  /** When the key was first deleted, in µs since 1970, or Infinity if it was not. */
  deletedUs = Infinity;
  /** True while neither a write nor an intent has been added. */
  isEmpty = true;
  #timeUs: number;
  readonly #stepsFromUs: number;
  readonly #first = new Map<string, Row>();
  /** The row that deleted the key, for each replica on which it has not been written since. */
  readonly #deletions = new Map<string, Row>();
  /** The times of the intents that count as later only because of their transactions' other keys. */
  readonly #intentsUs = new Set<number>();
  readonly #steps: (Row & { readonly writtenAtUs: number })[] = [];

  /** `steps` covers the writes from `stepsFromUs` on. */
  constructor(key: string, moment: Moment, stepsFromUs: number) {
    this.key = key;
    this.#timeUs = moment.us;
    this.#stepsFromUs = stepsFromUs;
  }

  add({ replica, row, writtenAtUs, deleted }: LoggedWrite): void {
    this.isEmpty = false;
    if (row === null) {
      if (writtenAtUs <= this.#timeUs) this.#intentsUs.add(writtenAtUs);
      return;
    }
    if (!deleted) this.#deletions.delete(replica);
    else if (!this.#deletions.has(replica)) this.#deletions.set(replica, { replica, row });
    if (deleted) this.deletedUs = Math.min(this.deletedUs, writtenAtUs);
    if (writtenAtUs >= this.#stepsFromUs) this.#steps.push({ replica, row, writtenAtUs });
    if (this.#first.has(replica)) return;
    this.#first.set(replica, { replica, row });
    this.#timeUs = Math.min(this.#timeUs, writtenAtUs - 1);
  }

  get isDeleted(): boolean {
    return this.#deletions.size > 0;
  }

  /** Asks for the value at the moment. */
  atMoment(): PastKey {
    const past = { key: this.key, timeUs: this.#timeUs, rows: [...this.#first.values()] };
    return this.#intentsUs.size > 0 ? { ...past, laterIntentsUs: [...this.#intentsUs] } : past;
  }

  /** Asks for the value that the key has, or had before it was deleted. */
  last(): PastKey {
    return { key: this.key, rows: [...this.#deletions.values()] };
  }

  /** Asks for the value just before each write, newest first. */
  *steps(): Generator<PastKey & { readonly timeUs: number }, void, void> {
    const rows = new Map<string, Row>();
    const steps = this.#steps.toSorted((a, b) => b.writtenAtUs - a.writtenAtUs);
    for (const [index, { replica, row, writtenAtUs }] of steps.entries()) {
      rows.set(replica, { replica, row: Math.min(row, rows.get(replica)?.row ?? row) });
      if (steps[index + 1]?.writtenAtUs !== writtenAtUs)
        yield { key: this.key, timeUs: writtenAtUs - 1, rows: [...rows.values()] };
    }
  }
}
