import { StoreError } from '../../../base/errors.ts';
import { withReadMeter } from '../../../security/quotas/metered-reads.ts';
import {
  canAccessKeyspace,
  authorizeKeyspace,
} from '../../../security/tenancy/keyspace-patterns.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { auditLog } from '../audit.ts';
import { orUndefined, rangeArguments } from './arguments.ts';
import { parseId } from './global-id.ts';
import { schemaQueries } from '../models/push/schema-queries.ts';
import type { Resolvers, ResolversTypes } from '../resolver-types.generated.ts';
import { recordSession } from './sessions.ts';
import { topologyQueries } from './topology.ts';
import { transactionQueries } from './transactions.ts';
import { indexQueries } from './indexes.ts';
import { checkAccess } from './access.ts';
import { selectsValues } from '../documents/selected-fields.ts';

export const queryResolvers: Pick<Resolvers, 'Query' | 'Node'> = {
  Query: {
    get: (call, { keyspace, key }, { reads }, info) =>
      reads.load({ keyspace, key, omitValues: !selectsValues(info), call }),
    getMany: (call, { keyspace, keys }, { store }, info) =>
      store.read(call, { kind: 'getMany', keyspace, keys, omitValues: !selectsValues(info) }),
    range: (call, args, { store }, info) =>
      store.scan(call, {
        kind: 'range',
        ...rangeArguments(args),
        omitValues: !selectsValues(info),
      }),
    copies: (call, { keyspace, key }, { store }) =>
      store.copies(call.caller, { keyspace, key }, call.options, call),
    history: async ({ responseSize, footprint }, { keyspace, key, minutes }, context) => {
      const { admission, changes, principal } = context;
      const history = await withReadMeter(admission, { caller: principal, footprint }, () =>
        changes.history(principal, { keyspace, key, minutes }),
      );
      for (const { version } of history.versions)
        responseSize?.add(Buffer.byteLength(version.value ?? ''));
      return history;
    },
    conflicts: (call, { keyspace, prefix, first, after }, { store }, info) =>
      store.scan(call, {
        kind: 'conflicts',
        keyspace,
        prefix: orUndefined(prefix),
        first: orUndefined(first),
        after: orUndefined(after),
        omitValues: !selectsValues(info),
      }),
    node: async (call, { id }, context, info): Promise<Awaited<ResolversTypes['Node']> | null> => {
      const ref = parseId(id);
      switch (ref.type) {
        case 'Entry': {
          authorizeKeyspace(context.principal, ref.keyspace);
          const { keyspace, key } = ref;
          const omitValues = !selectsValues(info);
          const reading = context.reads.load({ keyspace, key, omitValues, call });
          const result = await reading.catch(nullWhenNoKeyspace);
          // `Entry` has no `session` field, so record the token for the response here.
          recordSession(result, call.options.session, context);
          return result?.entry ?? null;
        }
        case 'Keyspace':
          authorizeKeyspace(context.principal, ref.name);
          return (await context.store.keyspace(context.principal, ref.name)) ?? null;
        case 'Tenant':
          // Never reveal whether another tenant exists.
          return context.principal.role !== 'USER' &&
            ref.name === tenantNameOf(context.principal.tenant)
            ? context.tenants.getOwnTenant(context.principal)
            : null;
      }
    },
    keyspace: async (_root, { name }, { store, principal }) =>
      (await store.keyspace(principal, name)) ?? null,
    keyspaces: async (_root, _args, { store, principal }) =>
      (await store.keyspaces(principal, { mayBeStale: true })).filter(({ name }) =>
        canAccessKeyspace(principal, name),
      ),
    cluster: (_root, _args, { store }) => store.cluster(),
    ...topologyQueries,
    ...indexQueries,
    ...schemaQueries,
    ...transactionQueries,
    tenants: (_root, _args, { tenants }) => tenants.list(),
    tenant: (_root, _args, { tenants, principal }) => tenants.getOwnTenant(principal),
    caller: (_root, _args, { principal }) => principal,
    auditLog,
    checkAccess,
  },
  Node: {
    __resolveType: (value) =>
      'cell' in value ? 'Entry' : 'storageName' in value ? 'Keyspace' : 'Tenant',
  },
};

function nullWhenNoKeyspace(error: unknown): null {
  if (error instanceof StoreError && error.code === 'KEYSPACE_NOT_FOUND') return null;
  throw error;
}
