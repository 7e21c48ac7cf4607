import { useRef, useState } from 'preact/hooks';
import { RequestError } from './client.ts';
import { ActionError, type ActionName } from './failure.ts';

export interface Action<Args extends readonly unknown[]> {
  readonly run: (...args: Args) => Promise<boolean>;
  readonly isRunning: boolean;
  readonly error: ActionError | undefined;
}

/** Tracks the progress and error of a user-triggered task. Calls made while it is running are ignored. */
export function useAction<Args extends readonly unknown[]>(
  name: ActionName | ((...args: NoInfer<Args>) => ActionName),
  task: (...args: Args) => Promise<unknown>,
): Action<Args> {
  const [isRunning, setRunning] = useState(false);
  const [error, setError] = useState<ActionError>();
  const isBusy = useRef(false);
  const run = async (...args: Args): Promise<boolean> => {
    if (isBusy.current) return false;
    isBusy.current = true;
    setRunning(true);
    setError(undefined);
    try {
      await task(...args);
      return true;
    } catch (caught) {
      if (!(caught instanceof RequestError)) throw caught;
      setError(new ActionError(typeof name === 'string' ? name : name(...args), caught));
      return false;
    } finally {
      isBusy.current = false;
      setRunning(false);
    }
  };
  return { run, isRunning, error };
}
