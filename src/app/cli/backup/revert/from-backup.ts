/** Plans a revert to the values in a backup. */
import { tenantNameOf } from '../../../../security/tenancy/principal.ts';
import type { Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { printable } from '../../output/printable.ts';
import { idOf } from '../../transfer/write/change.ts';
import { openBackup, type BackupSource } from '../backup-source.ts';
import {
  isIncomplete,
  keyspaceLabel,
  reportCoverage,
  verifyRecords,
  type BackupSummary,
  type KeyspaceSummary,
} from '../verify.ts';
import { describeUnread } from './from-logs.ts';
import { addLaterKeys, readLaterKeys, withoutRenewed, type Saved } from './later-keys.ts';
import type { PastKeys } from './past-keys.ts';
import type { Plan } from './plan.ts';
import {
  candidatesOf,
  findAncestors,
  findNewKeys,
  isInScope,
  readSavedKeys,
  withoutKeys,
  type SavedKeyspace,
} from './saved-keys.ts';
import type { Revert, RevertSource } from './source.ts';

const absentReason =
  'It does not exist, and is not in the backup. Check the key, or use another backup.';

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
  let later: readonly PastKeys[] | undefined;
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
      later = await readLaterKeys(summary.time, revert);
      const saved = await fillPlan(plan, { source, selected, later }, revert);
      if (later) await addLaterKeys(plan, { saved, later }, revert);
      if (revert.scope.keys) await reportAbsent(saved, later, revert);
    },
    explain() {
      const lines = [
        ...describeUnread(later ?? []),
        `Keys return as they were in the backup of ${printable(summary.time)}.`,
        later
          ? 'It lacks later edits. Deleted keys that it lacks return with their last values.'
          : 'It lacks later edits, and keys that were created later and then deleted.',
        'To recover later writes from the change logs, pass --to TIME instead of the file.',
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
  {
    source,
    selected,
    later,
  }: {
    source: BackupSource;
    selected: readonly KeyspaceSummary[];
    later: readonly PastKeys[] | undefined;
  },
  revert: Revert,
): Promise<Saved> {
  const { ctx, spool, targets, scope, children, policy } = revert;
  const lists = await readSavedKeys(source.records(), {
    tenant: selected[0]?.tenant ?? '',
    spool,
    wants: (keyspace, key) => children.has(keyspace) || isInScope(scope, keyspace, key),
  });
  for (const name of [...children].filter((child) => !later && !lists.has(child)))
    ctx.printErr(
      `Warning: the backup has no keyspace "${printable(name)}", so its records cannot be brought back.\n`,
    );
  const saved: SavedKeyspace[] = [];
  for (const { name } of selected) {
    const [keys, past] = [lists.get(name) ?? [], pastOf(later, name)];
    const target = await targets.get(name);
    saved.push({ target, keys: past ? withoutRenewed(keys, past, revert) : keys });
  }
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

/** Names each `--key` that does not exist, and that neither the file nor the logs have. */
async function reportAbsent(
  { lists }: Saved,
  later: readonly PastKeys[] | undefined,
  { ctx, scope, spool, targets, policy, report }: Revert,
): Promise<void> {
  const selected = lists.filter(({ target }) => scope.keyspaces.has(target.keyspace));
  const refs = selected.flatMap(({ target: { keyspace }, keys }) => {
    const named = Iterator.from(pastOf(later, keyspace)?.missing ?? scope.keys ?? []);
    return [
      ...withoutKeys(
        named.map((key) => ({ keyspace, key })),
        keys,
        spool,
      ),
    ];
  });
  const written = await targets.findWritten(refs);
  const absent = refs.filter((ref) => written.get(idOf(ref)) !== true);
  const byKey = Map.groupBy(absent, ({ key }) => key);
  for (const ref of absent) {
    const isDeleted = written.has(idOf(ref));
    // A `--key` applies to each `--keyspace`, and need exist in only one.
    const isNowhere = byKey.get(ref.key)?.length === selected.length;
    if (policy.onlyDeleted && (isDeleted || isNowhere))
      report.add({ ...ref, stored: [], versions: [] }, 'skipped', absentReason);
    // Any other revert returns to the backup's moment, at which the key did not exist.
    else if (isDeleted)
      ctx.printErr(
        `Warning: ${printable(idOf(ref))} was deleted or has expired, but is not in the backup, so it stays missing.\n`,
      );
  }
}

function pastOf(later: readonly PastKeys[] | undefined, keyspace: string): PastKeys | undefined {
  return later?.find(({ target }) => target.keyspace === keyspace);
}
