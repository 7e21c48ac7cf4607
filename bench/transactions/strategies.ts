import { sendToQuorate, type Bank, type Posting } from '../datasets/banks.ts';

/** Makes one attempt to move 1 between two accounts. After a failure, it is called again with the same accounts. */
export type Attempt = (from: string, to: string) => Promise<boolean>;

/** Returns the attempts of one client. */
export type Strategy = () => Attempt;

function postingsOf(keys: readonly string[], balances: readonly number[]): Posting[] {
  return keys.map((key, at) => {
    const expected = balances[at] ?? NaN;
    return { key, expected, balance: expected + (at === 0 ? -1 : 1) };
  });
}

/** Reads both balances before every attempt. */
export function optimistic(bank: Bank): Strategy {
  return () => async (from, to) =>
    bank.transfer(postingsOf([from, to], await bank.read([from, to])));
}

interface Result {
  readonly applied?: boolean;
  readonly ticket?: string | null;
  readonly entries: readonly { readonly current: { readonly value: number } }[];
}

const entries = 'entries { current { value } }';
const holdQuery = `query ($keys: [KeyInput!]!, $ticket: String) { result: snapshot(keys: $keys, hold: true, ticket: $ticket, timeoutMs: 30000) { ticket ${entries} } }`;
const commitQuery = `mutation ($checks: [TransactionCheck!], $writes: [TransactionWrite!], $ticket: String, $id: String) { result: transact(checks: $checks, writes: $writes, ticket: $ticket, idempotencyKey: $id) { applied ${entries} } }`;

async function send(origin: string, query: string, variables: object): Promise<Result> {
  return (await sendToQuorate<{ result: Result }>(origin, query, variables)).result;
}

const balancesOf = (result: Result): number[] => result.entries.map(({ current }) => current.value);

/** Sends the requests of the client's `transaction()`, without Apollo, which would take CPU time from the gateway. */
export function holding(origin: string, bank: Bank): Strategy {
  const keyspace = 'led';
  return () => {
    let failures = 0;
    let balances: number[] = [];
    let ticket: string | null | undefined;
    return async (from, to) => {
      const keys = [from, to];
      if (failures === 0) [balances, ticket] = [await bank.read(keys), undefined];
      if (failures >= 2) {
        const refs = keys.map((key) => ({ keyspace, key }));
        const held = await send(origin, holdQuery, { keys: refs, ticket });
        [balances, ticket] = [balancesOf(held), held.ticket];
      }
      const postings = postingsOf(keys, balances);
      failures += 1;
      const result = await send(origin, commitQuery, {
        checks: postings.map(({ key, expected: value }) => ({ keyspace, key, expect: { value } })),
        writes: postings.map(({ key, balance: value }) => ({ put: { keyspace, key, value } })),
        ticket,
        id: crypto.randomUUID(),
      });
      balances = balancesOf(result);
      if (result.applied) failures = 0;
      return result.applied === true;
    };
  };
}

/** Reads nothing, and lets the gateway check that no balance falls below 0. */
export function bounded(origin: string): Strategy {
  const add = (key: string, by: number) => ({
    update: { keyspace: 'counters', key, changes: [{ increment: { path: '', by, min: 0 } }] },
  });
  return () => async (from, to) => {
    const variables = { writes: [add(from, -1), add(to, 1)], id: crypto.randomUUID() };
    return (await send(origin, commitQuery, variables)).applied === true;
  };
}
