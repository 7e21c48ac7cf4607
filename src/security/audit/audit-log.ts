import type { Signer } from '../../data/service/signing/signer.ts';
import type { EntryLog, EntrySlot } from '../../data/metadata/system/system-log.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat } from '../../base/runtime/loop.ts';
import type { Principal } from '../tenancy/principal.ts';
import { AuditQueue, type AuditThrottle } from './audit-queue.ts';
import {
  actorOf,
  decodeRecord,
  encodeRecord,
  toAuditRecord,
  userTargetOf,
  type AuditRecord,
  type AuditEvent,
} from './audit-record.ts';

/** Stream for unauthenticated callers. It is not a valid tenant name, so it cannot collide with one. */
export const unknownStream = '$unknown';

/** A page of audit records, newest first. */
export interface AuditPage {
  readonly records: readonly AuditRecord[];
  readonly hasMore: boolean;
  /** Cursor for the next (older) page; undefined if no records were scanned. */
  readonly endCursor: string | undefined;
}

export interface AuditPageRequest {
  readonly first: number;
  readonly after?: string | undefined;
  /** Selects the records that the reader may see. Default: all. */
  readonly filter?: ((record: AuditRecord) => boolean) | undefined;
}

/** The record of an action that is still running. */
export interface StartedAction {
  readonly slot: EntrySlot;
  /** For an action that is recorded in another way. Never rejects. */
  withdraw(): Promise<void>;
}

interface ActionOptions {
  readonly affectedTenant?: string | undefined;
  readonly started?: StartedAction | undefined;
}

export interface AuditLogDeps {
  readonly entries: EntryLog;
  readonly signer: Signer;
  readonly clock: Clock;
  readonly log: Log;
  readonly throttle?: { readonly actions: AuditThrottle; readonly rejections: AuditThrottle };
}

/**
 * After the burst, each gateway stores one rejection per minute per stream: 43,200 records (about 20 MB) in 30 days.
 * Actions require an admin role, so they get ten times the rate.
 */
const defaultThrottle = {
  actions: { burst: 100, everyMs: 6_000, maxPending: 50 },
  rejections: { burst: 20, everyMs: 60_000, maxPending: 20, maxPendingPerCaller: 5 },
};
const everyMs = 1_000;
/** An action does not wait longer for its first record, because it may be the one that ends an outage. */
const startWaitMs = 1_000;
/** Bounds the number of records that one filtered request scans. */
const filteredScan = { batchSize: 250, maxBatches: 20 };

/**
 * Records administrative actions and rejected requests, both as structured log lines and as records in the replicas.
 *
 * Each tenant has its own stream, keyed by stored name, so a re-created tenant cannot read its predecessor's records.
 */
export class AuditLog {
  readonly #deps: AuditLogDeps;
  readonly #actionQueue: AuditQueue;
  readonly #signInQueue: AuditQueue;
  readonly #rejectionQueue: AuditQueue;
  #flushing: Promise<void> = Promise.resolve();

  constructor(deps: AuditLogDeps) {
    const { clock, throttle = defaultThrottle } = deps;
    this.#deps = deps;
    this.#actionQueue = new AuditQueue(clock, throttle.actions);
    this.#signInQueue = new AuditQueue(clock, throttle.actions);
    this.#rejectionQueue = new AuditQueue(clock, throttle.rejections);
  }

  /**
   * Stores a record with the outcome STARTED, so that an action is audited even if the gateway dies during it. Pass the
   * result to `recordAction`, which replaces the record. Returns undefined while the stream is throttled.
   */
  async recordStart(
    principal: Principal,
    event: Omit<AuditEvent, 'outcome'>,
  ): Promise<StartedAction | undefined> {
    const { entries, clock } = this.#deps;
    if (!this.#actionQueue.tryBypass(principal.tenant)) return undefined;
    const slot = entries.reserve(principal.tenant);
    const started = { ...event, outcome: 'STARTED' };
    const record = toAuditRecord(actorOf(principal), started, clock.nowMs());
    await withTimeout(clock, succeeds(slot(encodeRecord(record))), startWaitMs);
    return { slot, withdraw: () => slot(null).catch(() => undefined) };
  }

  /**
   * Records an administrative action, successful or not, in the streams of the caller's tenant and of `affectedTenant`.
   * Resolves once the record is stored or queued for a later attempt.
   */
  async recordAction(
    principal: Principal,
    event: AuditEvent,
    { affectedTenant = principal.tenant, started }: ActionOptions = {},
  ): Promise<void> {
    const record = toAuditRecord(actorOf(principal), event, this.#deps.clock.nowMs());
    this.#logRecord(record);
    if (affectedTenant !== principal.tenant) this.#actionQueue.add(affectedTenant, record);
    if (!started) this.#actionQueue.add(principal.tenant, record);
    const [isStored] = await Promise.all([
      !started || succeeds(started.slot(encodeRecord(record))),
      this.flush(),
    ]);
    if (!isStored) this.#actionQueue.requeue(principal.tenant, record);
  }

  /**
   * Like `recordAction`, for a token issued to a user. Users decide how often that happens, so these records have their
   * own throttle and can neither delay nor displace administrative actions.
   */
  async recordSignIn(principal: Principal, event: AuditEvent): Promise<void> {
    const record = toAuditRecord(actorOf(principal), event, this.#deps.clock.nowMs());
    this.#logRecord(record);
    this.#signInQueue.add(principal.tenant, record);
    await this.flush();
  }

  /** Queues a record of a rejected request. */
  recordRejection(caller: Principal | { readonly actor: string }, event: AuditEvent): void {
    const isAuthenticated = 'tenant' in caller;
    const identity = isAuthenticated ? actorOf(caller) : { tenant: '', actor: caller.actor };
    const target = { ...(isAuthenticated && userTargetOf(caller)), ...event.target };
    const record = toAuditRecord(identity, { ...event, target }, this.#deps.clock.nowMs());
    const isFirst = this.#rejectionQueue.add(
      isAuthenticated ? caller.tenant : unknownStream,
      record,
    );
    // Log only the first occurrence now, and the total when the record is stored, so that repeated rejections cannot
    // flood the log.
    if (isFirst) this.#logRecord(record);
  }

  /**
   * Reads a page of `stream`, a tenant's stored name. With a `filter`, a page can be short or empty although more
   * records follow. Throws BAD_USER_INPUT for a cursor of another stream.
   */
  async page(stream: string, { first, after, filter }: AuditPageRequest): Promise<AuditPage> {
    const { entries, signer } = this.#deps;
    const binding = [stream, '$audit'];
    const before =
      after === undefined ? undefined : signer.verify('cursor', binding, after, 'after');
    const batchSize = filter ? filteredScan.batchSize : first;
    const records: AuditRecord[] = [];
    let lastPosition: string | undefined;
    let hasMore = true;
    for (let batch = 0; hasMore && batch < (filter ? filteredScan.maxBatches : 1); batch += 1) {
      const page = await entries.page(stream, { first: batchSize, before: lastPosition ?? before });
      hasMore = page.more;
      for (const { position, text } of page.entries) {
        const record = decodeRecord(text);
        const isVisible = filter?.(record) ?? true;
        if (isVisible && records.length === first)
          return {
            records,
            hasMore: true,
            endCursor: lastPosition && signer.sign('cursor', binding, lastPosition),
          };
        if (isVisible) records.push(record);
        lastPosition = position;
      }
    }
    return {
      records,
      hasMore,
      endCursor: lastPosition && signer.sign('cursor', binding, lastPosition),
    };
  }

  /** Writes the queued records that the throttle allows. Failed writes are requeued. */
  flush(): Promise<void> {
    this.#flushing = this.#flushing.then(() =>
      Promise.all(
        [this.#actionQueue, this.#signInQueue, this.#rejectionQueue].map((queue) =>
          this.#write(queue),
        ),
      ).then(),
    );
    return this.#flushing;
  }

  /** Starts flushing in the background. `stop` ends the loop and flushes once more. */
  start(): { stop(): Promise<void> } {
    const { clock, log } = this.#deps;
    const loop = repeat({ clock, log, name: 'audit', everyMs }, () => this.flush());
    return {
      stop: () => {
        loop.stop();
        return this.flush();
      },
    };
  }

  async #write(queue: AuditQueue): Promise<void> {
    const { entries, log } = this.#deps;
    await Promise.all(
      queue.take().map(async ({ stream, record }) => {
        try {
          await entries.append(stream, encodeRecord(record));
          if (record.count > 1) this.#logRecord(record);
        } catch (error) {
          queue.requeue(stream, record);
          log.warn({ err: error }, 'cannot store an audit record; will retry');
        }
      }),
    );
  }

  #logRecord(audit: AuditRecord): void {
    this.#deps.log.info({ audit }, 'audit');
  }
}

function succeeds(write: Promise<void>): Promise<boolean> {
  return write.then(
    () => true,
    () => false,
  );
}
