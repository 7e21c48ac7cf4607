import { readFileSync } from 'node:fs';
import { ApolloClient, ApolloLink, gql, InMemoryCache, Observable } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { print } from 'graphql';
import {
  isDenied,
  possibleTypes,
  quorateLink,
  typePolicies,
} from '../../packages/client/src/quorate-link.ts';

const zero = `${'0'.repeat(16)}.${'0'.repeat(20)}`;
const fields = 'id current { revision value }';
const get = gql(`query Get { get(keyspace: "app", key: "k") { entry { ${fields} } } }`);
const remove = gql(`mutation Delete { delete(keyspace: "app", key: "k") { entry { ${fields} } } }`);
const list = gql(
  `query List($prefix: String) { rows: range(keyspace: "app", prefix: $prefix) { nodes { ${fields} } } }`,
);
const feed = gql('subscription Feed { changes(keyspace: "app") { __typename } }');

const entry = (revision, value, id = 'k') => ({
  ...{ __typename: 'Entry', id },
  current: { __typename: 'Revision', revision, value },
});
const payload = (field, node) => ({ data: { [field]: { __typename: 'Payload', entry: node } } });
const rows = (...nodes) => ({ data: { rows: { __typename: 'EntryConnection', nodes } } });
const failure = (code, extensions = {}) => ({
  data: null,
  errors: [{ message: code, path: ['rows'], extensions: { code, ...extensions } }],
});
const denial = failure('FORBIDDEN', { operation: 'read' });
const outage = failure('UNAVAILABLE', { retryable: true, retryAfterMs: 60_000 });
const untrusted = { errors: [{ message: '', extensions: { code: 'FORBIDDEN', field: 'query' } }] };
const withSession = (result, session) => ({ ...result, extensions: { session } });
const secondOpinion = (role, revision) => ({
  data: { caller: { role }, node: entry(revision, null) },
});
const settle = () => jest.advanceTimersByTimeAsync(20);

let client;
beforeEach(() => void jest.useFakeTimers({ doNotFake: ['queueMicrotask', 'nextTick'] }));
afterEach(() => {
  client.stop();
  jest.useRealTimers();
});

/** Creates a client whose gateway responds with `responses[operationName]`, a result or a function of the variables. */
function open(responses) {
  const gateway = { sent: [], feeds: [], texts: {} };
  const transport = new ApolloLink(
    ({ operationName, variables, query }) =>
      new Observable((observer) => {
        if (operationName === 'Feed') return void gateway.feeds.push(observer);
        gateway.sent.push(operationName);
        gateway.texts[operationName] = print(query);
        const response = responses[operationName] ?? untrusted;
        void Promise.resolve(typeof response === 'function' ? response(variables) : response).then(
          (result) => (observer.next(result), observer.complete()),
        );
      }),
  );
  const cache = new InMemoryCache({ typePolicies, possibleTypes });
  client = new ApolloClient({ link: quorateLink(transport), cache });
  return gateway;
}

const cached = () => JSON.stringify(client.extract());

function watch(query, variables = {}) {
  const results = [];
  const watching = client.watchQuery({ query, variables });
  watching.subscribe((result) => results.push(result));
  return { results, refetch: () => watching.refetch().catch(() => undefined) };
}

describe('the zero revision', () => {
  test.each([
    ['replaces the entry if a majority hides it from a USER', secondOpinion('USER', zero), false],
    ['is ignored if it came from a stale replica', secondOpinion('USER', '1'), true],
    ['is ignored for other roles', secondOpinion('WRITER', zero), true],
    ['is ignored if no majority responds', outage, true],
    ['replaces the entry if the check is not a trusted document', untrusted, false],
    ['replaces the entry if the check has an unknown ID', failure('BAD_USER_INPUT'), false],
  ])('in a read %s', async (_, QuorateHidden, isKept) => {
    const responses = { Get: payload('get', entry('1', 'secret')), QuorateHidden };
    open(responses);
    await client.query({ query: get });
    responses.Get = payload('get', entry(zero, null));
    await client.query({ query: get, fetchPolicy: 'network-only' });
    expect(cached().includes('secret')).toBe(isKept);
  });

  test("in a write's response replaces the entry, even if no majority responds", async () => {
    open({
      Get: payload('get', entry('1', 'secret')),
      Delete: payload('delete', entry(zero, null)),
      QuorateHidden: outage,
    });
    await client.query({ query: get });
    await client.mutate({ mutation: remove });
    expect(cached()).not.toContain('secret');
  });

  test('does not replace a write that arrives during the check', async () => {
    open({
      Get: payload('get', entry('1', 'old')),
      Delete: payload('delete', entry(zero, null)),
      QuorateHidden() {
        client.writeQuery({ query: get, ...payload('get', entry('2', 'recreated')) });
        return secondOpinion('USER', zero);
      },
    });
    await client.query({ query: get });
    await client.mutate({ mutation: remove });
    expect(cached()).toContain('recreated');
  });

  test.each([
    ['a USER trusts it', 'e.data.mac', ['Get', 'Get', 'QuorateReadLevel', 'QuorateHidden'], false],
    ['another role ignores it without a check', 'data.mac', ['Get', 'Get'], true],
  ])('with trusted documents, %s', async (_, session, expected, isKept) => {
    const read = (node) => withSession(payload('get', node), session);
    const responses = { Get: read(entry('1', 'secret')), QuorateHidden: untrusted };
    const { sent } = open(responses);
    const { results } = watch(get);
    await settle();
    responses.Get = read(entry(zero, null));
    await client.query({ query: get, fetchPolicy: 'network-only' });
    await settle();
    expect([JSON.stringify(results.at(-1).data).includes('secret'), sent]).toEqual([
      isKept,
      expected,
    ]);
  });

  test('is checked with the exact query that the guide lists', async () => {
    const responses = { Get: payload('get', entry('1', 'secret')), QuorateHidden: untrusted };
    const { texts } = open(responses);
    await client.query({ query: get });
    responses.Get = payload('get', entry(zero, null));
    await client.query({ query: get, fetchPolicy: 'network-only' });
    const guide = readFileSync(new URL('../../docs/guides/react.md', import.meta.url), 'utf8');
    expect(guide).toContain(`graphql\n${texts.QuorateHidden}\n`);
  });

  test.each([
    ['follows a default of LOCAL_QUORUM', secondOpinion('USER', '1'), 'QuorateHiddenAt'],
    ['falls back to QUORUM if that is refused', untrusted, 'QuorateHidden'],
  ])('has a check that %s', async (_, QuorateHiddenAt, last) => {
    const responses = {
      Get: payload('get', entry('1', 'secret')),
      QuorateReadLevel: { data: { keyspace: { defaultReadLevel: 'LOCAL_QUORUM' } } },
      QuorateHidden: secondOpinion('USER', '1'),
      QuorateHiddenAt,
    };
    const { sent } = open(responses);
    await client.query({ query: get });
    responses.Get = payload('get', entry(zero, null));
    await client.query({ query: get, fetchPolicy: 'network-only' });
    expect(sent.at(-1)).toBe(last);
    expect(cached()).toContain('secret');
  });

  test('costs no request if nothing is cached', async () => {
    const { sent } = open({ Get: payload('get', entry(zero, null)) });
    for (let read = 0; read < 2; read++)
      await client.query({ query: get, fetchPolicy: 'network-only' });
    expect(sent).toEqual(['Get', 'Get']);
  });
});

test.each([
  ['a denial empties', denial, false],
  ['control: an outage keeps', failure('UNAVAILABLE'), true],
  ['control: an untrusted document keeps', failure('FORBIDDEN', { field: 'query' }), true],
])('%s a list and its cached entries, and leaves other lists alone', async (_, error, isKept) => {
  const ranges = { a: rows(entry('1', 'secret', 'a1')), b: rows(entry('1', 'mine', 'b1')) };
  const { sent } = open({ List: ({ prefix }) => ranges[prefix] });
  const [a, b] = [watch(list, { prefix: 'a' }), watch(list, { prefix: 'b' })];
  await settle();
  const allowed = ranges.a;
  ranges.a = error;
  await a.refetch();
  await settle();
  const last = a.results.at(-1);
  expect([isDenied(last.error), last.data !== undefined]).toEqual([!isKept, isKept]);
  expect([cached().includes('secret'), cached().includes('a1')]).toEqual([isKept, isKept]);
  expect(b.results.at(-1).data.rows.nodes).toHaveLength(1);
  expect(sent.length).toBeLessThanOrEqual(4);
  ranges.a = allowed;
  await a.refetch();
  expect(a.results.at(-1).data).toEqual(allowed.data);
});

describe('after a gap', () => {
  const gap = (cursor) => ({ data: { changes: { __typename: 'FeedGap', quorateCursor: cursor } } });

  test.each([
    ["a USER's cache drops", 'e.data.mac', false],
    ["control: another role's cache keeps", 'data.mac', true],
  ])('%s values that no active query confirms', async (_, cursor, isKept) => {
    const responses = {
      Get: payload('get', entry('1', 'secret')),
      List: rows(entry('1', 'secret'), entry('1', 'mine', 'm')),
    };
    const { feeds } = open(responses);
    await client.query({ query: get });
    watch(list);
    client.subscribe({ query: feed }).subscribe({});
    await settle();
    responses.List = rows(entry('1', 'mine', 'm'));
    feeds[0].next(gap(cursor));
    await settle();
    expect([cached().includes('secret'), cached().includes('mine')]).toEqual([isKept, true]);
  });

  test('many gaps share one refetch, which starts after the last of them', async () => {
    const responses = { List: rows(entry('1', 'secret')) };
    const { feeds, sent } = open(responses);
    const { results } = watch(list);
    client.subscribe({ query: feed }).subscribe({});
    await settle();
    const slow = Promise.withResolvers();
    responses.List = slow.promise;
    feeds[0].next(gap('e.1'));
    await settle();
    responses.List = rows();
    for (let index = 0; index < 10; index++) feeds[0].next(gap(`e.${index}`));
    slow.resolve(rows(entry('1', 'secret')));
    await settle();
    expect([results.at(-1).data.rows.nodes, sent.length]).toEqual([[], 3]);
  });

  test('a subscription that is denied when it resumes also refetches', async () => {
    const responses = { List: rows(entry('1', 'secret')) };
    const { feeds } = open(responses);
    watch(list);
    client.subscribe({ query: feed }).subscribe({});
    await settle();
    feeds[0].next({ data: { changes: { __typename: 'FeedBookmark', quorateCursor: 'e.1' } } });
    responses.List = denial;
    feeds[0].next(denial);
    await settle();
    expect(cached()).not.toContain('secret');
  });
});
