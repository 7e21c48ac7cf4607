import { entryId, keyspaceId, tenantId } from '../../../src/api/graphql/resolvers/global-id.ts';
import type { Samples } from './calls.ts';
import { bobsValue, keys } from './world.ts';

export interface Policy {
  /**
   * What the default call does for a privileged caller, and must not do for the second user: reveal or change the first
   * user's data, or be answered at all. An `open` field returns no data of any user.
   */
  readonly control: 'reveals' | 'changes' | 'answers' | 'open';
  /** The conflict policy that the field needs. Default: any. */
  readonly needs?: 'SIBLINGS' | 'MERGE';
  /** Set if the role USER cannot select the field. */
  readonly isForbidden?: true;
  /** Set if the field needs a keyspace whose writes are all LINEARIZABLE. Such fields have their own tests. */
  readonly isTransactional?: true;
}

const each = (type: string, names: string, policy: Policy) =>
  names.split(/\s+/).map((name) => [`${type}.${name}`, policy] as const);
const forbidden: Policy = { control: 'answers', isForbidden: true };

/** The expected behavior of every root field. It is deliberately independent of `fieldRules`. */
export const policies: ReadonlyMap<string, Policy> = new Map([
  ...each('Query', 'get getMany range find node', { control: 'reveals' }),
  ...each('Query', 'snapshot', { control: 'reveals', isTransactional: true }),
  ...each('Mutation', 'transact', { control: 'changes', isTransactional: true }),
  ...each('Query', 'conflicts', { control: 'reveals', needs: 'SIBLINGS' }),
  ...each('Query', 'keyspace caller models', { control: 'open' }),
  ...each('Query', 'copies history', { control: 'reveals', isForbidden: true }),
  ...each('Query', 'keyspaces checkAccess tenant tenants auditLog', forbidden),
  ...each('Query', 'skippedKeys verifyIndex pushedSchema', forbidden),
  ...each('Query', 'cluster topologyPlan topologyChange', forbidden),
  ...each('Mutation', 'get range find compareAndSet', { control: 'reveals' }),
  ...each('Mutation', 'put putMany delete deleteMany deleteRange', { control: 'changes' }),
  ...each('Mutation', 'update increment', { control: 'changes', needs: 'MERGE' }),
  ...each('Mutation', 'resolveWrite awaitReplication', { control: 'answers' }),
  ...each('Mutation', 'createKeyspace updateKeyspace dropKeyspace createUserToken', forbidden),
  ...each('Mutation', 'createIndex repairClaims dropIndex pushSchema', forbidden),
  ...each('Mutation', 'createTenant updateTenant dropTenant createApiKey revokeApiKey', forbidden),
  ...each('Mutation', 'commitTopology pauseTopology resumeTopology cancelTopology', forbidden),
  ...each('Mutation', 'moveLeaders returnLeaders splitRange mergeRange moveRange', forbidden),
  ...each('Subscription', 'changes', { control: 'reveals' }),
  ...each('Subscription', 'conflicts', { control: 'reveals', needs: 'SIBLINGS' }),
]);

/** Administrative mutations get harmless arguments, because the control runs them. */
const administration: Samples = {
  name: ['spare'],
  input: [{}],
  'Mutation.createKeyspace.input': [{ name: 'spare' }],
  'Mutation.createIndex.input': [{ name: 'spare', fields: ['/spare'] }],
  'Mutation.createTenant.input': [{ name: 'spare' }],
  'Mutation.revokeApiKey.prefix': ['qk_000000000000'],
  'Mutation.moveLeaders.from': ['no-such-replica'],
  'Mutation.returnLeaders.to': ['no-such-replica'],
  tenant: ['spare'],
  role: ['READER'],
  claims: [{ sub: 'mia' }],
  operation: ['READ'],
  sdl: ['type Spare @model { id: ID! text: String }'],
  minutes: [60],
  plan: ['7c1e5a20'],
  at: ['m'],
};

/** Returns the arguments that Bob tries. `found` holds opaque strings that were issued to Mia. */
export function samplesFor(keyspace: string, found: Record<string, string>): Samples {
  const targets = [keys.known, keys.conflicted, keys.inbox, keys.post, keys.own];
  const stolen = { key: keys.known, value: bobsValue(), context: found.context };
  return {
    ...administration,
    'Query.keyspace.name': [keyspace, 'members'],
    keyspace: [keyspace, 'members'],
    key: targets,
    keys: [[keys.known], [keys.own], [keys.own, keys.conflicted, keys.inbox]],
    id: [...targets.map((key) => entryId(keyspace, key)), keyspaceId(keyspace), tenantId('demo')],
    prefix: ['docs/', 'docs/mia/', 'inbox/'],
    from: ['docs/mia/'],
    to: ['docs/mia/x'],
    first: [1, 2, 3],
    last: [1, 2, 3],
    after: [found.cursor],
    before: [found.cursor],
    index: ['byOwner', 'byText'],
    equal: [['mia'], ['bob'], [null]],
    keyPrefix: ['docs/', 'docs/bob/', 'docs/mia/'],
    fromValue: ['m'],
    toValue: ['n'],
    ...Object.fromEntries(
      ['Query', 'Mutation'].flatMap((root) => [
        [`${root}.find.prefix`, ['m']],
        [`${root}.find.from`, ['m']],
        [`${root}.find.to`, ['n']],
        [`${root}.find.after`, [found.indexCursor, found.cursor]],
        [`${root}.find.before`, [found.indexCursor]],
      ]),
    ),
    snapshot: [true],
    value: [bobsValue(), { owner: 'mia' }, 1],
    items: [
      targets.map((key) => ({ key, value: bobsValue() })),
      [stolen],
      [{ key: keys.conflicted, value: bobsValue(), overwrite: true, ttlSeconds: 1_000 }],
    ],
    changes: [
      [{ set: { path: '/owner', value: 'bob' } }],
      [{ unset: { path: '/text' } }],
      [{ add: { path: '/text', value: 1 } }],
    ],
    path: ['/count', '/text'],
    by: [0],
    expect: [{ absent: true }, { absent: false }, { value: 1 }, { context: found.context }],
    context: [found.context],
    session: [found.session],
    writeId: [found.writeId],
    idempotencyKey: ['first'],
    consistency: ['QUORUM', 'ONE', 'ALL', 'SESSION', 'CAUSAL', 'LINEARIZABLE'],
    replicas: [1],
    overwrite: [true],
    strictContext: [true],
    keepExpiry: [true],
    keepChildren: [true],
    allowOrphans: [true],
    sloppy: [true],
    ttlSeconds: [1_000],
    timeoutMs: [10_000],
    maxStalenessMs: [1_000],
  };
}

/** Returns the arguments of `transact` and `snapshot` that Bob tries, alone and beside a write that he may make. */
export function transactionSamplesFor(keyspace: string, found: Record<string, string>): Samples {
  const samples = samplesFor(keyspace, found);
  const [own, ...others] = [keys.own, keys.known, keys.inbox, keys.post].map((key) => ({
    keyspace,
    key,
  }));
  const allowed = { put: { ...own, value: bobsValue() } };
  const writes = others.flatMap((target) => [
    { put: { ...target, value: bobsValue(), overwrite: true } },
    { delete: target },
    ...samples.changes.map((changes) => ({ update: { ...target, changes } })),
  ]);
  return {
    ...samples,
    keys: [...others.flatMap((target) => [[target], [own, target]]), [own]],
    hold: [false, true],
    ticket: ['not a ticket'],
    checks: others.flatMap((target) =>
      samples.expect.map((expect) => [
        { ...target, expect },
        { ...own, expect: { absent: false } },
      ]),
    ),
    writes: [...writes.flatMap((write) => [[write], [allowed, write]]), [allowed]],
  };
}
