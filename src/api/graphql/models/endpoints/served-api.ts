import type { GraphQLSchema } from 'graphql';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { appBaseOf } from './app-base.ts';
import { withPrefixes } from '../../../compiler/prefixes.ts';
import { withAliases } from '../../../../data/models/aliases.ts';

/** `main` is served at `/graphql` and has every built-in field. `app` is served at `/app/graphql`. */
export type Api = 'main' | 'app';

/** The two halves of a tenant's schema at one endpoint. They have no name in common. */
export interface ServedApi {
  readonly base: GraphQLSchema;
  readonly compiled: CompiledSchema;
}

const appBases = memoize((base: GraphQLSchema) =>
  memoize((compiled: CompiledSchema) => appBaseOf(base, compiled)),
);

/** Resolves the names that the gateway and a tenant both want: in favor of the gateway for `main`, else of the tenant. */
export function servedApi(api: Api, base: GraphQLSchema, stored: CompiledSchema): ServedApi {
  const compiled = withAliases(stored);
  return api === 'app'
    ? { base: appBases(base)(compiled), compiled }
    : { base, compiled: withPrefixes(compiled) };
}
