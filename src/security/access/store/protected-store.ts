import { StoreError } from '../../../base/errors.ts';
import { countEntries } from '../../../data/service/records/shown-size.ts';
import { toStore, type Handler } from '../../../data/service/store-layer.ts';
import type { Caller, Request, ResponseSizeMeter, Store } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { checkLookupAccess } from '../administration.ts';
import { withReferenceChecks } from './check-references.ts';
import { createUserStore, notForUsers, type UserStore } from './user-store.ts';

/**
 * Wraps a store so that access rules apply to the USER role. The requests of other roles are not checked.
 *
 * It must not spread `store`: a new method then does not compile until it is listed here.
 */
export function protectStore(deps: AccessDeps): Store {
  const { store } = deps;
  const forUsers = createUserStore(deps);
  const storeOf = ({ role }: Caller): UserStore => (role === 'USER' ? forUsers : store);
  const unlessUser =
    <Args extends unknown[], Result>(method: (caller: Caller, ...args: Args) => Promise<Result>) =>
    (caller: Caller, ...args: Args): Promise<Result> =>
      caller.role === 'USER' ? notForUsers() : method(caller, ...args);
  const write: Store['write'] = async (call, request) =>
    storeOf(call.caller).write(withReferenceChecks(deps, call, request), request);
  const transact = withResponseSize(write);
  return toStore({
    read: (call, request) => storeOf(call.caller).read(call, request),
    scan: (call, request) => storeOf(call.caller).scan(call, request),
    write: (call, request) =>
      request.kind === 'transact' ? transact(call, request) : write(call, request),
    resolve: (call, request) => storeOf(call.caller).resolve(call, request),
    joinSessions: (caller, tokens, options) =>
      storeOf(caller).joinSessions(caller, tokens, options),
    contextOf: (entry, caller) => storeOf(caller).contextOf(entry, caller),
    signQueryCursor: (caller, scope, payload) =>
      storeOf(caller).signQueryCursor(caller, scope, payload),
    openQueryCursor: (caller, scope, cursor) =>
      storeOf(caller).openQueryCursor(caller, scope, cursor),
    keyspace: (caller, ...rest) => storeOf(caller).keyspace(caller, ...rest),
    readableRecords: async (call, name) => storeOf(call.caller).readableRecords?.(call, name),
    keyspaces: unlessUser(store.keyspaces),
    async createKeyspace(caller, name, settings) {
      checkLookupAccess(caller, settings.rules);
      return unlessUser(store.createKeyspace)(caller, name, settings);
    },
    async updateKeyspace(caller, name, changes) {
      checkLookupAccess(caller, changes.rules);
      return unlessUser(store.updateKeyspace)(caller, name, changes);
    },
    dropKeyspace: unlessUser(store.dropKeyspace),
    createIndex: unlessUser(store.createIndex),
    dropIndex: unlessUser(store.dropIndex),
    indexProgress: unlessUser(store.indexProgress),
    skippedCounts: unlessUser(store.skippedCounts),
    verifyIndex: unlessUser(store.verifyIndex),
    skippedKeys: unlessUser(store.skippedKeys),
    copies: unlessUser(store.copies),
    // It takes no caller; `fieldRules` limits it to operators.
    cluster: store.cluster,
  });
}

type Transact = Handler<Request<'transact'>>;

/** The error of each operation whose response a committed transaction has taken over the limit. */
const exceeded = new WeakMap<ResponseSizeMeter, StoreError>();

/**
 * Counts a transaction's entries toward the response size. A small request can return 100 stored values, so aliases
 * could otherwise exhaust the heap. It runs after the rules, because a hidden value must have no size.
 *
 * A transaction that has written must not fail, so it may exceed the limit. The operation's next one is then refused.
 */
function withResponseSize(transact: Transact): Transact {
  return async ({ responseSize, ...call }, request) => {
    if (!responseSize) return transact(call, request);
    const earlier = exceeded.get(responseSize);
    if (earlier) throw earlier;
    const result = await transact(call, request);
    try {
      for (const entry of result.entries) countEntries(responseSize, entry);
    } catch (error) {
      if (result.writeId === undefined || !(error instanceof StoreError)) throw error;
      exceeded.set(responseSize, error);
    }
    return result;
  };
}
