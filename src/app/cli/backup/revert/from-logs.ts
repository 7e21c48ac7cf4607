/** Plans a revert to a time, from the values that the change logs keep. */
import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import { exitCodes } from '../../exit-codes.ts';
import { printable } from '../../output/printable.ts';
import { formatQuantity } from '../../output/progress.ts';
import { idOf, refOf } from '../../transfer/write/change.ts';
import { Moment } from './key-writes.ts';
import { canReadLogs } from './log-queries.ts';
import { PastKeys } from './past-keys.ts';
import {
  candidatesOf,
  findAncestors,
  isInScope,
  type Ancestors,
  type Scope,
} from './saved-keys.ts';
import type { Revert, RevertSource } from './source.ts';

/** A key that is written during a scan is known only to the next one. */
const maxRetries = 2;
const maxConcurrentLists = 32;

export const unknownReason =
  'Its earlier value is unknown, because a gateway of an older release wrote it, or too few replicas responded. Try again, or take the value from "history" or a backup.';

const missingReason =
  'It has had no value since that time. Check the key, or choose an earlier time.';

export function logSource(timeMs: number): RevertSource {
  const time = new Date(timeMs).toISOString();
  let all: readonly PastKeys[] = [];
  return {
    repetition: `the command with --to ${time}`,
    check(caller) {
      if (!canReadLogs(caller))
        throw new Error(
          `--to reads the change logs, which needs the ADMIN role; got ${caller.role}.`,
        );
    },
    async fill(plan, revert) {
      const { scope, targets, children, policy, report } = revert;
      all = await readPastKeys(revert, new Moment(timeMs * 1_000 + 999));
      const ancestors =
        children.size > 0 ? findAncestors(all, scope, targets) : new Map<string, number>();
      const nowhere = policy.onlyDeleted ? missingEverywhere(all, scope) : new Set<string>();
      for (const past of all) {
        const { target, pending } = past;
        const { keyspace } = target;
        const named = scope.keyspaces.has(keyspace) ? nowhere : new Set<string>();
        const skip = (key: string, reason: string): void =>
          report.add({ keyspace, key, stored: [], versions: [] }, 'skipped', reason);
        for (const key of pending) skip(key, unknownReason);
        for (const key of named) skip(key, missingReason);
        const candidates = candidatesOf(past, scope, ancestors);
        await plan.add(
          target,
          candidates.filter(({ key }) => !named.has(key)),
          policy,
        );
      }
    },
    explain({ ctx, policy }) {
      const lines = [
        ...(policy.onlyDeleted ? [] : all.flatMap(describeMissing)),
        ...describeUnread(all),
        policy.onlyDeleted
          ? `Keys that were deleted since ${time} return with their last values.`
          : `Keys return as they were at ${time}.`,
      ];
      ctx.printErr(`${lines.join('\n')}\n`);
      return exitCodes.ok;
    },
    close: () => Promise.resolve(),
  };
}

/** Returns the earlier values of the selected keys that were written since the moment, and of their children. */
export async function readPastKeys(revert: Revert, moment: Moment): Promise<readonly PastKeys[]> {
  const { ctx, spool, scope, targets, children, policy } = revert;
  const names = new Set([...scope.keyspaces, ...children]);
  const links = targets.links.filter(({ parent, child }) => names.has(parent) && names.has(child));
  const shared = { clock: ctx.clock, spool, scope, moment, onlyDeleted: policy.onlyDeleted };
  const all = new Map<string, PastKeys>();
  for (const name of names) {
    const hasParents = links.some(({ child }) => child === name);
    const options = { ...shared, isChild: children.has(name), hasParents };
    all.set(name, new PastKeys(await targets.get(name), options));
  }
  const lists = [...all.values()];
  for (const past of lists) await past.scan();
  const deletedUs = survey(lists, moment, revert);
  const resolve = async (past: PastKeys): Promise<void> => {
    await past.resolve({ isRetry: false, deletedUs });
    for (let retry = 0; retry < maxRetries && past.pending.size > 0; retry += 1) {
      await past.scan();
      await past.resolve({ isRetry: true, deletedUs });
    }
  };
  for (const past of lists) await resolve(past);
  // A cascade may still be running. A child that it has not reached is listed here, and any other is in the next scan.
  for (let listed: Ancestors = new Map(); deletedUs < Infinity;) {
    const ancestors = findAncestors(lists, scope, targets);
    const parents = [...ancestors.keys()].filter((id) => !listed.has(id)).map(refOf);
    const reached = links.filter(({ parent }) => parents.some((one) => one.keyspace === parent));
    if (reached.length === 0) break;
    await forEachLimited(parents, maxConcurrentLists, async (parent) => {
      for await (const { keyspace, key } of targets.childrenOf(parent, reached))
        all.get(keyspace)?.add(key);
    });
    for (const past of lists.filter(({ target }) =>
      reached.some(({ child }) => child === target.keyspace),
    )) {
      await past.scan();
      await resolve(past);
    }
    listed = ancestors;
  }
  return lists;
}

/** Finds the transactions that the moment would split. Returns when the first record in the scope was deleted. */
function survey(lists: readonly PastKeys[], moment: Moment, { scope }: Revert): number {
  let deletedUs = Infinity;
  for (const { target, writes } of lists)
    for (const write of writes) moment.noteEarlier(target.keyspace, write);
  for (const { target, writes } of lists)
    for (const write of writes) {
      moment.noteLater(target.keyspace, write);
      const { key, deleted, writtenAtUs } = write;
      if (deleted && writtenAtUs > moment.us && isInScope(scope, target.keyspace, key))
        deletedUs = Math.min(deletedUs, writtenAtUs);
    }
  return deletedUs;
}

/** A `--key` applies to each `--keyspace`, and need exist in only one. */
function missingEverywhere(all: readonly PastKeys[], scope: Scope): ReadonlySet<string> {
  const missing = all.flatMap((past) => [...past.missing]);
  const groups = Map.groupBy(missing, (key) => key);
  return new Set(missing.filter((key) => groups.get(key)?.length === scope.keyspaces.size));
}

export function describeUnread(all: readonly PastKeys[]): readonly string[] {
  return [...new Set(all.flatMap((past) => past.unread))].map(
    (replica) =>
      `Warning: the log of ${printable(replica)} was not used, so a write that only it had is not taken into account.`,
  );
}

function describeMissing({ target: { keyspace }, missing }: PastKeys): readonly string[] {
  const [key] = missing;
  if (key === undefined) return [];
  const id = printable(idOf({ keyspace, key }));
  const subject =
    missing.length === 1
      ? `${id} was`
      : `${id} and ${formatQuantity(missing.length - 1, 'other key')} were`;
  return [
    `Warning: ${subject} created after that time, and then deleted. To bring such keys back, add --only-deleted.`,
  ];
}
