import assert from 'node:assert/strict';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import { eventually } from '../support/store.ts';
import { asOperator, createKey, createTenant, request } from './api.ts';
import type { Gateway } from './deployment.ts';

export const tenant = 'shop';

/** Data that the old release wrote, and that nothing changes afterward. */
export interface Dataset {
  readonly apiKey: string;
  readonly keyspaces: readonly string[];
  readonly credentials: Readonly<Record<string, string>>;
}

const keyspacesOfAllReleases = {
  siblings: '',
  newest: 'conflicts: LAST_WRITE_WINS',
  ordered: 'partitioner: RANGE, splitKeys: ["e", "p"]',
  modulo: 'partitioner: MODULO_HASH, replicationFactor: 2, maxSiblings: 7',
  consensus: 'minimumWriteLevel: LINEARIZABLE',
};
const keyspacesWithModes = {
  merged: 'conflicts: MERGE',
  led: 'replication: LEADER',
  resolved: 'resolve: LARGEST',
};

/** The mutations that run in every keyspace, without their `keyspace` argument. */
const writes = [
  ['put', 'key: "plain", value: { text: "Ärger ✓", list: [3, 1, 2], none: null }'],
  ['put', 'key: "twice", value: { first: 1 }'],
  ['put', 'key: "twice", value: { second: 2 }'],
  ['put', 'key: "deleted", value: 1'],
  ['delete', 'key: "deleted"'],
  ['put', 'key: "expired", value: 1, ttlSeconds: 1'],
  ['put', 'key: "expiring", value: 1, ttlSeconds: 86400'],
];
const otherWrites = [
  'compareAndSet(keyspace: "siblings", key: "lock", expect: { absent: true }, value: "a")',
  'compareAndSet(keyspace: "siblings", key: "lock", expect: { value: "a" }, value: "b")',
];
const documentWrites = [
  'increment(keyspace: "merged", key: "counter", path: "/likes", by: 3)',
  'update(keyspace: "merged", key: "counter", changes: [{ add: { path: "/tags", value: "a" } }])',
];
const keys = ['plain', 'twice', 'deleted', 'expired', 'expiring', 'lock', 'counter'];

/** Stores every kind of data that a gateway of this level supports. */
export async function storeDataset(gateway: Gateway, level: number): Promise<Dataset> {
  const hasModes = level >= featureLevels.keyspaceModes;
  const settings = { ...keyspacesOfAllReleases, ...(hasModes && keyspacesWithModes) };
  const keyspaces = Object.keys(settings);
  const inputs = Object.entries(settings).map(([name, more]) => `name: "${name}" ${more}`);
  const apiKey = await createTenant(gateway, tenant, inputs);
  const mutations = [
    ...keyspaces.flatMap((name) =>
      writes.map(([field, args]) => `${field}(keyspace: "${name}", ${args})`),
    ),
    ...otherWrites,
    ...(hasModes ? documentWrites : []),
  ];
  for (const mutation of mutations)
    await request(gateway, apiKey, `mutation { ${mutation} { writeId } }`);
  await asOperator(
    gateway,
    `mutation { updateTenant(name: "${tenant}", input: { quota: { keyspaces: 50 } }) { id } }`,
  );
  const dataset = { apiKey, keyspaces, credentials: await createCredentials(gateway) };
  await eventually(async () => assertComplete(await takeSnapshot(gateway, dataset), keyspaces));
  return dataset;
}

async function createCredentials(gateway: Gateway) {
  const limited = await createKey(gateway, tenant, 'WRITER', 'keyspaces: ["newest"]');
  const reader = await createKey(gateway, tenant, 'READER', 'expiresAt: "2100-01-01T00:00:00Z"');
  const revoked = await createKey(gateway, tenant, 'READER');
  await asOperator(gateway, `mutation { revokeApiKey(prefix: "${revoked.apiKey.prefix}") }`);
  return { limited: limited.secret, reader: reader.secret, revoked: revoked.secret };
}

/** Later snapshots are compared with the first, so that one must show what was stored. */
function assertComplete(snapshot, keyspaces: readonly string[]): void {
  for (const name of keyspaces) {
    const exists = keys.slice(0, 5).map((key) => snapshot[`${name}/${key}`].exists);
    assert.deepEqual(exists, [true, true, false, false, true], name);
  }
  assert.equal(snapshot['siblings/twice'].siblings.length, 2);
  assert.equal(snapshot['siblings/lock'].value, 'b');
  assert.deepEqual(
    ['reader', 'limited', 'revoked'].map((name) => snapshot[`${name} key`]),
    ['allowed', 'FORBIDDEN', 'UNAUTHENTICATED'],
  );
}

/** Reads the dataset's entries, settings and credentials, with fields that every release has. */
export async function takeSnapshot(gateway: Gateway, { apiKey, keyspaces, credentials }: Dataset) {
  const snapshot: Record<string, unknown> = {};
  const read = (query: string) => request(gateway, apiKey, `{ ${query} }`);
  for (const name of keyspaces) {
    const { entries } = await read(
      `getMany(keyspace: "${name}", keys: ${JSON.stringify(keys)}, consistency: ALL) { entries {
        key current { exists value inConflict expiresAt siblings { value deleted dot writtenAt } }
      } }`,
    );
    for (const { key, current } of entries) snapshot[`${name}/${key}`] = current;
    snapshot[`${name} range`] = await read(`range(keyspace: "${name}") { nodes { key } }`);
    snapshot[`${name} settings`] = await read(
      `keyspace(name: "${name}") { partitioner replicationFactor conflicts minimumWriteLevel maxSiblings }`,
    );
  }
  snapshot['tenant'] = await read(
    'tenant { name createdAt quota { keyspaces } apiKeys { prefix role keyspaces expiresAt revokedAt } }',
  );
  for (const [name, secret] of Object.entries(credentials)) {
    const query = '{ get(keyspace: "siblings", key: "plain") { entry { key } } }';
    snapshot[`${name} key`] = await request(gateway, secret, query).then(
      () => 'allowed',
      (error) => error.code,
    );
  }
  return snapshot;
}
