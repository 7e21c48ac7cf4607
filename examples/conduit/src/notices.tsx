import { useLiveStatus, useOutbox } from 'quorate-client/react';
import { createContext, use, useState, type ReactNode } from 'react';

const ReportContext = createContext<(error: Error) => void>(() => undefined);

/** Returns a function that shows a rejected change, even if the user has left its page by then. */
export function useReport() {
  return use(ReportContext);
}

export function Notices({ children }: { children: ReactNode }) {
  const [reported, setReported] = useState<Error>();
  const [dismissed, setDismissed] = useState<Error>();
  // The outbox reports the changes that were made before a reload.
  const { error: earlier } = useOutbox();
  const error = reported ?? (earlier === dismissed ? undefined : earlier);
  function dismiss() {
    setReported(undefined);
    setDismissed(earlier);
  }
  return (
    <ReportContext value={setReported}>
      {children}
      {error && (
        <p role="alert" className="toast">
          Your change was not saved. {error.message} <button onClick={dismiss}>Dismiss</button>
        </p>
      )}
    </ReportContext>
  );
}

export function SyncStatus() {
  const { isOffline, waiting } = useOutbox();
  const { state, error } = useLiveStatus();
  const changes = waiting === 1 ? '1 change waits' : `${waiting} changes wait`;
  return (
    <p role="status" className="sync" data-waiting={waiting} data-live={state}>
      {isOffline && <span>{waiting === 0 ? 'Offline' : `${changes} on this device`}</span>}
      {!isOffline && error && <span title={error.message}>Updates paused</span>}
    </p>
  );
}
