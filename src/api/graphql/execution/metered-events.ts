import type { Reservation, ResponseMeter } from '../../../security/quotas/gateway-budget.ts';
import type { RequestContext } from '../request-context.ts';

/**
 * Maps the events of a subscription, each with its own meter, which holds its bytes until the next event is requested.
 * An error of `map` ends the stream. This is not an async generator, whose `return()` would wait for the next event.
 */
export function mapMetered<Event, Result>(
  events: AsyncIterator<Event>,
  { admission, principal }: RequestContext,
  map: (event: Event, meter: ResponseMeter, isClosed: () => boolean) => Result | Promise<Result>,
): AsyncIterableIterator<Result> {
  const { budget } = admission;
  let reservation: Reservation | undefined;
  let isClosed = false;
  const stop = async (): Promise<IteratorReturnResult<undefined>> => {
    isClosed = true;
    reservation?.release();
    await events.return?.();
    return { done: true, value: undefined };
  };
  const results: AsyncIterableIterator<Result> = {
    [Symbol.asyncIterator]: () => results,
    async next() {
      reservation?.release();
      const step = await events.next();
      if (step.done === true || isClosed) return { done: true, value: undefined };
      reservation = budget.reserve(admission.holderOf(principal));
      const meter = budget.createResponseMeter(reservation);
      try {
        return { done: false, value: await map(step.value, meter, () => isClosed) };
      } catch (error) {
        await stop().catch(() => undefined);
        throw error;
      }
    },
    return: stop,
  };
  return results;
}
