import { memoize } from '../../base/runtime/memoize.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { impliedFilters, type ImpliedFilters } from '../../data/queries/implied-filter.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { requestTimes } from '../../data/service/request/request-plan.ts';
import { signCursor, verifyCursor } from '../../data/service/signing/signed-values.ts';
import type { Call, ReadableRecords } from '../../data/service/store.ts';
import type { AccessDeps } from './access-deps.ts';
import { TimeLimit } from './time-limit.ts';
import { startUserRequest, type UserRequest } from './user-request.ts';

/** Only the last one is kept, because a gateway caches the claims of many tokens. */
const lastDerived = memoize<Keyspace, { claims?: Claims; filters?: ImpliedFilters | undefined }>(
  () => ({}),
);

export function impliedFor({ keyspace, rules, claims }: UserRequest): ImpliedFilters | undefined {
  const last = lastDerived(keyspace);
  if (last.claims !== claims) {
    last.filters = keyspace.model && impliedFilters(rules, keyspace.model, claims);
    last.claims = claims;
  }
  return last.filters;
}

/** Reads the rules as a scan does, and so fails as it would. */
export async function readableRecords(
  deps: AccessDeps,
  call: Call,
  name: string,
): Promise<ReadableRecords | undefined> {
  const { signer, coordinator, timeouts } = deps;
  const { clock, metrics } = coordinator;
  const limit = new TimeLimit(clock, requestTimes(call, clock, timeouts));
  const request = await startUserRequest(deps, call.caller, name, { limit });
  const { keyspace } = request;
  const implied = impliedFor(request);
  if (!implied || !keyspace.model) return undefined;
  return {
    ...implied,
    shape: keyspace.model,
    cursorAt: (key) => signer.encrypt(signCursor(signer, keyspace, key)),
    keyAt: (token, field) => verifyCursor(signer, keyspace, { token, field }),
    countUse: () => metrics.rulePlans.inc({ kind: 'query' }),
  };
}
