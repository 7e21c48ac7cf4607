import { ApolloClient, gql, InMemoryCache } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { parse, print } from 'graphql';
import { getFeedDocument } from '../../packages/client/src/links/feed-document.ts';
import { resumeLink } from '../../packages/client/src/quorate-link.ts';
import { createManualGateway, sendThrough, type ReceivedRequest } from './links.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

const feed = 'subscription { changes(keyspace: "demo") { ... on EntryChanged { confirmedBy } } }';
const closed = (code: number): Error => new Error(`Socket closed with event ${code} because`);
const rejected = (extensions: object): CombinedGraphQLErrors =>
  new CombinedGraphQLErrors({ errors: [{ message: 'no', extensions } as never] });

/** Returns the cursor that the message would carry if it were serialized now. */
const after = ({ operation }: ReceivedRequest): unknown =>
  Object.values(JSON.parse(JSON.stringify(operation.variables)) as object)[0];

function follow(text = feed, variables = {}) {
  const { requests, link } = createManualGateway();
  const sent = sendThrough(resumeLink({ random: () => 1 }).concat(link), text, variables);
  const emit = (cursor: string): void =>
    requests.at(-1)!.respond({ data: { changes: { confirmedBy: 1, quorateCursor: cursor } } });
  /** Fails the current attempt, and returns whether another starts within a minute. */
  const isResumedAfter = (failure: unknown): boolean => {
    const before = requests.length;
    requests.at(-1)!.fail(failure);
    jest.advanceTimersByTime(60_000);
    return requests.length > before;
  };
  return { requests, sent, emit, isResumedAfter };
}

describe('a changes subscription', () => {
  test('resumes from the last delivered event after every disconnect', () => {
    const { requests, sent, emit, isResumedAfter } = follow();
    expect(after(requests[0]!)).toBeUndefined();
    emit('c1');
    emit('c2');
    for (let times = 0; times < 20; times++) expect(isResumedAfter(closed(1006))).toBe(true);
    expect(after(requests.at(-1)!)).toBe('c2');
    emit('c3');
    expect(isResumedAfter(new TypeError('fetch failed'))).toBe(true);
    expect(after(requests.at(-1)!)).toBe('c3');
    // The added cursor field is removed from the results.
    expect(sent.results).toEqual(Array(3).fill({ data: { changes: { confirmedBy: 1 } } }));
    sent.cancel();
    expect(requests.at(-1)!.isCanceled).toBe(true);
  });

  test('carries the latest cursor when the socket client resends it', () => {
    const { requests, emit } = follow();
    emit('c1');
    expect(after(requests[0]!)).toBe('c1');
  });

  test("uses the caller's cursor until the first event", () => {
    const own =
      'subscription($from: Cursor) { changes(keyspace: "demo", after: $from) { __typename } }';
    const { requests, emit, isResumedAfter } = follow(own, { from: 'c0' });
    expect(isResumedAfter(closed(1012))).toBe(true);
    expect(after(requests[1]!)).toBe('c0');
    emit('c1');
    expect(after(requests[1]!)).toBe('c1');
    const literal = follow(
      'subscription { changes(keyspace: "demo", after: "c0") { __typename } }',
    );
    expect(after(literal.requests[0]!)).toBe('c0');
  });

  test('fails after five attempts if it never received an event', () => {
    const { requests, sent, isResumedAfter } = follow();
    for (let times = 1; times < 5; times++) expect(isResumedAfter(closed(1006))).toBe(true);
    expect(isResumedAfter(closed(1006))).toBe(false);
    expect(requests).toHaveLength(5);
    expect(sent.error).toEqual(closed(1006));
  });

  test.each([
    ['4403', closed(4403)],
    ['4401', closed(4401)],
    ['UNAUTHENTICATED', rejected({ code: 'UNAUTHENTICATED' })],
    ['status 401', Object.assign(new Error('no'), { response: { status: 401 } })],
  ])('retries a rejected credential once: %s', (_, failure) => {
    const { sent, emit, isResumedAfter } = follow();
    for (let renewals = 0; renewals < 3; renewals++) {
      emit(`c${renewals}`);
      expect(isResumedAfter(failure)).toBe(true);
    }
    expect(isResumedAfter(failure)).toBe(false);
    expect(sent.error).toBe(failure);
  });

  test.each([
    ['4400', closed(4400)],
    ['4406', closed(4406)],
    ['BAD_USER_INPUT', rejected({ code: 'BAD_USER_INPUT', field: 'after' })],
    ['AbortError', Object.assign(new Error('gone'), { name: 'AbortError' })],
  ])('fails immediately on a fatal error: %s', (_, failure) => {
    const { sent, emit, isResumedAfter } = follow();
    emit('c1');
    expect(isResumedAfter(failure)).toBe(false);
    expect(sent.error).toBe(failure);
  });

  test('retries a retryable error in a result, as sent over server-sent events', () => {
    const { requests, sent, emit } = follow();
    emit('c1');
    const extensions = { code: 'OVERLOADED', retryable: true, retryAfterMs: 5_000 };
    requests[0]!.respond({ data: null, errors: [{ message: 'busy', extensions }] });
    jest.advanceTimersByTime(4_999);
    expect(requests).toHaveLength(1);
    jest.advanceTimersByTime(5_000);
    expect(requests).toHaveLength(2);
    expect(sent.results).toHaveLength(1);
  });
});

describe('with trusted documents only', () => {
  const untrusted = rejected({ code: 'FORBIDDEN', field: 'query' });

  test('a resumable document is sent unmodified', () => {
    const resumable = gql`
      subscription ($from: Cursor) {
        changes(keyspace: "demo", after: $from) {
          ... on EntryChanged {
            cursor
          }
          ... on FeedBookmark {
            cursor
          }
          ... on FeedGap {
            cursor
            reason
          }
        }
      }
    `;
    expect(getFeedDocument(resumable)?.query).toBe(resumable);
  });

  test('any other document resumes through the extension', () => {
    const { requests, isResumedAfter } = follow();
    isResumedAfter(untrusted);
    requests[1]!.respond({ data: { changes: {} }, extensions: { quorate: { cursor: 'c1' } } });
    expect(isResumedAfter(closed(1006))).toBe(true);
    const { query, extensions } = requests[2]!.operation;
    expect(print(query)).toBe(print(parse(feed)));
    expect(JSON.stringify(extensions.quorate)).toBe('{"resume":{"after":"c1"}}');
  });

  test('at an older gateway, it fails on disconnect instead of skipping changes', () => {
    const { requests, sent, isResumedAfter } = follow();
    expect(isResumedAfter(untrusted)).toBe(true);
    expect(print(requests[1]!.operation.query)).toBe(print(parse(feed)));
    requests[1]!.respond({ data: { changes: { confirmedBy: 1 } } });
    // A socket client serializes the operation again when it reconnects.
    const write = (): string => JSON.stringify(requests[1]!.operation);
    write();
    expect(write).toThrow(/changes may have been missed/);
    expect(isResumedAfter(closed(1006))).toBe(false);
    expect(sent.error).toEqual(closed(1006));
  });
});

test('a conflicts subscription passes through', () => {
  const { requests, isResumedAfter } = follow(
    'subscription { conflicts(keyspace: "demo") { __typename } }',
  );
  expect(print(requests[0]!.operation.query)).not.toContain('quorate');
  expect(isResumedAfter(closed(1006))).toBe(false);
});

test.each([
  [true, {}],
  [false, { refetchAfterGap: false }],
])('active queries are refetched after a gap: %s', async (isReadAgain, options) => {
  jest.useRealTimers();
  const { requests, link } = createManualGateway();
  const client = new ApolloClient({
    link: resumeLink(options).concat(link),
    cache: new InMemoryCache(),
  });
  const turn = () => new Promise((wake) => setTimeout(wake, 0));
  const watching = client.watchQuery({ query: gql('{ keyspaces { name } }') }).subscribe({});
  await turn();
  requests[0]!.respond({ data: { keyspaces: [] } });
  const events = client.subscribe({ query: gql(feed) }).subscribe({});
  await turn();
  requests[1]!.respond({ data: { changes: { __typename: 'FeedBookmark', quorateCursor: 'c1' } } });
  expect(requests).toHaveLength(2);
  requests[1]!.respond({ data: { changes: { __typename: 'FeedGap', quorateCursor: 'c2' } } });
  await turn();
  expect(requests.slice(2).map(({ operation }) => operation.operationType.valueOf())).toEqual(
    isReadAgain ? ['query'] : [],
  );
  events.unsubscribe();
  watching.unsubscribe();
  client.stop();
});
