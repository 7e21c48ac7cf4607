import type { Plugin } from 'graphql-yoga';
import { appPathOf, pathOf } from '../api-paths.ts';
import { corsHeaders, optionsHeaders } from '../cors.ts';
import { securityHeadersFor } from '../gateway-response.ts';
import { createGraphiql } from '../graphiql.ts';
import type { YogaDeps } from './deps.ts';

/** Serves GraphiQL and preflights, and adds CORS and security headers. Other paths are left to other plugins. */
export function useBrowserSupport(deps: YogaDeps, mainPath: () => string): Plugin {
  const { isAllowed, mode, httpsOnly = false } = deps;
  const paths = { main: mainPath, app: () => appPathOf(mainPath()) };
  const graphiql = createGraphiql(mode, paths);
  const securityHeaders = securityHeadersFor({ httpsOnly });
  const apiOf = ({ url }: Request) => {
    const path = pathOf(url);
    return (['main', 'app'] as const).find((api) =>
      [paths[api](), `${paths[api]()}/`].includes(path),
    );
  };
  return {
    onRequest(payload) {
      const { request, fetchAPI } = payload;
      const api = request.method !== 'POST' && apiOf(request);
      if (!api) return undefined;
      if (request.method === 'OPTIONS') {
        const origin = request.headers.get('origin');
        const headers = optionsHeaders(origin !== null && isAllowed(origin));
        payload.endResponse(new fetchAPI.Response(null, { status: 204, headers }));
        return undefined;
      }
      return graphiql(request, api)?.then(({ body, ...init }) =>
        payload.endResponse(new fetchAPI.Response(body, init)),
      );
    },
    onResponse({ request, response: { headers } }) {
      if (!apiOf(request)) return;
      const origin = request.headers.get('origin');
      const cors = origin === null ? [] : Object.entries(corsHeaders(origin, isAllowed));
      for (const [name, value] of [...securityHeaders, ...cors]) {
        if (name === 'vary') headers.append(name, value);
        else if (!headers.has(name)) headers.set(name, value);
      }
    },
  };
}
