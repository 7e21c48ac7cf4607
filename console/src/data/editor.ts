import { useState } from 'preact/hooks';
import { pinRequest, type RequestError } from '../api/client.ts';
import { useAction } from '../api/use-action.ts';
import { KeyWriter, type Write, type WriteResult } from './key-writer.ts';

/** The state of the writes from one form or button. */
export interface WriteState {
  readonly run: (write: Write) => void;
  readonly isRunning: boolean;
  /** The last submitted write, which may differ from the form's current contents. */
  readonly lastWrite: Write | undefined;
  readonly error: RequestError | undefined;
  /** Set if the last write was rejected because the key had changed. */
  readonly rejection: (WriteResult & { readonly kind: 'rejected' }) | undefined;
  /** Clears the rejection, and makes the next write a new one rather than a retry. */
  readonly reset: () => void;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Returns a writer that keeps the identity that the component was mounted with. */
export function useKeyWriter(): KeyWriter {
  return useState(() => new KeyWriter(pinRequest(), sleep))[0];
}

export function useWrite(onResult: (result: WriteResult, write: Write) => void): WriteState {
  const writer = useKeyWriter();
  const [lastWrite, setLastWrite] = useState<Write>();
  const [rejection, setRejection] = useState<WriteState['rejection']>();
  const { run, isRunning, error } = useAction(async (write: Write) => {
    setLastWrite(write);
    setRejection(undefined);
    const result = await writer.write(write);
    if (result.kind === 'rejected') setRejection(result);
    onResult(result, write);
  });
  const reset = (): void => {
    writer.reset();
    setRejection(undefined);
  };
  return { run: (write) => void run(write), isRunning, lastWrite, error, rejection, reset };
}
