import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Running } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { userAt } from '../harness/load.ts';
import { post } from '../harness/post.ts';
import { product, type ProductOptions } from '../harness/product.ts';
import type { Options } from '../harness/options.ts';

const writerSecret = 'the-secret-of-a-bench-writer';
const operatorSecret = 'the-secret-of-a-bench-operator';
/** The keys that `signIn` and `writerSecrets` need. */
export const apiKeys = [
  { secret: writerSecret, role: 'WRITER' },
  { secret: operatorSecret, role: 'OPERATOR' },
] as const;
/** Keeps a document under the limit of 1,000 tokens. */
const tokensPerRequest = 40;
const signInConcurrency = 50;
const itemsPerRequest = 200;

/** Starts a gateway on three databases of its own, or on three in each of `regions`. */
export async function startGateway(
  options: Options,
  variant: Pick<ProductOptions, 'regions' | 'settings'> = {},
): Promise<Running> {
  const directory = mkdtempSync(join(options.directory, 'cluster-'));
  chmodSync(directory, 0o755);
  const contender = product({ onlyNewest: true, apiKeys, ...variant });
  return contender.start({ directory, keys: 0, profile: options.profile });
}

export function createKeyspace({ origin }: Running, name: string): Promise<void> {
  const query =
    'mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { name } }';
  return send(origin, 0, { query, variables: { input: { name, conflicts: 'LAST_WRITE_WINS' } } });
}

export async function putAll(
  gateway: Pick<Running, 'origin'>,
  keyspace: string,
  all: readonly object[],
): Promise<void> {
  const query = `mutation ($keyspace: String!, $items: [PutItem!]!) { putMany(keyspace: $keyspace, items: $items, consistency: ALL, timeoutMs: 30000) { results { error { message } } } }`;
  for (let start = 0; start < all.length; start += itemsPerRequest) {
    const items = all.slice(start, start + itemsPerRequest);
    await send(gateway.origin, 0, { query, variables: { keyspace, items } });
  }
}

/** Returns a JWT for each user. Raises the per-user rate limit, so that it is checked but never reached. */
export async function signIn({ origin }: Running, users: number): Promise<readonly string[]> {
  const quota = '{ userRequestsPerSecond: 1000000 }';
  await mutate(
    origin,
    `updateTenant(name: "bench", input: { quota: ${quota} }) { name }`,
    operatorSecret,
  );
  const startMs = performance.now();
  const tokens: string[] = [];
  const starts = Array.from(
    { length: Math.ceil(users / tokensPerRequest) },
    (_, batch) => batch * tokensPerRequest,
  ).values();
  const issueInTurn = async (): Promise<void> => {
    for (const start of starts) {
      const fields = Array.from(
        { length: Math.min(tokensPerRequest, users - start) },
        (_, index) =>
          `t${index}: createUserToken(claims: { sub: "${userAt(start + index)}" }) { token }`,
      );
      const results = await mutate<{ token: string }>(origin, fields.join(' '));
      results.forEach(({ token }, index) => (tokens[start + index] = token));
    }
  };
  await Promise.all(Array.from({ length: signInConcurrency }, issueInTurn));
  console.error(
    `${users} tokens issued in ${((performance.now() - startMs) / 1_000).toFixed(1)} s`,
  );
  return tokens;
}

async function mutate<T>(origin: string, fields: string, secret?: string): Promise<readonly T[]> {
  const text = await post(origin, { query: `mutation { ${fields} }` }, secret);
  const { data, errors } = JSON.parse(text) as { data: Record<string, T>; errors?: unknown };
  if (errors) throw new Error(`cannot sign users in: ${text.slice(0, 500)}`);
  return Object.values(data);
}

/** Repeats the WRITER's key, because the number of credentials determines which user owns a key. */
export function writerSecrets(users: number): readonly string[] {
  return Array.from({ length: users }, () => writerSecret);
}
