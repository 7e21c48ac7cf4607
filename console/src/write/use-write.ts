import { useState } from 'preact/hooks';
import { ask, type RequestError } from '../api/client.ts';
import { KeyWriter, type Write, type WriteResult } from './key-writer.ts';
import { useAct } from './use-act.ts';

/** The state of one form's or button's writes. */
export interface Writing {
  readonly run: (write: Write) => void;
  readonly isRunning: boolean;
  /** The latest write, whatever the user has typed since. */
  readonly sent: Write | undefined;
  readonly error: RequestError | undefined;
  /** Set if the latest write was refused because the key had changed. */
  readonly refusal: (WriteResult & { readonly kind: 'refused' }) | undefined;
  /** Clears the refusal, and makes the next write a new one instead of a retry. */
  readonly reset: () => void;
}

const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

/** Sends one write at a time through a `KeyWriter`. */
export function useWrite(onResult: (result: WriteResult, write: Write) => void): Writing {
  const [writer] = useState(() => new KeyWriter(ask, sleep));
  const [sent, setSent] = useState<Write>();
  const [refusal, setRefusal] = useState<Writing['refusal']>();
  const { run, isRunning, error } = useAct(async (write: Write) => {
    setSent(write);
    setRefusal(undefined);
    const result = await writer.write(write);
    if (result.kind === 'refused') setRefusal(result);
    onResult(result, write);
  });
  const reset = (): void => {
    writer.forget();
    setRefusal(undefined);
  };
  return { run: (write) => void run(write), isRunning, sent, error, refusal, reset };
}
