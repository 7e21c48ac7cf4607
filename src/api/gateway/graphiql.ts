import { createHash } from 'node:crypto';
import type { Api } from '../graphql/engine.ts';
import { defaultTabs, modelTabsScript } from './graphiql-tabs.ts';

/** Serves the GraphiQL page or one of its assets. Returns undefined for other requests. */
export type Graphiql = (request: Request, api: Api) => Promise<GraphiqlFile> | undefined;

interface GraphiqlFile {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: string | Buffer<ArrayBuffer>;
}

interface Asset {
  readonly body: Buffer<ArrayBuffer>;
  readonly type: string;
}

type Paths = Readonly<Record<Api, () => string>>;

interface Pages {
  readonly html: Readonly<Record<Api, string>>;
  readonly assets: ReadonlyMap<string, Asset>;
}

/** Assets are served at the endpoint's own path, which is the only one that an application must route to Quorate. */
const assetPrefix = '?asset=';
const javascript = 'text/javascript; charset=utf-8';

/**
 * Splits Yoga's GraphiQL bundle into content-hashed assets that browsers can cache; inlined, it would be 9 MB of HTML
 * per load. The assets are built on first use, not at startup.
 */
export function createGraphiql(mode: 'dev' | 'serve', paths: Paths): Graphiql {
  let pages: Promise<Pages> | undefined;
  const getPages = (): Promise<Pages> => (pages ??= buildPages(mode, paths));
  return ({ method, url, headers }, api) => {
    if (method !== 'GET') return undefined;
    const [, name] = url.split(assetPrefix, 2);
    if (name !== undefined) return getPages().then(({ assets }) => assetFile(assets.get(name)));
    if (!headers.get('accept')?.includes('text/html')) return undefined;
    const htmlHeaders = { ...pageHeaders, 'content-type': 'text/html; charset=utf-8' };
    return getPages().then(({ html }) => ({ status: 200, headers: htmlHeaders, body: html[api] }));
  };
}

function assetFile(asset: Asset | undefined): GraphiqlFile {
  if (!asset) return { status: 404, headers: {}, body: 'Not found\n' };
  const headers = {
    'content-type': asset.type,
    'cache-control': 'public, max-age=31536000, immutable',
  };
  return { status: 200, headers, body: asset.body };
}

const pageHeaders = {
  'cache-control': 'no-cache',
  'cross-origin-opener-policy': 'same-origin',
  // The editor needs inline styles and data: URLs. Everything else is same-origin.
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "worker-src 'self'",
    "connect-src 'self'",
    "style-src 'self' 'unsafe-inline'",
    "img-src 'self' data:",
    "font-src 'self' data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; '),
};

async function buildPages(mode: 'dev' | 'serve', paths: Paths): Promise<Pages> {
  const bundle = await import('@graphql-yoga/render-graphiql/graphiql');
  const assets = new Map<string, Asset>();
  const addAsset = (
    name: string,
    extension: string,
    { text, type }: { text: string; type: string },
  ): string => {
    const body = Buffer.from(text);
    const hash = createHash('sha256').update(body).digest('hex').slice(0, 16);
    const file = `${name}-${hash}.${extension}`;
    assets.set(file, { body, type });
    return assetPrefix + file;
  };
  const addScript = (name: string, text: string): string =>
    addAsset(name, 'js', { text, type: javascript });
  const style = addAsset('style', 'css', {
    text: bundle.css + customCss,
    type: 'text/css; charset=utf-8',
  });
  const icon = addAsset('icon', 'svg', { text: logo, type: 'image/svg+xml' });
  const library = addScript('graphiql', bundle.js);
  const workers = {
    editorWorkerService: addScript('editor-worker', bundle.editorWorkerService),
    json: addScript('json-worker', bundle.jsonWorker),
    graphql: addScript('graphql-worker', bundle.graphqlWorker),
  };
  const htmlOf = (api: Api): string => {
    const endpoint = paths[api]();
    const start = addScript('start', startScript(workers, mode, { api, endpoint }));
    const scripts = [endpoint + library, endpoint + start];
    return pageHtml({ style: endpoint + style, icon: endpoint + icon, scripts });
  };
  return { html: { main: htmlOf('main'), app: htmlOf('app') }, assets };
}

/** The script copies `authorization` from the headers tab into the WebSocket connection parameters. */
function startScript(
  workers: Readonly<Record<string, string>>,
  mode: 'dev' | 'serve',
  { api, endpoint }: { readonly api: Api; readonly endpoint: string },
): string {
  const options = {
    endpoint,
    subscriptionsEndpoint: endpoint,
    subscriptionsProtocol: 'WS',
    title: 'Quorate',
    logo,
    ...(mode === 'serve' && { headers: '{ "authorization": "Bearer <api key>" }\n' }),
  };
  return `'use strict';
const options = ${JSON.stringify(options)};
const workers = ${JSON.stringify(workers)};
self.MonacoEnvironment = { globalAPI: false, getWorkerUrl: (_module, label) => options.endpoint + (workers[label] ?? workers.editorWorkerService) };
let authorization;
const plainFetch = globalThis.fetch;
globalThis.fetch = (input, init) => {
  authorization = new Headers(init?.headers).get('authorization') ?? undefined;
  return plainFetch(input, init);
};
const render = (tabOptions) =>
  YogaGraphiQL.renderYogaGraphiQL(document.getElementById('root'), {
    ...options,
    ...tabOptions,
    connectionParams: () => (authorization === undefined ? {} : { authorization }),
  });
${api === 'app' ? modelTabsScript : `render(${JSON.stringify({ defaultTabs })});`}
`;
}

interface PageUrls {
  readonly style: string;
  readonly icon: string;
  readonly scripts: readonly string[];
}

function pageHtml({ style, icon, scripts }: PageUrls): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Quorate</title>
<link rel="icon" href="${icon}">
<link rel="stylesheet" href="${style}">
</head>
<body class="no-focus-outline">
<noscript>GraphiQL requires JavaScript. You can also POST queries to this URL.</noscript>
<div id="root"></div>
${scripts.map((path) => `<script src="${path}" defer></script>`).join('\n')}
</body>
</html>
`;
}

/**
 * Fills the window and disables the tab drag animation, which stalls on load and makes a clicked tab jump away instead
 * of opening.
 */
const customCss = `
html, body, #root { height: 100%; margin: 0; }
body { overflow: hidden; }
.graphiql-container .graphiql-tab { transform: none !important; }
`;

/** Three replicas, two of which form a quorum. */
const logo =
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" width="32" height="32">' +
  '<circle cx="16" cy="9" r="6" fill="#3758f9"/><circle cx="8" cy="22" r="6" fill="#3758f9"/>' +
  '<circle cx="24" cy="22" r="5" fill="none" stroke="#3758f9" stroke-width="2"/></svg>';
