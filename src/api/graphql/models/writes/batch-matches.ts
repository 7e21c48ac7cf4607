/** Finds the records that the `where` of a batch selects. */
import { hash } from 'node:crypto';
import { badInput, StoreError } from '../../../../base/errors.ts';
import { mapInSlices } from '../../../../base/runtime/time-slices.ts';
import { keyspaceNotFound } from '../../../../data/metadata/keyspaces/keyspace-errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import { matchesBriefly, valueAt, type Row } from '../../../../data/queries/matches.ts';
import type { Filter } from '../../../../data/queries/query.ts';
import { withOptions, withTimeLeft } from '../../../../data/service/call.ts';
import { notFoundError, recordName } from '../../../../data/service/records/record-errors.ts';
import { requestTimes } from '../../../../data/service/request/request-plan.ts';
import type { Call, Entry } from '../../../../data/service/store.ts';
import { readLevelFor } from '../../../../data/service/write/deletions.ts';
import { toRow } from '../../../query-runner/rows.ts';
import { pageInfoOf } from '../../resolvers/entries.ts';
import type { QueryRunner } from '../../../query-runner/runner.ts';
import { maxBatchRecords, type BatchContext } from './batch-plan.ts';

interface Selection {
  readonly model: Model;
  readonly filter: Filter;
  readonly limit: number;
}

/**
 * Reads the matches as the caller's own list would, at the level of the write. Returns their IDs, the session that
 * covers them, and a `WriteOptions.checkStored` that repeats the filter. Throws if they are more than `limit`.
 */
export async function findMatches(
  { model, filter, limit }: Selection,
  { call, context, runner }: { call: Call; context: BatchContext; runner: QueryRunner },
) {
  const { store, principal, clock, admission } = context;
  const startMs = clock.monotonicMs();
  const { deadlineMs } = requestTimes(call, clock, admission.timeouts, maxBatchRecords);
  const keyspace = await store.keyspace(principal, model.name, deadlineMs);
  if (!keyspace) throw keyspaceNotFound(model.name);
  const level = readLevelFor(keyspace, call.options, 'range');
  const digestOf = (row: Row) => hash('sha256', JSON.stringify(valuesIn(filter, model, row)));
  const digests = new Map<string, string>();
  let { session } = call.options;
  let after: string | undefined;
  for (let hasMore = true; hasMore;) {
    const read = withOptions({ ...call, responseSize: undefined }, { ...level, session });
    const [page] = await runner.pages(
      [{ model: model.name, filter, order: [] }],
      { first: Math.min(maxBatchRecords, limit + 1 - digests.size), after },
      withTimeLeft(read, Math.floor(deadlineMs - clock.monotonicMs())),
    );
    if (!page) throw new Error('a query has no page');
    if (digests.size + page.edges.length > limit) throw tooManyMatchesError(limit);
    await mapInSlices(clock, page.edges, ({ entry }) => {
      const row = toRow(model.shape, entry);
      digests.set(row.id, digestOf(row));
    });
    [session, hasMore, after] = [
      page.session,
      page.hasNextPage,
      pageInfoOf(page).endCursor ?? after,
    ];
  }
  const checkStored = (entry: Entry): StoreError | undefined => {
    const row = toRow(model.shape, entry);
    const isMatch = digests.get(row.id) === digestOf(row) || matchesBriefly(filter, row);
    if (isMatch) return undefined;
    const ref = { keyspace: model.name, key: row.id };
    if (isMatch === false) return notFoundError(ref);
    const message = `${recordName(ref)} has changed since "where" selected it. Send the request again.`;
    return new StoreError('CONTENDED', message, ref);
  };
  return { ids: [...digests.keys()], session, checkStored, tookMs: clock.monotonicMs() - startMs };
}

/** Returns the values of the record's own fields that a filter reads, each once. */
function valuesIn(filter: Filter, { relations }: Model, row: Row): readonly unknown[] {
  const fieldsIn = (part: Filter): readonly string[] => {
    if ('path' in part) return part.path.slice(0, 1);
    if ('filters' in part) return part.filters.flatMap(fieldsIn);
    if (part.kind === 'not') return fieldsIn(part.filter);
    const relation = relations.find(({ name }) => name === part.relation);
    return relation?.kind === 'belongsTo' ? [relation.field] : [];
  };
  return [...new Set(fieldsIn(filter))].map((field) => valueAt(row, [field]));
}

function tooManyMatchesError(limit: number): StoreError {
  const advice = limit < maxBatchRecords ? 'raise "atMost"' : 'list the records and pass their IDs';
  const message = `Argument "where" matches too many records (limit ${limit}). Nothing was written. Narrow the filter, or ${advice}.`;
  return badInput(message, 'atMost', { limit });
}
