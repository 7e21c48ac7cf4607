import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Rule } from '../../src/data/rules/rule.ts';
import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt, userAt } from '../harness/load.ts';
import { post } from '../harness/post.ts';
import { product, type ProductOptions } from '../harness/product.ts';
import { valueBytes, type Options } from '../comparison/options.ts';

export const writerSecret = 'the-secret-of-a-bench-writer';
const operatorSecret = 'the-secret-of-a-bench-operator';
/** The keys that `signIn` and `writerSecrets` need. */
export const apiKeys = [
  { secret: writerSecret, role: 'WRITER' },
  { secret: operatorSecret, role: 'OPERATOR' },
] as const;
export const pageSize = 10;
/** Keeps a document under the limit of 1,000 tokens. */
const tokensPerRequest = 40;
const signInConcurrency = 50;
const itemsPerRequest = 200;

const keys = 'users/{user}/**';
const allow = ['READ', 'CREATE', 'UPDATE', 'DELETE'] as const;

export const rules = {
  key: [{ keys, allow, when: 'auth.sub == user' }],
  lookup: [{ keys, allow, when: "exists('members', user + '/' + auth.sub)" }],
  value: [
    { keys, allow: ['READ'], when: 'value.owner == auth.sub' },
    { keys, allow: ['CREATE'], when: 'newValue.owner == auth.sub' },
    { keys, allow: ['UPDATE'], when: 'value.owner == auth.sub && newValue.owner == value.owner' },
  ],
} as const satisfies Record<string, readonly Rule[]>;

export interface KeyspaceInput {
  readonly name: string;
  /** Default: LAST_WRITE_WINS. */
  readonly conflicts?: 'SIBLINGS';
  readonly rules?: readonly Rule[];
}

/** Starts a gateway on three databases of its own, or on three in each of `regions`. */
export async function startGateway(
  options: Options,
  variant: Pick<ProductOptions, 'checkout' | 'regions'> = {},
): Promise<Running> {
  const directory = mkdtempSync(join(options.directory, 'cluster-'));
  chmodSync(directory, 0o755);
  const contender = product({ onlyNewest: true, apiKeys, ...variant });
  return contender.start({ directory, keys: 0, profile: options.profile });
}

export function createKeyspace({ origin }: Running, input: KeyspaceInput): Promise<void> {
  const query =
    'mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { name } }';
  const variables = { input: { conflicts: 'LAST_WRITE_WINS', ...input } };
  return send(origin, 0, { query, variables });
}

/** Writes the keys that `templates` requests. Key n belongs to user n modulo `users`. */
export function preload(
  gateway: Running,
  keyspace: string,
  { count, users }: { count: number; users: number },
): Promise<void> {
  const items = Array.from({ length: count }, (_, number) => {
    const [key, owner] = [keyAt(number), userAt(number % users)];
    return { key: `users/${owner}/${key}`, value: { owner, text: key + filler(valueBytes) } };
  });
  return putAll(gateway, keyspace, items);
}

/** Creates the keyspace that `rules.lookup` reads, with a different key for each user. */
export async function createMembers(gateway: Running, users: number): Promise<void> {
  await createKeyspace(gateway, { name: 'members' });
  const items = Array.from({ length: users }, (_, number) => ({
    key: `${userAt(number)}/${userAt(number)}`,
    value: true,
  }));
  await putAll(gateway, 'members', items);
}

export async function putAll(
  gateway: Running,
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

/** Returns requests for keys under `<folder>/<user>/`. They select the same fields as the main benchmark. */
export function templates(keyspace: string, folder = 'users'): Running['operations'] {
  const entry = 'key current { value }';
  const prefix = `${folder}/{{user}}/`;
  const make = (query: string, variables: object, pairs = 1): Template => ({
    path: '/graphql',
    headers: { authorization: 'Bearer {{secret}}' },
    body: JSON.stringify({ query, variables }),
    answer: { pair: '"key":"[^"]+/(key%d+)","current":{"value":{.-"text":"([^"]+)"', pairs },
  });
  const put = (level: string): Template =>
    make(
      `mutation Put($k: String!, $v: JSON!) { put(keyspace: "${keyspace}", key: $k, value: $v, consistency: ${level}) { entry { ${entry} } } }`,
      { k: `${prefix}{{key}}`, v: { owner: '{{user}}', text: '{{value}}' } },
    );
  return {
    get: make(
      `query Get($k: String!) { get(keyspace: "${keyspace}", key: $k, consistency: QUORUM) { entry { ${entry} } } }`,
      { k: `${prefix}{{key}}` },
    ),
    put: put('QUORUM'),
    putLinearizable: put('LINEARIZABLE'),
    range: make(
      `query Range($p: String!) { range(keyspace: "${keyspace}", prefix: $p, first: ${pageSize}, consistency: QUORUM) { nodes { ${entry} } } }`,
      { p: prefix },
      pageSize,
    ),
  };
}
