/** The origin of a report about a record. Times are logical, from `SyncData.tick`. */
export interface Evidence {
  /**
   * `cache` has an unknown age. `read` may come from a stale replica, and `quorum` may not. `write` is the response to
   * this client's write.
   */
  readonly kind: 'cache' | 'read' | 'quorum' | 'write' | 'event';
  /** When the request started, or when the event arrived. */
  readonly startedAt: number;
  readonly receivedAt: number;
  /** When a feed of the collection last reported a gap. */
  readonly gapAt: number;
  /** When a feed of the collection last started. Nothing may have been watching the record before. */
  readonly followedAt: number;
}

type Verdict = 'accept' | 'ignore' | 'doubt';

/** A feed can report a write before a majority has it, so a read that contradicts the feed this soon is repeated. */
export const settleMs = 2_000;
/** How far a feed is assumed to lag behind responses. */
export const maxLagMs = 10_000;

/**
 * The newest known state of one key or record. Revisions order most evidence. An absence often has none, and a rule can
 * hide a record without changing its revision, so evidence that cannot be ordered leads to a quorum read.
 */
export class RecordState<Value> {
  readonly collection: string;
  readonly id: string;
  /** Null if the record is deleted or hidden, and undefined if nothing is known. */
  value: Value | null | undefined;
  /** The gateway's description of an absent record, if it gives one. That of a key holds the context for recreating it. */
  tombstone: Value | undefined;
  revision = '';
  changedAt = 0;
  /** When an event or a write last changed the record, rather than a read. */
  reportedAt = 0;
  /** The start of the last request that returned the known state. Zero if only a cache has. */
  confirmedAt = 0;
  /** When the last response or event mentioned the record, in Unix milliseconds. */
  touchedAtMs = -Infinity;
  /** The start of the last request whose result settled the record's state. */
  verifiedAt = 0;
  /** The record needs a quorum read that starts after this time, unless `verifiedAt` is later. */
  doubtedAt = 0;
  /** The earliest time for that read, in Unix milliseconds. */
  verifyAfterMs = 0;
  /** When a feed should have delivered the state that a response has brought, in Unix milliseconds. */
  eventDueAtMs = Infinity;
  /** Whether `revision` is that of the deletion, rather than of the last value. */
  #isAbsenceDated = false;
  /** Whether `revision` may belong to a keyspace that has since been replaced. */
  #isRevisionSuspect = false;
  #deliveredRevision = '';
  #lastEventRevision = '';
  /** The revision that each feed has last delivered. */
  #deliveries: WeakMap<object, string> | undefined;
  #writtenAtMs = -Infinity;
  #reportedAtMs = -Infinity;
  #leftAtMs = -Infinity;
  /** When a read last hid or revealed the record. Access can change back before a feed notices, so the read is repeated. */
  #accessChangedAtMs = -Infinity;

  constructor(collection: string, id: string) {
    this.collection = collection;
    this.id = id;
  }

  get isInDoubt(): boolean {
    return this.doubtedAt > this.verifiedAt;
  }

  /** Whether feeds may still deliver events that precede this client's last write. */
  get isAheadOfFeeds(): boolean {
    return this.#deliveredRevision < this.revision && Date.now() - this.#writtenAtMs < maxLagMs;
  }

  /** When a majority can be expected to have the last reported value, in Unix milliseconds. */
  get settledAtMs(): number {
    // The clock may have been set back.
    return this.#reportedAtMs > Date.now() ? -Infinity : this.#reportedAtMs + settleMs;
  }

  /** Returns whether a feed that started at this Unix time has yet to deliver the known state. */
  awaitsEvent(sinceMs: number): boolean {
    if (this.#deliveredRevision >= this.revision) return false;
    // The first 13 digits of a revision are the time of its write.
    return Math.max(this.#writtenAtMs, Number(this.revision.slice(0, 13))) > sinceMs;
  }

  /** Notes that the last event came from this feed. */
  noteDelivery(feed: object): void {
    (this.#deliveries ??= new WeakMap()).set(feed, this.#lastEventRevision);
  }

  /** Like `isAheadOfFeeds`, for a feed that may lag behind the others. */
  isAheadOf(feed: object): boolean {
    const delivered = this.#deliveries?.get(feed) ?? '';
    return delivered < this.revision && Date.now() - this.#writtenAtMs < maxLagMs;
  }

  doubt(at: number, afterMs = 0): void {
    this.doubtedAt = Math.max(this.doubtedAt, at);
    this.verifyAfterMs = afterMs;
  }

  /** Notes that a feed no longer selects the record, for a reason that it does not give. */
  noteDeparture(): void {
    this.touchedAtMs = this.#leftAtMs = Date.now();
  }

  accept(value: Value, revision: string, evidence: Evidence): void {
    if (evidence.kind === 'cache') return this.#seed(value, revision, evidence);
    this.#noteReport(revision, evidence);
    const verdict = this.#judge(revision, evidence);
    const isRevealed = verdict === 'accept' && this.value === null && revision === this.revision;
    if (isRevealed) this.#accessChangedAtMs = Date.now();
    if (verdict === 'accept') this.#set(value, revision, evidence);
    if (verdict === 'doubt') this.doubt(evidence.receivedAt);
    // Even a higher revision can precede an expiry, because consensus raises it without an event.
    else if (evidence.kind === 'quorum') this.#verified(evidence, this.#leftAtMs);
    else if (evidence.kind === 'write' && verdict === 'accept') this.#verified(evidence, -Infinity);
  }

  /** Handles evidence that the record is deleted or hidden. `revision` is that of the absence, if it has one. */
  remove(revision: string | undefined, evidence: Evidence, tombstone?: Value): void {
    this.touchedAtMs = Date.now();
    const { kind } = evidence;
    if (kind === 'cache') {
      if (this.value === undefined) this.tombstone = tombstone;
      return this.#seed(null, revision, evidence);
    }
    if (kind === 'event' || kind === 'write') this.noteDeparture();
    if (revision === undefined) this.#removeUndated(evidence, tombstone);
    else this.#removeAt(revision, evidence, tombstone);
  }

  #removeUndated(evidence: Evidence, tombstone: Value | undefined): void {
    const { kind, receivedAt } = evidence;
    if (this.value && !this.#provesAbsence(evidence)) return this.doubt(receivedAt);
    if (this.value && kind === 'quorum' && !isUnsettled(this.#leftAtMs))
      this.#accessChangedAtMs = Date.now();
    const isSuspect = kind === 'quorum' && this.#mayBeReplaced(evidence);
    if (this.value !== null || !this.#isAbsenceDated || isSuspect)
      this.#clear(undefined, evidence, tombstone);
    this.#isRevisionSuspect ||= isSuspect;
    // The response may repeat an earlier outcome, after which the record was created again.
    if (kind === 'write') this.doubt(receivedAt);
    if (kind === 'quorum')
      this.#verified(
        evidence,
        this.#reportedAtMs > this.#leftAtMs ? this.#reportedAtMs : -Infinity,
      );
  }

  /** Drops everything that is known, because the user may no longer read the record or its keyspace is gone. */
  forget(at: number): void {
    this.value = this.tombstone = undefined;
    this.revision = this.#deliveredRevision = '';
    this.confirmedAt = 0;
    this.verifiedAt = this.changedAt = at;
    this.#isAbsenceDated = this.#isRevisionSuspect = false;
  }

  /** A cached value fills a blank, but cannot replace anything: a deletion can have a lower revision. */
  #seed(value: Value | null, revision: string | undefined, { receivedAt }: Evidence): void {
    this.touchedAtMs = Date.now();
    if (this.value === undefined) {
      this.value = value;
      this.revision = revision ?? '';
      this.#isAbsenceDated = value === null && revision !== undefined;
    } else if ((value ?? this.value) !== null && (!this.value || revision !== this.revision))
      this.doubt(receivedAt);
  }

  #removeAt(revision: string, evidence: Evidence, tombstone: Value | undefined): void {
    const verdict = revision < this.revision ? this.#judgeOlder(evidence) : 'accept';
    if (verdict === 'accept') this.#clear(revision, evidence, tombstone);
    if (verdict === 'doubt') this.doubt(evidence.receivedAt);
    else if (evidence.kind === 'quorum') this.#verified(evidence, -Infinity);
  }

  #provesAbsence({ kind, startedAt }: Evidence): boolean {
    if (kind === 'event') return !this.isAheadOfFeeds;
    return kind === 'write' || (kind === 'quorum' && startedAt > this.changedAt);
  }

  #judge(revision: string, evidence: Evidence): Verdict {
    if (revision < this.revision) return this.#judgeOlder(evidence);
    return this.value === null && this.revision !== ''
      ? this.#judgeReturn(revision, evidence)
      : 'accept';
  }

  /** A lower revision is stale, unless the keyspace was restored or recreated. */
  #judgeOlder(evidence: Evidence): Verdict {
    if (this.#isRevisionSuspect)
      return this.#isLater(evidence) ? 'accept' : this.#acceptIfProven(evidence);
    if (this.#mayBeReplaced(evidence)) return this.#acceptIfProven(evidence);
    // Only the last gap is known. One that came during the request may have followed another.
    return this.#mayBeReplaced({ ...evidence, startedAt: Infinity }) ? 'doubt' : 'ignore';
  }

  /** Returns whether the keyspace may have been replaced between the last confirmation and this evidence. */
  #mayBeReplaced({ startedAt, gapAt, followedAt }: Evidence): boolean {
    const isBetween = (at: number) => this.confirmedAt < at && at < startedAt;
    return isBetween(gapAt) || (isBetween(followedAt) && !isUnsettled(this.#reportedAtMs));
  }

  /** Judges a value for a record that was deleted or hidden. */
  #judgeReturn(revision: string, evidence: Evidence): Verdict {
    if (revision === this.revision) {
      const isEarly = evidence.kind === 'quorum' && isUnsettled(this.#leftAtMs);
      return isEarly ? 'ignore' : this.#acceptIfProven(evidence);
    }
    const isOrdered = this.#isAbsenceDated || this.#isLater(evidence);
    return isOrdered ? 'accept' : this.#acceptIfProven(evidence);
  }

  #isLater({ kind, startedAt }: Evidence): boolean {
    return kind === 'event' || (kind === 'write' && startedAt > this.changedAt);
  }

  #acceptIfProven({ kind, startedAt }: Evidence): Verdict {
    return kind === 'quorum' && startedAt > this.changedAt ? 'accept' : 'doubt';
  }

  #noteReport(revision: string, { kind }: Evidence): void {
    this.touchedAtMs = Date.now();
    if (kind === 'event') this.#lastEventRevision = revision;
    if (kind === 'event' && revision > this.#deliveredRevision) this.#deliveredRevision = revision;
    if (revision < this.revision) return;
    if (kind === 'write') this.#writtenAtMs = Date.now();
    if (kind === 'write' || kind === 'event') this.#reportedAtMs = Date.now();
  }

  /** `contradictedAtMs` is when a feed or a write said otherwise. If that was recent, the read is repeated later. */
  #verified({ startedAt, receivedAt }: Evidence, contradictedAtMs: number): void {
    if (isUnsettled(contradictedAtMs)) return this.doubt(startedAt, contradictedAtMs + settleMs);
    this.verifiedAt = Math.max(this.verifiedAt, startedAt);
    if (isUnsettled(this.#accessChangedAtMs))
      this.doubt(receivedAt, this.#accessChangedAtMs + settleMs);
  }

  #set(value: Value, revision: string, evidence: Evidence): void {
    if (revision !== this.revision) this.eventDueAtMs = Date.now() + maxLagMs;
    this.#confirm(revision !== this.revision || !this.value, evidence);
    this.value = value;
    this.tombstone = undefined;
    this.revision = revision;
    this.#isRevisionSuspect = false;
  }

  #clear(revision: string | undefined, evidence: Evidence, tombstone: Value | undefined): void {
    this.#confirm(this.value !== null || (revision ?? this.revision) !== this.revision, evidence);
    this.tombstone = tombstone ?? this.tombstone;
    this.value = null;
    this.revision = revision ?? this.revision;
    this.#isAbsenceDated = revision !== undefined;
    if (revision !== undefined) this.#isRevisionSuspect = false;
  }

  #confirm(isChanged: boolean, { kind, startedAt, receivedAt }: Evidence): void {
    if (isChanged) this.changedAt = receivedAt;
    if (isChanged && (kind === 'event' || kind === 'write')) this.reportedAt = receivedAt;
    // A late response says nothing about the time since it was requested.
    this.confirmedAt = isChanged ? startedAt : Math.max(this.confirmedAt, startedAt);
  }
}

function isUnsettled(reportedAtMs: number): boolean {
  // The clock may have been set back.
  return Date.now() >= reportedAtMs && Date.now() < reportedAtMs + settleMs;
}
