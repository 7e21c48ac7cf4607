import type { Store } from '../../src/data/service/store.ts';

/**
 * Returns the store with a `Data` that calls its shorthands. Resolvers and layers call `Data`, so a fake or a control
 * that replaces `get` or `put` needs this to take effect below them.
 */
export function throughShorthands(store): Store {
  const send = ({ caller, options, ...scope }, { kind, ...args }) =>
    store[kind](caller, args, options, scope);
  return { ...store, read: send, scan: send, write: send, resolve: send };
}
