import { readFileSync } from 'node:fs';
import { ApolloClient, ApolloLink, gql, InMemoryCache, Observable } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { buildSchema } from 'graphql';
import { pagedFinds, pagedRanges, typePolicies } from '../../packages/client/src/quorate-link.ts';

const query = gql`
  query ($prefix: String, $after: Cursor) {
    range(keyspace: "demo", prefix: $prefix, first: 2, after: $after) {
      edges {
        cursor
        node {
          id
        }
      }
      pageInfo {
        hasNextPage
        endCursor
      }
    }
  }
`;

/** Ranges of five keys each, named by their prefix. */
const gateway = new ApolloLink(
  ({ variables: { prefix, after } }) =>
    new Observable((observer) => {
      const start = after === undefined ? 0 : Number(after) + 1;
      const places = [start, start + 1].filter((place) => place < 5);
      const edges = places.map((place) => ({
        ...{ __typename: 'EntryEdge', cursor: String(place) },
        node: { __typename: 'Entry', id: `${prefix}${place}` },
      }));
      const pageInfo = {
        ...{ __typename: 'PageInfo', hasNextPage: start < 4 },
        endCursor: String(places.at(-1)),
      };
      observer.next({ data: { range: { __typename: 'EntryConnection', edges, pageInfo } } });
      observer.complete();
    }),
);

test('pages of one range form one list, separate from other ranges', async () => {
  const policies = { ...typePolicies, Query: { fields: { range: pagedRanges } } };
  const cache = new InMemoryCache({ typePolicies: policies });
  const client = new ApolloClient({ link: gateway, cache });
  for (const prefix of ['a', 'b']) await client.query({ query, variables: { prefix } });
  const range = client.watchQuery({ query, variables: { prefix: 'a' } });
  const watching = range.subscribe({});
  for (const after of ['1', '3']) await range.fetchMore({ variables: { after } });
  const idsOf = (prefix) =>
    client.readQuery({ query, variables: { prefix } }).range.edges.map(({ node }) => node.id);
  expect(idsOf('a')).toEqual(['a0', 'a1', 'a2', 'a3', 'a4']);
  expect(idsOf('b')).toEqual(['b0', 'b1']);
  watching.unsubscribe();
  client.stop();
});

test.each([
  ['range', pagedRanges],
  ['find', pagedFinds],
])('every argument that selects the entries of %s gives a separate list', (field, { keyArgs }) => {
  const schema = buildSchema(
    readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'),
  );
  const sameList = ['first', 'after', 'last', 'before', 'session', 'timeoutMs', 'maxStalenessMs'];
  const { args } = schema.getQueryType().getFields()[field];
  const names = args.map(({ name }) => name);
  expect(keyArgs.toSorted()).toEqual(names.filter((name) => !sameList.includes(name)).sort());
});
