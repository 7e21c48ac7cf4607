import { createHash, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import { listen } from './listen.ts';

export interface MetricsEndpointOptions {
  readonly metrics: Metrics;
  /** The metrics of all workers; resolves to undefined if they could not be gathered in time. */
  readonly metricsText?: (() => Promise<string | undefined>) | undefined;
  /** The bearer token that scrapers must send. Default: no authentication. */
  readonly metricsToken?: string | undefined;
}

const plainText = { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' };

export async function serveMetrics(
  { metrics, metricsText, metricsToken }: MetricsEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (metricsToken !== undefined && !hasToken(request, metricsToken)) {
    response.writeHead(401, { ...plainText, 'www-authenticate': 'Bearer' });
    response.end('Send "Authorization: Bearer <metrics.token>".\n');
    return;
  }
  const text = await (metricsText ? metricsText() : metrics.registry.metrics());
  // The counters of this worker alone would look like a reset, so the scrape fails instead.
  if (text === undefined) {
    response.writeHead(503, plainText).end('Worker metrics are unavailable.\n');
    return;
  }
  response.writeHead(200, { ...plainText, 'content-type': metrics.registry.contentType }).end(text);
}

export async function startMetricsServer(
  options: MetricsEndpointOptions & { readonly log: Log },
  { port, host }: { readonly port: number; readonly host: string },
): Promise<{ close(): Promise<void> }> {
  const server = createServer({ requestTimeout: 10_000 }, (request, response) => {
    if (request.url?.split('?')[0] !== '/metrics') {
      response.writeHead(404, plainText).end('Not found\n');
      return;
    }
    serveMetrics(options, request, response).catch((error: unknown) => {
      options.log.error({ err: error }, 'cannot collect metrics');
      response.writeHead(500, plainText).end();
    });
  });
  await listen(server, port, host, 'metrics.port');
  return {
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function hasToken({ headers }: IncomingMessage, token: string): boolean {
  const presented = /^Bearer (\S+)$/i.exec(headers.authorization ?? '')?.[1] ?? '';
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(presented), digest(token));
}
