import { operatorKey } from '../soak/gateways.ts';
import { GraphQLClient } from '../soak/graphql-client.ts';
import { addresses } from '../support/edge.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';
import { waitTimeoutMs } from '../support/timeouts.ts';
import type { Gateway } from './deployment.ts';

export const client = new GraphQLClient();

/** Sends one operation to a gateway and returns its first field. Rejects with `RequestRejected`. */
export async function request(gateway: Gateway, apiKey: string, query: string, variables = {}) {
  const data = await client.run(gateway.port, query, variables, apiKey);
  return JSON.parse(JSON.stringify(Object.values(data)[0]));
}

export const asOperator = (gateway: Gateway, query: string) => request(gateway, operatorKey, query);

/** Creates an API key. `more` holds further arguments. */
export function createKey(gateway: Gateway, tenant: string, role: string, more = '') {
  return asOperator(
    gateway,
    `mutation { createApiKey(tenant: "${tenant}", role: ${role} ${more}) { secret apiKey { prefix } } }`,
  );
}

/** Creates a tenant with the given keyspace inputs, and returns a key that may do everything. */
export async function createTenant(gateway: Gateway, name: string, keyspaces: readonly string[]) {
  await asOperator(gateway, `mutation { createTenant(input: { name: "${name}" }) { id } }`);
  const { secret } = await createKey(gateway, name, 'OPERATOR');
  await eventually(() => request(gateway, secret, '{ keyspaces { name } }'));
  for (const input of keyspaces)
    await request(gateway, secret, `mutation { createKeyspace(input: { ${input} }) { name } }`);
  return secret as string;
}

/** Subscribes to `changes`. `next` rejects if the subscription fails or stays silent. */
export async function subscribe(gateway: Gateway, apiKey: string, args: string) {
  const edge = { ...addresses(gateway.port), close: async () => undefined };
  const socket = await connectSocket(edge, { authorization: `Bearer ${apiKey}` });
  const timer = setTimeout(() => socket.socket.terminate(), waitTimeoutMs);
  const query = `subscription { changes(${args}) {
    __typename ... on EntryChanged { cursor entry { key } } ... on FeedBookmark { cursor }
  } }`;
  socket.send({ type: 'subscribe', id: '1', payload: { query } });
  return {
    async next() {
      const { text } = await socket.next();
      const event = JSON.parse(text).payload?.data?.changes;
      if (!event || event.__typename === 'FeedGap') throw new Error(`Unexpected event: ${text}`);
      return event;
    },
    async close() {
      clearTimeout(timer);
      await socket.close();
    },
  };
}
