import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { GRAPHQL_TRANSPORT_WS_PROTOCOL } from 'graphql-ws';
import type { RawData, WebSocket } from 'ws';
import type { Turns } from '../../../base/runtime/turns.ts';
import { extensionsOf } from '../../graphql/mask-errors.ts';
import type { Reservation } from '../../../security/quotas/gateway-budget.ts';
import { trackIncomingBytes } from './incoming-bytes.ts';
import { startInitTimeout } from './init-timeout.ts';
import { closeReasons } from './close-codes.ts';
import type { EngineServer, SocketDeps } from './engine-server.ts';
import { ensureQueryField, type Connection } from './operation.ts';
import { createPayloadSplicer } from './payload-splicer.ts';
import { translateIncoming, translateOutgoing, type Subprotocol } from './subprotocols.ts';

const closeGraceMs = 1_000;
/** A client that sends a message while more than this is waiting to be written to it is disconnected. */
const maxUnsentBytes = 16 * 1_048_576;
/** A message is not charged until it has its turn, so a large one does not wait. Few of those arrive at once. */
const maxWaitingChars = 4_096;

interface UpgradeContext {
  readonly request: IncomingMessage;
  readonly stream: Duplex;
  readonly subprotocol: Subprotocol | undefined;
  readonly server: EngineServer;
  /** Shared by all sockets. */
  readonly turns: Turns<WebSocket>;
  readonly deps: SocketDeps;
}

/** Connects a newly opened socket to the graphql-ws server. */
export function acceptSocket(socket: WebSocket, upgrade: UpgradeContext): Connection {
  const { stream, subprotocol, server, turns, deps } = upgrade;
  const { log, metrics } = deps.services;
  const connection = createConnection(socket, upgrade);
  const { splicer } = connection;
  trackIncomingBytes(socket, stream, { connection, engine: deps.engine });
  metrics.sockets.inc();
  socket.on('error', (error) => log.debug({ err: error }, 'socket error'));
  const onClosed = server.opened(
    {
      protocol: subprotocol ? GRAPHQL_TRANSPORT_WS_PROTOCOL : socket.protocol,
      async send(text) {
        const messages = subprotocol ? translateOutgoing(text, subprotocol) : [text];
        const reserve = () => deps.engine.reserveIncoming(connection.principal);
        await Promise.all(
          messages.map((message) => sendText(socket, splicer.unwrap(message), reserve)),
        );
      },
      close: (code, reason) => socket.close(code, reason),
      onMessage: (handle) => forwardMessages(socket, { handle, connection, turns, log }),
    },
    connection,
  );
  socket.once('close', (code, reason) => {
    metrics.sockets.dec();
    connection.cancelInitTimeout();
    onClosed(code, String(reason)).catch((error: unknown) =>
      log.error({ err: error }, 'socket cleanup failed'),
    );
  });
  return connection;
}

function createConnection(socket: WebSocket, upgrade: UpgradeContext): Connection {
  const { request, subprotocol, deps } = upgrade;
  return {
    request,
    splicer: createPayloadSplicer(),
    subprotocol,
    principal: undefined,
    message: '',
    close({ code, reason }, error) {
      const errorMessage =
        error &&
        subprotocol?.connectionError?.({ message: error.message, extensions: extensionsOf(error) });
      if (errorMessage && socket.readyState === socket.OPEN)
        socket.send(JSON.stringify(errorMessage));
      socket.close(code, reason);
      deps.services.clock.after(closeGraceMs, () => socket.terminate());
    },
    cancelInitTimeout: startInitTimeout(deps.services.clock, () =>
      socket.close(closeReasons.initTimeout.code, closeReasons.initTimeout.reason),
    ),
    // The socket may have closed during authentication.
    onClosed: (task) =>
      socket.readyState === socket.CLOSED ? task() : void socket.once('close', task),
    isClosed: () => socket.readyState !== socket.OPEN,
    inFlight: new Set(),
    pendingIds: new Set(),
  };
}

interface Listener {
  readonly handle: (text: string) => Promise<void>;
  readonly connection: Connection;
  readonly turns: Turns<WebSocket>;
  readonly log: SocketDeps['services']['log'];
}

/** Translates each client message to graphql-transport-ws and passes it to `handle`. */
function forwardMessages(socket: WebSocket, { handle, connection, turns, log }: Listener): void {
  const { subprotocol } = connection;
  /** Set during authentication if the client does not wait for `connection_ack`. */
  let authenticating: Promise<void> | undefined;

  const processMessage = async (text: string): Promise<void> => {
    // `onSubscribe` reads this synchronously, before `handle` returns.
    connection.message = text;
    const message = subprotocol ? translateIncoming(text, subprotocol) : text;
    if (message === 'close') {
      socket.close(closeReasons.done.code, closeReasons.done.reason);
      return;
    }
    const handling = handle(ensureQueryField(message));
    if (subprotocol?.sendsBeforeAck !== true || connection.principal) return handling;
    // Apply backpressure until authentication finishes. Messages already read wait on `authenticating`.
    socket.pause();
    authenticating = handling.finally(() => {
      authenticating = undefined;
      socket.resume();
    });
    return authenticating;
  };

  const processInOrder = (text: string): Promise<void> =>
    authenticating?.then(() => processMessage(text)) ?? processMessage(text);

  let waiting = 0;
  const processInTurn = (text: string): Promise<void> => {
    const turn = waiting > 0 || text.length <= maxWaitingChars ? turns.take(socket) : undefined;
    if (!turn) return processInOrder(text);
    waiting += 1;
    socket.pause();
    return turn.then(() => {
      waiting -= 1;
      if (waiting === 0 && !authenticating) socket.resume();
      return socket.readyState === socket.CLOSED ? undefined : processInOrder(text);
    });
  };

  socket.on('message', (data: RawData) => {
    if (socket.bufferedAmount > maxUnsentBytes) return socket.terminate();
    processInTurn(decodeMessage(data)).catch((error: unknown) => {
      log.debug({ err: error }, 'invalid socket message');
      socket.close(closeReasons.badMessage.code, closeReasons.badMessage.reason);
    });
  });
}

function decodeMessage(data: RawData): string {
  return (Array.isArray(data) ? Buffer.concat(data) : Buffer.from(data as Buffer)).toString();
}

async function sendText(
  socket: WebSocket,
  text: string,
  reserve: () => Reservation,
): Promise<void> {
  if (socket.readyState !== socket.OPEN) return;
  const sending = new Promise<void>((resolve) => socket.send(text, () => resolve()));
  // An operation's own charge ends before its result is sent, so a client that stops reading must pay for the buffer.
  const unsent = socket.bufferedAmount > 0 ? reserve() : undefined;
  unsent?.force(Math.ceil(text.length / 2));
  // Backpressure: a subscription's next event stays in its bounded queue until this one is written.
  await sending;
  unsent?.release();
}
