import type { Cancel, Clock } from '../../../../base/runtime/clock.ts';
import { encodeNotices, maxNotices, noticeOf } from '../../write-notice.ts';
import { alone, type CallKind } from '../batching/call-kind.ts';
import type { Statement } from '../statements/statements.ts';

/** The `application_name` of sessions that want notifications. Sessions that only poll use `quietFeedName`. */
export const feedName = 'quorate feed';
export const quietFeedName = 'quorate feed, not to be woken';

/**
 * Notifies log readers on every gateway with the payload $2 and, if $1 is true, reports whether there are any. It
 * runs after the batch commits, because NOTIFY inside a transaction serializes all commits.
 */
const wakeListeners: Statement = {
  name: 'quorate_wake',
  text: `select pg_notify('quorate_changes', $2::text), case when $1::bool then exists (
    select from pg_stat_activity where application_name = '${feedName}' and datname = current_database()) end`,
};

type Send = (wake: CallKind<undefined, boolean | undefined>) => Promise<boolean | undefined>;

const minIntervalMs = 10;
/** Time to stay quiet after finding no listener. After finding one, the check is skipped for `listenerCacheMs`. */
const noListenerBackoffMs = 250;
const listenerCacheMs = 1_000;

/**
 * Notifies a replica's log readers of new writes: at most every 10 ms, or every 250 ms if there are no listeners, since
 * the statement costs the same either way. Readers that only poll do not count as listeners.
 *
 * A new listener may therefore wait up to 250 ms for its first notification.
 */
export class ChangeNotifier {
  readonly #clock: Clock;
  readonly #send: Send;
  /** The `refName` of each key that was written since the last notification, up to one more than fit into it. */
  readonly #written = new Set<string>();
  #timer: Cancel | undefined;
  #notBeforeMs = 0;
  #listenersUntilMs = 0;

  constructor(clock: Clock, send: Send) {
    this.#clock = clock;
    this.#send = send;
  }

  /**
   * Schedules a notification of writes, each with the `refName` of its key. Nothing waits for it and failures are
   * ignored; see docs/internals/change-feed.md.
   */
  schedule(writes: readonly { readonly key: string }[]): void {
    for (const { key } of writes) if (this.#written.size <= maxNotices) this.#written.add(key);
    const backoffMs = this.#notBeforeMs - this.#clock.monotonicMs();
    this.#timer ??= this.#clock.after(Math.max(minIntervalMs, backoffMs), () => {
      this.#timer = undefined;
      const nowMs = this.#clock.monotonicMs();
      if (nowMs < this.#notBeforeMs) this.schedule([]);
      else void this.#notify(nowMs >= this.#listenersUntilMs);
    });
  }

  stop(): void {
    this.#timer?.();
  }

  /** An empty payload wakes every listener. */
  #takePayload(): string {
    const names = this.#written.size > maxNotices ? [] : [...this.#written];
    this.#written.clear();
    return encodeNotices(
      names.map((name) => {
        const [tenant = '', storageName = '', key = ''] = name.split('\0');
        return noticeOf({ tenant, storageName, key });
      }),
    );
  }

  async #notify(checkListeners: boolean): Promise<void> {
    const hasListeners = await this.#send(
      alone({
        name: 'wake',
        statement: wakeListeners,
        values: [checkListeners, this.#takePayload()],
        reply: ([row]) => (typeof row?.[1] === 'boolean' ? row[1] : undefined),
      }),
    ).catch(() => undefined);
    const nowMs = this.#clock.monotonicMs();
    if (hasListeners === true) this.#listenersUntilMs = nowMs + listenerCacheMs;
    if (hasListeners === false) this.#notBeforeMs = nowMs + noListenerBackoffMs;
  }
}
