import type { ApolloClient } from '@apollo/client';

/** Whether a client's live queries are receiving changes. The worst of them decides. */
export type LiveStatus =
  | { readonly state: 'live' | 'connecting'; readonly error?: undefined }
  | { readonly state: 'interrupted'; readonly error: Error };

export const live: LiveStatus = { state: 'live' };
export const connecting: LiveStatus = { state: 'connecting' };

export function statusOf(error: Error | undefined, isConnecting: boolean): LiveStatus {
  if (error) return { state: 'interrupted', error };
  return isConnecting ? connecting : live;
}

/** Combines the reports of everything that keeps one client's queries live. */
class Liveness {
  #status = live;
  readonly #reports = new Map<object, LiveStatus>();
  readonly #listeners = new Set<() => void>();

  readonly current = (): LiveStatus => this.#status;

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  report(reporter: object, status: LiveStatus): void {
    if (status.state === 'live') this.#reports.delete(reporter);
    else this.#reports.set(reporter, status);
    const reports = [...this.#reports.values()];
    const next = reports.find(({ error }) => error) ?? reports[0] ?? live;
    // Each retry fails with a new error object.
    const { state, error } = this.#status;
    if (next.state === state && next.error?.message === error?.message) return;
    this.#status = next;
    // A listener must neither run during a render, nor stop the reporter by throwing.
    for (const listener of this.#listeners)
      queueMicrotask(() => this.#listeners.has(listener) && listener());
  }
}

const byClient = new WeakMap<ApolloClient, Liveness>();

export function livenessOf(client: ApolloClient): Liveness {
  const liveness = byClient.get(client) ?? new Liveness();
  byClient.set(client, liveness);
  return liveness;
}

/**
 * Calls `listener` with the status of a client's live queries, now and after every change. Returns a function that
 * unsubscribes.
 *
 * @example
 * watchLiveStatus(client, ({ state }) => (banner.hidden = state !== 'interrupted'));
 */
export function watchLiveStatus(
  client: ApolloClient,
  listener: (status: LiveStatus) => void,
): () => void {
  const { current, subscribe } = livenessOf(client);
  let last = current();
  listener(last);
  return subscribe(() => last !== current() && listener((last = current())));
}
