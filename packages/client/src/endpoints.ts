import type { ApolloLink } from '@apollo/client';
import { rootFieldNodes } from './links/operation.ts';

/** `main` is `/graphql`. `app` is `/app/graphql`, which serves only models and extensions. */
export type Api = 'main' | 'app';

/** The part of an operation's context that sends it to one of the two endpoints. */
export interface ApiContext {
  readonly quorateApi?: Api;
}

const appPath = /\/app(\/graphql\/?(?:\?|$))/;

export function apiOf(url: string): Api {
  return appPath.test(url) ? 'app' : 'main';
}

/** Returns the address of an endpoint of the same gateway. An address with another path stays as it is. */
export function urlOf(api: Api, url: string): string {
  if (api === apiOf(url)) return url;
  return api === 'main' ? url.replace(appPath, '$1') : url.replace(/\/graphql\/?(\?|$)/, '/app$&');
}

/** The fields for keys and values, each with an argument that no model's field of that name has. */
const keyFields =
  /^((get|getMany|range|find|changes|put|update|increment|delete|compareAndSet) keyspace|keyspace name|snapshot keys|transact (writes|checks))$/;

/** Returns whether an operation works with keys and values, as the hooks and `transaction` do. */
export function usesKeys(operation: ApolloLink.Operation): boolean {
  // These reread an entry by `node`, which could also be a model's field.
  if (operation.operationName?.startsWith('QuorateHidden')) return true;
  return rootFieldNodes(operation).some((field) =>
    field.arguments?.some(({ name }) => keyFields.test(`${field.name.value} ${name.value}`)),
  );
}
