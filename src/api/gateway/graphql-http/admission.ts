import type { Engine } from '../../graphql/engine.ts';
import type { Arrival, Services } from '../../graphql/request-context.ts';
import type { Reservation } from '../../../security/quotas/gateway-budget.ts';
import { estimateParseOverhead } from '../../../security/quotas/parse-overhead.ts';
import type { Authenticator } from '../../../security/tenancy/authenticate.ts';
import type { Principal } from '../../../security/tenancy/principal.ts';
import { checkContentType, HttpError } from '../body.ts';
import { mediaTypes, negotiateMediaType, type MediaType } from './accept.ts';
import type { IncomingRequest } from './incoming-request.ts';
import { awaitAuthentication, type Authenticated } from './slow-authentication.ts';

/** A request that has been authenticated and read. */
export interface AdmittedRequest {
  readonly principal: Principal;
  /** Undefined for GET. */
  readonly body: string | undefined;
  /** The request's share of the gateway's memory budget, held until the response closes. */
  readonly reservation: Reservation;
  readonly mediaType: MediaType;
  readonly arrival: Arrival;
}

export interface AdmissionDeps {
  readonly services: Pick<Services, 'clock' | 'admission'>;
  readonly authenticator: Authenticator;
  readonly engine: Pick<Engine, 'checkBeforeBody'>;
  readonly limits: { readonly bodyBytes: number };
}

/**
 * Authenticates a request, and only then reads its body. It also negotiates the media type, so that nothing executes if
 * the client cannot accept the response.
 *
 * Returns undefined if the client has gone. Throws `HttpError` or `StoreError`.
 */
export async function admitRequest(
  incoming: IncomingRequest,
  deps: AdmissionDeps,
): Promise<AdmittedRequest | undefined> {
  const { authenticator, engine, limits } = deps;
  const { clock, admission } = deps.services;
  checkMethod(incoming);
  let arrivedMs = incoming.arrivedMs ?? clock.monotonicMs();
  const authenticating = authenticate(incoming, arrivedMs, deps);
  const { principal, earlyBody } =
    authenticating instanceof Promise ? await authenticating : authenticating;
  if (incoming.isClosed()) return undefined;
  let reservation: Reservation;
  try {
    reservation = engine.checkBeforeBody(principal);
  } catch (error) {
    const timeoutMs = admission.timeouts.requestMs;
    return admission.refuse(principal, error, {
      arrivedMs,
      timeoutMs,
      bytes: incoming.dropBody(),
    });
  }
  incoming.onClose(() => reservation.release());
  let hasUnreadBody = incoming.method === 'POST';
  try {
    let body: string | undefined;
    if (hasUnreadBody) {
      checkContentType(incoming.header('content-type'), incoming.header('content-encoding'));
      const uploadStartMs = incoming.isComplete() ? undefined : clock.monotonicMs();
      body = await (earlyBody ?? incoming.readBody(limits.bodyBytes, reservation));
      hasUnreadBody = false;
      // A slow upload does not use up the timeout.
      if (uploadStartMs !== undefined) arrivedMs += clock.monotonicMs() - uploadStartMs;
      reservation.grow(estimateParseOverhead(body) + (earlyBody ? body.length : 0));
      // The credential may have been revoked while the body was arriving.
      if (!authenticator.isValidCached(principal)) await authenticator.recheck(principal);
    }
    const mediaType = negotiateMediaType(incoming.header('accept'));
    if (mediaType === undefined) throw notAcceptableError('Accept one of:', mediaTypes);
    const arrival = { arrivedMs, isClosed: () => incoming.isClosed() };
    return { principal, body, reservation, mediaType, arrival };
  } catch (error) {
    reservation.release();
    if (hasUnreadBody) incoming.closeConnection();
    throw error;
  }
}

function checkMethod({ method }: IncomingRequest): void {
  if (method !== 'POST' && method !== 'GET')
    throw new HttpError(405, 'Method not allowed. Use POST, or GET for queries.');
}

function authenticate(
  incoming: IncomingRequest,
  arrivedMs: number,
  { authenticator, limits, services: { clock, admission } }: AdmissionDeps,
): Authenticated | Promise<Authenticated> {
  const authorization = incoming.header('authorization');
  const principal = authenticator.authenticateCached(authorization);
  if (principal) return { principal };
  const deps = { clock, timeouts: admission.timeouts, maxBodyBytes: limits.bodyBytes };
  const authenticating = authenticator.authenticate(authorization);
  return awaitAuthentication(authenticating, { incoming, arrivedMs }, deps);
}

export function notAcceptableError(hint: string, types: readonly string[]): HttpError {
  return new HttpError(
    406,
    `The "Accept" header lists no supported media type. ${hint} ${types.join(', ')}.`,
  );
}
