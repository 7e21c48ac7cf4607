import { getOperationAST, OperationTypeNode, type DocumentNode } from 'graphql';
import type { Plugin } from 'graphql-yoga';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';

/**
 * Lets the queries of a WebSocket bypass Yoga's response cache, and returns any other plugin as it is. The cache computes
 * its key in `onParams`, which runs only for HTTP, and fails a query without one. Mutations still clear it.
 */
export function exceptForSocketQueries(given: object): object {
  const plugin = given as Plugin;
  // A plugin has no name, but this string survives bundling.
  if (!String(plugin.onParams).includes('servedFromResponseCache')) return plugin;
  const bypassed = (cache: Plugin): Plugin => ({
    ...cache,
    onExecute: (payload) => (isSocketQuery(payload.args) ? undefined : cache.onExecute?.(payload)),
  });
  const onPluginInit: Plugin['onPluginInit'] = (init) =>
    plugin.onPluginInit?.({ ...init, addPlugin: (cache) => init.addPlugin(bypassed(cache)) });
  return { ...plugin, onPluginInit };
}

function isSocketQuery(args: {
  document: unknown;
  operationName?: unknown;
  contextValue: unknown;
}): boolean {
  const operation = getOperationAST(args.document as DocumentNode, args.operationName as string);
  const { transport } = requestContextOf(args.contextValue as HostContext);
  return transport === 'websocket' && operation?.operation === OperationTypeNode.QUERY;
}
