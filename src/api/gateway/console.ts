import { readFile, readdir, stat } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

/** Serves the static files of the web console, which is an ordinary client of `/graphql`. */
export interface ConsoleServer {
  /** Serves the page or one of its assets. Returns false if the request is for neither. */
  serve(path: string, request: IncomingMessage, response: ServerResponse): Promise<boolean>;
}

interface BuiltFile {
  readonly body: Buffer;
  readonly gzipped: Buffer | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

/** This relative path is the same in the published package and in a source checkout. */
const defaultDirectory = fileURLToPath(new URL('../../../dist/console/', import.meta.url));

/**
 * Serves the output of `console/build.js`. Files are loaded on first use and reloaded when `index.html` changes, so the
 * console can be rebuilt while the gateway runs.
 */
export function createConsoleServer(directory: string = defaultDirectory): ConsoleServer {
  let cache = { builtMs: 0, files: Promise.resolve<ReadonlyMap<string, BuiltFile>>(new Map()) };
  const getFiles = async (): Promise<ReadonlyMap<string, BuiltFile>> => {
    const page = await stat(join(directory, 'index.html')).catch(() => undefined);
    const builtMs = page?.mtimeMs ?? cache.builtMs;
    if (builtMs !== cache.builtMs) cache = { builtMs, files: readFiles(directory) };
    return cache.files;
  };
  return {
    async serve(path, request, response) {
      const isPage = path === '/console' || path === '/console/';
      if (request.method !== 'GET' || !(isPage || path.startsWith('/console/'))) return false;
      const files = await getFiles();
      const file = files.get(isPage ? 'index.html' : path.slice('/console/'.length));
      if (file) sendFile(file, request, response);
      else if (isPage) response.writeHead(503, plainText).end(notBuiltMessage);
      return file !== undefined || isPage;
    },
  };
}

const plainText = { 'content-type': 'text/plain; charset=utf-8' };
const notBuiltMessage =
  'The console has not been built. Run "npm run build:console" in the Quorate directory, then reload this page.\n';

function sendFile(file: BuiltFile, request: IncomingMessage, response: ServerResponse): void {
  const useGzip = file.gzipped !== undefined && /\bgzip\b/.test(header(request, 'accept-encoding'));
  const body = useGzip ? file.gzipped : file.body;
  response
    .writeHead(200, {
      ...file.headers,
      vary: 'accept-encoding',
      ...(useGzip && { 'content-encoding': 'gzip' }),
      'content-length': body.length,
    })
    .end(body);
}

function header({ headers }: IncomingMessage, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : '';
}

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

/** Fonts are already compressed. */
const compressibleExtensions = new Set(['.html', '.js', '.css', '.svg']);

const pageHeaders = {
  'cache-control': 'no-cache',
  'cross-origin-opener-policy': 'same-origin',
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "font-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
};

/** Asset names contain a content hash, so browsers can cache them indefinitely. */
const assetHeaders = { 'cache-control': 'public, max-age=31536000, immutable' };

async function readFiles(directory: string): Promise<ReadonlyMap<string, BuiltFile>> {
  const names = await readdir(directory).catch(() => []);
  const servedNames = names.filter((name) => contentTypes[extname(name)] !== undefined);
  const files = servedNames.map(async (name): Promise<[string, BuiltFile]> => {
    const body = await readFile(join(directory, name));
    const type = contentTypes[extname(name)] ?? '';
    const isPage = name === 'index.html';
    const headers = { 'content-type': type, ...(isPage ? pageHeaders : assetHeaders) };
    const gzipped = compressibleExtensions.has(extname(name))
      ? await promisify(gzip)(body)
      : undefined;
    return [name, { body, gzipped, headers }];
  });
  return new Map(await Promise.all(files));
}
