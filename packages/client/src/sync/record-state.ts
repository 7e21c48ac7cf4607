import { membersOf, recordKey, type Model, type Values } from '../models/schema/catalog.ts';

/** The origin of a piece of evidence about a record. Times are logical, from `ModelData.tick`. */
export interface Source {
  /** `read` may come from a stale replica, and `quorum` may not. `write` is the response to this client's mutation. */
  readonly kind: 'read' | 'quorum' | 'write' | 'event';
  /** When the request started, or when the event arrived. */
  readonly startedAt: number;
  readonly receivedAt: number;
  /** When a feed of the model last reported a gap. */
  readonly gapAt: number;
}

type Verdict = 'accept' | 'ignore' | 'doubt';

/** A feed can report a write before a majority has it, so an earlier read cannot contradict the feed for good. */
const settleMs = 2_000;
/** How far a feed is assumed to lag behind responses. */
const maxLagMs = 10_000;

/**
 * The newest known state of one record. Revisions order most evidence. An absence usually has none, and a rule can hide
 * a record without changing its revision, so evidence that cannot be ordered leads to a quorum read.
 */
export class RecordState {
  readonly key: string;
  readonly model: string;
  readonly id: string;
  /** Null if the record is deleted or hidden, and undefined if nothing is known. */
  value: Values | null | undefined;
  revision = '';
  changedAt = 0;
  /** When the last response or event mentioned the record, in Unix milliseconds. */
  touchedAtMs = Date.now();
  /** The start of the last request whose result settled the record's state. */
  verifiedAt = 0;
  /** The record needs a quorum read that starts after this time, unless `verifiedAt` is later. */
  doubtedAt = 0;
  /** The earliest time for that read, in Unix milliseconds. */
  verifyAfterMs = 0;
  /** Whether `revision` is that of the deletion, rather than of the last value. */
  #isAbsenceDated = false;
  #deliveredRevision = '';
  #writtenAtMs = -Infinity;
  #reportedAtMs = -Infinity;
  #leftAtMs = -Infinity;

  constructor(model: Model, id: string) {
    this.key = recordKey(model.name, id);
    this.model = model.name;
    this.id = id;
  }

  get isInDoubt(): boolean {
    return this.doubtedAt > this.verifiedAt;
  }

  /** Whether feeds may still deliver events that precede this client's last write. */
  get isAheadOfFeeds(): boolean {
    return this.#deliveredRevision < this.revision && Date.now() - this.#writtenAtMs < maxLagMs;
  }

  doubt(at: number): void {
    this.doubtedAt = Math.max(this.doubtedAt, at);
    this.verifyAfterMs = 0;
  }

  /** Notes that a feed no longer selects the record, for a reason that it does not give. */
  noteDeparture(): void {
    this.#leftAtMs = Date.now();
  }

  accept(value: Values, source: Source): void {
    const revision = membersOf(value['_meta'])['revision'] as string;
    const isNewer = revision > this.revision;
    this.#noteReport(revision, source);
    const verdict = this.#judge(revision, source);
    if (verdict === 'accept') this.#set(value, revision, source);
    if (verdict === 'doubt') this.doubt(source.receivedAt);
    else if (source.kind === 'quorum') this.#verified(source, isNewer ? -Infinity : this.#leftAtMs);
    else if (source.kind === 'write' && verdict === 'accept') this.#verified(source, -Infinity);
  }

  /** Handles evidence that the record is deleted or hidden. `revision` is that of the absence, if the source has one. */
  remove(revision: string | undefined, source: Source): void {
    this.touchedAtMs = Date.now();
    const { kind, receivedAt } = source;
    if (kind === 'event' || kind === 'write') this.noteDeparture();
    if (revision !== undefined) {
      if (revision >= this.revision) this.#clear(revision, source);
      return;
    }
    if (this.value && !this.#provesAbsence(source)) return this.doubt(receivedAt);
    if (this.value !== null) this.#clear(undefined, source);
    // The response may repeat an earlier outcome, after which the record was created again.
    if (kind === 'write') this.doubt(receivedAt);
    if (kind === 'quorum')
      this.#verified(source, this.#reportedAtMs > this.#leftAtMs ? this.#reportedAtMs : -Infinity);
  }

  #provesAbsence({ kind, startedAt }: Source): boolean {
    if (kind === 'event') return !this.isAheadOfFeeds;
    return kind === 'write' || (kind === 'quorum' && startedAt > this.changedAt);
  }

  #judge(revision: string, source: Source): Verdict {
    const { startedAt, gapAt } = source;
    if (revision < this.revision) {
      // A restored keyspace has lower revisions, and its feeds report a gap.
      const mayBeRestored = this.changedAt < gapAt && startedAt > gapAt;
      return mayBeRestored ? this.#acceptIfProven(source) : 'ignore';
    }
    return this.value === null && this.revision !== ''
      ? this.#judgeReturn(revision, source)
      : 'accept';
  }

  /** Judges a value for a record that was deleted or hidden. */
  #judgeReturn(revision: string, source: Source): Verdict {
    const { kind, startedAt } = source;
    if (revision === this.revision) {
      const isEarly = kind === 'quorum' && isUnsettled(this.#leftAtMs);
      return isEarly ? 'ignore' : this.#acceptIfProven(source);
    }
    const isLaterWrite = kind === 'write' && startedAt > this.changedAt;
    const isOrdered = this.#isAbsenceDated || kind === 'event' || isLaterWrite;
    return isOrdered ? 'accept' : this.#acceptIfProven(source);
  }

  #acceptIfProven({ kind, startedAt }: Source): Verdict {
    return kind === 'quorum' && startedAt > this.changedAt ? 'accept' : 'doubt';
  }

  #noteReport(revision: string, { kind }: Source): void {
    this.touchedAtMs = Date.now();
    if (kind === 'event' && revision > this.#deliveredRevision) this.#deliveredRevision = revision;
    if (revision < this.revision) return;
    if (kind === 'write') this.#writtenAtMs = Date.now();
    if (kind === 'write' || kind === 'event') this.#reportedAtMs = Date.now();
  }

  /** `contradictedAtMs` is when a feed or a write said otherwise. If that was recent, the read is repeated later. */
  #verified({ startedAt }: Source, contradictedAtMs: number): void {
    if (isUnsettled(contradictedAtMs)) {
      this.doubt(startedAt);
      this.verifyAfterMs = contradictedAtMs + settleMs;
    } else this.verifiedAt = Math.max(this.verifiedAt, startedAt);
  }

  #set(value: Values, revision: string, { receivedAt }: Source): void {
    if (revision !== this.revision || !this.value) this.changedAt = receivedAt;
    // A request that was already in flight may lack a field that a later query added.
    const _meta = { ...membersOf(this.value?.['_meta']), ...membersOf(value['_meta']) };
    this.value = { ...this.value, ...value, _meta };
    this.revision = revision;
  }

  #clear(revision: string | undefined, { receivedAt }: Source): void {
    this.value = null;
    this.changedAt = receivedAt;
    this.revision = revision ?? this.revision;
    this.#isAbsenceDated = revision !== undefined;
  }
}

function isUnsettled(reportedAtMs: number): boolean {
  // The clock may have been set back.
  return Date.now() >= reportedAtMs && Date.now() < reportedAtMs + settleMs;
}
