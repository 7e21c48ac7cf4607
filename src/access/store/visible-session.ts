import type { Sibling, UnlistedQuorum } from '../../causality/cell.ts';
import type { KeyBounds } from '../../placement/key-bounds.ts';
import { policies } from '../../service/policies.ts';
import { floorsWithin } from '../../service/read/range-page.ts';
import { planSessionTracking } from '../../service/request/request-scope.ts';
import { requestTimes, resolveBoundedLevel } from '../../service/request/request-plan.ts';
import { verifySession } from '../../service/sessions/session-token.ts';
import {
  inheritDependencies,
  markPartial,
  withStamp,
  type Session,
} from '../../service/sessions/session.ts';
import type { ConsistencyOptions, Entry } from '../../service/store.ts';
import type { UserRequest } from '../user-request.ts';

interface FilteredRead {
  /** The keys that were read, whether or not they exist. */
  readonly scope: KeyBounds | { readonly keys: readonly string[] };
  readonly visible: readonly Entry[];
  /** True if the keys were read by consensus, whatever the options say. */
  readonly isConsensus?: boolean;
  /** A lower bound for the LWW stamp. With the current time, reading a recent hidden write does not change the token. */
  readonly minStampUs?: number;
}

/**
 * Returns the session token after a read that may have filtered out entries. The store's own token would change with
 * the hidden entries, which encryption does not conceal. This one depends only on the visible ones: it lists no key,
 * and relies on the read having reached a quorum, as after any range.
 */
export async function sessionAfterFilter(
  request: UserRequest,
  options: ConsistencyOptions,
  { scope, visible, isConsensus = false, minStampUs = 0 }: FilteredRead,
): Promise<string> {
  const {
    deps,
    caller: { tenant },
    keyspace,
  } = request;
  const { sessions, signer, coordinator, timeouts } = deps;
  let session = verifySession(signer, tenant, options.session);
  const quorum = isConsensus || quorumOfRead(request, options, session);
  if (quorum) {
    const keys =
      'keys' in scope
        ? scope.keys.map((key) => ({ storageName: keyspace.storageName, key }))
        : floorsWithin(session, { keyspace, bounds: scope });
    const versions: readonly Sibling[] = visible.flatMap(({ cell }) => cell.siblings);
    session = inheritDependencies(markPartial(session, keys, quorum), versions);
  }
  if (policies[keyspace.conflicts].isLww)
    session = withStamp(session, Math.max(minStampUs, coordinator.hybridClock.latestStampUs));
  const plan = {
    need: 1,
    writeBack: false,
    ...requestTimes(request.remaining(options), coordinator.clock, timeouts),
  };
  return sessions.sign(tenant, await sessions.fitToken(tenant, session, { plan, isLocal: true }));
}

/** Repeats the store's planning, which depends on no entry. Returns undefined if the read reached no quorum. */
function quorumOfRead(
  { deps, keyspace }: UserRequest,
  options: ConsistencyOptions,
  session: Session,
): UnlistedQuorum | undefined {
  const times = requestTimes(options, deps.coordinator.clock, deps.timeouts);
  const resolved = resolveBoundedLevel(keyspace, options, { path: 'read', times });
  const request = {
    path: 'read',
    keys: [],
    session,
    carriesSession: true,
    isUnlisted: true,
  } as const;
  const tracking = planSessionTracking(deps.sessions.quorums, { keyspace, resolved }, request);
  return tracking.resolved.unlistedQuorum;
}
