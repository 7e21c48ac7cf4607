import type { Sibling, UnlistedQuorum } from '../../../replication/causality/cell.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { policies } from '../../../data/metadata/policies.ts';
import { floorsWithin } from '../../../data/service/read/range-page.ts';
import { planSessionTracking } from '../../../data/service/request/request-scope.ts';
import { requestTimes, resolveBoundedLevel } from '../../../data/service/request/request-plan.ts';
import {
  inheritDependencies,
  markPartial,
  withStamp,
  type Session,
} from '../../../data/service/sessions/session.ts';
import type { Call, Entry } from '../../../data/service/store.ts';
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
 * Adds the session token to a result that may have been filtered. The store's own token would change with the hidden
 * entries, which encryption does not conceal. This one depends only on the visible ones: it lists no key, and relies on
 * the read having reached a quorum, as after any range. It is signed on first use, so a spread would lose it.
 */
export async function withSessionAfterFilter<Result extends object>(
  request: UserRequest,
  call: Call,
  { scope, visible, isConsensus = false, minStampUs = 0 }: FilteredRead,
  result: Result,
): Promise<Result & { readonly session: string }> {
  const {
    deps,
    caller: { tenant },
    keyspace,
  } = request;
  const { sessions, coordinator, timeouts } = deps;
  let session = sessions.verify(tenant, call.options.session);
  const quorum = isConsensus || quorumOfRead(request, call, session);
  if (quorum) {
    const keys =
      'keys' in scope
        ? scope.keys.map((key) => ({ storageName: keyspace.storageName, key }))
        : floorsWithin(session, { keyspace, bounds: scope });
    // `flatMap` would cost several times as much per row.
    const versions: Sibling[] = [];
    for (const { cell } of visible) versions.push(...cell.siblings);
    session = inheritDependencies(markPartial(session, keys, quorum), versions);
  }
  if (policies[keyspace.conflicts].isLww)
    session = withStamp(session, Math.max(minStampUs, coordinator.hybridClock.latestStampUs));
  const plan = {
    need: 1,
    writeBack: false,
    ...requestTimes(request.remaining(call), coordinator.clock, timeouts),
  };
  const fitted = await sessions.fitToken(tenant, session, { plan, isLocal: true });
  return Object.assign(sessions.lazyToken(tenant, fitted), result);
}

/** Repeats the store's planning, which depends on no entry. Returns undefined if the read reached no quorum. */
function quorumOfRead(
  { deps, keyspace }: UserRequest,
  call: Call,
  session: Session,
): UnlistedQuorum | undefined {
  const times = requestTimes(call, deps.coordinator.clock, deps.timeouts);
  const resolved = resolveBoundedLevel(keyspace, call, { path: 'read', times });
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
