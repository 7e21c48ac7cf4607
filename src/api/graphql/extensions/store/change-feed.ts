import { addAbortListener } from 'node:events';
import type {
  ChangeEvent as FeedEvent,
  ChangesArguments,
} from '../../../../data/feed/change-event.ts';
import { toEntry, withLongContexts } from './results.ts';
import type { OpenFeed, StoreScope } from './scope.ts';
import type { ChangeEvent } from './store-api.ts';

const done: IteratorReturnResult<undefined> = { done: true, value: undefined };

/**
 * The iterator that `changes` returns. It holds nothing until the first `next()`.
 *
 * An abort ends a pending `next()`. This releases a resolver that is an async generator, whose own `return()` would
 * wait for the next event.
 */
export class ChangeFeed<T> implements AsyncIterableIterator<ChangeEvent<T>> {
  readonly #scope: StoreScope;
  readonly #args: ChangesArguments;
  readonly #signals: readonly AbortSignal[];
  #listeners: readonly Disposable[] = [];
  #opening: Promise<OpenFeed> | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    scope: StoreScope,
    { signal, ...args }: ChangesArguments & { readonly signal: AbortSignal | undefined },
  ) {
    this.#scope = scope;
    this.#args = args;
    this.#signals = [scope.signal, signal].filter((candidate) => candidate !== undefined);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<ChangeEvent<T>, undefined>> {
    if (this.#isClosed()) return done;
    try {
      const feed = await (this.#opening ??= this.#open());
      const step = this.#isClosed() ? done : await feed.events.next();
      if (step.done === true || this.#isClosed()) return await this.return();
      return { done: false, value: await toEvent<T>(step.value, feed) };
    } catch (error) {
      const wasClosed = this.#isClosed();
      await this.return();
      if (wasClosed) return done;
      throw error;
    }
  }

  async return(): Promise<IteratorReturnResult<undefined>> {
    await (this.#closing ??= this.#close());
    return done;
  }

  #isClosed(): boolean {
    return this.#closing !== undefined || this.#signals.some(({ aborted }) => aborted);
  }

  #open(): Promise<OpenFeed> {
    // An abort has no caller to receive an error from closing.
    const onAbort = (): void => void this.return().catch(() => undefined);
    this.#listeners = this.#signals.map((signal) => addAbortListener(signal, onAbort));
    return this.#scope.openFeed(this.#args);
  }

  async #close(): Promise<void> {
    for (const listener of this.#listeners) listener[Symbol.dispose]();
    // `next()` reports a failure to open.
    const feed = await this.#opening?.catch(() => undefined);
    feed?.release();
    await feed?.events.return?.();
  }
}

async function toEvent<T>(event: FeedEvent, feed: OpenFeed): Promise<ChangeEvent<T>> {
  const { cursor } = event;
  switch (event.__typename) {
    case 'EntryChanged':
      return {
        __typename: 'EntryChanged',
        cursor,
        entry: await withLongContexts(feed.view, (view) => toEntry<T>(event.entry, view)),
        confirmedBy: event.confirmedBy,
        transactionId: event.transaction ?? null,
        session: await feed.sessionOf(event.session),
      };
    case 'EntryLeft':
      return {
        __typename: 'EntryLeft',
        cursor,
        key: event.key,
        transactionId: event.transaction ?? null,
      };
    case 'FeedBookmark':
      return { __typename: 'FeedBookmark', cursor, ...(event.isStalled && { isStalled: true }) };
    case 'FeedGap':
      return { __typename: 'FeedGap', cursor, reason: event.reason };
  }
}
