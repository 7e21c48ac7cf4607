import type { GraphQLField } from 'graphql';
import { hasRole, type RankedRole, type Role } from '../../security/tenancy/principal.ts';
import type { KeyspaceArgument } from './named-keyspaces.ts';

/** A field's minimum role, and whether the `read` or `write` level of `@consistency` applies to it. */
export interface FieldRule {
  readonly role: RankedRole;
  /** Set if a USER may select the field too. Its resolver must reach data only through `store` or `changes`. */
  readonly allowsUsers?: true;
  /** Set for a rule from `@access`, which says separately whether signed-in users and visitors may call the field. */
  readonly custom?: { readonly users: boolean; readonly visitors: boolean };
  readonly side?: 'read' | 'write';
  /** The arguments that name keyspaces. Each name is checked against the credential's keyspaces. */
  readonly keyspace?: KeyspaceArgument;
}

const read = { role: 'READER', allowsUsers: true, side: 'read', keyspace: 'keyspace' } as const;
const write = { role: 'WRITER', allowsUsers: true, side: 'write', keyspace: 'keyspace' } as const;

/**
 * Authorization rules by type and field. An unlisted root field is denied to every role; other unlisted fields are open
 * to anyone who can reach them. A test compares this table with docs/operate/security.md.
 */
export const fieldRules = {
  Query: {
    get: read,
    getMany: read,
    snapshot: { ...read, keyspace: 'keys' },
    range: read,
    find: read,
    conflicts: read,
    skippedKeys: { role: 'ADMIN', keyspace: 'keyspace' },
    verifyIndex: { role: 'ADMIN', keyspace: 'keyspace' },
    // These bypass the keyspace's minimum read level, so they require ADMIN.
    copies: { role: 'ADMIN', side: 'read', keyspace: 'keyspace' },
    history: { role: 'ADMIN', side: 'read', keyspace: 'keyspace' },
    // The resolver checks the keyspace after decoding the id.
    node: { role: 'READER', allowsUsers: true, side: 'read' },
    keyspace: { role: 'READER', allowsUsers: true, keyspace: 'name' },
    // The resolver filters the list by the credential's keyspaces.
    keyspaces: { role: 'READER' },
    tenant: { role: 'READER' },
    caller: { role: 'READER', allowsUsers: true },
    checkAccess: { role: 'ADMIN', keyspace: 'keyspace' },
    // The resolvers of these two and of `pushSchema` check the credential's keyspaces.
    pushedSchema: { role: 'ADMIN' },
    models: { role: 'READER', allowsUsers: true },
    cluster: { role: 'OPERATOR' },
    topologyPlan: { role: 'OPERATOR' },
    topologyChange: { role: 'OPERATOR' },
    tenants: { role: 'OPERATOR' },
    // The resolver requires OPERATOR for another tenant's log.
    auditLog: { role: 'ADMIN' },
  },
  Mutation: {
    get: read,
    range: read,
    find: read,
    put: write,
    update: write,
    increment: write,
    delete: write,
    compareAndSet: write,
    transact: { ...write, keyspace: 'checks and writes' },
    putMany: write,
    deleteMany: write,
    deleteRange: write,
    resolveWrite: { role: 'WRITER', allowsUsers: true, keyspace: 'keyspace' },
    awaitReplication: { role: 'READER', allowsUsers: true, keyspace: 'keyspace' },
    createKeyspace: { role: 'ADMIN', keyspace: 'input.name' },
    updateKeyspace: { role: 'ADMIN', keyspace: 'name' },
    dropKeyspace: { role: 'ADMIN', keyspace: 'name' },
    createIndex: { role: 'ADMIN', keyspace: 'keyspace' },
    repairClaims: { role: 'ADMIN', keyspace: 'keyspace' },
    dropIndex: { role: 'ADMIN', keyspace: 'keyspace' },
    pushSchema: { role: 'ADMIN' },
    createUserToken: { role: 'ADMIN' },
    createTenant: { role: 'OPERATOR' },
    updateTenant: { role: 'OPERATOR' },
    dropTenant: { role: 'OPERATOR' },
    createApiKey: { role: 'OPERATOR' },
    revokeApiKey: { role: 'OPERATOR' },
    commitTopology: { role: 'OPERATOR' },
    pauseTopology: { role: 'OPERATOR' },
    resumeTopology: { role: 'OPERATOR' },
    cancelTopology: { role: 'OPERATOR' },
    moveLeaders: { role: 'OPERATOR' },
    returnLeaders: { role: 'OPERATOR' },
    splitRange: { role: 'OPERATOR', keyspace: 'keyspace' },
    mergeRange: { role: 'OPERATOR', keyspace: 'keyspace' },
    moveRange: { role: 'OPERATOR', keyspace: 'keyspace' },
  },
  Subscription: {
    changes: read,
    conflicts: read,
  },
  Tenant: {
    apiKeys: { role: 'ADMIN' },
    identityProviders: { role: 'ADMIN' },
    // The resolver filters the list by the credential's keyspaces.
    jobs: { role: 'ADMIN' },
  },
  Keyspace: {
    rules: { role: 'ADMIN' },
    levelStatistics: { role: 'READER' },
    writesSince: { role: 'ADMIN' },
    pastEntries: { role: 'ADMIN' },
  },
  Index: {
    progress: { role: 'READER' },
    skipped: { role: 'READER' },
    failure: { role: 'READER' },
  },
} as const satisfies Record<string, Record<string, FieldRule>>;

export function canSelect(role: Role, rule: FieldRule): boolean {
  return role === 'USER' ? rule.allowsUsers === true : hasRole(role, rule.role);
}

export function ruleOf(type: string, field: string): FieldRule | undefined {
  if (!Object.hasOwn(fieldRules, type)) return undefined;
  const rules: Readonly<Record<string, FieldRule>> = fieldRules[type as keyof typeof fieldRules];
  return Object.hasOwn(rules, field) ? rules[field] : undefined;
}

export type Field = GraphQLField<unknown, unknown>;

/** The key of a field's rule in its `extensions`, which survive when a plugin copies the schema. Null means no rule. */
export const ruleExtension = 'quorateAccess';

/** Marks the custom fields that a tenant's schema adds to the gateway's, in their `extensions`. */
export const customExtension = 'quorateCustom';

/** Returns a field's rule. Its own comes first, because a tenant's field can have the name of a built-in one. */
export function ruleOfField(type: string, field: Field): FieldRule | undefined {
  const own = field.extensions[ruleExtension] as FieldRule | null | undefined;
  return own === undefined ? ruleOf(type, field.name) : (own ?? undefined);
}
