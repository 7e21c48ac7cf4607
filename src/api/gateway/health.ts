import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Log } from '../../base/runtime/log.ts';
import { serveMetrics, type MetricsEndpointOptions } from './metrics-endpoint.ts';

/** The fields of `/readyz` besides `ready`. The path may be public, so they name no host. */
export interface ReadinessDetails {
  readonly reason?: string;
  /** The regions in which no majority of the replicas is reachable. */
  readonly unreachableRegions?: readonly string[];
}

interface Deps extends MetricsEndpointOptions {
  /** Whether a majority of the replicas is reachable. */
  readonly ready: () => boolean | Promise<boolean>;
  readonly readinessDetails?: (() => ReadinessDetails) | undefined;
  readonly isDraining: () => boolean;
  readonly hasMetricsPort?: boolean | undefined;
  readonly log: Log;
}

/**
 * Creates the handler for `/healthz`, `/readyz` and `/metrics`. It returns false for other paths.
 *
 * Responses omit error details, because these paths may be public and errors contain host names.
 */
export function createHealthHandler(deps: Deps) {
  const { ready, isDraining, log } = deps;

  async function isReady(): Promise<boolean> {
    if (isDraining()) return false;
    try {
      return await ready();
    } catch (error) {
      log.warn({ err: error }, 'readiness check failed');
      return false;
    }
  }

  return async (
    path: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<boolean> => {
    switch (path) {
      case '/healthz':
        sendJson(response, 200, { alive: true });
        return true;
      case '/readyz': {
        const isOk = await isReady();
        sendJson(response, isOk ? 200 : 503, { ready: isOk, ...deps.readinessDetails?.() });
        return true;
      }
      case '/metrics':
        if (deps.hasMetricsPort) return false;
        await serveMetrics(deps, request, response);
        return true;
      default:
        return false;
    }
  };
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, {
    'content-type': 'application/json; charset=utf-8',
    'cache-control': 'no-store',
  });
  response.end(JSON.stringify(body));
}
