import type { Store } from '../../src/data/service/store.ts';

/**
 * Returns the store with a `Data` that calls its shorthands. Layers call `Data`, so a fake or a control that replaces
 * `get` or `put` needs this to take effect below one.
 */
export function throughShorthands(store): Store {
  const send = ({ caller, options }, { kind, ...args }) => store[kind](caller, args, options);
  return { ...store, read: send, scan: send, write: send, resolve: send };
}
