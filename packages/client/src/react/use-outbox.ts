import { useCallback, useEffect, useSyncExternalStore } from 'react';
import type { OutboxState } from '../outbox/outbox.ts';
import { warnBeforeUnload } from './page-lifecycle.ts';
import { useStore } from './use-store.ts';

/**
 * Returns the status of the signed-in user's pending writes. While offline with writes that a reload would lose, it
 * makes the browser ask before closing the page.
 */
export function useOutbox(): OutboxState {
  const { outbox } = useStore();
  const state = useSyncExternalStore(
    useCallback((listener: () => void) => outbox.subscribe(listener), [outbox]),
    () => outbox.state,
    () => outbox.state,
  );
  const hasUnsaved = () => [...outbox.unsavedChecks].some((check) => check());
  const wouldLose =
    state.isOffline && state.waiting > 0 && (hasUnsaved() || state.error !== undefined);
  useEffect(() => (wouldLose ? warnBeforeUnload() : undefined), [wouldLose]);
  return state;
}
