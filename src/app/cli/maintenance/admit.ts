import { hostname, userInfo } from 'node:os';
import type { AssembledStore } from '../../assembly/store.ts';
import { unknownStream } from '../../../security/audit/audit-log.ts';
import { encodeRecord, toAuditRecord } from '../../../security/audit/audit-record.ts';
import { NoDataLossError } from '../../../replication/repair/identity/readmission.ts';
import { ReplicaError } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { EntryLog } from '../../../data/metadata/system/system-log.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { resolveDatabases, openDatabases } from '../databases.ts';

/**
 * Runs `quorate admit`, which lets a REPAIRING replica vote although it cannot be repaired from the others, because
 * they lost their data too or are permanently down. Writes stored only on those replicas are lost. The command fails if
 * normal readmission is possible.
 *
 * It connects to the databases directly, because a gateway cannot authenticate anyone without a quorum. Admissions are
 * written to the audit log as soon as a majority is available.
 */
export async function admitCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 2_000;
  const id = stringFlag(flags, 'replica');
  const databases = resolveDatabases(flags, ctx);
  if (id !== undefined && !databases.replicas.some((replica) => replica.id === id))
    throw new UsageError(`Replica "${id}" not found.`);
  if (flags['accept-loss'] !== true) throw new UsageError(acceptLossWarning(id));
  const { assembled, audit } = await openDatabases(databases, ctx, timeoutMs);
  const unrecorded: string[] = [];
  const admit = async (replica: string): Promise<void> => {
    const missing = await assembled.admission.acceptLoss(replica);
    ctx.print(`Admitted ${replica}. Writes that were stored only on the lost disks are lost.\n`);
    for (const [unreachable, reason] of missing)
      ctx.print(
        `Could not copy from ${unreachable} (${reason}). Writes that only it stores are missing.\n`,
      );
    const target = { replica, missing: [...missing.keys()].join() };
    unrecorded.push(createAuditRecord(target, assembled.deps.clock.nowMs()));
    ctx.print(await flushAuditRecords(audit, unrecorded));
  };
  try {
    if (id !== undefined) await admit(id);
    else await admitAll(await findRepairingReplicas(assembled, ctx, timeoutMs), { admit, ctx });
    return 0;
  } catch (error) {
    if (!(error instanceof ReplicaError)) throw error;
    throw new Error(`Failed to admit the replica: ${error.message}.`, { cause: error });
  } finally {
    await assembled.close();
  }
}

async function findRepairingReplicas(
  { cluster }: AssembledStore,
  { clock }: CliContext,
  timeoutMs: number,
): Promise<readonly string[]> {
  const results = await Promise.allSettled(
    cluster.replicas.map(async (replica) => {
      await replica.ping(deadlineIn(clock, timeoutMs));
      return replica.state === 'REPAIRING' ? [replica.id] : [];
    }),
  );
  return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
}

/** Admits replicas one at a time, until the gateways can admit the rest without data loss. */
async function admitAll(
  ids: readonly string[],
  { admit, ctx }: { admit: (id: string) => Promise<void>; ctx: CliContext },
): Promise<void> {
  if (ids.length === 0) throw new Error('Nothing to admit: no reachable replica is REPAIRING.');
  for (const id of ids) {
    await admit(id).catch((error: unknown) => {
      if (!(error instanceof NoDataLossError)) throw error;
      ctx.print(`Skipped ${id}: all other replicas can vote, so the gateways will admit it.\n`);
    });
  }
}

function acceptLossWarning(id: string | undefined): string {
  const subject = id === undefined ? 'a REPAIRING replica' : `replica "${id}"`;
  return (
    `--accept-loss is required: ${subject} may be missing acknowledged writes that no other replica can supply. ` +
    'If you can recover a disk that has them, do that first so that its data is copied.'
  );
}

/** Returns the OS user's name, or its uid if it has no passwd entry, as is common in containers. */
function operatorName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid ${process.getuid?.() ?? 'unknown'}`;
  }
}

/** Records the OS user and host as the actor, because the command uses no API key. */
function createAuditRecord(target: Readonly<Record<string, string>>, nowMs: number): string {
  const actor = `quorate admit by ${operatorName()} at ${hostname()}`;
  const event = { action: 'admit --accept-loss', target, outcome: 'OK' };
  return encodeRecord(toAuditRecord({ tenant: '', actor }, event, nowMs));
}

/**
 * Appends the records in `pending` to the audit log and returns a message for the user. Records that fail stay in
 * `pending`, because a later admission may restore the majority.
 */
async function flushAuditRecords(audit: EntryLog, pending: string[]): Promise<string> {
  const count = pending.length;
  try {
    for (const record of [...pending]) {
      await audit.append(unknownStream, record);
      pending.shift();
    }
    return `Recorded ${plural(count, 'admission')} in the audit log.\n`;
  } catch (error) {
    return `Failed to write to the audit log: ${String(error)}\n`;
  }
}
