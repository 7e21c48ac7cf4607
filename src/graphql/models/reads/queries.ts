import { hasStalenessField, indexArguments } from '../../../models/index-arguments.ts';
import type { Model, ModelIndex } from '../../../models/model.ts';
import { indexFields, rootFields } from '../../../models/names.ts';
import { toRecord } from '../record.ts';
import type { RootField } from '../root-field.ts';
import type { Lookup } from '../typed-api.ts';
import { pageArguments, toConnection } from './connection.ts';
import { toConditions } from './index-conditions.ts';

/** Relations continue from the session of their parent's result, so a causal read sees what the parent depends on. */
export function queryFields(model: Model): RootField[] {
  return [getField(model), listField(model), ...model.indexes.map((one) => findField(model, one))];
}

function getField(model: Model): RootField {
  const { name: keyspace, shape } = model;
  return {
    name: rootFields(model).get,
    kind: 'get',
    model: keyspace,
    async run(consistency, args, { reads }) {
      const key = args['id'] as string;
      const { entry, receipt, session } = await reads.load({ keyspace, key, consistency });
      return { record: toRecord(shape, entry, { ...consistency, session }), receipt, session };
    },
    present: ({ record }: { record: unknown }) => record,
  };
}

export function lookupField({ name, model, index }: Lookup): RootField {
  const { name: keyspace, shape } = model;
  const fields = indexArguments(model, index).map((field) => ({ ...field, isRange: false }));
  return {
    name,
    kind: 'find',
    hasStalenessField: hasStalenessField(model, index),
    model: keyspace,
    async run(options, args, { store, principal }) {
      const request = { keyspace, index: index.name, ...toConditions(fields, args), first: 1 };
      let page = await store.find(principal, request, options);
      // A page can end early among deleted records, which must not count as "not found".
      while (page.edges.length === 0 && page.hasNextPage && page.endCursor !== undefined)
        page = await store.find(principal, { ...request, after: page.endCursor }, options);
      const { edges, receipt, session } = page;
      const record = edges[0] ? toRecord(shape, edges[0].entry, { ...options, session }) : null;
      return { record, receipt, session };
    },
    present: ({ record }: { record: unknown }) => record,
  };
}

function listField(model: Model): RootField {
  const { name: keyspace, shape } = model;
  return {
    name: rootFields(model).list,
    kind: 'range',
    model: keyspace,
    async run(options, args, { store, principal }) {
      const prefix = (args['prefix'] ?? undefined) as string | undefined;
      const request = { keyspace, prefix, ...pageArguments(args) };
      const page = await store.range(principal, request, options);
      return toConnection(shape, page, { ...options, session: page.session });
    },
  };
}

function findField(model: Model, index: ModelIndex): RootField {
  const { name: keyspace, shape } = model;
  const fields = indexArguments(model, index);
  return {
    name: indexFields(model, index.name).find,
    kind: 'find',
    hasStalenessField: hasStalenessField(model, index),
    model: keyspace,
    async run(options, args, { store, principal }) {
      const conditions = toConditions(fields, args);
      const request = { keyspace, index: index.name, ...conditions, ...pageArguments(args) };
      const page = await store.find(principal, request, options);
      return toConnection(shape, page, { ...options, session: page.session });
    },
  };
}
