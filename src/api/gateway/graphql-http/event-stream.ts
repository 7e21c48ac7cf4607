import type { UnderlyingSource } from 'node:stream/web';
import type { ExecutionResult } from 'graphql';
import type { Clock } from '../../../base/runtime/clock.ts';
import { startInterval } from '../interval.ts';
import { formatResult } from './result-text.ts';

/** Proxies close idle connections after 60 s, and some after only 15 s. */
const pingIntervalMs = 12_000;

/** These headers stop nginx and other proxies from buffering, compressing or caching the stream. */
export const streamHeaders = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store, no-transform',
  'x-accel-buffering': 'no',
};

/**
 * Formats a server-sent event. Stored JSON may contain line breaks, so each line becomes its own `data` field, which
 * the client rejoins.
 *
 * Source: HTML, section 9.2.6, "Interpreting an event stream".
 */
export function formatEvent(name: string, data: string): string {
  const lines = data.split(/\r\n|\r|\n/).map((line) => `data: ${line}\n`);
  return `event: ${name}\n${lines.join('')}\n`;
}

export interface EventStreamOptions {
  readonly clock: Clock;
  readonly toErrorResult: (error: unknown) => ExecutionResult;
  /** Registers the task that ends the subscription when the client disconnects. */
  readonly onClose: (task: () => void) => void;
  readonly onEnd: () => void;
}

const encoder = new TextEncoder();

/**
 * Returns the source of a stream of `next` events, followed by `complete`. Yoga's own cannot send a value with line
 * breaks.
 */
export function eventSource(
  results: AsyncIterable<ExecutionResult>,
  { clock, toErrorResult, onClose, onEnd }: EventStreamOptions,
): UnderlyingSource<Uint8Array> {
  const iterator = results[Symbol.asyncIterator]();
  let stopPings: (() => void) | undefined;
  const state = { isEnded: false };
  const end = (): void => {
    if (state.isEnded) return;
    state.isEnded = true;
    stopPings?.();
    void Promise.resolve(iterator.return?.()).catch(() => undefined);
    onEnd();
  };
  const nextEvents = async (): Promise<{ text: string; isLast: boolean }> => {
    const complete = formatEvent('complete', '');
    try {
      const step = await iterator.next();
      if (step.done) return { text: complete, isLast: true };
      return { text: formatEvent('next', formatResult(step.value)), isLast: false };
    } catch (error) {
      const text = formatEvent('next', formatResult(toErrorResult(error)));
      return { text: text + complete, isLast: true };
    }
  };
  onClose(end);
  return {
    start(controller) {
      const ping = (): void => controller.enqueue(encoder.encode(':\n\n'));
      ping(); // flush the headers so that the client sees the connection open
      if (!state.isEnded) stopPings = startInterval(pingIntervalMs, clock, ping);
    },
    async pull(controller) {
      const { text, isLast } = await nextEvents();
      // `complete` would stop the client from subscribing again after a shutdown.
      if (!state.isEnded) controller.enqueue(encoder.encode(text));
      if (!isLast && !state.isEnded) return;
      controller.close();
      end();
    },
    cancel: end,
  };
}
