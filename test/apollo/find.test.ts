import { ApolloClient, ApolloLink, gql, InMemoryCache } from '@apollo/client';
import { afterEach, expect, jest, test } from '@jest/globals';
import { print } from 'graphql';
import { getFeedDocument } from '../../packages/client/src/links/feed-document.ts';
import {
  isRepeatable,
  pagedFinds,
  resumeLink,
  typePolicies,
} from '../../packages/client/src/quorate-link.ts';
import { feedSubscription } from '../../packages/client/src/keys/documents.ts';
import { findSubscription } from '../../packages/client/src/keys/find-documents.ts';
import { createManualGateway, sendThrough } from './links.ts';

afterEach(() => void jest.useRealTimers());

const feed = (args) => `subscription { changes(keyspace: "demo" ${args}) { __typename } }`;

test('a feed over an index resumes after an EntryLeft', () => {
  jest.useFakeTimers();
  const { requests, link } = createManualGateway();
  const sent = sendThrough(resumeLink().concat(link), feed('index: "byDue"'));
  expect(print(requests[0].operation.query)).toMatch(/on EntryLeft {\s+quorateCursor: cursor/);
  requests[0].respond({ data: { changes: { __typename: 'EntryLeft', quorateCursor: 'c1' } } });
  requests[0].fail(new TypeError('fetch failed'));
  jest.advanceTimersByTime(1_000);
  expect(JSON.stringify(requests[1].operation.variables)).toBe('{"quorateAfter":"c1"}');
  sent.cancel();
});

test('other feeds do not name EntryLeft, which older gateways reject', () => {
  expect(print(getFeedDocument(gql(feed('prefix: "a"'))).query)).not.toContain('EntryLeft');
  expect(print(feedSubscription)).not.toContain('EntryLeft');
});

test("the hooks' feeds are sent unmodified, so they can be trusted documents", () => {
  for (const query of [feedSubscription, findSubscription])
    expect(getFeedDocument(query).query).toBe(query);
});

test('a find after a write does not keep a mutation from being retried', () => {
  const isRetried = (args) => {
    const { requests, link } = createManualGateway();
    sendThrough(link, `mutation { put(key: "k" ${args}) { writeId } find { nodes { key } } }`);
    return isRepeatable(requests[0].operation);
  };
  expect([isRetried('idempotencyKey: "1"'), isRetried('')]).toEqual([true, false]);
});

test('pagedFinds appends pages, lists a moved entry once, and separates selections', () => {
  const query = gql`
    query ($equal: [JSON], $after: Cursor) {
      find(keyspace: "demo", index: "byDue", equal: $equal, after: $after) {
        edges {
          cursor
          node {
            id
          }
        }
      }
    }
  `;
  const policies = { ...typePolicies, Query: { fields: { find: pagedFinds } } };
  const cache = new InMemoryCache({ typePolicies: policies });
  const client = new ApolloClient({ link: ApolloLink.empty(), cache });
  const write = (status, after, cursors) => {
    const edges = cursors.map((cursor) => ({
      ...{ __typename: 'EntryEdge', cursor },
      node: { __typename: 'Entry', id: cursor[0] },
    }));
    const data = { find: { __typename: 'EntryConnection', edges } };
    client.writeQuery({ query, variables: { equal: [status], after }, data });
  };
  const read = (status) =>
    client.readQuery({ query, variables: { equal: [status] } }).find.edges.map((one) => one.cursor);
  write('open', undefined, ['a1', 'b2']);
  write('done', undefined, ['x1']);
  write('open', 'b2', []);
  write('open', 'b2', ['c3', 'a4']);
  expect([read('open'), read('done')]).toEqual([['b2', 'c3', 'a4'], ['x1']]);
});
