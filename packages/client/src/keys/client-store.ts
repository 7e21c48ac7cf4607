import type { ApolloClient } from '@apollo/client';
import type { IdentityEvent, User } from '../identity/identity.ts';
import { identityLinkOf, type IdentityLink } from '../links/identity-link.ts';
import { UserStore } from './user-store.ts';

/** The interval at which a tab checks the persistent outbox for writes left by closed tabs. */
export const claimIntervalMs = 3_000;
const minRenewalGapMs = 1_000;

/** Holds one store per user and exposes the signed-in user's store to hooks. */
export class ClientStore {
  readonly #client: ApolloClient;
  readonly #link: IdentityLink;
  readonly #stores = new WeakMap<User, UserStore>();
  readonly #listeners = new Set<() => void>();
  #claimTimer: ReturnType<typeof setInterval> | undefined;
  #hasChecked = false;
  #renewedAt = -Infinity;

  constructor(client: ApolloClient) {
    this.#client = client;
    this.#link = identityLinkOf(client);
    this.#link.identity.subscribe((event) => this.#onIdentity(event));
    const onCleared = async (): Promise<void> => {
      // After a change of user, the new store starts empty anyway.
      if (this.#link.resetting) return;
      const { user } = this.#link.identity;
      await this.#link.identity.tryCheck();
      if (user === this.#link.identity.user) this.#stores.get(user)?.reset();
    };
    client.onClearStore(onCleared);
    client.onResetStore(onCleared);
  }

  readonly current = (): UserStore => {
    const { user } = this.#link.identity;
    const existing = this.#stores.get(user);
    if (existing) return existing;
    const store = new UserStore(this.#client, this.#link, user);
    this.#stores.set(user, store);
    store.writes.queue.restore();
    return store;
  };

  /** Checks for a change of user before a hook mounts. The hook's query checks asynchronous credentials instead. */
  checkUser(): void {
    const { identity } = this.#link;
    if (!identity.isAsync || !this.#hasChecked) void identity.tryCheck();
    this.#hasChecked = true;
  }

  /** Calls `listener` after the user changes. Returns a function that unsubscribes. */
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    if (this.#link.storage)
      this.#claimTimer ??= setInterval(
        () => this.current().writes.queue.restore(),
        claimIntervalMs,
      );
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      clearInterval(this.#claimTimer);
      this.#claimTimer = undefined;
    };
  };

  #onIdentity(event: IdentityEvent): void {
    if (event.type === 'discarded') return this.#stores.get(event.user)?.writes.queue.discard();
    if (event.type === 'claimsChanged') return queueMicrotask(() => this.current().resubscribe());
    if (event.type === 'switched') this.#stores.get(event.previous)?.suspend();
    // Throttle renewals: an application may issue a new token on every call, including retries.
    if (event.type === 'renewed' && Math.abs(Date.now() - this.#renewedAt) < minRenewalGapMs)
      return;
    this.#renewedAt = event.type === 'renewed' ? Date.now() : -Infinity;
    // The change may have been detected during a render, when React forbids updates.
    queueMicrotask(() => {
      if (event.type === 'switched') for (const listener of [...this.#listeners]) listener();
      this.current().resume();
    });
  }
}

const stores = new WeakMap<ApolloClient, ClientStore>();

/** Returns the store that all hooks of a client share. */
export function storeOf(client: ApolloClient): ClientStore {
  const store = stores.get(client) ?? new ClientStore(client);
  stores.set(client, store);
  return store;
}

/** Like `storeOf`, but returns undefined if the client has never had a hook. */
export function existingStoreOf(client: ApolloClient): ClientStore | undefined {
  return stores.get(client);
}
