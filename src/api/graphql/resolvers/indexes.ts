import type { FindArguments } from '../../../data/service/indexes/index-api.ts';
import { RawJson } from '../../../base/json/raw.ts';
import type {
  MutationResolvers,
  QueryFindArgs,
  QueryResolvers,
  Resolvers,
} from '../resolver-types.generated.ts';
import { orUndefined, rangeArguments } from './arguments.ts';
import { selectsValues } from '../documents/selected-fields.ts';

export const indexResolvers: Pick<Resolvers, 'Index'> = {
  Index: {
    unique: ({ unique }) => unique === true,
    caseInsensitiveFields: ({ caseInsensitiveFields = [] }) => caseInsensitiveFields,
    accentInsensitiveFields: ({ accentInsensitiveFields = [] }) => accentInsensitiveFields,
    wordFields: ({ wordFields = [] }) => wordFields,
    decimalFields: ({ decimalFields = [] }) => decimalFields,
    defaults: ({ defaults = [] }) => {
      const items = defaults.map(
        ({ field, value, replacesNull }) =>
          `{"field":${JSON.stringify(field)},"value":${value},"replacesNull":${String(replacesNull)}}`,
      );
      return new RawJson(`[${items.join()}]`);
    },
    state: ({ isReady, failure }) => {
      if (failure) return 'FAILED';
      return isReady ? 'READY' : 'BUILDING';
    },
    failure: ({ failure }) => failure ?? null,
    progress: ({ keyspace, name }, _args, { store, principal }) =>
      store.indexProgress(principal, { keyspace, index: name }),
    skipped: ({ keyspace, name }, _args, { store, principal }) =>
      store.skippedCounts(principal, { keyspace, index: name }),
  },
};

export const indexQueries: Pick<QueryResolvers, 'find' | 'skippedKeys' | 'verifyIndex'> = {
  find: (call, args, { store }, info) =>
    store.scan(call, { kind: 'find', ...findArguments(args), omitValues: !selectsValues(info) }),
  skippedKeys: async (_root, { keyspace, index, reason, first, after }, { store, principal }) => {
    const page = await store.skippedKeys(principal, {
      keyspace,
      index,
      reason: orUndefined(reason),
      first: orUndefined(first),
      after: orUndefined(after),
    });
    return { ...page, endCursor: page.endCursor ?? null };
  },
  verifyIndex: async (_root, { keyspace, index, after }, { store, principal }) => {
    const args = { keyspace, index, after: orUndefined(after) };
    const result = await store.verifyIndex(principal, args);
    return { ...result, endCursor: result.endCursor ?? null };
  },
};

export const indexMutations: Pick<
  MutationResolvers,
  'find' | 'createIndex' | 'repairClaims' | 'dropIndex'
> = {
  find: (call, args, { store }, info) =>
    store.scan(call, { kind: 'find', ...findArguments(args), omitValues: !selectsValues(info) }),
  createIndex: async (_root, { keyspace, input }, { store, principal }) => {
    const { name, fields, unique } = input;
    const definition = { name, fields, ...(unique === true && { unique }) };
    return { ...(await store.createIndex(principal, keyspace, definition)), keyspace };
  },
  repairClaims: async (_root, { keyspace, index, after }, { store, principal }) => {
    const args = { keyspace, index, after: orUndefined(after), repairClaims: true };
    const result = await store.verifyIndex(principal, args);
    return { ...result, endCursor: result.endCursor ?? null };
  },
  dropIndex: (_root, { keyspace, name }, { store, principal }) =>
    store.dropIndex(principal, { keyspace, index: name }),
};

function findArguments({
  index,
  equal,
  from,
  to,
  keyPrefix,
  ...page
}: QueryFindArgs): FindArguments {
  return {
    ...rangeArguments(page),
    index,
    equal: equalTexts(equal),
    from: from?.text,
    to: to?.text,
    keyPrefix: orUndefined(keyPrefix),
  };
}

/** GraphQL passes a null element as null, not as JSON text. */
export function equalTexts(
  values: readonly (RawJson | null | undefined)[] | null | undefined,
): readonly string[] | undefined {
  return values?.map((value) => value?.text ?? 'null');
}
