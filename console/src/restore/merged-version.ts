import { request, RequestError } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import {
  PastEntryDocument,
  WritesSinceDocument,
  type WritesSinceQuery,
} from '../api/operations.generated.ts';
import { lastMomentOf, type Restorable } from './plan.ts';

/**
 * The history lists concurrent writes to a MERGE keyspace one by one, although reads returned their merge. This returns
 * that merge. If the logs cannot tell, it returns the version as it is, and the dialog warns of its concurrency.
 */
export async function withConcurrentWrites(
  { name: keyspace, conflicts }: Keyspace,
  key: string,
  version: Restorable,
): Promise<Restorable> {
  if (conflicts !== 'MERGE' || !version.wasConcurrent) return version;
  try {
    const past = await findLaterWrites(keyspace, key, lastMomentOf(version));
    const found = past && (await request(PastEntryDocument, { keyspace, key: past }));
    const [merged] = found?.keyspace?.pastEntries[0]?.versions ?? [];
    if (!merged?.json) return version;
    return { ...version, ...merged, json: merged.json, wasConcurrent: false, isMerged: true };
  } catch (error) {
    if (error instanceof RequestError) return version;
    throw error;
  }
}

/** Finds each replica's first write of a key after a time. */
async function findLaterWrites(keyspace: string, key: string, time: string) {
  const timeUs = Date.parse(time) * 1_000 + 999;
  const first = new Map<string, number>();
  for (let after: string | null = null; ;) {
    const result: WritesSinceQuery = await request(WritesSinceDocument, {
      keyspace,
      key,
      time,
      after,
    });
    const page = result.keyspace?.writesSince;
    if (!page || page.problem !== null) return undefined;
    for (const { replica, row, writtenAtUs } of page.writes)
      if (row !== null && writtenAtUs > timeUs && !first.has(replica)) first.set(replica, row);
    for (const replica of page.unreadReplicas) first.delete(replica);
    after = page.endCursor;
    if (after === null)
      return { key, timeUs, rows: [...first].map(([replica, row]) => ({ replica, row })) };
  }
}
