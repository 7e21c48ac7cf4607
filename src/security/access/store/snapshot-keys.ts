import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type { Call, Entry, KeyRef, Request, SnapshotResult } from '../../../data/service/store.ts';
import { checkKeyCount } from '../../../data/service/transactions/transaction-keys.ts';
import { absentEntry } from '../redact.ts';
import type { UserRequest } from '../user-request.ts';
import { allInOrder, KeyspaceRequests, type UserCall } from './keyspace-requests.ts';
import { checkKeys, getKeys } from './read-keys.ts';
import { releaseEntry, unfilteredCall } from './unfiltered-reads.ts';

/** As in `getMany`, a key that its name denies fails the request, and one that its value hides is absent. */
export async function snapshotKeys(
  userCall: UserCall,
  request: Request<'snapshot'>,
): Promise<SnapshotResult> {
  const { deps, call, responses } = userCall;
  const { keys, hold = [] } = request;
  checkKeyCount(keys.length, 'keys');
  for (const { key } of keys) checkKey(key, 'keys');
  const requests = await KeyspaceRequests.start(userCall, keys, { isWrite: hold.length > 0 });
  const checking = [...Map.groupBy(keys, ({ keyspace }) => keyspace)].map(async ([name, group]) =>
    checkKeys(
      requests.of(name),
      group.map(({ key }) => key),
    ),
  );
  const isReadable = !(await allInOrder(checking)).includes(false);
  const holding = [...Map.groupBy(hold, ({ keyspace }) => keyspace)].map(([name, group]) =>
    writableAmong(requests.of(name), group),
  );
  const read = { ...request, hold: (await allInOrder(holding)).flat() };
  // A lookup may change during the read, and the rules may then need the values after all.
  const isFinal =
    isReadable && keys.every(({ keyspace }) => requests.of(keyspace).lookups.size === 0);
  const revealing = async (found: SnapshotResult): Promise<SnapshotResult> => {
    for (const [own, group] of requests.withPrivateFields(found.entries))
      await responses.reveal(own, group, call.responseSize);
    return found;
  };
  if (isFinal) return revealing(await deps.store.read(requests.remaining(call), read));
  const unfiltered = requests.remaining(unfilteredCall(call));
  const result = await deps.store.read(unfiltered, { ...read, omitValues: false });
  const visible = await visibleAmong(requests, result.entries);
  const entries = result.entries.map((entry) =>
    visible.has(entry)
      ? releaseEntry(requests.of(entry.keyspace.name), entry, call, request)
      : absentEntry(entry),
  );
  const filtered = await requests.afterFilter({ entries, receipt: result.receipt }, call);
  return revealing({ ...filtered, ticket: result.ticket });
}

/**
 * Returns the keys that the user may write whatever they hold, or may see and store again as they are. Hidden and
 * absent keys are treated alike, so a ticket reveals nothing.
 */
async function writableAmong(request: UserRequest, refs: readonly KeyRef[]): Promise<KeyRef[]> {
  const isOpen = (key: string): boolean =>
    request.decide({ operation: 'CREATE', key }) === 'ALLOW' &&
    request.decide({ operation: 'UPDATE', key }) === 'ALLOW';
  const open = await request.settle(
    () => refs.map(({ key }) => isOpen(key)),
    (verdicts) => verdicts.includes(false),
  );
  const keys = refs.filter((_, index) => !open[index]).map(({ key }) => key);
  if (keys.length === 0) return [...refs];
  const read = { kind: 'getMany', keyspace: request.keyspace.name, keys } as const;
  const call: Call = { caller: request.caller, options: { level: 'LINEARIZABLE' } };
  const { entries } = await getKeys(request, read, call);
  const verdicts = await request.checkEach(entries, (entry) => {
    const [value] = request.valuesOf(entry);
    return value !== undefined && request.allows('UPDATE', entry, value);
  });
  const denied = new Set(keys.filter((_, index) => !verdicts[index]));
  return refs.filter(({ key }) => !denied.has(key));
}

async function visibleAmong(
  requests: KeyspaceRequests,
  entries: readonly Entry[],
): Promise<ReadonlySet<Entry>> {
  const groups = [...Map.groupBy(entries, ({ keyspace }) => keyspace.name)];
  const checking = groups.map(async ([name, group]) => {
    const request = requests.of(name);
    const verdicts = await request.checkEach(group, (entry) => request.allows('READ', entry));
    return group.filter((_, index) => verdicts[index]);
  });
  return new Set((await allInOrder(checking)).flat());
}
