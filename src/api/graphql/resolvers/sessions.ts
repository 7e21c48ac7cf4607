import { OperationTypeNode } from 'graphql';
import type { RequestContext } from '../request-context.ts';

export function hasMultipleSessions({ preferences: { session } }: RequestContext): boolean {
  return session?.includes(',') === true;
}

/** Merges the client's tokens once per operation instead of once per field. */
export async function mergeIncomingSessions(context: RequestContext): Promise<RequestContext> {
  const { preferences, store, principal } = context;
  const session = await store.joinSessions(principal, [preferences.session ?? '']);
  return { ...context, preferences: { ...preferences, session } };
}

/**
 * Merges the tokens that an operation's fields produced. `context` is the result of `mergeIncomingSessions`, or else
 * `original`. Returns undefined if there is nothing to wait for.
 */
export function mergeOutgoingSessions(
  context: RequestContext,
  original: RequestContext,
): Promise<void> | undefined {
  const { outgoing, preferences } = context;
  const mergedIncoming = context === original ? undefined : preferences.session;
  // Return the merged token even if no field produced a new one.
  if (outgoing.sessions.length === 0 && mergedIncoming !== undefined)
    outgoing.sessions = [mergedIncoming];
  return outgoing.sessions.length > 1 ? joinOutgoing(context) : undefined;
}

/** Tokens that do not fit into one stay separate. Together they are equivalent, so the response need not fail. */
async function joinOutgoing({ outgoing, store, principal }: RequestContext): Promise<void> {
  outgoing.sessions = await store.joinSessions(principal, outgoing.sessions).then(
    (session) => [session],
    () => outgoing.sessions,
  );
}

const adopted = new WeakSet<RequestContext['outgoing']>();

/**
 * Adds the token of `@consistency` to those that a plugin's store calls produced before the first field. Mutation
 * fields continue from the outgoing tokens, and would otherwise lose it.
 */
export function adoptDirectiveSession({ outgoing }: RequestContext, session: string): void {
  if (adopted.has(outgoing)) return;
  adopted.add(outgoing);
  if (outgoing.sessions.length > 0) outgoing.sessions = [...outgoing.sessions, session];
}

/** Returns the token of the previous mutation field, which the next field continues from. */
export function previousFieldSession(
  context: RequestContext,
  operation: OperationTypeNode,
): string | undefined {
  const { sessions } = context.outgoing;
  if (operation !== OperationTypeNode.MUTATION || sessions.length === 0) return undefined;
  return sessions.join(',');
}

/**
 * Records a field's session token for the response and for later mutation fields.
 *
 * Invariant: the outgoing tokens cover the incoming ones. A new token therefore replaces only the one that its field
 * started from. Others are kept, because query fields run concurrently and a field with its own `session` argument does
 * not see the operation's token.
 */
export function recordSession(
  result: unknown,
  fieldSession: string | undefined,
  { outgoing, preferences }: RequestContext,
): void {
  if (typeof result !== 'object' || result === null || !('session' in result)) return;
  if ('isUntracked' in result && result.isUntracked === true) return;
  const { session } = result;
  if (typeof session !== 'string') return;
  if (outgoing.sessions.length === 0 && preferences.session === fieldSession) {
    outgoing.sessions = [session];
    return;
  }
  const incoming = preferences.session === undefined ? [] : [preferences.session];
  const current = outgoing.sessions.length > 0 ? outgoing.sessions : incoming;
  const others = current.join(',') === (fieldSession ?? '') ? [] : current;
  outgoing.sessions = [...new Set([...others, session])];
}

export function responseSession({ outgoing, preferences, transport }: RequestContext): {
  readonly header?: string;
  readonly extension?: string;
} {
  if (outgoing.sessions.length === 0) return {};
  const session = outgoing.sessions.join(',');
  const hasHeaders = transport === 'http' && preferences.sessionIn !== 'extensions';
  return hasHeaders ? { header: session } : { extension: session };
}
