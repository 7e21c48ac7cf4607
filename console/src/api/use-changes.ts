import { useEffect, useRef, useState } from 'preact/hooks';
import { ChangesDocument, type ChangesSubscriptionVariables } from './operations.generated.ts';
import { subscribe } from './socket.ts';

/** Events within this window trigger a single callback. */
const throttleMs = 700;
/** The polling interval that covers missed events and blocked WebSockets. */
const fallbackPollMs = 15_000;

interface ChangesOptions {
  readonly notifyWhenLive?: boolean;
  /** A subscription to use in place of `changes`. It selects the same fields. */
  readonly subscription?: typeof ChangesDocument | undefined;
}

/**
 * Calls `onChange` when a selected key changes, and periodically in case an event was missed. Returns the reason for
 * the subscription's latest gap, if it has had one. Does nothing while `variables` is undefined.
 *
 * With `notifyWhenLive`, it also calls `onChange` once the subscription is live, and again after each reconnect, which
 * covers the changes made in between.
 */
export function useChanges(
  variables: ChangesSubscriptionVariables | undefined,
  onChange: () => void,
  { notifyWhenLive = false, subscription }: ChangesOptions = {},
): string | undefined {
  const listener = useRef(onChange);
  listener.current = onChange;
  const variablesKey = JSON.stringify([subscription?.toString(), variables]);
  const [attempt, setAttempt] = useState(0);
  const [gap, setGap] = useState<{ readonly variablesKey: string; readonly reason: string }>();
  useEffect(() => {
    if (!variables) return undefined;
    let hasEnded = false;
    let awaitsBookmark = notifyWhenLive;
    let timer: number | undefined;
    const notify = (): void => {
      timer = undefined;
      listener.current();
    };
    const stop = subscribe(subscription ?? ChangesDocument, variables, {
      connected: () => (awaitsBookmark = notifyWhenLive),
      next: ({ data }) => {
        if (!data || (data.changes.__typename === 'FeedBookmark' && !awaitsBookmark)) return;
        awaitsBookmark = false;
        if (data.changes.__typename === 'FeedGap')
          setGap({ variablesKey, reason: data.changes.reason });
        timer ??= window.setTimeout(notify, throttleMs);
      },
      error: () => {
        hasEnded = true;
        // Refetching surfaces the cause, such as a dropped keyspace.
        timer ??= window.setTimeout(notify, throttleMs);
      },
    });
    const pollTimer = window.setInterval(() => {
      if (!document.hidden) listener.current();
      if (hasEnded) setAttempt((previous) => previous + 1);
    }, fallbackPollMs);
    return () => {
      stop();
      window.clearTimeout(timer);
      window.clearInterval(pollTimer);
    };
  }, [variablesKey, attempt]);
  return gap && gap.variablesKey === variablesKey ? gap.reason : undefined;
}
