import { ApolloClient, ApolloLink, gql, InMemoryCache, Observable } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import {
  possibleTypes,
  quorateLink,
  typePolicies,
} from '../../packages/client/src/quorate-link.ts';
import { isDenied, useEntry } from '../../packages/client/src/react.ts';
import { renderHook } from '../support/react.ts';

const fields = '... on Entry { id current { revision value } }';
const current = { __typename: 'Revision', revision: '1', value: 'secret' };
const found = { __typename: 'Entry', id: 'k', current };
const caller = { __typename: 'Caller', role: 'USER' };

/** Queries, each with its data after a denial. A denied non-null field nulls the whole response. */
const shapes = {
  'a nullable field': [
    `{ found: node(id: "k") { ${fields} } caller { role } }`,
    { found: null, caller },
  ],
  'a non-null field': [`{ found: node(id: "k") { ${fields} } caller { role } }`, null],
  'a field in a fragment': [
    `{ ...Root } fragment Root on Query { ... { found: node(id: "k") { ${fields} } } caller { role } }`,
    null,
  ],
  'a field with a directive': [`{ found: node(id: "k") @own { ${fields} } caller { role } }`, null],
};
const policies = ['none', 'ignore', 'all'].flatMap((errorPolicy) =>
  ['cache-first', 'cache-and-network', 'network-only', 'no-cache'].flatMap((fetchPolicy) =>
    [false, true].map((returnPartialData) => ({ errorPolicy, fetchPolicy, returnPartialData })),
  ),
);
const user = { session: 'e.data.mac', details: { operation: 'read' } };
const userOfOtherKeyspaces = { session: 'e.data.mac', details: {} };
const reader = { session: 'data.mac', details: {} };

beforeEach(
  () => void jest.useFakeTimers({ doNotFake: ['queueMicrotask', 'nextTick', 'setImmediate'] }),
);
afterEach(() => void jest.useRealTimers());

/** Watches a query for a second after it is denied. Returns the number of denied requests and what remains. */
async function deny([text, data], options, { session, details, wasAllowed, link = quorateLink }) {
  const errors = [{ message: '', path: ['found'], extensions: { code: 'FORBIDDEN', ...details } }];
  let isAllowed = wasAllowed;
  let requests = 0;
  const transport = new ApolloLink(
    () =>
      new Observable((observer) => {
        if (!isAllowed) requests++;
        const result = isAllowed
          ? { data: { found, caller }, extensions: { session } }
          : { data, errors };
        setTimeout(() => (observer.next(result), observer.complete()), 5);
      }),
  );
  const cache = new InMemoryCache({ typePolicies, possibleTypes });
  const client = new ApolloClient({ link: link(transport), cache });
  const query = client.watchQuery({ query: gql(text), ...options });
  let last;
  query.subscribe((result) => (last = result));
  if (wasAllowed) {
    await jest.advanceTimersByTimeAsync(20);
    expect(last.data.found).toEqual(found);
    isAllowed = false;
    query.refetch().catch(() => undefined);
  }
  await jest.advanceTimersByTimeAsync(1_000);
  client.stop();
  return { requests, loading: last.loading, shown: last.data, cached: client.extract() };
}

describe.each(Object.entries(shapes))('when %s is FORBIDDEN, under every policy', (_, shape) => {
  test.each([
    ['from the start', { ...user, wasAllowed: false }, 1],
    ['by the rules', { ...user, wasAllowed: true }, 2],
    ['by the token', { ...userOfOtherKeyspaces, wasAllowed: true }, 2],
  ])('a USER who is denied %s has no data and stops refetching', async (_name, who, max) => {
    for (const options of policies) {
      const { requests, loading, ...rest } = await deny(shape, options, who);
      const hasData = JSON.stringify(rest).includes('secret');
      expect({ ...options, requests: Math.max(requests, max), loading, hasData }).toEqual({
        ...options,
        ...{ requests: max, loading: false, hasData: false },
      });
    }
  });

  test.each([false, true])(
    'another role gets what plain Apollo gives (read before: %s)',
    async (wasAllowed) => {
      for (const options of policies) {
        const plain = await deny(shape, options, { ...reader, wasAllowed, link: (link) => link });
        expect([options, await deny(shape, options, { ...reader, wasAllowed })]).toEqual([
          options,
          plain,
        ]);
      }
    },
  );
});

test.each([
  ["a USER's hook drops", user, undefined],
  ["another role's hook keeps", reader, 'secret'],
])('%s its value when a read is FORBIDDEN', async (_, { session, details }, expected) => {
  const state = { exists: true, inConflict: false, siblings: [], context: session };
  const times = { updatedAt: null, expiresAt: null };
  const entry = { ...found, key: 'k', current: { ...current, ...state, ...times } };
  let result = { data: { get: { entry } }, extensions: { session } };
  const transport = new ApolloLink(
    ({ operationType }) =>
      new Observable((observer) => {
        if (operationType === 'query')
          queueMicrotask(() => (observer.next(result), observer.complete()));
      }),
  );
  const cache = new InMemoryCache({ typePolicies, possibleTypes });
  const client = new ApolloClient({ link: quorateLink(transport), cache });
  const hook = renderHook(client, () => useEntry('app', 'k'));
  await jest.advanceTimersByTimeAsync(5_000);
  hook.rerender();
  expect(hook.now.value).toBe('secret');
  result = { errors: [{ message: '', extensions: { code: 'FORBIDDEN', ...details } }] };
  await hook.now.refetch();
  hook.rerender();
  expect([hook.now.value, isDenied(hook.now.error)]).toEqual([expected, true]);
  hook.close();
  client.stop();
});
