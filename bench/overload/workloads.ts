import { post } from '../harness/post.ts';
import { secretAt } from '../harness/load.ts';

const accounts = 3_000;
const boards = 100;
const pageSize = 20;

const sdl = `
  type Account @model(minimumWriteLevel: LINEARIZABLE) { id: ID! balance: Int! @counter }
  type Task @model(minimumWriteLevel: LINEARIZABLE) @index(name: "byBoard", fields: ["boardId"]) { id: ID! boardId: ID! title: String! }`;

const pick = (count: number): number => Math.floor(Math.random() * count);
const bodyOf = (query: string, variables: object): string => JSON.stringify({ query, variables });

/** Each returns the body of one request, which has the default timeout. */
export const workloads: Readonly<Record<string, () => string>> = {
  get: () =>
    bodyOf(
      'query ($k: String!) { get(keyspace: "Task", key: $k, consistency: QUORUM) { entry { current { value } } } }',
      { k: `t${pick(boards * pageSize)}` },
    ),
  list: () =>
    bodyOf(
      `query ($b: ID!) { tasksByBoard(boardId: $b, first: ${pageSize}, consistency: QUORUM) { nodes { id title } } }`,
      { b: `b${pick(boards)}` },
    ),
  transaction() {
    const from = pick(accounts);
    return bodyOf(
      'mutation ($a: ID!, $b: ID!) @transaction { a: updateAccount(id: $a, input: { balance: { increment: -1 } }) { id } b: updateAccount(id: $b, input: { balance: { increment: 1 } }) { id } }',
      { a: `a${from}`, b: `a${(from + 1 + pick(accounts - 1)) % accounts}` },
    );
  },
};

/** Stores the first tenant's records, and the one key that the second tenant reads. */
export async function preload(origin: string): Promise<void> {
  const run = async (query: string, variables: object = {}, tenant = 0): Promise<void> => {
    const text = await post(origin, { query, variables }, secretAt(tenant));
    if (text.includes('"errors"')) throw new Error(text);
  };
  await run('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { __typename } }', { sdl });
  const putAll = async (keyspace: string, count: number, entry: (nth: number) => object) => {
    for (let first = 0; first < count; first += 25) {
      const puts = Array.from({ length: 25 }, (_, nth) => ({ keyspace, ...entry(first + nth) }));
      await run(
        'mutation ($w: [TransactionWrite!]) { transact(writes: $w, timeoutMs: 20000) { __typename } }',
        { w: puts.map((put) => ({ put })) },
      );
    }
  };
  await putAll('Account', accounts, (nth) => ({ key: `a${nth}`, value: { balance: 0 } }));
  await putAll('Task', boards * pageSize, (nth) => ({
    key: `t${nth}`,
    value: { boardId: `b${nth % boards}`, title: `Task ${nth}` },
  }));
  await run('mutation { createKeyspace(input: { name: "carts" }) { id } }', {}, 1);
  await run('mutation { put(keyspace: "carts", key: "k", value: 1) { writeId } }', {}, 1);
}
