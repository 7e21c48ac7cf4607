import { useApolloClient } from '@apollo/client/react';
import { useSyncExternalStore } from 'react';
import { connecting, livenessOf, type LiveStatus } from '../sync/live-status.ts';

/** Returns whether the mounted queries are receiving changes, and why not. On a server, they are `connecting`. */
export function useLiveStatus(): LiveStatus {
  const { subscribe, current } = livenessOf(useApolloClient());
  return useSyncExternalStore(subscribe, current, () => connecting);
}
