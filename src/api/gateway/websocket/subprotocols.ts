import {
  DEPRECATED_GRAPHQL_WS_PROTOCOL,
  GRAPHQL_TRANSPORT_WS_PROTOCOL,
  MessageType,
} from 'graphql-ws';

export interface Message {
  readonly id?: string;
  readonly type: string;
  readonly payload?: unknown;
}

/** A mapping between a subprotocol and graphql-transport-ws, which the gateway uses internally. */
export interface Subprotocol {
  readonly name: string;
  /** Maps client message types to graphql-transport-ws types. Undefined if no translation is needed. */
  readonly incomingTypes: ReadonlyMap<unknown, MessageType | 'close'> | undefined;
  /** Translates outgoing messages by type. Unlisted types are sent unchanged. */
  readonly outgoingTranslators:
    | ReadonlyMap<string, (message: Message) => readonly Message[]>
    | undefined;
  /** Whether clients send operations without waiting for `connection_ack`. */
  readonly sendsBeforeAck: boolean;
  /** Periodic keep-alive message. Undefined if clients send their own pings. */
  readonly keepAlive: Message | undefined;
  /** Builds the error message that is sent before a rejected connection closes. */
  readonly connectionError: ((error: object) => Message) | undefined;
}

const transportWs: Subprotocol = {
  name: GRAPHQL_TRANSPORT_WS_PROTOCOL,
  incomingTypes: undefined,
  outgoingTranslators: undefined,
  sendsBeforeAck: false,
  keepAlive: undefined,
  connectionError: undefined,
};

/**
 * The legacy `graphql-ws` subprotocol, used by subscriptions-transport-ws, GraphQL Playground and older Apollo clients.
 * Despite the name, the graphql-ws library does not implement it.
 *
 * Operation errors are sent in a `data` message, as the original server does, because clients treat `error` as a broken
 * connection.
 *
 * Source: https://github.com/apollographql/subscriptions-transport-ws/blob/master/PROTOCOL.md
 */
const legacyWs: Subprotocol = {
  name: DEPRECATED_GRAPHQL_WS_PROTOCOL,
  incomingTypes: new Map<unknown, MessageType | 'close'>([
    ['connection_init', MessageType.ConnectionInit],
    ['start', MessageType.Subscribe],
    ['stop', MessageType.Complete],
    ['connection_terminate', 'close'],
  ]),
  outgoingTranslators: new Map([
    [MessageType.Next, (message) => [{ ...message, type: 'data' }]],
    [
      MessageType.Error,
      ({ id = '', payload: errors }) => [
        { id, type: 'data', payload: { errors } },
        { id, type: 'complete' },
      ],
    ],
  ]),
  sendsBeforeAck: true,
  keepAlive: { type: 'ka' },
  connectionError: (payload) => ({ type: 'connection_error', payload }),
};

/** In order of preference. */
const subprotocols: readonly Subprotocol[] = [transportWs, legacyWs];

export function chooseSubprotocol(offered: ReadonlySet<string>): Subprotocol | undefined {
  return subprotocols.find(({ name }) => offered.has(name));
}

/**
 * Translates a client message to graphql-transport-ws. Returns `close` for a termination request, and throws for an
 * unknown message type.
 */
export function translateIncoming(text: string, { incomingTypes }: Subprotocol): string {
  if (incomingTypes === undefined) return text;
  const message = JSON.parse(text) as Message | null;
  const type = incomingTypes.get(message?.type);
  if (type === undefined) throw new Error('unknown message type for this subprotocol');
  return type === 'close' ? type : JSON.stringify({ ...message, type });
}

export function translateOutgoing(
  text: string,
  { outgoingTranslators }: Subprotocol,
): readonly string[] {
  if (outgoingTranslators === undefined) return [text];
  const message = JSON.parse(text) as Message;
  const translate = outgoingTranslators.get(message.type);
  return translate ? translate(message).map((translated) => JSON.stringify(translated)) : [text];
}
