import { indexMutations } from './indexes.ts';
import {
  linearizable,
  orUndefined,
  rangeArguments,
  toExpectation,
  writeOptions,
} from './arguments.ts';
import { toEdit } from './document-changes.ts';
import { toKeyspaceChanges, toKeyspaceSettings } from './keyspaces.ts';
import { startsSession } from '../consistency-options.ts';
import type { Resolvers } from '../resolver-types.generated.ts';
import { checkSupplied } from '../supplied-variables.ts';
import { tenantMutations } from './tenants.ts';
import { topologyMutations } from './topology.ts';
import { transactionMutations } from './transactions.ts';
import { selectsValues } from '../documents/selected-fields.ts';
import { withOnlyTimeout } from '../../../data/service/call.ts';

/** Reads inside a mutation bypass the `ReadLoader`, whose cache could predate an earlier write. */
export const mutationResolvers: Pick<Resolvers, 'Mutation'> = {
  Mutation: {
    put: (call, args, context, info) =>
      context.store.write(call, {
        kind: 'put',
        keyspace: args.keyspace,
        key: args.key,
        value: args.value.text,
        ...writeOptions(args),
        startsSession: startsSession(call, context, info),
      }),
    update: (call, args, context, info) =>
      context.store.write(call, {
        kind: 'update',
        keyspace: args.keyspace,
        key: args.key,
        changes: args.changes.map(toEdit),
        ...writeOptions(args),
        startsSession: startsSession(call, context, info),
      }),
    increment: (call, args, context, info) =>
      context.store.write(call, {
        kind: 'update',
        keyspace: args.keyspace,
        key: args.key,
        changes: [{ kind: 'increment', path: args.path, value: String(args.by) }],
        ...writeOptions(args),
        startsSession: startsSession(call, context, info),
      }),
    delete: (call, args, context, info) =>
      context.store.write(call, {
        kind: 'delete',
        keyspace: args.keyspace,
        key: args.key,
        ...writeOptions(args),
        startsSession: startsSession(call, context, info),
      }),
    compareAndSet: (call, args, { store }) =>
      store.write(linearizable(call), {
        kind: 'compareAndSet',
        keyspace: args.keyspace,
        key: args.key,
        expect: toExpectation(args.expect),
        value: args.value?.text,
        ttlSeconds: orUndefined(args.ttlSeconds),
        keepExpiry: orUndefined(args.keepExpiry),
        keepChildren: orUndefined(args.keepChildren),
        allowOrphans: orUndefined(args.allowOrphans),
        idempotencyKey: orUndefined(args.idempotencyKey),
      }),
    ...transactionMutations,
    putMany: (call, { keyspace, items, allowOrphans }, context, info) => {
      const writes = items.map((item) => ({
        key: item.key,
        value: item.value.text,
        context: orUndefined(item.context),
        overwrite: orUndefined(item.overwrite),
        ttlSeconds: orUndefined(item.ttlSeconds),
        keepExpiry: orUndefined(item.keepExpiry),
        idempotencyKey: orUndefined(item.idempotencyKey),
      }));
      return context.store.write(call, {
        kind: 'putMany',
        keyspace,
        items: writes,
        allowOrphans: orUndefined(allowOrphans),
        startsSession: startsSession(call, context, info),
      });
    },
    deleteMany: (call, { keyspace, keys }, { store }) =>
      store.write(call, { kind: 'deleteMany', keyspace, keys }),
    deleteRange: async (call, args, { store, principal, marker }, info) => {
      // One document may offer both a prefix and bounds, which cannot be combined.
      const hasBound = typeof (args.from ?? args.to) === 'string';
      const needed = hasBound ? ['from', 'to'] : ['prefix', 'from', 'to'];
      if (typeof args.prefix !== 'string')
        checkSupplied(info, needed, 'pass null for no bound. Nothing was deleted');
      // A later page continues a deletion that has started.
      if (!args.after) await marker?.before(principal, 'deleteRange');
      const result = await store.write(call, { kind: 'deleteRange', ...rangeArguments(args) });
      return { ...result, endCursor: result.endCursor ?? null };
    },
    get: (call, { keyspace, key }, { store }, info) =>
      store.read(call, { kind: 'get', keyspace, key, omitValues: !selectsValues(info) }),
    range: (call, args, { store }, info) =>
      store.scan(call, {
        kind: 'range',
        ...rangeArguments(args),
        omitValues: !selectsValues(info),
      }),
    ...indexMutations,
    createKeyspace: (_root, { input }, { store, principal }) =>
      store.createKeyspace(principal, input.name, toKeyspaceSettings(input)),
    updateKeyspace: async (_root, { name, input }, { store, principal, topology, rules }) => {
      const { replicationFactor: factor, regions, ...otherChanges } = input;
      const copies = { replicationFactor: orUndefined(factor), regions: orUndefined(regions) };
      const changes = toKeyspaceChanges(otherChanges);
      const update = () => store.updateKeyspace(principal, name, changes);
      if ((copies.regions ?? copies.replicationFactor) === undefined) return update();
      // The copies change in a separate step that cannot be undone here, so the version and rules are checked first.
      const updated = changes.expectedVersion === undefined ? undefined : await update();
      if (!updated && changes.rules) await rules.validate(principal, name, changes.rules);
      await topology.setCopies(principal.tenant, name, { ...changes, ...copies });
      return updated ?? update();
    },
    dropKeyspace: async (_root, { name }, { store, principal, marker }) => {
      await marker?.before(principal, 'dropKeyspace');
      return store.dropKeyspace(principal, name);
    },
    resolveWrite: (call, { keyspace, key, writeId }, { store }) =>
      store.resolve(withOnlyTimeout(call), { kind: 'resolveWrite', keyspace, key, writeId }),
    awaitReplication: (call, { keyspace, key, writeId, consistency: level }, { store }) =>
      store.resolve(withOnlyTimeout(call), {
        kind: 'awaitReplication',
        keyspace,
        key,
        writeId,
        level,
      }),
    ...tenantMutations,
    ...topologyMutations,
  },
};
