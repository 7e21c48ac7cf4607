/** Plans a revert to the values in a backup. */
import type { LoggedWrite } from '../../../../data/feed/history/undo-contract.ts';
import { tenantNameOf } from '../../../../security/tenancy/principal.ts';
import type { Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { printable } from '../../output/printable.ts';
import { SpooledList } from '../../transfer/write/spooled-list.ts';
import { openBackup, type BackupSource } from '../backup-source.ts';
import {
  isIncomplete,
  keyspaceLabel,
  reportCoverage,
  verifyRecords,
  type BackupSummary,
  type KeyspaceSummary,
} from '../verify.ts';
import { canReadLogs, scanWrites } from './log-queries.ts';
import type { Plan } from './plan.ts';
import {
  candidatesOf,
  findAncestors,
  findNewKeys,
  isInScope,
  readSavedKeys,
  type SavedKeyspace,
} from './saved-keys.ts';
import type { Revert, RevertSource } from './source.ts';
import type { Target } from './targets.ts';

/** The warnings about keys that a backup lacks stop here. */
const maxExamined = 1_000;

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
  let missing: readonly string[] = [];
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
      missing = await fillPlan(plan, { source, selected, time: summary.time }, revert);
    },
    explain() {
      const lines = [
        ...missing.map(
          (id) =>
            `Warning: ${printable(id)} was deleted or has expired, but is not in the backup, so it stays missing.`,
        ),
        `Keys return as they were in the backup of ${printable(summary.time)}.`,
        'It lacks later edits, and keys that were created later and then deleted.',
        'To recover those from the change logs, pass --to TIME instead of the file.',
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

/** Returns the IDs of deleted keys that it cannot bring back. */
async function fillPlan(
  plan: Plan,
  {
    source,
    selected,
    time,
  }: { source: BackupSource; selected: readonly KeyspaceSummary[]; time: string },
  revert: Revert,
): Promise<readonly string[]> {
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
  const missing: string[] = [];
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
    missing.push(...(await findUnrecoverable(one, time, revert)));
  }
  return missing;
}

/** Returns the IDs of some selected keys that are deleted, and that the backup lacks. */
async function findUnrecoverable(
  { target, keys }: SavedKeyspace,
  time: string,
  revert: Revert,
): Promise<Iterable<string>> {
  const { scope, spool, targets } = revert;
  const { keyspace } = target;
  if (!scope.keyspaces.has(keyspace)) return [];
  const deleted = scope.keys ?? (await deletedSince(target, time, revert));
  const absent = Iterator.from(await findNewKeys(deleted, keys, spool)).take(maxExamined);
  const names = new Set(absent.map(({ key }) => key));
  return targets.findDeleted([...names].map((key) => ({ keyspace, key })));
}

/** A range cannot list deleted keys, so this asks the logs. It finds none without the ADMIN role, or past their age. */
async function deletedSince(
  target: Target,
  time: string,
  { ctx: { clock }, caller, scope: { prefix }, spool, policy }: Revert,
): Promise<Iterable<string>> {
  if (!policy.onlyDeleted || !canReadLogs(caller)) return [];
  const keys = new SpooledList<string>(spool);
  const onWrite = ({ key, deleted }: LoggedWrite): void => {
    if (deleted) keys.push(key);
  };
  await scanWrites(target, { time, prefix }, { clock, onWrite }).catch(() => undefined);
  return keys;
}
