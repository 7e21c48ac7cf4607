import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Charged } from './byte-budget.ts';
import type { Span } from './log-tail.ts';
import { maxWatchMs, type Moment, type Confirmations } from './moment.ts';

/** The replicas whose responses made up a result. Entries with the same witnesses share one object. */
export interface Witnesses {
  readonly spans: readonly Span[];
  /** The receipt of a read that only these replicas served. */
  readonly receipt: Receipt;
}

/** The changes that concern an entry. */
export interface Dependencies {
  /** Any change to these keys. */
  readonly keys: readonly string[];
  /** For a page: a change to a key in this range or, with `index`, one that gives a key a position in it. */
  readonly range?: { readonly from: string; readonly to: string | undefined };
  readonly index?: IndexDefinition | undefined;
  /** For a page: the keys that it can contain. No other key concerns it. */
  readonly within?: KeyBounds;
  /** For a page: the keys of its rows, which can be read again on their own. */
  readonly rows?: readonly string[];
}

export interface EntryContent<T> {
  readonly name: string;
  readonly value: T;
  /** The estimated size of the value. */
  readonly bytes: number;
  /** The wall time at which a version in the value expires. The value is not served from then on. */
  readonly expiresAtMs: number;
}

export interface EntryOrigin {
  /** The value includes everything that its quorum held at this time. */
  readonly start: Moment;
  /** When the oldest part of the value was requested, in monotonic time. */
  readonly sentMs: number;
  /** The position in the keyspace's write log at `start`. */
  readonly logPosition: number;
  /** True if a read with a staleness bound asked for it. The entry then outlives its changes. */
  readonly isBounded: boolean;
}

export interface EntryOwner {
  readonly tenant: string;
  hashOf(name: string): number;
  remove(entry: CacheEntry): void;
}

/** A page is read again as a whole if more than this share of its rows has changed. */
const maxChangedShare = 0.25;

/** The result of a read. It is *watched* while polls of its witnesses can show that it is still current. */
export class CacheEntry<T = unknown> implements Charged {
  readonly name: string;
  readonly value: T;
  readonly bytes: number;
  readonly expiresAtMs: number;
  readonly sentMs: number;
  readonly hash: number;
  usedMs = 0;
  /** When the value arrived. A page omits the rows that had expired by then. */
  readonly received: Moment;
  logPosition: number;
  isBounded: boolean;
  /** Set while the entry is watched. */
  witnesses: Witnesses | undefined;
  dependencies: Dependencies | undefined;
  /** The rows of a watched page that must be read again. */
  changedRows: Set<string> | undefined;
  /** False once it is read again, or replaced by a concurrent read, as in a burst of requests for a new result. */
  isWasted = true;
  readonly #owner: EntryOwner;
  #start: Moment;

  constructor(owner: EntryOwner, content: EntryContent<T>, origin: EntryOrigin, received: Moment) {
    this.#owner = owner;
    this.name = content.name;
    this.hash = owner.hashOf(content.name);
    this.value = content.value;
    this.bytes = content.bytes;
    this.expiresAtMs = content.expiresAtMs;
    this.#start = origin.start;
    this.sentMs = origin.sentMs;
    this.logPosition = origin.logPosition;
    this.isBounded = origin.isBounded;
    this.received = received;
  }

  get tenant(): string {
    return this.#owner.tenant;
  }

  /** The latest time at which the value is known to have been current. */
  get currentAt(): Moment {
    return this.changedRows ? this.#start : this.checkedAt;
  }

  /** Like `currentAt`, for all but `changedRows`. */
  get checkedAt(): Moment {
    let earliest: Moment | undefined;
    for (const { checked } of this.witnesses?.spans ?? []) {
      if (!this.isYoung(checked.monotonicMs)) return this.#start;
      if (!earliest || checked.monotonicMs < earliest.monotonicMs) earliest = checked;
    }
    return earliest && earliest.monotonicMs > this.#start.monotonicMs ? earliest : this.#start;
  }

  /** Set if the value is what each witness held at its latest poll. */
  get confirmations(): Confirmations | undefined {
    const isConfirmed = ({ checked: { monotonicMs } }: Span): boolean =>
      monotonicMs > this.received.monotonicMs && this.isYoung(monotonicMs);
    if (this.changedRows || !this.witnesses?.spans.every(isConfirmed)) return undefined;
    return this.witnesses.spans.map(({ tail, checked }) => [tail.replica.id, checked]);
  }

  /** A poll that starts when the entry is not young proves nothing, because it need not report its partition. */
  isYoung(nowMs: number): boolean {
    return nowMs - this.sentMs < maxWatchMs;
  }

  /** Keeps `currentAt` where it is. Call it before a change is recorded, or the entry stops being watched. */
  freeze(): void {
    this.#start = this.currentAt;
  }

  /** Records a change that concerns the entry. Returns false if the entry cannot be validated any more. */
  survives(key: string): boolean {
    const rows = this.dependencies?.rows;
    if (!rows?.includes(key)) return false;
    this.changedRows = (this.changedRows ?? new Set<string>()).add(key);
    return this.changedRows.size <= Math.ceil(maxChangedShare * rows.length);
  }

  onRemove(): void {
    this.#owner.remove(this);
  }
}
