import { ApolloLink, gql, Observable, type ApolloClient, type DocumentNode } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isZeroRevision } from '../access.ts';
import { entriesIn } from '../cache/denied-fields.ts';
import { resetRevisions } from '../cache/type-policies.ts';
import { membersOf } from '../models/schema/catalog.ts';
import { selectedFields } from '../models/documents/selections.ts';
import { readLevelQuery } from '../keys/documents.ts';
import type { UserContext } from './identity-link.ts';
import { inheritedLevel, quorumCovering, type RereadLevel } from './named-level.ts';
import { operationTypeOf, usesCache } from './operation.ts';
import { isTransientWriteError } from './retry-policy.ts';

type Operation = ApolloLink.Operation;
type Result = ApolloLink.Result;
type Variables = Readonly<Record<string, unknown>>;

const cachedRevision = gql`
  fragment QuorateRevision on Entry {
    current {
      revision
    }
  }
`;

/** Applications copy this text from the React guide into their trusted documents, so it must not change. */
const hiddenQuery = gql`
  query QuorateHidden($id: ID!) @consistency(read: QUORUM) {
    caller {
      role
    }
    node(id: $id) {
      ... on Entry {
        current {
          revision
        }
      }
    }
  }
`;

const regionalHiddenQuery = gql`
  query QuorateHiddenAt($id: ID!, $level: ConsistencyLevel) @consistency(read: $level) {
    caller {
      role
    }
    node(id: $id) {
      ... on Entry {
        current {
          revision
        }
      }
    }
  }
`;

interface Revised {
  readonly current?: { readonly revision?: string };
}

/**
 * Creates a link that removes an entry's value from Apollo's cache once a rule hides it. A hidden key has the zero
 * revision, which the cache would otherwise discard as a stale read.
 */
export function hiddenEntryLink(): ApolloLink {
  return new ApolloLink((operation, forward) => {
    if (operationTypeOf(operation) === 'subscription' || !usesCache(operation))
      return forward(operation);
    return new Observable<Result>((observer) => {
      let pending: Promise<unknown> | undefined;
      const inOrder = (deliver: () => void): void => {
        if (pending) pending = pending.then(deliver);
        else deliver();
      };
      return forward(operation).subscribe({
        next(result) {
          const ids = zeroedEntries(operation, result);
          const level = ids.length > 0 ? levelOfCheck(operation) : undefined;
          const checks = level ? ids.map((id) => resetIfHidden(operation, id, level)) : [];
          if (checks.length > 0) pending = Promise.allSettled([pending, ...checks]);
          inOrder(() => observer.next(result));
        },
        error: (error: unknown) => inOrder(() => observer.error(error)),
        complete: () => inOrder(() => observer.complete()),
      });
    });
  });
}

/** Returns the IDs of the entries that have the zero revision in a result, but a higher one in the cache. */
function zeroedEntries(operation: Operation, result: Result): string[] {
  const { client } = operation;
  // Nothing is hidden from the other roles.
  if ((operation.getContext() as UserContext).quorateUser?.isRestricted === false) return [];
  const data: unknown = 'data' in result ? result.data : undefined;
  return entriesIn(Object.values(Object(data) as object))
    .filter(({ current }) => isZeroRevision(current?.revision))
    .map(({ id }) => id)
    .filter((id) => {
      const revision = revisionInCache(client, id);
      return revision !== undefined && revision !== '' && !isZeroRevision(revision);
    });
}

function revisionInCache({ cache }: ApolloClient, id: string): string | undefined {
  const from = { __typename: 'Entry', id };
  return cache.readFragment<Revised>({ from, fragment: cachedRevision })?.current?.revision;
}

/** Lets the zero revision replace a cached entry, unless it came from a stale replica or a newer write has arrived. */
async function resetIfHidden(
  operation: Operation,
  id: string,
  level: Promise<RereadLevel>,
): Promise<void> {
  const { client } = operation;
  const before = revisionInCache(client, id);
  // During an outage, trust a write's response but not a read, which may be stale.
  const isHidden =
    (await checkHidden(operation, id, await level)) ?? operationTypeOf(operation) === 'mutation';
  const cacheId = client.cache.identify({ __typename: 'Entry', id });
  if (isHidden && cacheId !== undefined && revisionInCache(client, id) === before)
    resetRevisions(client.cache, [cacheId]);
}

/** Returns the quorum that sees what the operation's fields see. */
async function levelOfCheck(operation: Operation): Promise<RereadLevel> {
  const side = operationTypeOf(operation) === 'mutation' ? 'write' : 'read';
  const inherited = inheritedLevel(operation, operation.getContext(), side);
  const levels = selectedFields(operation)
    .filter(({ name }) => name !== '__typename')
    .map(async ({ args }) => args['consistency'] ?? inherited ?? defaultLevel(operation, args));
  return quorumCovering(await Promise.all(levels)) ?? 'QUORUM';
}

async function defaultLevel(operation: Operation, { keyspace }: Variables): Promise<unknown> {
  if (typeof keyspace !== 'string') return undefined;
  const result = await send(operation, readLevelQuery, { keyspace }).catch(() => undefined);
  return membersOf(membersOf(membersOf(result)['data'])['keyspace'])['defaultReadLevel'];
}

/** Rereads an entry from a quorum, which no default staleness bound applies to. Resolves to undefined during an outage. */
async function checkHidden(
  operation: Operation,
  id: string,
  level: RereadLevel,
): Promise<boolean | undefined> {
  try {
    const regional =
      level === 'QUORUM' ? undefined : await send(operation, regionalHiddenQuery, { id, level });
    // The level may not be allowed here, or the application may trust only the other document.
    const isUsable = regional && !isRefused(regional);
    const result = isUsable ? regional : await send(operation, hiddenQuery, { id });
    return result && showsHidden(result);
  } catch (error) {
    return level === 'QUORUM' || isTransientWriteError(error)
      ? isHiddenAfter(error)
      : checkHidden(operation, id, 'QUORUM');
  }
}

function isRefused(result: Result): boolean {
  const errors = 'errors' in result ? (result.errors ?? []) : [];
  return errors.length > 0 && !isTransientWriteError(new CombinedGraphQLErrors({ errors }));
}

function send(
  operation: Operation,
  query: DocumentNode,
  variables: Variables,
): Promise<Result | undefined> {
  const { client } = operation;
  const context = { ...operation.getContext(), quorateBypassesCache: true };
  return new Promise((next, error) => {
    const complete = (): void => next(undefined);
    const results = ApolloLink.execute(client.link, { query, variables, context }, { client });
    results.subscribe({ next, error, complete });
  });
}

function showsHidden(result: Result): boolean | undefined {
  const { data } = result as { data?: { caller: { role: string }; node: Revised | null } | null };
  if (data && data.caller.role !== 'USER') return false;
  if (data?.node) return isZeroRevision(data.node.current?.revision);
  const errors = 'errors' in result ? (result.errors ?? []) : [];
  return errors.length === 0 || isHiddenAfter(new CombinedGraphQLErrors({ errors }));
}

/**
 * Trusts the zero revision if the check is refused, as when the key is denied or the query is not a trusted document.
 * Every later check would be refused too, which would keep a hidden value on screen indefinitely.
 */
function isHiddenAfter(error: unknown): true | undefined {
  return isTransientWriteError(error) ? undefined : true;
}
