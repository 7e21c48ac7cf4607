import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { pick } from '../../simulation/workloads/indexes/data.ts';
import { Failure } from '../../simulation/workloads/indexes/driver.ts';
import { pause } from '../client.ts';
import { documents, toShown, type Entry } from './documents.ts';
import type { UserRequest } from './history.ts';
import { byOwner, ownedKeyspaces, prefixOf } from './keyspaces.ts';
import { recordFailure, type UserDeps } from './user.ts';

const lifetimeMs = 4_000;

interface Event {
  readonly changes: { readonly entry?: Entry; readonly key?: string };
}

interface ErrorResponse {
  readonly message: string;
  readonly extensions?: { readonly code?: string };
}

/** Subscribes over WebSocket for a few seconds, and records every event. */
export async function subscribeOnce(deps: UserDeps): Promise<void> {
  const { arena, random, token, name, requests } = deps;
  const { variables, ...access } = pickSelection(deps);
  const request: UserRequest = {
    ...{ ...access, user: name, kind: 'subscription', subject: JSON.stringify(variables) },
    ...{ changes: [], status: 'unknown', shown: [] },
  };
  requests.push(request);
  const client = createClient({
    url: `ws://127.0.0.1:${pick(random, arena.gateways).port}/graphql`,
    webSocketImpl: WebSocket,
    connectionParams: { authorization: `Bearer ${token}` },
    retryAttempts: 0,
  });
  const state = { hasEnded: false };
  const fail = (error: unknown): void => {
    state.hasEnded = true;
    // Anything but a list of GraphQL errors is a lost connection.
    if (!Array.isArray(error)) return;
    const [{ message, extensions }] = error as [ErrorResponse];
    recordFailure(arena, request, new Failure(extensions?.code ?? 'NO_CODE', true, message));
  };
  const unsubscribe = client.subscribe<Event>(
    { query: documents.subscription, variables },
    {
      next({ data, errors }) {
        if (!data) return fail(errors);
        const { entry, key } = data.changes;
        request.status = 'ok';
        if (entry) request.shown.push(toShown(entry));
        if (key !== undefined) request.shown.push({ keyspace: variables.keyspace, key, notes: [] });
      },
      error: fail,
      complete: () => (state.hasEnded = true),
    },
  );
  const untilMs = performance.now() + lifetimeMs;
  do await pause(250);
  while (!state.hasEnded && !arena.isOver() && performance.now() < untilMs);
  unsubscribe();
  // Disposing rejects if the connection failed.
  void Promise.resolve(client.dispose()).catch(() => undefined);
}

/** Selects a whole keyspace, one user's prefix, or one user's entries in the index. */
function pickSelection({ random, name, others }: UserDeps) {
  const { name: keyspace, decidesBy } = pick(random, ownedKeyspaces);
  const owner = random.next() < 0.5 ? name : pick(random, others);
  const isForeign = owner !== name;
  const roll = random.next();
  if (roll < 0.3) return { variables: { keyspace }, expected: 'allow', isForeign: true } as const;
  if (roll < 0.55) {
    const variables = { keyspace, index: byOwner.name, equal: [owner] };
    return { variables, expected: 'allow', isForeign } as const;
  }
  const expected = isForeign && decidesBy === 'key' ? 'deny' : 'allow';
  return { variables: { keyspace, prefix: prefixOf(owner) }, expected, isForeign } as const;
}
