import type { ExecutionResult } from 'graphql';

/** The results of a subscription. `return()` ends the stream immediately, even during a pending `next()`. */
export interface ResultStream extends AsyncIterableIterator<ExecutionResult, undefined, undefined> {
  return(): Promise<IteratorReturnResult<undefined>>;
  throw(): Promise<IteratorReturnResult<undefined>>;
  /** Ends the stream immediately, with `error` as its final result. */
  fail(error: unknown): void;
}

export interface ResultStreamHooks {
  readonly mapResult: (result: ExecutionResult) => ExecutionResult;
  readonly toErrorResult: (error: unknown) => ExecutionResult;
  /** Called exactly once, however the stream ends. */
  readonly onEnd: () => void;
}

/**
 * This is not an async generator, whose `return()` waits for the next event: a subscription to an idle key would never
 * be released.
 */
export function createResultStream(
  source: AsyncIterator<ExecutionResult>,
  { mapResult, toErrorResult, onEnd }: ResultStreamHooks,
): ResultStream {
  let isEnded = false;
  // A function, so that TypeScript does not narrow `isEnded` across an `await`.
  const hasEnded = (): boolean => isEnded;
  const doneResult: IteratorReturnResult<undefined> = { done: true, value: undefined };
  let finalResult: ExecutionResult | undefined;

  function end(): void {
    if (isEnded) return;
    isEnded = true;
    onEnd();
  }

  async function stop(): Promise<IteratorReturnResult<undefined>> {
    const wasEnded = isEnded;
    end();
    if (!wasEnded) await source.return?.();
    return doneResult;
  }

  function takeFinal(): IteratorResult<ExecutionResult, undefined> {
    if (finalResult === undefined) return doneResult;
    const value = finalResult;
    finalResult = undefined;
    return { done: false, value };
  }

  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next() {
      if (isEnded) return takeFinal();
      try {
        const step = await source.next();
        if (hasEnded()) return takeFinal();
        if (step.done !== true) return { done: false, value: mapResult(step.value) };
        end();
        return doneResult;
      } catch (error) {
        if (hasEnded()) return takeFinal();
        end();
        return { done: false, value: toErrorResult(error) };
      }
    },
    return: stop,
    throw: stop,
    fail(error) {
      if (isEnded) return;
      finalResult = toErrorResult(error);
      // The reader gets `finalResult`, so an error from closing the source is irrelevant.
      stop().catch(() => undefined);
    },
  };
}
