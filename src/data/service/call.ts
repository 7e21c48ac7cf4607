/** Derives the call for one step of a request from the request's own. */
import type { Call, ConsistencyOptions } from './store.ts';

export function withOptions(call: Call, changes: ConsistencyOptions): Call {
  return { ...call, options: { ...call.options, ...changes } };
}

/** Replaces the timeout. `leftMs` already accounts for the request's wait. */
export function withTimeLeft(call: Call, leftMs: number): Call {
  return { ...call, options: { ...call.options, timeoutMs: Math.max(1, leftMs) }, waitedMs: 0 };
}

/** Returns the call for a request that is built on `range` but accepts no staleness bound. */
export function withoutBound(call: Call): Call {
  const options = { ...call.options, maxStalenessMs: undefined };
  return { ...call, options, allowsDefaultBound: false };
}

/** Returns the call for a request about a past write, which inherits no level or session and returns no values. */
export function withOnlyTimeout({ caller, options, waitedMs }: Call): Call {
  return { caller, options: { timeoutMs: options.timeoutMs }, waitedMs };
}
