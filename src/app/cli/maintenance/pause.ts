import { migrate, UnreachableError } from '../../../replication/replica/postgres/migrate.ts';
import { pauseWrites, resumeWrites } from '../../../replication/replica/postgres/pause.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { createLog } from '../../../base/runtime/log.ts';
import { integerFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { resolveDatabases, openDatabases, type Databases } from '../databases.ts';

const migrationTimeoutMs = 60_000;

/**
 * Runs `quorate pause`, which blocks writes on every database until it is moved, upgraded or resumed. It pauses all
 * databases or none, because a write that only an unpaused database accepted would be missing from the copies of the
 * others.
 */
export async function pauseCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 10_000;
  const databases = resolveDatabases(flags, ctx);
  const log = createLog('silent');
  const outcomes = await Promise.allSettled(
    databases.replicas.map(async ({ id, url }) => {
      await migrate(url, { replica: id, log, timeoutMs: migrationTimeoutMs });
      return (await pauseWrites(url, timeoutMs)) ? [id] : [];
    }),
  );
  const failures = outcomes.flatMap((outcome, index) =>
    outcome.status === 'rejected'
      ? [`${databases.replicas[index]?.id ?? ''}: ${describeError(outcome.reason as Error)}`]
      : [],
  );
  const paused = outcomes.flatMap((outcome) =>
    outcome.status === 'fulfilled' ? outcome.value : [],
  );
  if (failures.length > 0) {
    const undoFailures = await resumeAll(databases, ctx, { timeoutMs, replicaIds: paused });
    throw pauseError(failures, undoFailures);
  }
  ctx.print(
    'Paused writes on all databases. Reads continue.\n' +
      'Each database accepts writes again when a gateway detects that it was moved or upgraded.\n' +
      'To resume writes without moving the databases, run "quorate resume".\n',
  );
  return 0;
}

/** Reports a failed pause. `undoFailures` names the databases that were paused and could not be resumed. */
export function pauseError(failures: readonly string[], undoFailures: readonly string[]): Error {
  const lines =
    undoFailures.length === 0
      ? ['Failed to pause some databases, so none were paused:', ...failures]
      : [
          'Failed to pause some databases:',
          ...failures,
          'These databases may still be paused. Run "quorate resume":',
          ...undoFailures,
        ];
  return new Error(lines.join('\n'));
}

export async function resumeCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 10_000;
  const databases = resolveDatabases(flags, ctx);
  const replicaIds = databases.replicas.map(({ id }) => id);
  const failures = await resumeAll(databases, ctx, { timeoutMs, replicaIds });
  if (failures.length > 0) throw new Error(failures.join('\n'));
  ctx.print('Resumed writes on all databases.\n');
  return 0;
}

/**
 * Resumes writes on the given replicas and returns one message per failure. The ping first detects a database that has
 * moved in the meantime.
 */
async function resumeAll(
  databases: Databases,
  ctx: CliContext,
  { timeoutMs, replicaIds }: { readonly timeoutMs: number; readonly replicaIds: readonly string[] },
): Promise<readonly string[]> {
  const { assembled } = await openDatabases(databases, ctx, timeoutMs);
  const selected = databases.replicas.filter(({ id }) => replicaIds.includes(id));
  try {
    const outcomes = await Promise.allSettled(
      selected.map(async ({ id, url }) => {
        const replica = assembled.cluster.replicas.find((one) => one.id === id);
        await replica?.ping(deadlineIn(ctx.clock, timeoutMs));
        await resumeWrites(url, timeoutMs);
      }),
    );
    return outcomes.flatMap((outcome, index) =>
      outcome.status === 'rejected'
        ? [`${selected[index]?.id ?? ''}: ${(outcome.reason as Error).message}`]
        : [],
    );
  } finally {
    await assembled.close();
  }
}

function describeError(error: Error): string {
  return error instanceof UnreachableError ? `unreachable: ${error.reason}` : error.message;
}
