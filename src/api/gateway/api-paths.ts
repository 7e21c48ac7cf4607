import type { Api } from '../graphql/models/endpoints/served-api.ts';

/** Returns the path of the application's endpoint: `/app/graphql` beside `/graphql`, or `/v1/app/gql` beside `/v1/gql`. */
export function appPathOf(mainPath: string): string {
  const last = mainPath.lastIndexOf('/');
  return `${mainPath.slice(0, last)}/app${mainPath.slice(last)}`;
}

/** Yoga serves every path that ends in its own, so paths below the application's must not reach the main API. */
export function apiAt(path: string, mainPath: string): Api {
  return `${path}/`.startsWith(`${appPathOf(mainPath)}/`) ? 'app' : 'main';
}

/** Accepts the target of a Node.js request, or the absolute URL of a Fetch request. */
export function pathOf(url = '/'): string {
  const start = url.startsWith('/') ? 0 : url.indexOf('/', url.indexOf('//') + 2);
  const end = url.indexOf('?');
  return url.slice(start, end < 0 ? undefined : end);
}
