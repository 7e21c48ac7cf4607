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
import type { Resolvers } from '../resolver-types.generated.ts';
import { checkSupplied } from '../supplied-variables.ts';
import { tenantMutations } from './tenants.ts';
import { topologyMutations } from './topology.ts';
import { transactionMutations } from './transactions.ts';

/** Reads inside a mutation bypass the `ReadLoader`, whose cache could predate an earlier write. */
export const mutationResolvers: Pick<Resolvers, 'Mutation'> = {
  Mutation: {
    put: (consistency, args, { store, principal }) => {
      const { keyspace, key, value } = args;
      return store.put(
        principal,
        { keyspace, key, value: value.text, ...writeOptions(args) },
        consistency,
      );
    },
    update: (consistency, args, { store, principal }) => {
      const { keyspace, key } = args;
      const changes = args.changes.map(toEdit);
      return store.update(
        principal,
        { keyspace, key, changes, ...writeOptions(args) },
        consistency,
      );
    },
    increment: (consistency, args, { store, principal }) => {
      const { keyspace, key, path, by } = args;
      const changes = [{ kind: 'increment', path, value: String(by) }] as const;
      return store.update(
        principal,
        { keyspace, key, changes, ...writeOptions(args) },
        consistency,
      );
    },
    delete: (consistency, args, { store, principal }) => {
      const { keyspace, key } = args;
      return store.delete(principal, { keyspace, key, ...writeOptions(args) }, consistency);
    },
    compareAndSet: (consistency, args, { store, principal }) => {
      const request = {
        keyspace: args.keyspace,
        key: args.key,
        expect: toExpectation(args.expect),
        value: args.value?.text,
        ttlSeconds: orUndefined(args.ttlSeconds),
        keepExpiry: orUndefined(args.keepExpiry),
        keepChildren: orUndefined(args.keepChildren),
        idempotencyKey: orUndefined(args.idempotencyKey),
      };
      return store.compareAndSet(principal, request, linearizable(consistency));
    },
    ...transactionMutations,
    putMany: (consistency, { keyspace, items }, { store, principal }) => {
      const writes = items.map((item) => ({
        key: item.key,
        value: item.value.text,
        context: orUndefined(item.context),
        overwrite: orUndefined(item.overwrite),
        ttlSeconds: orUndefined(item.ttlSeconds),
        keepExpiry: orUndefined(item.keepExpiry),
        idempotencyKey: orUndefined(item.idempotencyKey),
      }));
      return store.putMany(principal, { keyspace, items: writes }, consistency);
    },
    deleteMany: (consistency, { keyspace, keys }, { store, principal }) =>
      store.deleteMany(principal, { keyspace, keys }, consistency),
    deleteRange: async (consistency, args, { store, principal, marker }, info) => {
      // One document may offer both a prefix and bounds, which cannot be combined.
      const hasBound = typeof (args.from ?? args.to) === 'string';
      const needed = hasBound ? ['from', 'to'] : ['prefix', 'from', 'to'];
      if (typeof args.prefix !== 'string')
        checkSupplied(info, needed, 'pass null for no bound. Nothing was deleted');
      // A later page continues a deletion that has started.
      if (!args.after) await marker?.before(principal, 'deleteRange');
      const result = await store.deleteRange(principal, rangeArguments(args), consistency);
      return { ...result, endCursor: result.endCursor ?? null };
    },
    get: (consistency, { keyspace, key }, { store, principal }) =>
      store.get(principal, { keyspace, key }, consistency),
    range: (consistency, args, { store, principal }) =>
      store.range(principal, rangeArguments(args), consistency),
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
    resolveWrite: ({ timeoutMs, waitedMs }, { keyspace, key, writeId }, { store, principal }) =>
      store.resolveWrite(principal, { keyspace, key, writeId }, { timeoutMs, waitedMs }),
    awaitReplication: ({ timeoutMs, waitedMs }, args, { store, principal }) => {
      const { keyspace, key, writeId, consistency: level } = args;
      return store.awaitReplication(
        principal,
        { keyspace, key, writeId, level },
        { timeoutMs, waitedMs },
      );
    },
    ...tenantMutations,
    ...topologyMutations,
  },
};
