import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { StoreError } from '../../../base/errors.ts';
import type { Engine } from '../../graphql/engine.ts';
import type { Reservation } from '../../../security/quotas/gateway-budget.ts';
import { closeReasons } from './close-codes.ts';
import type { Connection } from './operation.ts';

/** Header and mask size of a client's ping or pong frame. */
const controlFrameOverheadBytes = 6;

/**
 * Charges partially received messages to the gateway's memory budget, and closes the socket if the budget is exceeded.
 * The `ws` library limits only each socket separately (`maxPayload`).
 */
export function trackIncomingBytes(
  socket: WebSocket,
  stream: Duplex,
  { connection, engine }: { connection: Connection; engine: Pick<Engine, 'reserveIncoming'> },
): void {
  let reservation: Reservation | undefined;
  let isOverBudget = false;
  const grow = (chunk: Buffer): void => {
    if (isOverBudget) {
      socket.pause();
      return;
    }
    reservation ??= engine.reserveIncoming(connection.principal);
    try {
      reservation.grow(chunk.length);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      isOverBudget = true;
      connection.close(closeReasons.tryAgainLater);
      socket.pause();
    }
  };
  const release = (): void => {
    reservation?.release();
    reservation = undefined;
  };
  const shrink = (data: Buffer): void =>
    reservation?.shrink(data.length + controlFrameOverheadBytes);
  // Run before the `ws` parser, so that a message's last chunk is counted before it is released.
  stream.prependListener('data', grow);
  socket.on('message', release); // the operation accounts for the bytes from here on
  socket.on('ping', shrink).on('pong', shrink);
  socket.once('close', release);
}
