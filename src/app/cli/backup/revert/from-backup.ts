/** Plans a revert to the values in a backup. */
import { tenantNameOf } from '../../../../security/tenancy/principal.ts';
import type { Flags } from '../../args.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import type { CliContext } from '../../context.ts';
import { printable } from '../../output/printable.ts';
import { refOf } from '../../transfer/write/change.ts';
import { openBackup, type BackupSource } from '../backup-source.ts';
import {
  isIncomplete,
  keyspaceLabel,
  reportCoverage,
  verifyRecords,
  type BackupSummary,
  type KeyspaceSummary,
} from '../verify.ts';
import { readPastKeys, unknownReason } from './from-logs.ts';
import { Moment } from './key-writes.ts';
import { canReadLogs, UnknownWritesError } from './log-queries.ts';
import type { PastKeys } from './past-keys.ts';
import type { Plan } from './plan.ts';
import {
  candidatesOf,
  findAncestors,
  findNewKeys,
  isInScope,
  readSavedKeys,
  withoutKeys,
  type Ancestors,
  type SavedKeyspace,
} from './saved-keys.ts';
import type { Revert, RevertSource } from './source.ts';

/** The keys of the file, and the parents among them. */
interface Saved {
  readonly lists: readonly SavedKeyspace[];
  readonly ancestors: Ancestors;
}

const absentReason = 'was deleted or has expired, but is not in the backup, so it stays missing.';

/** Verifies the whole file. */
export async function backupSource(
  file: string,
  flags: Flags,
  ctx: CliContext,
): Promise<RevertSource> {
  const source = await openBackup(file, ctx);
  const summary = await verifyRecords(source.records()).catch(async (error: unknown) => {
    await source.close();
    throw error;
  });
  let selected: readonly KeyspaceSummary[] = [];
  let usedLogs = false;
  return {
    repetition: 'the command',
    async check(caller, client) {
      const { tenant } = await client.request<{ tenant: { createdAt: string } }>(
        '{ tenant { createdAt } }',
        {},
      );
      if (
        Date.parse(tenant.createdAt) > Date.parse(summary.time) &&
        flags['into-recreated'] !== true
      )
        throw new Error(
          `Nothing was changed: tenant "${caller.tenant}" was created after the backup, so the data may belong to an earlier tenant of that name. Add --into-recreated to write it anyway.`,
        );
    },
    async fill(plan, revert) {
      selected = selectKeyspaces(summary, revert);
      const saved = await fillPlan(plan, { source, selected }, revert);
      const later = await readLaterKeys(summary.time, revert);
      usedLogs = later !== undefined;
      await addLaterKeys(plan, { saved, later: later ?? [] }, revert);
      for (const list of saved.lists) await reportAbsent(list, later ?? [], revert);
    },
    explain() {
      const lines = [
        `Keys return as they were in the backup of ${printable(summary.time)}.`,
        ...(usedLogs
          ? ['Deleted keys that it lacks return from the change logs, with their last values.']
          : [
              'It lacks later edits, and keys that were created later and then deleted.',
              'To recover those from the change logs, pass --to TIME instead of the file.',
            ]),
      ];
      ctx.printErr(`${lines.join('\n')}\n`);
      return reportCoverage(selected, ctx);
    },
    close: () => source.close(),
  };
}

/** Returns the backup's keyspaces that the revert reads. Throws if it lacks one, or cannot be trusted to have all keys. */
function selectKeyspaces(
  summary: BackupSummary,
  { flags, caller: { tenant }, scope, children }: Revert,
): readonly KeyspaceSummary[] {
  const saved = summary.keyspaces.filter(
    (one) =>
      tenantNameOf(one.tenant) === tenant &&
      (scope.keyspaces.has(one.name) || children.has(one.name)),
  );
  const missing = [...scope.keyspaces].find((name) => !saved.some((one) => one.name === name));
  if (missing !== undefined)
    throw new Error(
      `Nothing was changed: the backup has no keyspace ${keyspaceLabel({ tenant, name: missing })}. "quorate backup verify FILE" lists its keyspaces.`,
    );
  const incomplete = saved.filter(isIncomplete).map(keyspaceLabel);
  if (incomplete.length > 0 && flags['only-deleted'] !== true)
    throw new Error(
      `Nothing was changed: the backup of ${incomplete.join(', ')} is incomplete, so a revert could delete keys that it lacks, or write outdated values. Use another backup, or add --only-deleted.`,
    );
  return saved;
}

async function fillPlan(
  plan: Plan,
  { source, selected }: { source: BackupSource; selected: readonly KeyspaceSummary[] },
  revert: Revert,
): Promise<Saved> {
  const { ctx, spool, targets, scope, children, policy } = revert;
  const lists = await readSavedKeys(source.records(), {
    tenant: selected[0]?.tenant ?? '',
    spool,
    wants: (keyspace, key) => children.has(keyspace) || isInScope(scope, keyspace, key),
  });
  for (const name of [...children].filter((child) => !lists.has(child)))
    ctx.printErr(
      `Warning: the backup has no keyspace "${printable(name)}", so its records cannot be brought back.\n`,
    );
  const saved: SavedKeyspace[] = [];
  for (const { name } of selected)
    saved.push({ target: await targets.get(name), keys: lists.get(name) ?? [] });
  const ancestors =
    children.size > 0 ? findAncestors(saved, scope, targets) : new Map<string, number>();
  for (const one of saved) {
    const { target, keys } = one;
    if (scope.keyspaces.has(target.keyspace) && !policy.onlyDeleted && !policy.keepsNew) {
      if (!scope.keys && target.listLevel === 'LINEARIZABLE')
        throw new Error(
          `Nothing was changed: the keys of "${target.keyspace}" cannot be listed, because its minimumReadLevel is LINEARIZABLE. Add --keep-new, --only-deleted or --key.`,
        );
      const live = scope.keys ?? targets.keysOf(target, scope.prefix);
      await plan.add(target, await findNewKeys(live, keys, spool), policy);
    }
    await plan.add(target, candidatesOf(one, scope, ancestors), policy);
  }
  return { lists: saved, ancestors };
}

/** With `--only-deleted`, returns the last values of the keys that were written since the backup, if the logs have them. */
async function readLaterKeys(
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

/** Brings back the deleted keys, and the cleared links, that the file does not provide. */
async function addLaterKeys(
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
      ({ deletedUs = Infinity, links }) => deletedUs < Infinity || links.length > 0,
    );
    await plan.add(target, withoutKeys(damaged, planned(), spool), policy);
  }
}

/** Names each `--key` that is deleted, and that neither the file nor the logs have. */
async function reportAbsent(
  { target: { keyspace }, keys }: SavedKeyspace,
  later: readonly PastKeys[],
  { ctx, scope, spool, targets, policy, report }: Revert,
): Promise<void> {
  if (!scope.keys || !scope.keyspaces.has(keyspace)) return;
  const past = later.find(({ target }) => target.keyspace === keyspace);
  const named = Iterator.from(past?.missing ?? scope.keys).map((key) => ({ keyspace, key }));
  for (const id of await targets.findDeleted([...withoutKeys(named, keys, spool)])) {
    const change = { ...refOf(id), stored: [], versions: [] };
    // Any other revert returns to the backup's moment, at which the key did not exist.
    if (policy.onlyDeleted) report.add(change, 'skipped', `It ${absentReason}`);
    else ctx.printErr(`Warning: ${printable(id)} ${absentReason}\n`);
  }
}
