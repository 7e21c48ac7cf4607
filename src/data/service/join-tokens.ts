import { tokenLimits } from './sessions/session-token.ts';
import type { Caller, Tokens } from './store.ts';

/** Merges any number of session tokens. It joins in steps, because the store accepts only a few in one call. */
export async function joinTokens(
  store: Pick<Tokens, 'joinSessions'>,
  caller: Caller,
  sessions: readonly string[],
): Promise<string | undefined> {
  const distinct = [...new Set(sessions)];
  if (distinct.length < 2) return distinct[0];
  const tokens = distinct.flatMap((session) => session.split(','));
  while (tokens.length > 1)
    tokens.push(await store.joinSessions(caller, tokens.splice(0, tokenLimits.perRequest)));
  return tokens[0];
}
