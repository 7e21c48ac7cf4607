import assert from 'node:assert/strict';
import { eventually } from '../support/store.ts';
import { createKey, request, subscribe } from './api.ts';
import type { Gateway } from './deployment.ts';

/** The tenant and keyspace that the tokens belong to. */
export const tokenTenant = 'clients';
export const tokenKeyspace = 'name: "carts"';

/** Uses a token on a gateway, and throws unless it has the same effect as on the gateway that issued it. */
type Redeem = (gateway: Gateway) => Promise<void>;

/** A client's access to its own keys. */
class Keys {
  readonly apiKey: string;
  readonly prefix: string;

  constructor(apiKey: string, prefix: string) {
    this.apiKey = apiKey;
    this.prefix = prefix;
  }

  at = (key: string) => `keyspace: "carts", key: "${this.prefix}${key}"`;
  send = (gateway: Gateway, query: string) => request(gateway, this.apiKey, query);
  put = (gateway: Gateway, key: string, args: string) =>
    this.send(
      gateway,
      `mutation { put(${this.at(key)}, ${args}) {
        writeId session entry { id current { context siblings { value dot } } }
      } }`,
    );
  resolve = (gateway: Gateway, key: string, writeId: string) =>
    this.send(gateway, `mutation { resolveWrite(${this.at(key)}, writeId: "${writeId}") }`);
}

/** Each function obtains a token from `issuer`. */
const kinds: Record<string, (issuer: Gateway, keys: Keys) => Promise<Redeem>> = {
  async context(issuer, keys) {
    const { context } = (await keys.put(issuer, 'a', 'value: 1')).entry.current;
    await keys.put(issuer, 'a', 'value: 2');
    return async (gateway) => {
      const { entry } = await keys.put(gateway, 'a', `value: 3, context: "${context}"`);
      assert.deepEqual(entry.current.siblings.map(({ value }) => value).toSorted(), [2, 3]);
    };
  },
  async 'session token'(issuer, keys) {
    const first = await keys.put(issuer, 'a', 'value: 1, consistency: SESSION');
    const args = `value: 2, consistency: CAUSAL, session: "${first.session}"`;
    const { session } = await keys.put(issuer, 'b', args);
    return async (gateway) => {
      for (const level of ['READ_YOUR_WRITES', 'SESSION', 'CAUSAL']) {
        const { entry } = await keys.send(
          gateway,
          `{ get(${keys.at('b')}, consistency: ${level}, session: "${session}") { entry { current { value } } } }`,
        );
        assert.equal(entry.current.value, 2);
      }
      await keys.put(gateway, 'c', `value: 3, consistency: CAUSAL, session: "${session}"`);
    };
  },
  async 'range cursor'(issuer, keys) {
    for (const key of ['a', 'b', 'c']) await keys.put(issuer, key, 'value: 1');
    const page = (gateway: Gateway, args: string) =>
      keys.send(
        gateway,
        `{ range(keyspace: "carts", prefix: "${keys.prefix}", ${args}) { nodes { key } pageInfo { endCursor } } }`,
      );
    const { endCursor } = (await page(issuer, 'first: 2')).pageInfo;
    return async (gateway) => {
      const { nodes } = await page(gateway, `first: 2, after: "${endCursor}"`);
      assert.deepEqual(nodes, [{ key: `${keys.prefix}c` }]);
    };
  },
  async 'subscription cursor'(issuer, keys) {
    const selection = `keyspace: "carts", prefix: "${keys.prefix}"`;
    const first = await subscribe(issuer, keys.apiKey, selection);
    const { cursor } = await first.next().finally(first.close);
    await keys.put(issuer, 'missed', 'value: 1');
    return async (gateway) => {
      const resumed = await subscribe(gateway, keys.apiKey, `${selection}, after: "${cursor}"`);
      await waitForKey(resumed, `${keys.prefix}missed`).finally(resumed.close);
    };
  },
  // The text of a write ID differs between releases, so the two IDs are compared by what they resolve to.
  async 'idempotency key'(issuer, keys) {
    const put = (gateway: Gateway, value: number) =>
      keys.put(gateway, 'a', `value: ${value}, idempotencyKey: "once"`);
    const first = await put(issuer, 1);
    return async (gateway) => {
      const retry = await put(gateway, 1);
      // A second application would have another dot.
      assert.deepEqual(retry.entry.current.siblings, first.entry.current.siblings);
      await assert.rejects(put(gateway, 2), { code: 'BAD_USER_INPUT' });
      const resolveBoth = async () => [
        await keys.resolve(gateway, 'a', first.writeId),
        await keys.resolve(gateway, 'a', retry.writeId),
      ];
      assert.deepEqual(await resolveBoth(), ['APPLIED', 'APPLIED']);
      await keys.put(gateway, 'a', `value: 3, context: "${first.entry.current.context}"`);
      assert.deepEqual(await resolveBoth(), ['SUPERSEDED', 'SUPERSEDED']);
      assert.equal((await put(gateway, 1)).writeId, retry.writeId);
      // Dots say nothing here: in some releases, resolving a write gives its successor a new one.
      const query = `{ get(${keys.at('a')}) { entry { current { siblings { value } } } } }`;
      assert.deepEqual((await keys.send(gateway, query)).entry.current.siblings, [{ value: 3 }]);
    };
  },
  async 'write ID'(issuer, keys) {
    const { writeId } = await keys.put(issuer, 'a', 'value: 1');
    return async (gateway) => assert.equal(await keys.resolve(gateway, 'a', writeId), 'APPLIED');
  },
  async 'node ID'(issuer, keys) {
    const { id } = (await keys.put(issuer, 'a', 'value: 1')).entry;
    const query = `{ node(id: "${id}") { ... on Entry { key } } }`;
    return async (gateway) =>
      assert.deepEqual(await keys.send(gateway, query), { key: `${keys.prefix}a` });
  },
  async 'API key'(issuer) {
    const { secret } = await createKey(issuer, tokenTenant, 'READER');
    const query = '{ keyspace(name: "carts") { name } }';
    return async (gateway) =>
      assert.deepEqual(await eventually(() => request(gateway, secret, query)), { name: 'carts' });
  },
};

export const tokenKinds = Object.keys(kinds);

/** Obtains one token of every kind. The result uses them once, and returns a violation for each that fails. */
export async function issueTokens(issuer: Gateway, apiKey: string, label: string) {
  const redeemers = new Map<string, Redeem>();
  for (const [kind, issue] of Object.entries(kinds))
    redeemers.set(kind, await issue(issuer, new Keys(apiKey, `${label}/${kind}/`)));
  return async (gateway: Gateway): Promise<readonly string[]> => {
    const violations: string[] = [];
    for (const [kind, redeem] of redeemers)
      await redeem(gateway).catch((error: unknown) => violations.push(`${kind}: ${error}`));
    return violations;
  };
}

/** Throws unless a subscriber of one gateway receives a write through the other. */
export async function expectLiveChange(writer: Gateway, reader: Gateway, apiKey: string) {
  const keys = new Keys(apiKey, `live/${writer.name}/`);
  const feed = await subscribe(reader, apiKey, keys.at('a'));
  try {
    await feed.next();
    await keys.put(writer, 'a', 'value: 1');
    await waitForKey(feed, `${keys.prefix}a`);
  } finally {
    await feed.close();
  }
}

async function waitForKey(feed: Awaited<ReturnType<typeof subscribe>>, key: string): Promise<void> {
  for (;;) if ((await feed.next()).entry?.key === key) return;
}
