import type { KeyspaceSummary } from '../../replica/digest-source.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { RepairKeyspace } from './repair-keyspace.ts';

/** The keyspaces of each replica, by ID and then by `nameOf`. A replica that did not respond has `undefined`. */
export type Survey = ReadonlyMap<string, ReadonlyMap<string, KeyspaceSummary> | undefined>;

type Contents = Pick<KeyspaceSummary, 'rows' | 'digest' | 'isTrimmable' | 'deadSinceMs'>;

const pageLimits = { limit: 100, maxRows: 500 };
const callTimeoutMs = 5_000;

/** Summarizes every keyspace on these replicas, many in one statement. It ends early once `proceed` returns false. */
export async function takeSurvey(
  clock: Clock,
  replicas: readonly Replica[],
  proceed: (workedMs: number) => Promise<boolean>,
  recordsUpToUs?: number,
): Promise<Survey> {
  const summarize = async (replica: Replica) => {
    const summaries = new Map<string, KeyspaceSummary>();
    for (let after: KeyspaceSummary | undefined; ;) {
      const startMs = clock.monotonicMs();
      const options = deadlineIn(clock, callTimeoutMs);
      const page = await replica.summarizeKeyspaces(
        { ...pageLimits, after, recordsUpToUs },
        options,
      );
      for (const summary of page) summaries.set(nameOf(summary), summary);
      if (page.length < pageLimits.limit) return summaries;
      if (!(await proceed(clock.monotonicMs() - startMs))) return undefined;
      after = page.at(-1);
    }
  };
  const entries = replicas.map(
    async (replica) => [replica.id, await summarize(replica).catch(() => undefined)] as const,
  );
  return new Map(await Promise.all(entries));
}

/**
 * Returns the keyspace's summary if the survey shows that a pass would find no difference. Replicas that it left out
 * are ignored, as a pass could not compare them either.
 */
export function agreedSummary(survey: Survey, keyspace: RepairKeyspace): Contents | undefined {
  const groups = primariesByPartition(keyspace);
  const holders = new Set(groups.flat().map(({ id }) => id));
  const reports = [...holders].filter((id) => survey.has(id)).map((id) => survey.get(id));
  if (reports.includes(undefined)) return undefined;
  const [first = empty, ...others] = reports.map((one) => one?.get(nameOf(keyspace)) ?? empty);
  if (first.digest === undefined || others.some(({ digest }) => digest !== first.digest))
    return undefined;
  // If the holders have different partitions, equal contents mean that some rows are misplaced.
  return first.rows === 0 || groups.every(({ length }) => length === holders.size)
    ? ([first, ...others].find(({ isTrimmable }) => isTrimmable) ?? first)
    : undefined;
}

/** Returns the surveyed members that are no primary of the keyspace, and yet may hold rows of it. */
export function bystandersWithRows(survey: Survey, keyspace: RepairKeyspace): readonly Replica[] {
  const holders = new Set(primariesByPartition(keyspace).flat());
  return (keyspace.voters?.() ?? []).filter(
    (member) =>
      !holders.has(member) && survey.has(member.id) && mayHoldRows(survey, keyspace, member),
  );
}

/** Returns false only if the survey shows that the replica holds no row of the keyspace. */
export function mayHoldRows(survey: Survey, keyspace: RepairKeyspace, { id }: Replica): boolean {
  const report = survey.get(id);
  return !report || (report.get(nameOf(keyspace)) ?? empty).digest !== '';
}

/** Returns false only if the survey shows that the replica has no row of the keyspace that has been empty this long. */
export function mayHoldEmptyRows(
  survey: Survey,
  keyspace: RepairKeyspace,
  { id, minAgeMs }: { id: string; minAgeMs: number },
): boolean {
  const report = survey.get(id);
  const summary = report?.get(nameOf(keyspace));
  if (!summary) return !report;
  return summary.digest === undefined || (summary.emptyForMs ?? -Infinity) >= minAgeMs;
}

function primariesByPartition(keyspace: RepairKeyspace): readonly (readonly Replica[])[] {
  return Array.from({ length: keyspace.partitions }, (_, at) => keyspace.primariesOf(at));
}

const empty: Contents = { rows: 0, digest: '', deadSinceMs: undefined };

function nameOf({ tenant, storageName }: Pick<KeyspaceSummary, 'tenant' | 'storageName'>): string {
  return `${tenant}\0${storageName}`;
}
