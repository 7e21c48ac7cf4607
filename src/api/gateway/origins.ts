import type { IncomingMessage } from 'node:http';

/** Returns true if pages from an origin, such as `https://app.example`, may use the gateway. */
export type OriginRule = (origin: string) => boolean;

/** `*` allows every origin. `isLocalAllowed` allows localhost on any port. */
export function createOriginRule(
  origins: readonly string[],
  { isLocalAllowed }: { readonly isLocalAllowed: boolean },
): OriginRule {
  return (origin) =>
    origins.includes('*') || origins.includes(origin) || (isLocalAllowed && isLocal(origin));
}

const localHostnames = /^(localhost|.+\.localhost|127\.0\.0\.1|\[::1\])$/;

function isLocal(origin: string): boolean {
  return URL.canParse(origin) && localHostnames.test(new URL(origin).hostname);
}

/**
 * Checks the `Origin` of a WebSocket upgrade. Non-browser clients send none and are allowed.
 *
 * CORS does not apply to WebSockets, so without this check any page could use a gateway that accepts anonymous
 * requests, as `dev` does.
 */
export function canOpenSocket({ headers }: IncomingMessage, isAllowed: OriginRule): boolean {
  const { origin, host } = headers;
  if (origin === undefined || isAllowed(origin)) return true;
  return URL.canParse(origin) && new URL(origin).host === host;
}
