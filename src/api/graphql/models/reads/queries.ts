import { hasStalenessField, indexArguments } from '../../../../data/models/index-arguments.ts';
import type { Model, ModelIndex } from '../../../../data/models/model.ts';
import { indexFields, rootFields } from '../../../../data/models/names.ts';
import { everything, type Filter, type Query } from '../../../../data/queries/query.ts';
import type { PageArguments } from '../../../../data/service/indexes/index-api.ts';
import type { Call, RangeResult } from '../../../../data/service/store.ts';
import type { RequestContext } from '../../request-context.ts';
import { indexQuery } from '../queries/index-query.ts';
import { plainRunnerOf } from '../queries/operation-runner.ts';
import { readOwnRecords } from '../../../query-runner/readable.ts';
import { decodeAhead, toRecord } from '../../../query-runner/record.ts';
import type { RootField } from '../root-field.ts';
import type { Filtered, Lookup } from '../typed-api.ts';
import {
  pageArguments,
  readConnection,
  requestParser,
  toConnection,
  type Models,
} from './connection.ts';
import { argumentOf, toConditions, type Arguments } from './index-conditions.ts';
import { indexApiName } from '../../../../data/models/aliases.ts';
import { badInput } from '../../../../base/errors.ts';
import { readIndexPages } from '../../../query-runner/index-pages.ts';
import { onlyPageOf } from '../../../query-runner/reads.ts';

/** Relations continue from the session of their parent's result, so a causal read sees what the parent depends on. */
export function queryFields(model: Model, models: Models): RootField[] {
  const finds = model.indexes.map((index) => findField(model, index, models));
  return [getField(model), listField(model, models), ...finds];
}

function getField(model: Model): RootField {
  const { name: keyspace, shape } = model;
  return {
    name: rootFields(model).get,
    kind: 'get',
    model: keyspace,
    async run(call, args, { reads, clock }) {
      const key = args['id'] as string;
      const { entry, receipt, session } = await reads.load({ keyspace, key, call });
      const decoding = decodeAhead(shape, [{ entry }], { clock, call });
      if (decoding) await decoding;
      return { record: toRecord(shape, entry, { call, session }), receipt, session };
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
    async run(call, args, { store }) {
      // GraphQL cannot require an argument that has an alias.
      const missing = fields.find((field) => (argumentOf(field, args) ?? null) === null);
      if (missing) throw badInput(`Argument "${missing.name}" needs a value.`, missing.name);
      const query = { ...toConditions(fields, args), first: 1 };
      const request = { kind: 'find', keyspace, index: index.name, ...query } as const;
      let page = await store.scan(call, request);
      // A page can end early among deleted records, which must not count as "not found".
      while (page.edges.length === 0 && page.hasNextPage && page.endCursor !== undefined)
        page = await store.scan(call, { ...request, after: page.endCursor });
      const { edges, receipt, session } = page;
      const record = edges[0] ? toRecord(shape, edges[0].entry, { call, session }) : null;
      return { record, receipt, session };
    },
    present: ({ record }: { record: unknown }) => record,
  };
}

function listField(model: Model, models: Models): RootField {
  const { name: keyspace } = model;
  const prefixOf = (args: Arguments) => (args['prefix'] ?? undefined) as string | undefined;
  return {
    name: rootFields(model).list,
    kind: 'range',
    model: keyspace,
    run: connectionResolver({ model, indexed: [] }, models, {
      readPage(call, args, context) {
        const { store } = context;
        const [prefix, page] = [prefixOf(args), pageArguments(args)];
        const readRange = () => store.scan(call, { kind: 'range', keyspace, prefix, ...page });
        if (call.caller.role !== 'USER' || prefix) return readRange();
        const all = { model: keyspace, filter: everything, order: [] };
        const readPage = async (bounds: PageArguments) =>
          (await plainRunnerOf(context, models).pages([all], bounds, call))[0];
        return readOwnRecords(model, page, { store, call, readPage }).then(
          (found) => found ?? readRange(),
        );
      },
      queryOf(args) {
        const value = prefixOf(args);
        const filter: Filter = value ? { kind: 'startsWith', path: ['id'], value } : everything;
        return { model: keyspace, filter, order: [] };
      },
    }),
  };
}

function findField(model: Model, index: ModelIndex, models: Models): RootField {
  const { name: keyspace } = model;
  const indexed = indexArguments(model, index);
  return {
    name: indexFields(model, indexApiName(index)).find,
    kind: 'find',
    hasStalenessField: hasStalenessField(model, index),
    model: keyspace,
    run: connectionResolver({ model, indexed }, models, {
      async readPage(call, args, { store, clock, admission: { timeouts } }) {
        const query = {
          ...toConditions(indexed, args),
          ...pageArguments(args),
          ignoresSiblings: true,
        };
        return onlyPageOf(
          await readIndexPages({ store, clock, timeouts }, call, {
            model,
            index,
            queries: [query],
          }),
        );
      },
      queryOf: (args) => indexQuery(model, index, toConditions(indexed, args)),
    }),
  };
}

/** The records that a field selects with its own arguments, as a plain page and as a query. */
interface Listing {
  readonly readPage: (call: Call, args: Arguments, context: RequestContext) => Promise<RangeResult>;
  readonly queryOf: (args: Arguments) => Query;
}

function connectionResolver(
  filtered: Filtered,
  models: Models,
  { readPage, queryOf }: Listing,
): RootField['run'] {
  const { model } = filtered;
  const parse = requestParser(filtered, models);
  return async (call, args, context, info) => {
    const request = parse(args, context, info);
    if (!request) {
      const page = await readPage(call, args, context);
      const { edges, receipt, session } = page;
      const decoding = decodeAhead(model.shape, edges, { clock: context.clock, call });
      if (decoding) await decoding;
      return toConnection(model.shape, { page, receipt }, { call, session });
    }
    const readPlain = async () => {
      const page = await readPage(call, args, context);
      return { values: [page], sessions: [page.session] };
    };
    const read = { context, info, models, call, readPlain };
    return readConnection(model, queryOf(args), request, read);
  };
}
