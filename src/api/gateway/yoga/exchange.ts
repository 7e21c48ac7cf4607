import type { Handover } from '../graphql-http/shortcut.ts';
import type { AdmittedRequest } from '../graphql-http/admission.ts';
import type { FetchRequest, ServerContext } from './fetch-request.ts';

/** The state of one HTTP request, from its admission until its response closes. */
export interface Exchange {
  readonly incoming: FetchRequest;
  readonly admitted: AdmittedRequest;
  readonly isBatch: boolean;
  /** The context of each operation, in the order of the results. */
  readonly contexts: object[];
  /** The token for the session header. */
  session?: string | undefined;
}

export const handoverKey = Symbol('quorate.handover');
export const incomingKey = Symbol('quorate.incoming');
export const exchangeKey = Symbol('quorate.exchange');

/** Yoga passes this object to every HTTP hook of a request, and derives each operation's context from it. */
export interface HttpContext extends ServerContext {
  readonly [handoverKey]?: Handover;
  [incomingKey]?: FetchRequest;
  [exchangeKey]?: Exchange;
}

export function exchangeOf(context: object): Exchange {
  const exchange = (context as HttpContext)[exchangeKey];
  if (!exchange) throw new Error('the request was not admitted');
  return exchange;
}
