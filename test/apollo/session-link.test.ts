import { describe, expect, test } from '@jest/globals';
import { sessionLink, type SessionLinkOptions } from '../../packages/client/src/quorate-link.ts';
import { createManualGateway, sendThrough, type ReceivedRequest } from './links.ts';

const query = '{ get(keyspace: "demo", key: "k") { session } }';
const done = { data: { get: { session: 'of the field' } } };

function start(options: SessionLinkOptions = {}) {
  const session = sessionLink(options);
  const { requests, link } = createManualGateway();
  const send = (text = query): ReceivedRequest => {
    sendThrough(session.concat(link), text);
    return requests.at(-1)!;
  };
  return { session, requests, send, link: session.concat(link) };
}

describe('over HTTP', () => {
  test("the first request has no token, and the next one sends the response's token", () => {
    const { send, session } = start();
    const first = send();
    expect(first.header).toBeUndefined();
    first.respond(done, { header: 't1' });
    expect(session.token).toBe('t1');
    expect(send().header).toBe('t1');
  });

  test('a response without a token keeps the session', () => {
    const { send, session } = start({ token: 't0' });
    send().respond(done);
    send().fail(new TypeError('fetch failed'));
    expect(session.token).toBe('t0');
  });

  test('a token that is too long for a header is sent in the body', () => {
    const long = 'x'.repeat(4_001);
    const { send, session } = start({ token: long });
    const request = send();
    expect(request.header).toBeUndefined();
    expect(request.extension()).toBe(long);
    expect(request.operation.getContext()['http']).toEqual({ includeExtensions: true });
    request.respond(done, { extension: 't1' });
    expect(session.token).toBe('t1');
    expect(send().header).toBe('t1');
  });

  test('sendIn: body sends the token in the body from the first request', () => {
    const request = start({ sendIn: 'body' }).send();
    expect(request.extension()).toBe('');
    expect(request.operation.getContext()['http']).toEqual({ includeExtensions: true });
  });
});

describe('concurrent operations', () => {
  test('two operations that send the same token both keep their results', () => {
    const { send, session } = start({ token: 't0' });
    const [one, other] = [send(), send()];
    one.respond(done, { header: 't1' });
    other.respond(done, { header: 't2' });
    expect(session.token).toBe('t1,t2');
    const next = send();
    expect(next.header).toBe('t1,t2');
    next.respond(done, { header: 't3' });
    expect(session.token).toBe('t3');
  });

  test('an overlapping operation does not restore a replaced token', () => {
    const { send, session } = start({ token: 't0' });
    const slow = send();
    send().respond(done, { header: 't1' });
    send().respond(done, { header: 't2' });
    slow.respond(done, { header: 's1' });
    expect(session.token).toBe('t2,s1');
  });

  test('operations beyond maxOperations wait, and then send the latest token', () => {
    const { send, requests, link } = start({ maxOperations: 2 });
    const [one] = [send(), send()];
    const third = sendThrough(link, query);
    const fourth = sendThrough(link, query);
    const fifth = sendThrough(link, query);
    expect(requests).toHaveLength(2);
    fourth.cancel();
    one.respond(done, { header: 't1' });
    expect(requests).toHaveLength(3);
    expect(requests[2]!.header).toBe('t1');
    third.cancel();
    expect(requests[2]!.isCanceled).toBe(true);
    expect(requests).toHaveLength(4);
    requests[3]!.fail(new Error('no'));
    expect(fifth.error).toEqual(new Error('no'));
  });

  test('the number of tokens never exceeds the number of concurrent operations', () => {
    const { session, requests, link } = start({ maxOperations: 5 });
    // A small deterministic generator chooses the order.
    let state = 1;
    const random = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below;
    for (let at = 0; at < 2_000; at++) {
      if (random(2) === 0) sendThrough(link, query);
      const open = requests.filter(({ isCanceled }) => !isCanceled);
      if (open.length > 0 && random(2) === 0)
        open[random(open.length)]!.respond(done, { header: `t${at}` });
      expect(session.token.split(',').length).toBeLessThanOrEqual(5);
    }
    expect(requests.length).toBeGreaterThan(500);
  });

  test.each([0, 29, 1.5])('maxOperations: %s is rejected', (maxOperations) => {
    expect(() => sessionLink({ maxOperations })).toThrow(
      `maxOperations must be an integer from 1 to 28; got ${maxOperations}.`,
    );
  });
});

describe('over WebSocket', () => {
  test('the message carries the latest token, including after a reconnect', () => {
    const { send, session } = start({ token: 't0' });
    const slow = send();
    expect(slow.extension()).toBe('t0');
    send().respond(done, { extension: 't1' });
    // Simulate a reconnect, which serializes the message again.
    expect(slow.extension()).toBe('t1');
    slow.respond(done, { extension: 't2' });
    expect(session.token).toBe('t2');
  });

  test('a subscription event adds a token without replacing any', () => {
    const { send, session } = start({ token: 't0' });
    const events = send(
      'subscription { changes(keyspace: "demo") { ... on EntryChanged { session } } }',
    );
    expect(events.extension()).toBe('t0');
    for (const token of ['e1', 'e1', 'e2'])
      events.respond({ data: { changes: { session: token } } });
    events.respond({ data: { changes: { cursor: 'c' } } });
    events.respond({ errors: [{ message: 'over' }], data: null });
    expect(session.token).toBe('t0,e1,e2');
  });
});

describe('accumulated event tokens', () => {
  const changes = 'subscription { changes(keyspace: "demo") { ... on EntryChanged { session } } }';
  const event = (token: string) => ({ data: { changes: { session: token } } });
  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const names = (requests: readonly ReceivedRequest[]) =>
    requests.map(({ operation }) => operation.operationName);

  test('are merged without waiting for an application operation', async () => {
    const { send, requests, session } = start({ token: 't0' });
    const events = send(changes);
    for (let at = 1; at <= 16; at++) events.respond(event(`e${at}`));
    expect(names(requests)).toEqual([undefined, 'JoinSession']);
    const joining = requests[1]!;
    expect(joining.operation.operationType.valueOf()).toBe('query');
    expect(joining.header?.split(',')).toHaveLength(17);
    events.respond(event('e17'));
    joining.respond({ data: { __typename: 'Query' } }, { header: 'joined' });
    expect(session.token).toBe('e17,joined');
    await settled();
    expect(requests).toHaveLength(2);
  });

  test('are merged again after a failure', async () => {
    const { send, requests } = start();
    const events = send(changes);
    for (let at = 1; at <= 17; at++) events.respond(event(`e${at}`));
    requests[1]!.fail(new TypeError('fetch failed'));
    await settled();
    expect(requests).toHaveLength(2);
    events.respond(event('e18'));
    expect(names(requests)).toEqual([undefined, 'JoinSession', 'JoinSession']);
  });

  test('delay an operation until they are merged, 32 at a time', async () => {
    const { send, requests, link, session } = start();
    const events = send(changes);
    for (let at = 1; at <= 70; at++) events.respond(event(`e${at}`));
    requests[1]!.fail(new TypeError('fetch failed'));
    await settled();
    sendThrough(link, query);
    for (const [at, count] of [32, 32].entries()) {
      expect(names(requests).slice(2)).toEqual(Array(at + 1).fill('JoinSession'));
      expect(requests.at(-1)!.header?.split(',')).toHaveLength(count);
      requests.at(-1)!.respond({ data: { __typename: 'Query' } }, { header: `joined${at}` });
      await settled();
    }
    expect(names(requests).at(-1)).toBeUndefined();
    expect(requests.at(-1)!.header).toBe(session.token);
    expect(session.token.split(',')).toHaveLength(8);
  });

  test.each([
    [1_000, 10],
    [32, 8_194],
    [40, 65_536],
  ])('never make a request too large, with %i of %i characters', async (count, length) => {
    const { send, requests, link, session } = start();
    const events = send(changes);
    for (let at = 0; at < count; at++) events.respond(event(`${at}`.padEnd(length, 'x')));
    const operation = sendThrough(link, query);
    const covered = new Set<string>();
    for (let at = 1; at < requests.length; at++) {
      const sent = String(requests[at]!.extension());
      expect([sent.length < 280_000, sent.split(',').length <= 32]).toEqual([true, true]);
      for (const token of sent.split(',')) covered.add(token);
      requests[at]!.respond(done, { extension: 'joined' });
      await settled();
    }
    expect([operation.error, session.token]).toEqual([undefined, 'joined']);
    expect(names(requests).filter((name) => !name)).toHaveLength(2);
    expect(covered.size).toBe(count + 1);
  });

  test('are kept if merging fails, and the operation fails', async () => {
    const { send, requests, link, session } = start();
    const events = send(changes);
    for (let at = 1; at <= 40; at++) events.respond(event(`e${at}`));
    const waiting = sendThrough(link, query);
    requests[1]!.fail(new TypeError('fetch failed'));
    await settled();
    expect(waiting.error).toEqual(new TypeError('fetch failed'));
    const rejected = sendThrough(link, query);
    for (let round = 0; round < 10; round++) {
      requests.at(-1)!.respond({ data: { __typename: 'Query' } });
      await settled();
    }
    expect(String(rejected.error)).toContain('The session still has 40 tokens');
    expect(session.token.split(',')).toHaveLength(40);
  });
});

describe('a token that the gateway rejects', () => {
  const rejected = {
    data: null,
    errors: [
      { message: 'not a session', extensions: { code: 'BAD_USER_INPUT', field: 'session' } },
    ],
  };

  test('is dropped, and other tokens are kept', () => {
    const { send, session } = start({ token: 'stale' });
    const request = send();
    const other = send();
    other.respond(done, { header: 't1' });
    expect(session.token).toBe('t1');
    const newer = start({ token: 'stale' });
    newer.send().respond(rejected);
    expect(newer.session.token).toBe('');
    request.respond(rejected);
    expect(session.token).toBe('t1');
  });

  test('is kept if the error concerns another argument', () => {
    const { send, session } = start({ token: 't0' });
    const errors = [{ message: 'no', extensions: { code: 'BAD_USER_INPUT', field: 'key' } }];
    send().respond({ data: null, errors });
    expect(session.token).toBe('t0');
  });
});

describe('storage', () => {
  const storageOf = (items: Map<string, string>) => ({
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => void items.set(key, value),
    removeItem: (key: string) => void items.delete(key),
  });

  test('keeps the session across a reload until it is reset', () => {
    const items = new Map<string, string>();
    const before = start({ storage: storageOf(items) });
    const [one, other] = [before.send(), before.send()];
    one.respond(done, { header: 't1' });
    other.respond(done, { header: 't2' });
    const after = start({ storage: storageOf(items) });
    expect(after.send().header).toBe('t1,t2');
    after.session.reset();
    expect([...items]).toEqual([]);
    expect(after.send().header).toBeUndefined();
  });

  test('falls back to memory if it is blocked', () => {
    const deny = (): never => {
      throw new Error('denied');
    };
    const { send, session } = start({
      storage: { getItem: deny, setItem: deny, removeItem: deny },
    });
    send().respond(done, { header: 't1' });
    expect(session.token).toBe('t1');
    session.reset();
    expect(session.token).toBe('');
  });
});

test("the operation's headers are kept, except for a session header", () => {
  const { requests, link } = start({ token: 't0' });
  const headers = { authorization: 'Bearer key', 'Quorate-Session': 'old' };
  sendThrough(link, query, {}, { headers });
  expect(requests[0]!.operation.getContext()['headers']).toEqual({
    authorization: 'Bearer key',
    'quorate-session': 't0',
  });
});
