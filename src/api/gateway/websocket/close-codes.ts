import { CloseCode } from 'graphql-ws';

export interface CloseReason {
  readonly code: number;
  readonly reason: string;
}

/**
 * Close codes for both subprotocols. Codes below 4000 are standard WebSocket codes; the others come from
 * graphql-transport-ws. The graphql-ws library sends that protocol's remaining codes.
 */
export const closeReasons = {
  done: { code: 1000, reason: 'Normal closure' },
  /** The gateway is shutting down; the client should reconnect to another one. */
  serviceRestart: { code: 1012, reason: 'Service restart' },
  /** The credential could not be checked, or the gateway is overloaded. The client can retry. */
  tryAgainLater: { code: 1013, reason: 'Try again later' },
  badMessage: { code: CloseCode.BadRequest, reason: 'Invalid message received' },
  initTimeout: {
    code: CloseCode.ConnectionInitialisationTimeout,
    reason: 'Connection initialisation timeout',
  },
  /** The credential is invalid. The client should not retry. */
  forbidden: { code: CloseCode.Forbidden, reason: 'Forbidden' },
} as const satisfies Record<string, CloseReason>;
