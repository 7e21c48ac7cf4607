import type { Deps } from '../../../replication/coordinator/deps.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type {
  StoredKeyspace,
  TermPage,
  TermRow,
} from '../../../replication/replica/index-store.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { PageCost, PageScheduler } from './page-scheduler.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';

export interface BackfillDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'metrics'>;
  readonly scheduler: PageScheduler;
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
  /** Awaited with the rows of each page before their terms are stored. */
  readonly beforeWrite: (rows: TermPage['rows']) => Promise<void>;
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
  { coordinator: { clock, metrics }, settings }: BackfillDeps,
  { replica, incarnation, keyspace, catalog, after, signal, beforeWrite }: BackfillTask,
): Promise<PageCost & { isStored: boolean; upTo: string | undefined }> {
  signal.throwIfAborted();
  const request = { ...keyspace, after, limit: settings.pageRows, bytes: pageBytes };
  const read = await replica.readTerms(request, deadlineIn(clock, callTimeoutMs));
  const computeStartMs = clock.monotonicMs();
  // `termsOfCell` keeps each result with its cell, so the merges happen here.
  let entries = 0;
  const counting = mapWithPauses(clock, read.rows, ({ cell }) =>
    entries < pageEntries ? (entries += termsOfCell(catalog, cell).length) : entries,
  );
  const totals = counting instanceof Promise ? await counting : counting;
  const page = withinEntryLimit(read, totals);
  const rows = changedRows(catalog, page);
  const computeMs = clock.monotonicMs() - computeStartMs;
  await beforeWrite(page.rows);
  signal.throwIfAborted();
  const upTo = page.exhausted ? undefined : (page.rows.at(-1)?.key ?? after);
  const scanned = page.rows.length;
  const progress = {
    version: catalog.version,
    incarnation: page.incarnation,
    after,
    upTo,
    scanned,
  };
  // On a database that was replaced after the installation, writes from before the catalog may still be running.
  const isStored =
    page.incarnation === incarnation &&
    (await replica.writeTerms(
      { ...keyspace, ...progress, rows },
      deadlineIn(clock, callTimeoutMs),
    ));
  if (isStored) metrics.indexBuildKeys.inc({ replica: replica.id }, scanned);
  return { isStored, upTo, rows: scanned, computeMs };
}

/** `totals` has the number of entries up to each row. */
function withinEntryLimit(page: TermPage, totals: readonly number[]): TermPage {
  const last = totals.findIndex((total) => total >= pageEntries);
  return last < 0 ? page : { ...page, rows: page.rows.slice(0, last + 1), exhausted: false };
}

function changedRows(catalog: IndexCatalog, page: TermPage): readonly TermRow[] {
  return page.rows.flatMap(({ key, digest, cell, terms: stored }) => {
    const terms = termsOfCell(catalog, cell);
    const isSame = terms.length === stored.length && terms.every((term, at) => term === stored[at]);
    return isSame ? [] : [{ key, digest, terms }];
  });
}
