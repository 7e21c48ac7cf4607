import { useCallback, useState } from 'react';
import { asError } from '../errors.ts';

/** Whether it was done. Why it was not is the `error` of the hook, so that a button's handler need not catch it. */
export type Done = Promise<boolean>;

/** Keeps state that belongs to a subject, such as one user's key. Another subject starts without it. */
export function useStateOf<T>(subject: object): [T | undefined, (value: T | undefined) => void] {
  const [last, setLast] = useState<{ subject: object; value?: T | undefined }>({ subject });
  if (last.subject !== subject) setLast({ subject });
  const set = useCallback(
    (value: T | undefined) =>
      setLast((known) =>
        known.subject === subject && known.value !== value ? { subject, value } : known,
      ),
    [subject],
  );
  return [last.subject === subject ? last.value : undefined, set];
}

/** Runs requests, and keeps the error of the last one that finished for this subject. */
export function useOutcome(
  subject: object,
): [Error | undefined, (request: () => Promise<unknown>) => Done] {
  const [error, setError] = useStateOf<Error>(subject);
  const settle = useCallback(
    async (request: () => Promise<unknown>): Done => {
      try {
        await request();
        setError(undefined);
        return true;
      } catch (failure) {
        setError(asError(failure));
        return false;
      }
    },
    [setError],
  );
  return [error, settle];
}
