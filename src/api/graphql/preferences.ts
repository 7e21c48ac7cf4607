import { levels, type LevelName } from '../../data/metadata/levels.ts';
import { badInput } from '../../base/errors.ts';
import { parseExtension } from './derived/extension.ts';
import type { Preferences } from './request-context.ts';

/** These names are used both as HTTP headers and as `connection_init` parameters. */
export const consistencyHeader = 'quorate-consistency';
export const sessionHeader = 'quorate-session';
/** A response header with the version of the tenant's schema, if the document was checked against that. */
export const schemaVersionHeader = 'quorate-schema-version';

/**
 * Parses `quorate-consistency` (`QUORUM`, or `read=ONE, write=ALL`), `quorate-session`, `Cache-Control` and the
 * trace context.
 *
 * `extensions.session` overrides the session header, because a WebSocket sends headers only once and a token can exceed
 * a proxy's header limit. An empty token starts a session.
 */
export function parsePreferences(
  header: (name: string) => string | undefined,
  extensions: unknown,
): Preferences {
  const {
    session: given,
    noCache,
    plan,
    quorate,
  } = (extensions ?? {}) as Readonly<Record<string, unknown>>;
  // Older gateways refuse a list, which a client sends if `quorate` must not be ignored.
  const session: unknown = quorate && Array.isArray(given) && given.length === 1 ? given[0] : given;
  const preferences = {
    ...parseLevels(header(consistencyHeader)),
    ...parseTraceContext(header, extensions),
    ...(header('cache-control')?.includes('no-cache') && { isNoCache: true, bypassesCache: true }),
    ...(noCache === true && { isNoCache: true, refusesStale: true }),
    ...(plan === true && { showsPlan: true }),
    ...(quorate !== undefined && { quorate: parseExtension(quorate) }),
  };
  if (session === undefined) return { ...preferences, ...parseSession(header(sessionHeader)) };
  if (typeof session !== 'string')
    throw badInput('Extension "session" must be a string.', 'extensions.session');
  return { ...preferences, ...parseSession(session), sessionIn: 'extensions' };
}

function parseSession(token: string | undefined): Pick<Preferences, 'session' | 'startsSession'> {
  return token === '' ? { startsSession: true } : { session: token };
}

/** Reads the W3C trace context. `extensions` overrides headers, so WebSocket clients can set it per operation. */
function parseTraceContext(
  header: (name: string) => string | undefined,
  extensions: unknown,
): Pick<Preferences, 'trace'> {
  const fromExtensions = (extensions ?? {}) as {
    readonly traceparent?: unknown;
    readonly tracestate?: unknown;
  };
  const traceparent = fromExtensions.traceparent ?? header('traceparent');
  if (typeof traceparent !== 'string') return {};
  const tracestate =
    fromExtensions.traceparent === undefined ? header('tracestate') : fromExtensions.tracestate;
  return { trace: { traceparent, ...(typeof tracestate === 'string' && { tracestate }) } };
}

function parseLevels(text: string | undefined): { read?: LevelName; write?: LevelName } {
  if (text === undefined || text.trim() === '') return {};
  const parts = text.split(',').map((part) => part.split('=').map((side) => side.trim()));
  const [only] = parts;
  if (parts.length === 1 && only?.length === 1) {
    const level = parseLevel(only[0], text);
    return { read: level, write: level };
  }
  const result: { read?: LevelName; write?: LevelName } = {};
  for (const [side, name] of parts) {
    if (side !== 'read' && side !== 'write') throw invalidHeaderError(text);
    result[side] = parseLevel(name, text);
  }
  return result;
}

function parseLevel(name: string | undefined, text: string): LevelName {
  if (name !== undefined && Object.hasOwn(levels, name)) return name as LevelName;
  throw invalidHeaderError(text);
}

function invalidHeaderError(text: string): Error {
  const names = Object.keys(levels).join(', ');
  const message = `Header "${consistencyHeader}" must be a level (${names}) or "read=<level>, write=<level>".`;
  return badInput(message, consistencyHeader, { value: text.slice(0, 100) });
}
