/** Completes a revert to a backup with `--only-deleted` from the change logs, which have the keys that the file lacks. */
import { RejectedError } from '../../client/graphql-client.ts';
import { latestExpiry } from '../../transfer/import/versions.ts';
import { SpooledList } from '../../transfer/write/spooled-list.ts';
import { readPastKeys, unknownReason } from './from-logs.ts';
import { Moment } from './key-writes.ts';
import { canReadLogs, UnknownWritesError } from './log-queries.ts';
import type { PastKeys } from './past-keys.ts';
import type { Plan } from './plan.ts';
import {
  candidatesOf,
  findAncestors,
  withoutKeys,
  type Ancestors,
  type SavedKey,
  type SavedKeyspace,
} from './saved-keys.ts';
import type { Revert } from './source.ts';

/** The keys of the file, and the parents among them. */
export interface Saved {
  readonly lists: readonly SavedKeyspace[];
  readonly ancestors: Ancestors;
}

/** Returns the last values of the keys that were written since the backup, or undefined if the logs cannot be used. */
export async function readLaterKeys(
  time: string,
  revert: Revert,
): Promise<readonly PastKeys[] | undefined> {
  if (!revert.policy.onlyDeleted || !canReadLogs(revert.caller)) return undefined;
  try {
    return await readPastKeys(revert, new Moment(Date.parse(time) * 1_000));
  } catch (error) {
    // The clock of the backup can be ahead of the cluster's.
    const isFuture = error instanceof RejectedError && error.code === 'BAD_USER_INPUT';
    if (error instanceof UnknownWritesError || isFuture) return undefined;
    throw error;
  }
}

/** Leaves out the file's expired keys that were deleted later, because their last values may live longer. */
export function withoutRenewed(
  keys: Iterable<SavedKey>,
  past: PastKeys,
  { spool, policy }: Revert,
): Iterable<SavedKey> {
  const [kept, expired] = [new SpooledList<SavedKey>(spool), new SpooledList<SavedKey>(spool)];
  for (const saved of keys)
    (latestExpiry(saved.versions) > policy.nowMs ? kept : expired).push(saved);
  for (const saved of withoutKeys(expired, Iterator.from(past.keys).filter(wasDeleted), spool))
    kept.push(saved);
  return kept;
}

/** Brings back the deleted keys, and the cleared links, that the file does not provide. */
export async function addLaterKeys(
  plan: Plan,
  { saved, later }: { readonly saved: Saved; readonly later: readonly PastKeys[] },
  { scope, spool, targets, children, policy, report }: Revert,
): Promise<void> {
  const ancestors =
    children.size > 0 ? findAncestors(later, scope, targets) : new Map<string, number>();
  for (const past of later) {
    const { target } = past;
    const { keyspace } = target;
    const list = saved.lists.find((one) => one.target.keyspace === keyspace);
    const planned = () => (list ? candidatesOf(list, scope, saved.ancestors) : []);
    const unknown = past.pending.values().map((key) => ({ key }));
    for (const { key } of withoutKeys(unknown, planned(), spool))
      report.add({ keyspace, key, stored: [], versions: [] }, 'skipped', unknownReason);
    const damaged = candidatesOf(past, scope, ancestors).filter(
      (candidate) => wasDeleted(candidate) || candidate.links.length > 0,
    );
    await plan.add(target, withoutKeys(damaged, planned(), spool), policy);
  }
}

function wasDeleted({ deletedUs = Infinity }: SavedKey): boolean {
  return deletedUs < Infinity;
}
