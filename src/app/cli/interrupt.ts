export interface Interrupt {
  readonly isStopped: () => boolean;
  /** Resolves at the first Ctrl-C. */
  readonly stopped: Promise<undefined>;
  readonly dispose: () => void;
}

/** Handles the first Ctrl-C, so that a command can finish a write and report its state. A second one kills it. */
export function stopOnInterrupt(): Interrupt {
  const { promise: stopped, resolve } = Promise.withResolvers<undefined>();
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    resolve(undefined);
  };
  process.once('SIGINT', stop);
  return { isStopped: () => isStopped, stopped, dispose: () => void process.off('SIGINT', stop) };
}
