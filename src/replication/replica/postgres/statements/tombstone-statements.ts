import { keyColumns } from './batch-input.ts';
import { isDue, lockedCalls, postponedCalls } from './locked-calls.ts';
import { negatedFence, type Statement } from './statements.ts';

/** Empty rows have `gone_at` 0, so `listTombstones` skips them. */

export function listTombstones(hasCursor: boolean): Statement {
  return {
    name: `quorate_gone${hasCursor ? '_after' : ''}`,
    text: `
    select key, gone_at from cells
    where tenant = $1 and keyspace = $2 and gone_at > 0 and gone_at <= $3::int8
      ${hasCursor ? 'and (gone_at, key) > ($5::int8, $6::text)' : ''}
    order by gone_at, key limit $4`,
  };
}

/**
 * Purges cells that still have the expected digest. A row with a promise or a consensus value is emptied instead of
 * deleted, so that it keeps rejecting older ballots. So is a row that was handed over, to keep its `emptied` count.
 * `reapEmptyRows` deletes them later.
 */
export const collectCells: Statement = {
  name: 'quorate_collect',
  text: `
    with ${lockedCalls({ ...keyColumns, expected: 'int8', deadline: 'float8', handed_over: 'bool' })},
    ${postponedCalls},
    emptied as (
      update cells c set siblings = '[]', context = '{}', digest = 0, stamp = '', outcomes = '', gone_at = 0, retired_at = 0, terms = null, intent = null,
        promised = greatest(c.promised, c.pi), pi = 0, emptied = c.emptied + i.handed_over::int, updated_at = clock_timestamp()
      from calls i
      where c.ctid = i.place and c.digest = i.expected and i.in_time and ${isDue}
        and (c.promised > 0 or c.pi > 0 or c.emptied > 0 or i.handed_over)
      returning i.n
    ),
    removed as (
      delete from cells c using calls i
      where c.ctid = i.place and c.digest = i.expected and i.in_time and ${isDue}
        and c.promised = 0 and c.pi = 0 and c.emptied = 0 and not i.handed_over
      returning i.n
    )
    select n, case when ${isDue} then n in (select n from emptied union all select n from removed) end,
      in_time, case when in_time is null then ${negatedFence} end
    from calls`,
};

/** Changes no indexed column, so the update can stay within its page. */
export const trimRecords: Statement = {
  name: 'quorate_trim_records',
  text: `
    with ${lockedCalls({ ...keyColumns, expected: 'int8', deadline: 'float8', outcomes: 'text', digest: 'int8' })},
    trimmed as (
      update cells c set outcomes = i.outcomes, digest = i.digest
      from calls i where c.ctid = i.place and c.digest = i.expected and i.in_time
        and (select k.backfill_after from index_catalogs k where k.tenant = i.tenant and k.keyspace = i.keyspace) is null
      returning i.n
    )
    select n, n in (select n from trimmed), in_time, case when in_time is null then ${negatedFence} end
    from calls`,
};

/** Resumes an unfinished pass, or starts a new one if it is due. */
export const claimRepair: Statement = {
  name: 'quorate_claim_repair',
  text: `
    insert into repairs as r (tenant, keyspace, owner, partitions, until)
    values ($1, $2, $3, $4::int, clock_timestamp() + $5::float8 * interval '1 ms')
    on conflict (tenant, keyspace) do update set owner = excluded.owner, until = excluded.until, partitions = excluded.partitions,
      reached = case when r.reached < r.partitions and r.partitions = excluded.partitions then r.reached else 0 end,
      started_at = case when r.reached < r.partitions then r.started_at else clock_timestamp() end,
      compared = case when r.reached < r.partitions then r.compared else 0 end,
      different = case when r.reached < r.partitions then r.different else 0 end,
      repaired = case when r.reached < r.partitions then r.repaired else 0 end,
      bytes = case when r.reached < r.partitions then r.bytes else 0 end,
      failed = case when r.reached < r.partitions then r.failed else 0 end
    where (r.until < clock_timestamp() or r.owner = excluded.owner)
      and (r.reached < r.partitions or r.finished_at < clock_timestamp() - $6::float8 * interval '1 ms')
    returning reached`,
};

/** Records progress and renews the lease, or releases it if the pass is complete. */
export const reportRepair: Statement = {
  name: 'quorate_note_repair',
  text: `
    update repairs set reached = $4::int, compared = compared + $6::int8, different = different + $7::int8,
      repaired = repaired + $8::int8, bytes = bytes + $9::int8, failed = failed + $10::int8,
      finished_at = case when $4::int >= partitions then clock_timestamp() else finished_at end,
      until = case when $4::int >= partitions then clock_timestamp() else clock_timestamp() + $5::float8 * interval '1 ms' end
    where tenant = $1 and keyspace = $2 and owner = $3
    returning 1`,
};
