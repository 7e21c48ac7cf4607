import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Clock } from '../../../base/runtime/clock.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import { Turns } from '../../../base/runtime/turns.ts';
import { appPathOf, pathOf } from '../api-paths.ts';
import type { SocketLimits } from '../gateway-deps.ts';
import { startInterval } from '../interval.ts';
import { canOpenSocket, type OriginRule } from '../origins.ts';
import { closeReasons } from './close-codes.ts';
import { acceptSocket } from './connection.ts';
import { createEngineServer, type SocketDeps } from './engine-server.ts';
import type { Connection } from './operation.ts';
import { chooseSubprotocol } from './subprotocols.ts';

interface Deps extends SocketDeps {
  readonly limits: SocketLimits;
  readonly isAllowed: OriginRule;
}

export interface SocketServer {
  attach(server: Server): void;
  /**
   * Closes each socket with 1012 once its queries and mutations have finished, so that clients reconnect elsewhere.
   * Resolves when all sockets are closed.
   */
  drain(): Promise<void>;
  forceClose(): void;
}

const messagesPerTick = 512;
const heartbeatMs = 30_000;
const drainGraceMs = 1_000;
/** Legacy clients disconnect after 30 s without a keep-alive. The margin allows for delays on a busy gateway. */
const keepAliveMs = 12_000;

export function createSocketServer(deps: Deps): SocketServer {
  const { services, limits, isAllowed } = deps;
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: limits.bodyBytes,
    perMessageDeflate: false, // prevents decompression bombs
    handleProtocols: (offered) => chooseSubprotocol(offered)?.name ?? false,
  });
  const engineServer = createEngineServer(deps);
  const turns = new Turns<WebSocket>(services.clock, messagesPerTick);
  // A browser does not show a page why its WebSocket was refused.
  const refusals = new FailureLog(services);
  let isDraining = false;

  function onUpgrade(this: Server, request: IncomingMessage, stream: Duplex, head: Buffer): void {
    const { graphqlEndpoint: mainPath } = deps.yoga;
    const isOwnPath = [mainPath, appPathOf(mainPath)].includes(pathOf(request.url));
    if (!isOwnPath && this.listenerCount('upgrade') > 1) return;
    stream.on('error', () => stream.destroy());
    if (!isOwnPath) return rejectUpgrade(stream, '404 Not Found');
    if (!canOpenSocket(request, isAllowed)) {
      const reason = `origin ${request.headers.origin?.slice(0, 200)} is not in cors.origins`;
      refusals.failed({ reason }, 'refused a WebSocket');
      return rejectUpgrade(stream, '403 Forbidden');
    }
    if (isDraining || sockets.clients.size >= limits.socketsMax) {
      return rejectUpgrade(stream, '503 Service Unavailable');
    }
    sockets.handleUpgrade(request, stream, head, (socket) => {
      const subprotocol = chooseSubprotocol(new Set([socket.protocol]));
      const upgrade = { request, stream, subprotocol, server: engineServer, turns, deps };
      connections.set(socket, acceptSocket(socket, upgrade));
    });
  }
  const stops = [
    startInterval(heartbeatMs, services.clock, createHeartbeat(sockets)),
    startInterval(keepAliveMs, services.clock, () => sockets.clients.forEach(sendKeepAlive)),
  ];

  return {
    attach: (server) => void server.off('upgrade', onUpgrade).on('upgrade', onUpgrade),
    async drain() {
      isDraining = true;
      stops.forEach((stop) => stop());
      await Promise.all([...sockets.clients].map((socket) => drainSocket(socket, services.clock)));
    },
    forceClose: () => sockets.clients.forEach((socket) => socket.terminate()),
  };
}

/** Closes a socket after its in-flight operations, and terminates it if the close handshake stalls. */
async function drainSocket(socket: WebSocket, clock: Clock): Promise<void> {
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  const inFlight = connections.get(socket)?.inFlight ?? new Set();
  // Wait until the end of the tick, by which time finished results have been sent.
  while (inFlight.size > 0 && socket.readyState === socket.OPEN) {
    await Promise.race([closed, Promise.allSettled(inFlight)]);
    await new Promise<void>((resolve) => clock.endOfTick(resolve));
  }
  socket.close(closeReasons.serviceRestart.code, closeReasons.serviceRestart.reason);
  const cancelTerminate = clock.after(drainGraceMs, () => socket.terminate());
  await closed;
  cancelTerminate();
}

const connections = new WeakMap<WebSocket, Connection>();

function rejectUpgrade(stream: Duplex, status: string): void {
  stream.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
}

/** Returns a task that pings every socket and terminates those that missed the previous ping. */
function createHeartbeat(sockets: WebSocketServer): () => void {
  const awaitingPong = new WeakSet<WebSocket>();
  return () => {
    for (const socket of sockets.clients) {
      if (awaitingPong.has(socket)) {
        socket.terminate();
        continue;
      }
      awaitingPong.add(socket);
      socket.once('pong', () => awaitingPong.delete(socket));
      socket.ping();
    }
  };
}

/** Sends the subprotocol's keep-alive message, if it has one. Browser scripts cannot observe pings. */
function sendKeepAlive(socket: WebSocket): void {
  const { principal, subprotocol } = connections.get(socket) ?? {};
  if (principal && subprotocol?.keepAlive && socket.readyState === socket.OPEN)
    socket.send(JSON.stringify(subprotocol.keepAlive));
}
