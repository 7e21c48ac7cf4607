import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { CombinedGraphQLErrors, ServerError } from '@apollo/client/errors';
import { retryLink, retryPolicy } from '../../packages/client/src/quorate-link.ts';
import { errorTable } from '../../src/base/errors.ts';
import { createManualGateway, sendThrough, type LinkResult } from './links.ts';

const get = '{ get(keyspace: "demo", key: "k") { writeId } }';
const put = 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }';
const keyedPut =
  'mutation($id: String) { put(keyspace: "demo", key: "k", value: 1, idempotencyKey: $id) { writeId } }';

function failed(code: keyof typeof errorTable, more: object = {}): LinkResult {
  const { retry: retryable, outcome } = errorTable[code];
  const extensions = { code, retryable, outcome, ...more };
  return { data: null, errors: [{ message: code, path: ['put'], extensions }] };
}
const serverError = (status: number, headers = {}): ServerError =>
  new ServerError('not successful', {
    response: new Response('', { status, headers }),
    bodyText: '',
  });

/** Runs an operation against a gateway that fails once, and returns whether it was retried. */
function isRetried(
  text: string,
  failure: LinkResult | Error,
  variables: Record<string, unknown> = {},
): boolean {
  const { requests, link } = createManualGateway();
  const sent = sendThrough(retryLink().concat(link), text, variables);
  if (failure instanceof Error) requests[0]!.fail(failure);
  else requests[0]!.respond(failure);
  jest.advanceTimersByTime(10_000);
  const isReported = sent.error === failure || sent.results[0] === failure;
  expect(requests).toHaveLength(isReported ? 1 : 2);
  sent.cancel();
  return requests.length === 2;
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

describe('retry conditions', () => {
  test.each(Object.entries(errorTable))(
    'queries and mutations that fail with %s follow the error table',
    (code, { retry }) => {
      const failure = failed(code as keyof typeof errorTable);
      expect(isRetried(get, failure)).toBe(retry);
      expect(isRetried(put, failure)).toBe(retry);
      const isKeyedEnough = retry || code === 'WRITE_UNCERTAIN';
      expect(isRetried(keyedPut, failure, { id: 'once' })).toBe(isKeyedEnough);
    },
  );

  test('an UNKNOWN outcome is not retried, even if the error is retryable', () => {
    const failure = failed('QUORUM_UNAVAILABLE', { outcome: 'UNKNOWN' });
    expect(isRetried(put, failure)).toBe(false);
    expect(isRetried(keyedPut, failure, { id: 'once' })).toBe(true);
  });

  test('after a lost response, a query is retried and a mutation needs an idempotency key', () => {
    const lost = new TypeError('fetch failed');
    expect(isRetried(get, lost)).toBe(true);
    expect(isRetried(put, lost)).toBe(false);
    expect(isRetried(keyedPut, lost, { id: 'once' })).toBe(true);
    expect(isRetried(keyedPut.replace('($id: String)', '').replace('$id', '"once"'), lost)).toBe(
      true,
    );
  });

  test('an empty or unused idempotency key does not count', () => {
    const lost = new TypeError('fetch failed');
    expect(isRetried(keyedPut, lost, {})).toBe(false);
    expect(isRetried(keyedPut, lost, { id: null })).toBe(false);
    expect(isRetried(keyedPut, lost, { id: '' })).toBe(false);
    const unused =
      'mutation($idempotencyKey: String) { a: delete(keyspace: "demo", key: "k") { writeId } }';
    expect(isRetried(unused, lost, { idempotencyKey: 'once' })).toBe(false);
  });

  test('a multi-field mutation is retried only if every write has an idempotency key', () => {
    const write = (alias: string, more = ''): string =>
      `${alias}: put(keyspace: "demo", key: "${alias}", value: 1 ${more}) { writeId }`;
    const read = 'get(keyspace: "demo", key: "k") { session }';
    const keyed = 'idempotencyKey: "once"';
    const failure = failed('QUORUM_UNAVAILABLE');
    expect(isRetried(`mutation { ${write('a')} ${write('b')} }`, failure)).toBe(false);
    expect(isRetried(`mutation { ${write('a', keyed)} ${write('b')} }`, failure)).toBe(false);
    expect(
      isRetried(`mutation { ${write('a', keyed)} ${write('b', keyed)} ${read} }`, failure),
    ).toBe(true);
    const hidden = `mutation { ...F } fragment F on Mutation { ${write('a', keyed)} }`;
    expect(isRetried(hidden, failure)).toBe(false);
  });

  test('an error in a nested field does not prove that nothing was written', () => {
    const extensions = { code: 'READ_TIMEOUT', retryable: true, outcome: 'NONE' };
    const failure = { data: null, errors: [{ message: 'no', path: ['put', 'entry'], extensions }] };
    expect(isRetried(put, failure)).toBe(false);
    expect(isRetried(get, failure)).toBe(true);
  });

  test('a transient error in a payload is retried only with an idempotency key', () => {
    const inPayload = (code: string) => {
      const extensions = { code, retryable: false, outcome: 'UNKNOWN' };
      return { data: null, errors: [{ message: 'no', path: ['put', 'entry'], extensions }] };
    };
    const keyed = put.replace('put(', 'put(idempotencyKey: "i", ');
    expect(isRetried(put, inPayload('READ_TIMEOUT'))).toBe(false);
    expect(isRetried(keyed, inPayload('READ_TIMEOUT'))).toBe(true);
    expect(isRetried(keyed, inPayload('NOT_FOUND'))).toBe(false);
  });

  test('nothing is retried if any error is permanent', () => {
    const errors = [...failed('READ_TIMEOUT').errors!, ...failed('FORBIDDEN').errors!];
    expect(isRetried(get, { data: null, errors })).toBe(false);
  });

  test('a query is retried after HTTP 408, 429 and 5xx only', () => {
    const retried = [400, 401, 404, 408, 413, 429, 500, 502, 503, 504].filter((status) =>
      isRetried(get, serverError(status)),
    );
    expect(retried).toEqual([408, 429, 500, 502, 503, 504]);
    expect(isRetried(put, serverError(502))).toBe(false);
  });

  test('errors thrown by a WebSocket link are treated like errors in a result', () => {
    const errors = (code: keyof typeof errorTable) =>
      new CombinedGraphQLErrors({ errors: failed(code).errors! });
    expect(isRetried(put, errors('OVERLOADED'))).toBe(true);
    expect(isRetried(put, errors('WRITE_UNCERTAIN'))).toBe(false);
  });

  test('aborted operations and subscriptions are not retried', () => {
    const aborted = Object.assign(new Error('aborted'), { name: 'AbortError' });
    expect(isRetried(get, aborted)).toBe(false);
    const changes = 'subscription { changes(keyspace: "demo") { __typename } }';
    expect(isRetried(changes, failed('OVERLOADED'))).toBe(false);
    expect(isRetried(changes, new TypeError('lost'))).toBe(false);
  });
});

describe('retry timing', () => {
  const waits = (failure: object, random = 0, attempts = 4): (number | undefined)[] => {
    const { requests, link } = createManualGateway();
    sendThrough(link, get);
    const { operation } = requests[0]!;
    const policy = retryPolicy({ random: () => random });
    return Array.from({ length: attempts }, (_, at) =>
      policy({ operation, attempt: at + 1, ...failure }),
    );
  };

  test('the delay doubles, with jitter between 50% and 100%', () => {
    const failure = { errors: failed('CONTENDED').errors };
    expect(waits(failure, 0)).toEqual([50, 100, 200, 400]);
    expect(waits(failure, 1)).toEqual([100, 200, 400, 800]);
  });

  test('a retry waits for retryAfterMs plus jitter', () => {
    const failure = { errors: failed('LIMIT_EXCEEDED', { retryAfterMs: 1_500 }).errors };
    expect(waits(failure, 0)).toEqual([1_500, 1_500, 1_500, 1_500]);
    expect(waits(failure, 0.5)).toEqual([1_550, 1_600, 1_700, 1_900]);
    expect(waits({ error: serverError(503, { 'retry-after': '2' }) })[0]).toBe(2_000);
  });

  test('there is no retry if retryAfterMs exceeds maxDelayMs', () => {
    expect(
      waits({ errors: failed('OVERLOADED', { retryAfterMs: 60_000 }).errors })[0],
    ).toBeUndefined();
  });

  test('the last error is reported after maxAttempts', () => {
    const { requests, link } = createManualGateway();
    const sent = sendThrough(retryLink({ maxAttempts: 3 }).concat(link), get);
    for (let at = 0; at < 3; at++) {
      requests[at]!.respond(failed('READ_TIMEOUT'));
      jest.advanceTimersByTime(10_000);
    }
    expect(requests).toHaveLength(3);
    expect(sent).toMatchObject({ results: [failed('READ_TIMEOUT')], isComplete: true });
  });

  test('only the success is reported after a retry', () => {
    const { requests, link } = createManualGateway();
    const sent = sendThrough(retryLink().concat(link), get);
    requests[0]!.respond(failed('READ_TIMEOUT'));
    jest.advanceTimersByTime(10_000);
    requests[1]!.respond({ data: { get: 1 } });
    expect(sent).toMatchObject({ results: [{ data: { get: 1 } }], isComplete: true });
  });

  test('unsubscribing cancels the retry', () => {
    const { requests, link } = createManualGateway();
    const sent = sendThrough(retryLink().concat(link), get);
    requests[0]!.respond(failed('READ_TIMEOUT'));
    sent.cancel();
    jest.advanceTimersByTime(60_000);
    expect(requests).toHaveLength(1);
  });
});

describe('a socket that reconnects automatically', () => {
  const written = (text: string, variables = {}): (() => string) => {
    const { requests, link } = createManualGateway();
    sendThrough(retryLink().concat(link), text, variables);
    return () => JSON.stringify(requests[0]!.operation.extensions);
  };

  test('sends a mutation once and fails it instead of resending', () => {
    const write = written(put);
    expect(write()).toBe('{}');
    expect(write).toThrow('it may have been applied');
  });

  test('may resend a query, or a mutation with an idempotency key', () => {
    for (const write of [written(get), written(keyedPut, { id: 'once' })]) {
      expect([write(), write()]).toEqual(['{}', '{}']);
    }
  });
});
