import { post, postJson } from '../harness/post.ts';

/** A change to one account, on the condition that its balance is still `expected`. */
export interface Posting {
  readonly key: string;
  readonly expected: number;
  readonly balance: number;
}

/** The same three operations on every contender. Each is one HTTP request. */
export interface Bank {
  put(key: string, balance: number): Promise<void>;
  /** Returns the current balances, in the order of `keys`. */
  read(keys: readonly string[]): Promise<number[]>;
  /** Applies all postings atomically. Returns false, and applies none, if a balance has changed. */
  transfer(postings: readonly Posting[]): Promise<boolean>;
}

/** The request timed out or lost to other requests. Any other error ends the benchmark. */
export class BusyError extends Error {}

const busyCodes = new Set(['CONTENDED', 'WRITE_UNCERTAIN', 'READ_TIMEOUT']);

function dataOf<Data>(text: string): Data {
  const { data, errors } = JSON.parse(text) as {
    data: Data;
    errors?: { extensions?: { code?: string } }[];
  };
  if (!errors) return data;
  const code = errors[0]?.extensions?.code ?? '';
  throw busyCodes.has(code) ? new BusyError(code) : new Error(`Unexpected response: ${text}`);
}

export async function sendToQuorate<Data>(
  origin: string,
  query: string,
  variables: object,
): Promise<Data> {
  return dataOf<Data>(await post(origin, { query, variables }));
}

/** Uses a LEADER keyspace. */
export function quorateBank(origin: string, keyspace = 'led'): Bank {
  const send = <Data>(query: string, variables: object) =>
    sendToQuorate<Data>(origin, query, variables);
  return {
    async put(key, value) {
      const query = `mutation ($key: String!, $value: JSON!) { put(keyspace: "${keyspace}", key: $key, value: $value, consistency: LINEARIZABLE) { writeId } }`;
      await send(query, { key, value });
    },
    async read(keys) {
      const { getMany } = await send<{ getMany: { entries: { current: { value: number } }[] } }>(
        `query ($keys: [String!]!) { getMany(keyspace: "${keyspace}", keys: $keys, consistency: LINEARIZABLE) { entries { current { value } } } }`,
        { keys },
      );
      return getMany.entries.map(({ current }) => current.value);
    },
    async transfer(postings) {
      const { transact } = await send<{ transact: { applied: boolean } }>(
        'mutation ($checks: [TransactionCheck!]!, $writes: [TransactionWrite!]!) { transact(checks: $checks, writes: $writes) { applied } }',
        {
          checks: postings.map(({ key, expected }) => ({
            keyspace,
            key,
            expect: { value: expected },
          })),
          writes: postings.map(({ key, balance }) => ({ put: { keyspace, key, value: balance } })),
        },
      );
      return transact.applied;
    },
  };
}

export function mercuriusBank(origin: string): Bank {
  const send = async <Data>(query: string, variables: object): Promise<Data> =>
    dataOf<Data>(await postJson(`${origin}/graphql`, { query, variables }));
  return {
    async put(key, balance) {
      const query =
        'mutation ($key: String!, $value: String!) { put(key: $key, value: $value) { key } }';
      await send(query, { key, value: String(balance) });
    },
    async read(keys) {
      const { getMany } = await send<{ getMany: { key: string; value: string }[] }>(
        'query ($keys: [String!]!) { getMany(keys: $keys) { key value } }',
        { keys },
      );
      return keys.map((key) => Number(getMany.find((entry) => entry.key === key)?.value));
    },
    async transfer(postings) {
      const query = 'mutation ($postings: [Posting!]!) { transfer(postings: $postings) }';
      return (await send<{ transfer: boolean }>(query, { postings })).transfer;
    },
  };
}

/** etcd omits fields that are false or empty. */
interface TxnResponse {
  readonly header?: object;
  readonly succeeded?: boolean;
  readonly responses?: { response_range: { kvs: { value: string }[] } }[];
}

export function etcdBank(origin: string): Bank {
  const encode = (value: string | number): string => btoa(String(value));
  const putOf = (key: string, balance: number) => ({ key: encode(key), value: encode(balance) });
  const send = async (method: 'put' | 'txn', body: object): Promise<TxnResponse> => {
    const text = await postJson(`${origin}/v3/kv/${method}`, body);
    const response = JSON.parse(text) as TxnResponse;
    if (!response.header) throw new Error(`Unexpected response: ${text}`);
    return response;
  };
  return {
    async put(key, balance) {
      await send('put', putOf(key, balance));
    },
    async read(keys) {
      const success = keys.map((key) => ({ request_range: { key: encode(key) } }));
      const { responses = [] } = await send('txn', { success });
      return responses.map(({ response_range: { kvs } }) => Number(atob(kvs[0]?.value ?? '')));
    },
    async transfer(postings) {
      const { succeeded = false } = await send('txn', {
        compare: postings.map(({ key, expected }) => ({
          ...putOf(key, expected),
          target: 'VALUE',
          result: 'EQUAL',
        })),
        success: postings.map(({ key, balance }) => ({ request_put: putOf(key, balance) })),
      });
      return succeeded;
    },
  };
}
