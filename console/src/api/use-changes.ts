import { useEffect, useRef, useState } from 'preact/hooks';
import { ChangesDocument, type ChangesSubscriptionVariables } from './operations.generated.ts';
import { subscribe } from './socket.ts';

/** What happens often is told once in this time. */
const pauseMs = 700;
/** Where no socket can be opened, the page looks by itself. */
const patienceMs = 15_000;

/** Calls `onChange` when keys of these have changed, and now and then where it may have missed some. */
export function useChanges(variables: ChangesSubscriptionVariables, onChange: () => void): void {
  const listener = useRef(onChange);
  listener.current = onChange;
  const name = JSON.stringify(variables);
  const [round, setRound] = useState(0);
  useEffect(() => {
    let hasEnded = false;
    let timer: number | undefined;
    const tell = (): void => {
      timer = undefined;
      listener.current();
    };
    const stop = subscribe(ChangesDocument, JSON.parse(name) as typeof variables, {
      next: ({ data }) => {
        if (!data || data.changes.__typename === 'FeedBookmark') return;
        timer ??= window.setTimeout(tell, pauseMs);
      },
      error: () => {
        hasEnded = true;
        // Reading again shows the cause, such as a dropped keyspace.
        timer ??= window.setTimeout(tell, pauseMs);
      },
    });
    const again = window.setInterval(() => {
      if (!document.hidden) listener.current();
      if (hasEnded) setRound((before) => before + 1);
    }, patienceMs);
    return () => {
      stop();
      window.clearTimeout(timer);
      window.clearInterval(again);
    };
  }, [name, round]);
}
