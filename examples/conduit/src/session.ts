import { createContext, use } from 'react';
import type { MeQuery } from './api.generated.ts';

export type Me = NonNullable<MeQuery['profile']>;

export const MeContext = createContext<Me | null>(null);

/** Returns the profile of the signed-in user, or null for a visitor. */
export function useMe(): Me | null {
  return use(MeContext);
}
