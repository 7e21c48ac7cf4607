import { checkKey } from '../../service/request/validation.ts';
import type { Entry, GetManyResult, Request } from '../../service/store.ts';
import { checkKeyCount } from '../../service/transactions/transaction-keys.ts';
import { absentEntry } from '../redact.ts';
import { allInOrder, KeyspaceRequests, type UserCall } from './keyspace-requests.ts';
import { checkKeys } from './read-keys.ts';
import { releaseEntry, unfilteredOptions } from './unfiltered-reads.ts';

/** As in `getMany`, a key that its name denies fails the request, and one that its value hides is absent. */
export async function snapshotKeys(
  call: UserCall,
  read: Request<'snapshot'>,
): Promise<GetManyResult> {
  const { deps, caller, options } = call;
  const { keys } = read;
  checkKeyCount(keys.length, 'keys');
  for (const { key } of keys) checkKey(key, 'keys');
  const requests = await KeyspaceRequests.start(call, keys);
  const checking = [...Map.groupBy(keys, ({ keyspace }) => keyspace)].map(async ([name, group]) =>
    checkKeys(
      requests.of(name),
      group.map(({ key }) => key),
    ),
  );
  if (!(await allInOrder(checking)).includes(false))
    return deps.store.read({ caller, options: requests.remaining(options) }, read);
  const unfiltered = requests.remaining(unfilteredOptions(options));
  const result = await deps.store.read({ caller, options: unfiltered }, read);
  const visible = await visibleAmong(requests, result.entries);
  const entries = result.entries.map((entry) =>
    visible.has(entry)
      ? releaseEntry(requests.of(entry.keyspace.name), entry, options)
      : absentEntry(entry),
  );
  return requests.afterFilter({ entries, receipt: result.receipt }, options);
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
