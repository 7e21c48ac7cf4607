import { decodeCell } from '../../../causality/cell-codec.ts';
import { PI } from '../../../causality/dot.ts';
import type { CellRef } from '../../replica.ts';
import {
  historySlackUs,
  loggedVersions,
  type HistoryRequest,
  type LoggedWrites,
} from '../../write-history.ts';
import type { CallKind } from '../batching/call-kind.ts';
import type { Row } from '../connection/connection.ts';
import type { Statement } from '../statements/statements.ts';

const maxRows = 200;
const maxBytes = 8_000_000;

/**
 * Finds the logged cells of one key that mention the write ID or a ballot, and whether the log covers the whole period.
 * Always returns at least one row.
 *
 * Cells are searched as text and decoded in the gateway, because Postgres cannot parse all JSON (an escaped NUL, for
 * example). The oldest rows are returned first; `found` reveals truncation.
 */
const searchHistory: Statement = {
  name: 'quorate_history',
  text: `
    select r.incarnation::text, t.at is null or t.at < to_timestamp($4::float8), v.found, v.siblings, v.context
    from replica r cross join changes_trimmed t left join lateral (
      select w.found, w.siblings, w.context from (
        select f.*, count(*) over () as found, sum(octet_length(f.siblings)) over (order by f.seq) - octet_length(f.siblings) as bytes_before
        from (
          select c.seq, c.siblings, c.context from changes c
          where c.at >= to_timestamp($4::float8) and c.tenant = $1 and c.keyspace = $2 and c.key = $3
            and exists (select 1 from unnest($5::text[]) as n (needle) where position(n.needle in c.siblings) > 0)
          order by c.seq + 0 limit $6
        ) f
      ) w where w.bytes_before < $7
    ) v on true`,
};

/** Calls are not batched. */
export function historyKind(): CallKind<{ ref: CellRef; request: HistoryRequest }, LoggedWrites> {
  return {
    name: 'history',
    statement: searchHistory,
    writes: false,
    keyOf: () => 'history',
    values: ([call]) => {
      if (!call) return [];
      const { ref, request } = call;
      const needles = [
        JSON.stringify(request.writeId),
        ...request.ballots.map((ballot) => `"dot":["${PI}",${ballot}]`),
      ];
      const since = Math.max(0, request.sinceUs - historySlackUs) / 1_000_000;
      return [ref.tenant, ref.storageName, ref.key, since, needles, maxRows, maxBytes];
    },
    replies: (rows, [call]) => [parseHistory(rows, call?.request)],
  };
}

function parseHistory(rows: readonly Row[], request: HistoryRequest | undefined): LoggedWrites {
  const [first] = rows;
  const cells = rows.flatMap(([, , , siblings, context]) =>
    typeof siblings === 'string' && typeof context === 'string'
      ? [decodeCell({ siblings, context })]
      : [],
  );
  const isUntruncated = cells.length === Number(first?.[2] ?? 0) && cells.length < maxRows;
  return {
    incarnation: String(first?.[0]),
    complete: first?.[1] === true && isUntruncated,
    versions: request ? loggedVersions(cells, request) : [],
  };
}
