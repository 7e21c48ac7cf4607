import type { FieldMergeFunction, FieldPolicy, Reference } from '@apollo/client';
import { relayStylePagination } from '@apollo/client/utilities';

/**
 * A field policy that caches the pages of a range as one list, which `fetchMore({ variables: { after } })` extends.
 * Queries must select `edges { cursor node }`.
 *
 * @example
 * const policies = { ...typePolicies, Query: { fields: { range: pagedRanges } } };
 */
export const pagedRanges: FieldPolicy = relayStylePagination([
  'keyspace',
  'prefix',
  'from',
  'to',
  'consistency',
  'replicas',
]);

interface Connection {
  readonly edges?: readonly { readonly node?: Partial<Reference> }[];
}

const findPages = relayStylePagination([
  'keyspace',
  'index',
  'equal',
  'prefix',
  'keyPrefix',
  'from',
  'to',
  'consistency',
  'replicas',
]) as FieldPolicy;

/** Drops an entry from the earlier pages if its indexed values have changed and a new page returns it again. */
const mergeFindPages: FieldMergeFunction<Connection | null> = (existing, incoming, options) => {
  const returned = new Set(incoming?.edges?.map(({ node }) => node?.__ref));
  const edges = existing?.edges?.filter(({ node }) => !node?.__ref || !returned.has(node.__ref));
  const merge = findPages.merge as FieldMergeFunction<Connection | null>;
  return merge(existing && edges ? { ...existing, edges } : existing, incoming, options);
};

/** Like `pagedRanges`, for `Query.find`. Queries must also select each node's `id`, so that it is listed once. */
export const pagedFinds: FieldPolicy = { ...findPages, merge: mergeFindPages };
