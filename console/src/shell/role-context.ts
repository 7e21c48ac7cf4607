import { createContext } from 'preact';
import type { Caller } from '../api/models.ts';

/** The caller's role as pages see it, which is USER while viewing as a user. */
export const RoleContext = createContext<Caller['role']>('READER');
