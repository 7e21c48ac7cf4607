import { parseKeepingText } from '../../../src/base/json/source.ts';

/**
 * The name that marks user data. Every console operation aliases fields of type JSON to `json` and names variables of
 * that type `$json`, or gives them a name that ends in `Json`.
 */
const rawJsonField = 'json';

/**
 * Parses a response but leaves user data as raw JSON text. `JSON.parse` would round 9007199254740993 and drop duplicate
 * members.
 */
export function parseResponse(text: string): unknown {
  return parseKeepingText(text, rawJsonField, (json) => json);
}

/** Serializes a request body, inserting variables of type JSON verbatim. */
export function serializeRequest(
  query: string,
  variables: Readonly<Record<string, unknown>>,
): string {
  const defined = Object.entries(variables).filter(([, value]) => value !== undefined);
  const fields = defined.map(([name, value]) => {
    const isRaw = name === rawJsonField || name.endsWith('Json');
    const text = isRaw ? rawText(value) : JSON.stringify(value);
    return `${JSON.stringify(name)}:${text}`;
  });
  return `{"query":${JSON.stringify(query)},"variables":{${fields.join(',')}}}`;
}

function rawText(value: unknown): string {
  return Array.isArray(value) ? `[${value.map(rawText).join(',')}]` : String(value);
}

interface SocketMessage {
  readonly id?: string;
  readonly type: string;
  readonly payload: { readonly query: string; readonly variables: Record<string, unknown> };
}

/** Rewrites a graphql-ws message so that a subscription's variables of type JSON are inserted verbatim. */
export function serializeMessage(text: string): string {
  const { id, type, payload } = JSON.parse(text) as SocketMessage;
  if (type !== 'subscribe') return text;
  const request = serializeRequest(payload.query, payload.variables);
  return `{"id":${JSON.stringify(id)},"type":"subscribe","payload":${request}}`;
}
