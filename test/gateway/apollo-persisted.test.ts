import { createHash } from 'node:crypto';
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { PersistedQueryLink } from '@apollo/client/link/persisted-queries';
import { afterEach, expect, test } from '@jest/globals';
import { print } from 'graphql';
import type { DocumentPolicy } from '../../src/api/graphql/documents/document-admission.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { startMemoryEdge, type MemoryEdge } from '../support/edge.ts';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const automatic = { documentsPerTenant: 10, bytesPerTenant: 10_000, bytes: 10_000 };
const query = gql`
  query Keyspaces {
    keyspaces {
      name
    }
  }
`;

let edge: MemoryEdge;
afterEach(() => edge.close());

/** Creates an Apollo Client with `PersistedQueryLink`. `sent` records what each request contained. */
async function client(documents: DocumentPolicy) {
  const authenticator = createAuthenticator({
    clock: systemClock,
    apiKeys: [{ tenant: 'demo', role: 'READER', secretHash: sha256('key') }],
  });
  edge = await startMemoryEdge({ documents, authenticator });
  const sent: string[] = [];
  const recordingFetch: typeof fetch = (input, init) => {
    const body = JSON.parse(init?.body as string) as Record<string, object>;
    const { persistedQuery } = (body['extensions'] ?? {}) as { persistedQuery?: object };
    sent.push([persistedQuery && 'hash', body['query'] && 'query'].filter(Boolean).join(' and '));
    return fetch(input, init);
  };
  const http = new HttpLink({
    uri: edge.url,
    fetch: recordingFetch,
    headers: { authorization: 'Bearer key' },
  });
  const link = ApolloLink.from([new PersistedQueryLink({ sha256 }), http]);
  const apollo = new ApolloClient({ link, cache: new InMemoryCache() });
  const ask = async (): Promise<unknown> => {
    const { data } = await apollo.query({ query, fetchPolicy: 'network-only' });
    return (data as { keyspaces: unknown[] }).keyspaces.length;
  };
  return { ask, sent };
}

test('Apollo Client sends the document once, and then only its hash', async () => {
  const { ask, sent } = await client({ trusted: 'off', automatic });
  const count = await ask();
  expect(await ask()).toBe(count);
  expect(sent).toEqual(['hash', 'hash and query', 'hash']);
});

test('Apollo Client stops sending hashes if persisted queries are disabled', async () => {
  const { ask, sent } = await client({ trusted: 'off' });
  const count = await ask();
  expect(await ask()).toBe(count);
  expect(sent).toEqual(['hash', 'query', 'query']);
});

test('the hash of a trusted document works from the first request', async () => {
  // Apollo Client adds `__typename` before hashing.
  const text = print(new InMemoryCache().transformDocument(query));
  const { ask, sent } = await client({ trusted: 'required', documents: new Map([['k', text]]) });
  await ask();
  expect(sent).toEqual(['hash']);
});
