import type { GraphQLSchema } from 'graphql';
import { createSchema } from 'graphql-yoga';
import { auditResolvers } from './audit.ts';
import { readBuiltInTypeDefs } from '../compiler/built-in-names.ts';
import { entryResolvers } from './resolvers/entries.ts';
import { createExtendedSchema } from './extensions/extended-schema.ts';
import type { LoadedExtensions } from './extensions/extensions.ts';
import { acceptHostContext } from './extensions/host-context.ts';
import { guardFields } from './guard.ts';
import { catalogQuery } from './models/endpoints/catalog-query.ts';
import { pushMutations } from './models/push/push-resolver.ts';
import { indexResolvers } from './resolvers/indexes.ts';
import { keyspaceResolvers } from './resolvers/keyspaces.ts';
import { mutationResolvers } from './resolvers/mutations.ts';
import { queryResolvers } from './resolvers/queries.ts';
import type { RequestContext } from './request-context.ts';
import type { Resolvers } from './resolver-types.generated.ts';
import {
  CausalContextScalar,
  CursorScalar,
  DateTimeScalar,
  JsonScalar,
  SessionTokenScalar,
} from '../compiler/scalars.ts';
import { subscriptionResolvers } from './resolvers/subscriptions.ts';
import { tenantResolvers } from './resolvers/tenants.ts';
import { topologyResolvers } from './resolvers/topology.ts';

const resolvers: Resolvers = {
  JSON: JsonScalar,
  CausalContext: CausalContextScalar,
  SessionToken: SessionTokenScalar,
  Cursor: CursorScalar,
  DateTime: DateTimeScalar,
  ...queryResolvers,
  ...mutationResolvers,
  ...subscriptionResolvers,
  ...entryResolvers,
  ...keyspaceResolvers,
  ...indexResolvers,
  ...tenantResolvers,
  ...topologyResolvers,
  ...auditResolvers,
};

/**
 * Builds the schema from `schema.graphql` and the operator's extensions, with resolvers and authorization. Throws a
 * message for the operator if the extensions are invalid.
 */
export function createExecutableSchema({
  extensions,
}: { readonly extensions?: LoadedExtensions | undefined } = {}): GraphQLSchema {
  const typeDefs = readBuiltInTypeDefs();
  const Query = { ...resolvers.Query, ...catalogQuery(() => schema) };
  const Mutation = { ...resolvers.Mutation, ...pushMutations(() => schema) };
  const definition = { typeDefs, resolvers: { ...resolvers, Query, Mutation } };
  const schema: GraphQLSchema = extensions
    ? acceptHostContext(guardFields(createExtendedSchema(definition, extensions)))
    : guardFields(createSchema<RequestContext>(definition));
  return schema;
}
