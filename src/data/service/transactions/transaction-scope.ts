import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import {
  requestTimes,
  resolveLevel,
  type RequestTimes,
  type TimeoutRules,
} from '../request/request-plan.ts';
import type { RequestScope } from '../request/request-scope.ts';
import type { Call, KeyRef } from '../store.ts';
import { ordinaryWritesError } from './transaction-errors.ts';

export interface TransactionScopeDeps {
  readonly coordinator: Deps;
  readonly directory: Directory;
  readonly requests: RequestLifecycle;
  readonly timeouts: TimeoutRules;
}

/** A request over several keyspaces, with one session and one deadline. */
export interface TransactionScope extends RequestScope {
  /** Returns the scope of one of the request's keyspaces. */
  readonly of: (keyspace: string) => RequestScope;
}

/** Starts a request at LINEARIZABLE. Throws BAD_USER_INPUT for a keyspace that allows ordinary writes. */
export async function startTransactionScope(
  deps: TransactionScopeDeps,
  call: Call,
  { keys, path }: { keys: readonly KeyRef[]; path: 'read' | 'write' },
): Promise<TransactionScope> {
  const { caller } = call;
  const times = requestTimes(call, deps.coordinator.clock, deps.timeouts, keys.length);
  const action = path === 'write' ? 'run a transaction' : 'take a snapshot';
  const names = [...new Set(keys.map(({ keyspace }) => keyspace))];
  const keyspaces = await Promise.all(
    names.map((name) => requireConsensusOnly(deps, { ...caller, name }, { times, action })),
  );
  // Token space is reserved as if every key had the longest keyspace name.
  const longest = keyspaces.reduce((a, b) => (b.storageName.length > a.storageName.length ? b : a));
  const options = { level: 'LINEARIZABLE', session: call.options.session } as const;
  const started = await deps.requests.start({ caller, options }, longest.name, {
    path,
    times,
    keys: keys.map(({ key }) => key),
  });
  const scopeOf = (keyspace: Keyspace): RequestScope => ({
    ...started,
    checkReferences: call.checkReferences,
    onWriteId: call.onWriteId,
    unusedKeys: call.unusedKeys,
    keyspace,
    resolved: resolveLevel(keyspace, options, { path, times, region: deps.coordinator.region }),
  });
  const scopes = new Map(keyspaces.map((keyspace) => [keyspace.name, scopeOf(keyspace)]));
  const main = scopeOf(longest);
  return { ...main, of: (name) => scopes.get(name) ?? main };
}

async function requireConsensusOnly(
  { directory }: TransactionScopeDeps,
  { tenant, name }: { tenant: string; name: string },
  { times, action }: { times: RequestTimes; action: string },
): Promise<Keyspace> {
  const cached =
    directory.getFresh(tenant, name) ?? (await directory.require(tenant, name, times.deadlineMs));
  if (cached.minimumWriteLevel === 'LINEARIZABLE') return cached;
  // The user may just have raised the level through another gateway.
  const current = (await directory.reload(tenant, name, times.deadlineMs)) ?? cached;
  if (current.minimumWriteLevel === 'LINEARIZABLE') return current;
  throw ordinaryWritesError(current, action);
}
