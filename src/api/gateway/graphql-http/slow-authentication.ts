import { parse } from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import { operationTimeoutMs } from '../../graphql/documents/operation-timeout.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { minRemainingMs, type TimeoutRules } from '../../../data/service/request/request-plan.ts';
import type { Principal } from '../../../security/tenancy/principal.ts';
import type { IncomingRequest } from './incoming-request.ts';
import { parseRequestBody } from './operation-request.ts';

/** Node buffers this much of every request unasked, so reading it gives an unknown caller no more memory. */
const maxEarlyBodyBytes = 16_384;
const maxEarlyTokens = 1_000;

export interface Authenticated {
  readonly principal: Principal;
  /** Set if reading the body has started. Its bytes are not reserved. */
  readonly earlyBody?: Promise<string> | undefined;
}

interface Deps {
  readonly clock: Clock;
  readonly timeouts: TimeoutRules;
  readonly maxBodyBytes: number;
}

/**
 * Waits for authentication until the request's timeout, and then throws QUORUM_UNAVAILABLE. The lookup continues, and
 * fills the cache for a retry.
 *
 * The timeout is in the body, which is normally read after authentication. If that is slow, a small body is read early.
 * A request with any other body gets the default timeout.
 */
export async function awaitAuthentication(
  authenticating: Promise<Principal>,
  { incoming, arrivedMs }: { readonly incoming: IncomingRequest; readonly arrivedMs: number },
  { clock, timeouts, maxBodyBytes }: Deps,
): Promise<Authenticated> {
  const prompt = await withDeadline(clock, authenticating, clock.monotonicMs() + minRemainingMs);
  if (prompt) return { principal: prompt };
  const maxBytes = Math.min(maxBodyBytes, maxEarlyBodyBytes);
  const isSmall = Number(incoming.header('content-length')) <= maxBytes;
  const earlyBody = isSmall ? incoming.readBody(maxBytes, { grow: () => undefined }) : undefined;
  const reading = earlyBody?.then((body) => timeoutOf(body, timeouts)).catch(() => undefined);
  const reads = reading && Promise.race([reading, authenticating.then(() => undefined)]);
  const timeoutMs = reads && (await withDeadline(clock, reads, arrivedMs + timeouts.requestMs));
  const deadlineMs = arrivedMs + (timeoutMs ?? timeouts.requestMs);
  const principal = await withDeadline(clock, authenticating, deadlineMs);
  if (principal) return { principal, earlyBody };
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    'Cannot verify the credential: the tenant directory or the identity provider did not respond before the timeout. Retry shortly.',
  );
}

/** Throws if the body is not one operation with a document. */
function timeoutOf(body: string, timeouts: TimeoutRules): number {
  const { query, operationName, variables } = parseRequestBody(body);
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- an application may force an older graphql, which ignores the new name
  const document = parse(String(query), { maxTokens: maxEarlyTokens, noLocation: true });
  return operationTimeoutMs({ document, operationName, variables }, timeouts);
}
