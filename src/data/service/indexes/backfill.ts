import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type {
  StoredKeyspace,
  TermPage,
  TermRow,
} from '../../../replication/replica/index-store.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { PageCost, PageScheduler } from './page-scheduler.ts';
import type { RecentRow, RecentRows } from './recent-rows.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

export interface BackfillDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'metrics'>;
  readonly scheduler: PageScheduler;
  readonly recentRows: RecentRows;
  readonly settings: { readonly pageRows: number };
}

export interface BackfillTask {
  readonly replica: GuardedReplica;
  /** The incarnation on which the catalog was installed. */
  readonly incarnation: string | undefined;
  readonly keyspace: StoredKeyspace;
  readonly catalog: IndexCatalog;
  /** The last key done, or '' at the start. */
  readonly after: string;
  readonly signal: AbortSignal;
  /** Awaited with the rows of each page before their terms are stored. Returns the ms for which it slept. */
  readonly beforeWrite: (rows: readonly RecentRow[]) => Promise<number>;
}

/** `interrupted`: another gateway has advanced the backfill, or the replica's catalog or data has been replaced. */
export type BackfillOutcome = 'finished' | 'interrupted';

const pageBytes = 1_048_576;
/** A page of long lists ends early, so that its entries can be stored within the timeout. */
const pageEntries = 50_000;
const callTimeoutMs = 10_000;

/** Recomputes the terms of one replica's cells, page by page. Rejects if a call fails or `signal` is aborted. */
export async function runBackfill(
  deps: BackfillDeps,
  task: BackfillTask,
): Promise<BackfillOutcome> {
  const { replica, keyspace } = task;
  let { after } = task;
  for (;;) {
    const { isStored, upTo } = await deps.scheduler.run(replica, keyspace.tenant, () =>
      fillPage(deps, { ...task, after }),
    );
    if (!isStored) return 'interrupted';
    if (upTo === undefined) return 'finished';
    after = upTo;
  }
}

async function fillPage(
  { coordinator: { clock, metrics }, settings, recentRows }: BackfillDeps,
  { replica, incarnation, keyspace, catalog, after, signal, beforeWrite }: BackfillTask,
): Promise<PageCost & { isStored: boolean; upTo: string | undefined }> {
  signal.throwIfAborted();
  const request = { ...keyspace, after, limit: settings.pageRows, bytes: pageBytes };
  const page = await replica.readTerms(
    { ...request, forBackfill: true },
    deadlineIn(clock, callTimeoutMs),
  );
  // On a database that was replaced after the installation, writes from before the catalog may still be running.
  if (page.incarnation !== incarnation)
    return { isStored: false, upTo: after, rows: 0, computeMs: 0 };
  const computeStartMs = clock.monotonicMs();
  const source = { keyspace, catalog, replica: replica.id };
  let entries = 0;
  const computing = mapWithPauses(clock, page.rows, (row) => {
    const recent = entries < pageEntries ? recentRows.add(source, row) : undefined;
    entries += recent?.terms.length ?? 0;
    return recent;
  });
  const computed = (computing instanceof Promise ? await computing : computing).filter(
    (row) => row !== undefined,
  );
  const computeMs = clock.monotonicMs() - computeStartMs;
  const sleptMs = await beforeWrite(computed);
  signal.throwIfAborted();
  const scanned = computed.length;
  const isLast = page.exhausted && scanned === page.rows.length;
  const upTo = isLast ? undefined : (computed.at(-1)?.key ?? after);
  const progress = { version: catalog.version, incarnation, after, upTo, scanned };
  const isStored = await replica.writeTerms(
    { ...keyspace, ...progress, rows: changedRows(computed, page) },
    deadlineIn(clock, callTimeoutMs),
  );
  if (isStored) metrics.indexBuildKeys.inc({ replica: replica.id }, scanned);
  return { isStored, upTo, rows: scanned, computeMs, sleptMs };
}

function changedRows(computed: readonly TermRow[], page: TermPage): readonly TermRow[] {
  return computed.filter(({ terms }, index) => {
    const stored = page.rows[index]?.terms;
    return terms.length !== stored?.length || terms.some((term, at) => term !== stored[at]);
  });
}
