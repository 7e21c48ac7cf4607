import { emptyCell, type Cell } from '../causality/cell.ts';
import { goneAt } from '../causality/gone.ts';
import { covers, includes } from '../causality/version-vector.ts';
import { revealsDuplicate } from './duplicate-attempts.ts';
import { expiryOf, type Expiry } from './expiry.ts';
import { ForgottenKeys } from './forgotten-keys.ts';
import { newestDotOf, newestOf } from './newest.ts';

/** What one subscription counts as a change, and how much it can remember. */
export interface SeenRules {
  /** The keyspace's policy. */
  readonly join: (a: Cell, b: Cell) => Cell;
  /** How many of a key's holders must report a state before it is emitted; undefined emits on the first report. */
  readonly need: ((holders: number) => number) | undefined;
  /** Whose reports count, when more than one is needed: those that hold the key. */
  readonly holders: (key: string) => readonly string[];
  readonly keysMax: number;
  /** UTF-16 units of values kept, over all keys. */
  readonly charsMax: number;
  /** Versions written before this time (µs since 1970) are older than the feed. */
  readonly bornUs: number;
  /** By the clock that says what has expired. */
  readonly nowMs: () => number;
}

/** The state of a key to tell the subscriber. */
export interface Emission {
  readonly cell: Cell;
  readonly confirmedBy: number;
  readonly expired?: true;
}

export type Offered =
  | { readonly kind: 'emit'; readonly emissions: readonly Emission[] }
  /** Known already, older than the feed, or not yet confirmed by enough replicas. */
  | { readonly kind: 'nothing' }
  /**
   * The key may have been forgotten: only a read of its present state tells what it would be right
   * to emit.
   */
  | { readonly kind: 'lookup' };

/**
 * `expired`: nothing was written, but what the cell holds has expired. `before`: the replica said so before the
 * subscription began. `always`: the key has just been looked up, so there is nothing left to doubt.
 */
export interface Report {
  readonly cell: Cell;
  readonly expired?: true | undefined;
  readonly before?: boolean;
  readonly always?: boolean;
}

interface Pending {
  readonly cell: Cell;
  readonly by: Set<string>;
  /** False while only reports from before the subscription's start spoke of it. */
  live: boolean;
}

interface Record {
  emitted: Cell;
  expiry?: Expiry;
  pending: Pending[];
  /**
   * The client was sent something of it, or asked to read it; otherwise it was only recalled, and more
   * may have been sent before.
   */
  isTold: boolean;
}

/** States of one key that wait for confirmation, while a replica is down for long; past it, it is forgotten. */
const pendingMax = 200;

const nothing: Offered = { kind: 'nothing' };

/**
 * What one subscription has sent to its client, key by key: turns the reports of several replicas into
 * one sequence a key.
 *
 * Invariant: the states emitted for a key only ever grow (each is the join of the one before with
 * something new), so every dot is emitted once, and the last one is the join of everything reported.
 * Memory is bounded. A report of a key that is not in memory asks for a lookup where the key may have
 * been sent before: where it was forgotten here, or is not newer than `horizonUs`, which is later than
 * all that may have been sent and is not remembered at all.
 */
export class SeenKeys {
  readonly #rules: SeenRules;
  /** Least recently used first. */
  readonly #records = new Map<string, Record>();
  #chars = 0;
  #horizonUs = 0;
  #newestUs = 0;
  #forgotten = 0;
  #forgottenKeys = new ForgottenKeys();

  constructor(rules: SeenRules) {
    this.#rules = rules;
  }

  /** Whether states are told only when several replicas have reported them. */
  get waits(): boolean {
    return this.#rules.need !== undefined;
  }

  /** How many keys are remembered. */
  get size(): number {
    return this.#records.size;
  }

  /** Keys that were sent and are not remembered any more. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /** Nothing written before this is remembered for certain. */
  forgetBefore(timeUs: number): void {
    this.#horizonUs = Math.max(this.#horizonUs, timeUs);
  }

  /**
   * Forgets everything: what was emitted may not have arrived, and what is read instead, at `nowUs` or later,
   * is not known here. The time before which all is now forgotten.
   */
  clear(nowUs: number): number {
    this.#records.clear();
    this.#forgottenKeys = new ForgottenKeys();
    this.#chars = 0;
    this.forgetBefore(Math.max(this.#newestUs, nowUs));
    return this.#horizonUs;
  }

  /** One replica reports the state of a key after a change. */
  offer(replica: string, key: string, what: Report): Offered {
    const { cell, before = false, always = false } = what;
    const known = this.#records.get(key);
    // One that is news is sent like any other: what it shows has expired by then.
    const isKnown = !known || this.#knows(known.emitted, cell);
    if (what.expired && isKnown) return this.#expire(replica, key, what);
    if (known && this.#knows(known.emitted, cell)) {
      this.#touch(key, known);
      return nothing;
    }
    const doubt = this.#doubt(key, known, what);
    if (doubt) return doubt;
    this.#newestUs = Math.max(this.#newestUs, newestOf(cell));
    const record = known ?? { emitted: emptyCell, pending: [], isTold: false };
    record.isTold ||= always;
    return this.#change(key, record, () => {
      this.#report(record, replica, { cell, live: !before });
      return this.#confirmed(key, record);
    });
  }

  /**
   * The state that was sent last has expired. Reported once, unless it had expired when it was sent.
   */
  #expire(replica: string, key: string, { cell, before, always }: Report): Offered {
    const known = this.#records.get(key);
    if (known && !this.#knows(cell, known.emitted)) return nothing;
    const endedUs = (goneAt(cell) ?? 0) * 1000;
    // Something else may have been sent after it.
    const isForgotten = endedUs <= this.#horizonUs || this.#forgottenKeys.has(key);
    if (!known && !before && !always && isForgotten) return { kind: 'lookup' };
    if (!known && endedUs < this.#rules.bornUs) return nothing;
    const record = known ?? { emitted: cell, pending: [], isTold: false };
    return this.#change(key, record, () => {
      const expiry = expiryOf(record);
      expiry.by.add(replica);
      const isConfirmed = this.#isConfirmed(key, expiry.by);
      if (expiry.isTold || !isConfirmed) return nothing;
      expiry.isTold = true;
      if (before) return nothing;
      record.isTold = true;
      const emission = {
        cell: record.emitted,
        confirmedBy: expiry.by.size,
        expired: true,
      } as const;
      return { kind: 'emit', emissions: [emission] };
    });
  }

  /** Why a report is not taken as it is; undefined when it is. */
  #doubt(key: string, known: Record | undefined, what: Report): Offered | undefined {
    const { cell, before, always } = what;
    const newestUs = newestOf(cell);
    const isForgotten = newestUs <= this.#horizonUs || (!known && this.#forgottenKeys.has(key));
    // Half of what was sent is worse than none: what may have been forgotten is not recalled. Nor is
    // anything once something was sent: it would count as known, and not be sent after it.
    if (before) return isForgotten || known?.isTold ? nothing : undefined;
    if (always || known?.isTold) return undefined;
    if (!known && newestUs < this.#rules.bornUs) return nothing;
    // Its latest event was sent over an earlier connection, and perhaps together with more than is
    // recalled: sent as it is, the key might go back.
    const isBehind = known !== undefined && covers(known.emitted.context, newestDotOf(cell));
    return isForgotten || isBehind ? { kind: 'lookup' } : undefined;
  }

  /** The state of the key that the client was sent last. */
  told(key: string): Cell | undefined {
    return this.#records.get(key)?.emitted;
  }

  /** The present state of a key, read on purpose: undefined when the client knows all of it. */
  learn(key: string, cell: Cell): Cell | undefined {
    const record = this.#records.get(key) ?? { emitted: emptyCell, pending: [], isTold: false };
    record.isTold = true;
    this.#newestUs = Math.max(this.#newestUs, newestOf(cell));
    if (this.#knows(record.emitted, cell)) return undefined;
    return this.#change(key, record, () => {
      record.emitted = this.#rules.join(record.emitted, cell);
      record.pending = record.pending.filter(
        (pending) => !this.#knows(record.emitted, pending.cell),
      );
      this.#noteExpired(record);
      return record.emitted;
    });
  }

  #report(record: Record, replica: string, { cell, live }: { cell: Cell; live: boolean }): void {
    const by = new Set([replica]);
    let isNew = true;
    for (const pending of record.pending) {
      if (this.#knows(pending.cell, cell)) for (const other of pending.by) by.add(other);
      if (!this.#knows(cell, pending.cell)) continue;
      pending.by.add(replica);
      pending.live ||= live;
      if (this.#knows(pending.cell, cell)) isNew = false;
    }
    if (isNew) record.pending.push({ cell, by, live });
  }

  #confirmed(key: string, record: Record): Offered {
    const emissions: Emission[] = [];
    for (const pending of record.pending) {
      if (this.#knows(record.emitted, pending.cell)) continue;
      if (!this.#isConfirmed(key, pending.by)) continue;
      record.emitted = this.#rules.join(record.emitted, pending.cell);
      // Part of it may have been sent and forgotten: it is sent with what has just been reported.
      const isForgotten = !record.isTold && newestOf(pending.cell) <= this.#horizonUs;
      if (!pending.live || isForgotten) continue;
      record.isTold = true;
      this.#noteExpired(record);
      emissions.push({ cell: record.emitted, confirmedBy: pending.by.size });
    }
    record.pending = record.pending.filter((pending) => !this.#knows(record.emitted, pending.cell));
    return emissions.length > 0 ? { kind: 'emit', emissions } : nothing;
  }

  #isConfirmed(key: string, by: ReadonlySet<string>): boolean {
    const { need, holders } = this.#rules;
    if (!need) return true;
    const own = holders(key);
    return [...by].filter((replica) => own.includes(replica)).length >= need(own.length);
  }

  /** An event about it says from now on that it has expired. */
  #noteExpired(record: Record): void {
    if ((goneAt(record.emitted) ?? Infinity) <= this.#rules.nowMs()) expiryOf(record).isTold = true;
  }

  /** Whether a client that was sent `a` learns nothing from `b`. */
  #knows(a: Cell, b: Cell): boolean {
    if (!includes(a.context, b.context)) return this.#rules.join(a, b) === a;
    if (!b.outcomes || a.siblings.length < 2) return true;
    return !revealsDuplicate(a, this.#rules.join(a, b));
  }

  #change<T>(key: string, record: Record, work: () => T): T {
    this.#chars -= this.#records.has(key) ? charsOf(record) : 0;
    const result = work();
    this.#chars += charsOf(record);
    this.#touch(key, record);
    if (record.pending.length > pendingMax) this.#forget(key, record);
    this.#evict();
    return result;
  }

  #touch(key: string, record: Record): void {
    this.#records.delete(key);
    this.#records.set(key, record);
  }

  #evict(): void {
    for (const [key, record] of this.#records) {
      if (this.#records.size <= this.#rules.keysMax && this.#chars <= this.#rules.charsMax) return;
      this.#forget(key, record);
    }
  }

  #forget(key: string, record: Record): void {
    this.#records.delete(key);
    this.#forgottenKeys.add(key);
    this.#forgotten++;
    this.#chars -= charsOf(record);
    for (const cell of [record.emitted, ...record.pending.map((pending) => pending.cell)])
      this.forgetBefore(newestOf(cell));
  }
}

function charsOf(record: Record): number {
  let chars = 0;
  for (const cell of [record.emitted, ...record.pending.map((pending) => pending.cell)]) {
    for (const { value } of cell.siblings) chars += value?.length ?? 0;
  }
  return chars;
}
